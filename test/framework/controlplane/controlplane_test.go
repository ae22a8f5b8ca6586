package controlplane_test

import (
	"bufio"
	"context"
	"fmt"
	"os"
	"os/exec"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"5spot.finos.org/node-reclaim/test/framework/controlplane"
)

func TestControlPlane_NodeWritesOnlyItself(t *testing.T) {
	cp := controlplane.ForTest(t, controlplane.Options{})
	user, err := cp.Node("ws-1")
	require.NoError(t, err)
	kubelet, err := client.New(user.Config(), client.Options{})
	require.NoError(t, err)
	ctx := context.Background()
	require.NoError(t, kubelet.Create(ctx, &corev1.Node{ObjectMeta: metav1.ObjectMeta{Name: "ws-1"}}))
	err = kubelet.Create(ctx, &corev1.Node{ObjectMeta: metav1.ObjectMeta{Name: "ws-2"}})
	require.True(t, apierrors.IsForbidden(err), "%v", err)
}

// asOwner, in the environment, makes this test the process that is killed.
const asOwner = "TEST_RUN_AS_OWNER"

func TestControlPlane_StopsWithItsProcess(t *testing.T) {
	if os.Getenv(asOwner) != "" {
		cp := controlplane.ForTest(t, controlplane.Options{CAPI: true})
		_, err := cp.StartCAPI()
		require.NoError(t, err)
		fmt.Println(cp.File(""))
		select {}
	}
	controlplane.Require(t)
	owner := exec.Command(os.Args[0], "-test.run=^"+t.Name()+"$")
	owner.Env = append(os.Environ(), asOwner+"=1")
	out, err := owner.StdoutPipe()
	require.NoError(t, err)
	require.NoError(t, owner.Start())
	line, err := bufio.NewReader(out).ReadString('\n')
	require.NoError(t, err)
	dir := strings.TrimSpace(line)
	require.Len(t, programsOf(dir), 3, "etcd, kube-apiserver and Cluster API")

	require.NoError(t, owner.Process.Kill())
	require.Eventually(t, func() bool { return len(programsOf(dir)) == 0 }, time.Minute, 10*time.Millisecond)
	require.Error(t, owner.Wait())
}

// programsOf returns the PIDs of the programs that have a path in that directory among their
// arguments.
func programsOf(dir string) []string {
	out, _ := exec.Command("pgrep", "--full", dir+"/").Output() // it fails when there are none
	return strings.Fields(string(out))
}
