// Package workstation creates the files of a machine that has joined a cluster in a directory: the
// kubelet's kubeconfig and certificate, and the machine id. It also creates the Node, like the
// kubelet.
package workstation

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/client-go/rest"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"5spot.finos.org/node-reclaim/api/reclaim"
	"5spot.finos.org/node-reclaim/test/framework/controlplane"
	"5spot.finos.org/node-reclaim/test/framework/process"
)

// MachineID is the content of /etc/machine-id.
const MachineID = "3d1219c7c4c5404aaa1f6d2a48adfda4"

const (
	// waitTimeout includes outages of the API server.
	waitTimeout = 2 * time.Minute
	poll        = 5 * time.Millisecond
)

// Workstation is a directory with the identity of a kubelet.
type Workstation struct {
	// Name of the workstation's Node.
	Name string
	// Kubelet is the identity of that Node.
	Kubelet *rest.Config
	// Admin is an administrator of the cluster.
	Admin client.WithWatch
	dir   string
}

// New creates the files in dir, which may not exist yet. Register creates the Node.
func New(cp *controlplane.ControlPlane, name, dir string) (*Workstation, error) {
	user, err := cp.Node(name)
	if err != nil {
		return nil, err
	}
	admin, err := client.NewWithWatch(cp.Config, client.Options{})
	if err != nil {
		return nil, err
	}
	w := &Workstation{Name: name, Kubelet: user.Config(), Admin: admin, dir: dir}
	return w, errors.Join(
		os.MkdirAll(dir, 0o755),
		w.write("machine-id", []byte(MachineID+"\n")),
		w.write("ca.pem", w.Kubelet.CAData),
		w.UseCertificate(w.Kubelet.CertData, w.Kubelet.KeyData),
		w.Join(w.Kubelet.Host))
}

// Kubeconfig returns the path of the kubelet's kubeconfig.
func (w *Workstation) Kubeconfig() string { return filepath.Join(w.dir, "kubelet.conf") }

// MachineIDFile returns the path of the file that stands for /etc/machine-id.
func (w *Workstation) MachineIDFile() string { return filepath.Join(w.dir, "machine-id") }

// UseCertificate replaces the client certificate and its key, which a kubelet stores in one file.
func (w *Workstation) UseCertificate(certificate, key []byte) error {
	return w.write("kubelet.pem", append(append(certificate[:len(certificate):len(certificate)], '\n'), key...))
}

// Join writes a kubeconfig for the API server at that address.
func (w *Workstation) Join(server string) error {
	return w.write("kubelet.conf", fmt.Appendf(nil, `apiVersion: v1
kind: Config
clusters: [{name: c, cluster: {server: %q, certificate-authority: ca.pem}}]
users: [{name: u, user: {client-certificate: kubelet.pem, client-key: kubelet.pem}}]
contexts: [{name: x, context: {cluster: c, user: u}}]
current-context: x
`, server))
}

// Leave removes the kubeconfig.
func (w *Workstation) Leave() error { return os.Remove(w.Kubeconfig()) }

// Register creates the Node, like the kubelet.
func (w *Workstation) Register(ctx context.Context) (*corev1.Node, error) {
	n := &corev1.Node{Name: w.Name}
	kubelet, err := client.New(w.Kubelet, client.Options{})
	if err != nil {
		return nil, err
	}
	if err := kubelet.Create(ctx, n); err != nil {
		return nil, err
	}
	return n, w.Report(ctx, n, MachineID)
}

// Report updates the status of the Node, like the kubelet. It never causes a conflict.
func (w *Workstation) Report(ctx context.Context, n *corev1.Node, machineID string) error {
	kubelet, err := client.New(w.Kubelet, client.Options{})
	if err != nil {
		return err
	}
	patch := client.MergeFrom(n.DeepCopy())
	n.Status.NodeInfo.MachineID = machineID
	return kubelet.Status().Patch(ctx, n, patch)
}

// Await waits until the agent's state on the Node is the given one.
func (w *Workstation) Await(ctx context.Context, state string) error {
	_, err := w.AwaitState(ctx, `"state":"`+state+`"`)
	return err
}

// AwaitState waits until the agent's state annotation contains a text, and returns the Node.
func (w *Workstation) AwaitState(ctx context.Context, text string) (*corev1.Node, error) {
	n := &corev1.Node{}
	interval := poll
	if testing.Testing() { // other tests need the processors
		interval = 100 * time.Millisecond
	}
	err := process.Await(ctx, waitTimeout, interval, "the agent state "+text, func(ctx context.Context) (bool, error) {
		err := w.Admin.Get(ctx, client.ObjectKey{Name: w.Name}, n)
		return err == nil && strings.Contains(n.Annotations[reclaim.AnnotationAgentState], text), nil
	})
	return n, err
}

// Clear removes the request from the Node, like the controller. It retries during outages.
func (w *Workstation) Clear(ctx context.Context) error {
	patch := client.RawPatch(types.MergePatchType, fmt.Appendf(nil, `{"metadata":{"annotations":{%q:null,%q:null,%q:null}}}`,
		reclaim.AnnotationRequested, reclaim.AnnotationReason, reclaim.AnnotationRequestedAt))
	return process.Await(ctx, waitTimeout, poll, "the removal of the request", func(ctx context.Context) (bool, error) {
		n := &corev1.Node{Name: w.Name}
		return w.Admin.Patch(ctx, n, patch) == nil, nil
	})
}

// write replaces a file by a rename, so that no reader sees a part of it.
func (w *Workstation) write(name string, content []byte) error {
	path := filepath.Join(w.dir, name)
	if err := os.WriteFile(path+".new", content, 0o600); err != nil {
		return err
	}
	return os.Rename(path+".new", path)
}
