package childcluster

import (
	"cmp"
	"strings"

	"k8s.io/apimachinery/pkg/types"

	"5spot.finos.org/node-reclaim/api/v1beta1"
)

// ClusterKey identifies a connection to a child cluster by the namespace of its ScheduledMachines and
// spec.clusterName. With spec.kubeconfigSecretRef, Name is "cluster/secret/key". So a kubeconfig is
// used for exactly the machines that name it, and one machine cannot redirect the others.
type ClusterKey types.NamespacedName

func (k ClusterKey) String() string { return types.NamespacedName(k).String() }

// Key returns the key of a ScheduledMachine's connection.
func Key(sm *v1beta1.ScheduledMachine) ClusterKey {
	key := ClusterKey{Namespace: sm.Namespace, Name: sm.Spec.ClusterName}
	if ref := sm.Spec.KubeconfigSecretRef; ref != nil {
		key.Name += "/" + ref.Name + "/" + cmp.Or(ref.Key, SecretKey)
	}
	return key
}

// ClusterName returns the name of the Cluster.
func (k ClusterKey) ClusterName() string {
	name, _, _ := strings.Cut(k.Name, "/")
	return name
}

// secretRef returns spec.kubeconfigSecretRef; ok is false without one.
func (k ClusterKey) secretRef() (name, key string, ok bool) {
	_, ref, _ := strings.Cut(k.Name, "/")
	return strings.Cut(ref, "/")
}
