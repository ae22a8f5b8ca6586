package k0smotron

import (
	"testing"

	"github.com/stretchr/testify/require"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"sigs.k8s.io/yaml"

	"5spot.finos.org/node-reclaim/api/v1beta1"
)

func TestIsUnused_TreatsTheConvertedStatusAsEmpty(t *testing.T) {
	for fields, want := range map[string]bool{
		"kind: RemoteMachine": true,
		"kind: DockerMachine": false,
		"kind: RemoteMachine, metadata: {ownerReferences: [{kind: Machine, name: ws-1}]}":            false,
		"kind: RemoteMachine, metadata: {annotations: {" + v1beta1.JoinAttemptAnnotation + ": '1'}}": false,
		"kind: RemoteMachine, spec: {providerID: 'remote-machine://192.0.2.21:22'}":                  false,
	} {
		for _, status := range []string{"{}", "{initialization: {provisioned: false}}"} {
			text := "{apiVersion: infrastructure.cluster.x-k8s.io/v1beta2, " + fields + ", status: " + status + "}"
			object := &unstructured.Unstructured{}
			require.NoError(t, yaml.Unmarshal([]byte(text), object))
			require.Equal(t, want, IsUnused(object), text)
		}
	}
}
