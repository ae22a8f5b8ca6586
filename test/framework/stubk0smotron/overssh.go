package stubk0smotron

import (
	"bytes"
	"compress/gzip"
	"context"
	"encoding/base64"
	"fmt"
	"slices"
	"strings"
	"time"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/client-go/kubernetes"
	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"5spot.finos.org/node-reclaim/test/framework/stubk0smotron/sshhost"
)

const tokenPath = "/etc/k0s.token"

// joinOverSSH provisions a real host.
func (s *stub) joinOverSSH(ctx context.Context, remote *unstructured.Unstructured, h Host) error {
	config := newWorkerConfig()
	if err := s.Get(ctx, client.ObjectKeyFromObject(remote), config); err != nil {
		return err
	}
	kubeconfig, err := h.Kubeconfig(remote.GetName())
	if err != nil {
		return err
	}
	host, err := s.sshHost(ctx, remote)
	if err != nil {
		return err
	}
	files := []sshhost.File{{Path: tokenPath, Content: joinToken(kubeconfig), Permissions: "0600"}}
	return host.Provision(ctx, append(files, filesOf(config)...), joinCommands(config, remote))
}

// setProviderID patches the provider ID into the Node of a real host after it has registered.
// k0smotron tries every 10 s.
func (s *stub) setProviderID(ctx context.Context, remote, machine *unstructured.Unstructured) (ctrl.Result, error) {
	if s.Host(address(remote)).Kubeconfig == nil || stringField(machine, "status", "nodeRef", "name") != "" {
		return ctrl.Result{}, nil
	}
	config, err := s.childConfig(ctx, machine)
	if err != nil {
		return ctrl.Result{}, err
	}
	child, err := kubernetes.NewForConfig(config)
	if err != nil {
		return ctrl.Result{}, err
	}
	patch := fmt.Appendf(nil, `{"spec":{"providerID":%q}}`, providerID(remote))
	_, err = child.CoreV1().Nodes().Patch(ctx, remote.GetName(), types.MergePatchType, patch, metav1.PatchOptions{})
	if apierrors.IsNotFound(err) {
		return ctrl.Result{RequeueAfter: time.Second}, nil
	}
	return ctrl.Result{}, err
}

// cleanUpOverSSH runs the clean-up commands of the RemoteMachine, or k0smotron's if there are none.
func (s *stub) cleanUpOverSSH(ctx context.Context, remote *unstructured.Unstructured) error {
	host, err := s.sshHost(ctx, remote)
	if err != nil {
		return err
	}
	commands := stringsField(remote, "cleanUpCommands", "customCleanUpCommands")
	if commands == nil {
		commands = []string{"systemctl stop k0sworker", "k0s reset"}
	}
	return host.CleanUp(ctx, commands, func(command, output string, err error) {
		ctrl.LoggerFrom(ctx).Info("Clean-up command", "command", command, "output", output, "error", err)
	})
}

func (s *stub) sshHost(ctx context.Context, remote *unstructured.Unstructured) (sshhost.Host, error) {
	secret := &corev1.Secret{}
	key := client.ObjectKey{Namespace: remote.GetNamespace(), Name: stringField(remote, "spec", "sshKeyRef", "name")}
	if err := s.Get(ctx, key, secret); err != nil {
		return sshhost.Host{}, fmt.Errorf("reading the SSH key of RemoteMachine %s: %w", remote.GetName(), err)
	}
	port, _, _ := unstructured.NestedInt64(remote.Object, "spec", "port")
	return sshhost.Host{Address: address(remote), Port: int(port), User: "root", Key: secret.Data["value"]}, nil
}

// joinCommands returns k0smotron's commands for a host that has the k0s binary.
func joinCommands(config, remote *unstructured.Unstructured) []string {
	const start = `(command -v systemctl > /dev/null 2>&1 && systemctl start k0sworker) || (echo "Not a supported init system"; false)`
	kubelet := []string{"--hostname-override=" + remote.GetName()}
	install := []string{"/usr/local/bin/k0s install worker --token-file " + tokenPath, "--labels=" + machineNameLabel + "=" + remote.GetName()}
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

func filesOf(config *unstructured.Unstructured) []sshhost.File {
	var files []sshhost.File
	list, _, _ := unstructured.NestedSlice(config.Object, "spec", "files")
	for _, item := range list {
		file := &unstructured.Unstructured{Object: item.(map[string]any)}
		files = append(files, sshhost.File{
			Path: stringField(file, "path"), Content: stringField(file, "content"), Permissions: stringField(file, "permissions"),
			Owner: stringField(file, "owner"), Encoding: stringField(file, "encoding"), Append: file.Object["append"] == true,
		})
	}
	return files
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
