package testenv

import (
	"context"
	"encoding/base64"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"

	corev1 "k8s.io/api/core/v1"

	"5spot.finos.org/node-reclaim/test/framework/process"
)

// startK0smotron starts the real k0smotron. It listens on port 9443 of all interfaces, which no flag
// changes.
func (l *Environment) startK0smotron(ctx context.Context, program string) error {
	m := l.Management
	if err := l.installK0smotron(ctx, filepath.Join(filepath.Dir(program), "install.yaml")); err != nil {
		return err
	}
	certs := m.File("k8s-webhook-server/serving-certs")
	err := errors.Join(os.MkdirAll(certs, 0o700),
		os.Symlink(m.File("certs/apiserver.crt"), certs+"/tls.crt"), os.Symlink(m.File("certs/apiserver.key"), certs+"/tls.key"),
		l.Started(l.Child.StartSigner()))
	if err != nil {
		return err
	}
	health := process.FreeAddress()
	cmd := exec.Command(program, "--metrics-bind-address=0", "--health-probe-bind-address="+health)
	cmd.Env = []string{"KUBECONFIG=" + m.KubeconfigFile(), "TMPDIR=" + m.File(""), "HOME=" + m.File("")}
	if l.K0smotron, err = process.Start(cmd); err != nil {
		return err
	}
	l.Add(l.K0smotron.Stop)
	return errors.Join(l.K0smotron.AwaitReady("http://"+health+"/readyz"), l.Admin.Create(ctx, &corev1.Secret{
		Namespace: Namespace, Name: Cluster + "-ca",
		Data: map[string][]byte{corev1.TLSCertKey: l.Child.Config.CAData},
	}))
}

// installK0smotron creates the CRDs and webhooks of k0smotron's manifest, with a loopback address in
// place of its Service.
func (l *Environment) installK0smotron(ctx context.Context, manifest string) error {
	text, err := os.ReadFile(manifest)
	if err != nil {
		return fmt.Errorf("put the install.yaml of k0smotron's release beside the program: %w", err)
	}
	wanted := regexp.MustCompile(`(?m)^kind: (CustomResourceDefinition|\w+WebhookConfiguration)$`)
	service := regexp.MustCompile(`(?m)^( +)service:\n +name: \S+\n +namespace: \S+\n +path: (\S+)$`)
	address := "${1}url: https://127.0.0.1:9443$2\n${1}caBundle: " + base64.StdEncoding.EncodeToString(l.Management.Config.CAData)
	var objects []string
	for object := range strings.SplitSeq(string(text), "\n---\n") {
		if wanted.MatchString(object) {
			objects = append(objects, service.ReplaceAllString(object, address))
		}
	}
	file := l.Management.File("k0smotron.yaml")
	if err := os.WriteFile(file, []byte(strings.Join(objects, "\n---\n")), 0o600); err != nil {
		return err
	}
	_, createErr := l.Management.RunKubectl(ctx, "create", "--validate=false", "-f", file)
	return errors.Join(createErr, l.Management.AwaitCRDs(ctx))
}
