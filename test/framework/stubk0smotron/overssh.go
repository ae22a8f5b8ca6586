package stubk0smotron

import (
	"bytes"
	"cmp"
	"compress/gzip"
	"context"
	"encoding/base64"
	"fmt"
	"path"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"5spot.finos.org/node-reclaim/test/framework/stubk0smotron/sshhost"
)

// joinOverSSH provisions a real host.
func (r *infrastructureReconciler) joinOverSSH(ctx context.Context, remote, machine *unstructured.Unstructured, id identity) error {
	config, err := r.workerConfig(ctx, machine)
	if err != nil {
		return err
	}
	kubeconfig, err := id.host.Kubeconfig(id.nodeName)
	if err != nil {
		return err
	}
	host, err := r.sshHost(ctx, remote)
	if err != nil {
		return err
	}
	files := []sshhost.File{{Path: tokenPath(config), Content: joinToken(kubeconfig), Permissions: "0600"}}
	return asJoinError(host.Provision(ctx, append(files, filesOf(config)...), joinCommands(config, id)))
}

// stop stops and cleans up a host. Like k0smotron, it only logs errors on a real host, and the
// RemoteMachine is deleted anyway.
func (r *infrastructureReconciler) stop(ctx context.Context, remote, machine *unstructured.Unstructured) error {
	address := stringField(remote, "spec", "address")
	if r.options.host(address).Kubeconfig == nil {
		r.hosts.stop(address)
		return nil
	}
	log := ctrl.LoggerFrom(ctx)
	config, err := r.workerConfig(ctx, machine)
	if client.IgnoreNotFound(err) != nil {
		return err
	}
	host, err := r.sshHost(ctx, remote)
	if err != nil {
		return err
	}
	err = host.CleanUp(ctx, cleanUpCommands(remote, config), func(command, output string, err error) {
		log.Info("Clean-up command", "command", command, "output", output, "error", err)
	})
	if err != nil {
		log.Info("Failed to clean up the host", "error", err.Error())
	}
	return nil
}

func (r *infrastructureReconciler) sshHost(ctx context.Context, remote *unstructured.Unstructured) (sshhost.Host, error) {
	secret := &corev1.Secret{}
	key := client.ObjectKey{Namespace: remote.GetNamespace(), Name: stringField(remote, "spec", "sshKeyRef", "name")}
	if err := r.reader.Get(ctx, key, secret); err != nil {
		return sshhost.Host{}, fmt.Errorf("reading the SSH key of RemoteMachine %s: %w", remote.GetName(), err)
	}
	port, _, _ := unstructured.NestedInt64(remote.Object, "spec", "port")
	return sshhost.Host{
		Address:          stringField(remote, "spec", "address"),
		Port:             int(cmp.Or(port, 22)),
		User:             cmp.Or(stringField(remote, "spec", "user"), "root"),
		Key:              secret.Data["value"],
		UseSudo:          boolField(remote, "spec", "useSudo"),
		CommandsAsScript: boolField(remote, "spec", "commandsAsScript"),
		WorkingDir:       cmp.Or(stringField(remote, "spec", "workingDir"), "/etc/k0smotron"),
	}, nil
}

// joinCommands returns k0smotron's commands for a host that has the k0s binary. The kubelet gets
// its provider ID immediately. k0smotron patches it into the Node.
func joinCommands(config *unstructured.Unstructured, id identity) []string {
	const start = `(command -v systemctl > /dev/null 2>&1 && systemctl start k0sworker) || (echo "Not a supported init system"; false)`
	kubelet := []string{"--provider-id=" + id.providerID}
	if !boolField(config, "spec", "useSystemHostname") {
		kubelet = append(kubelet, "--hostname-override="+id.nodeName)
	}
	install := []string{
		path.Join(cmp.Or(stringField(config, "spec", "k0sInstallDir"), "/usr/local/bin"), "k0s") + " install worker --token-file " + tokenPath(config),
		"--labels=" + machineNameLabel + "=" + id.machineName,
	}
	for _, argument := range stringsField(config, "args") {
		if value, is := strings.CutPrefix(argument, "--kubelet-extra-args="); is {
			kubelet = append(kubelet, strings.Trim(value, `"'`))
		} else {
			install = append(install, argument)
		}
	}
	install = append(install, `--kubelet-extra-args="`+strings.Join(kubelet, " ")+`"`)
	return slices.Concat(
		stringsField(config, "preK0sCommands", "preStartCommands"),
		[]string{strings.Join(install, " "), start},
		stringsField(config, "postK0sCommands", "postStartCommands"),
		[]string{"mkdir -p /run/cluster-api && touch /run/cluster-api/bootstrap-success.complete"})
}

// cleanUpCommands returns the user's commands, or k0smotron's if there are none.
func cleanUpCommands(remote, config *unstructured.Unstructured) []string {
	if users := stringsField(remote, "cleanUpCommands", "customCleanUpCommands"); users != nil {
		return users
	}
	reset := "k0s reset"
	for _, argument := range stringsField(config, "args") {
		if directory, is := strings.CutPrefix(argument, "--kubelet-root-dir="); is {
			reset += " --kubelet-root-dir " + directory
		}
	}
	return []string{"systemctl stop k0sworker", reset}
}

func filesOf(config *unstructured.Unstructured) []sshhost.File {
	var files []sshhost.File
	list, _, _ := unstructured.NestedSlice(config.Object, "spec", "files")
	for _, item := range list {
		file := &unstructured.Unstructured{Object: item.(map[string]any)}
		files = append(files, sshhost.File{
			Path: stringField(file, "path"), Content: stringField(file, "content"), Permissions: stringField(file, "permissions"),
		})
	}
	return files
}

func tokenPath(config *unstructured.Unstructured) string {
	return path.Join(cmp.Or(stringField(config, "spec", "workingDir"), "/etc"), "k0s.token")
}

// joinToken returns a kubeconfig in the format of a join token of k0s.
func joinToken(kubeconfig []byte) string {
	var packed bytes.Buffer
	w := gzip.NewWriter(&packed)
	_, _ = w.Write(kubeconfig) // writing to a buffer cannot fail
	_ = w.Close()
	return base64.StdEncoding.EncodeToString(packed.Bytes())
}

// stringsField returns the first list in the spec that has one of the names. They differ between
// API versions, and the stub has no conversion.
func stringsField(object *unstructured.Unstructured, names ...string) []string {
	for _, name := range names {
		if list, found, _ := unstructured.NestedStringSlice(object.Object, "spec", name); found {
			return list
		}
	}
	return nil
}
