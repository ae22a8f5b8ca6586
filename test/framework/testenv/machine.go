package testenv

import (
	"k8s.io/apimachinery/pkg/runtime"

	"5spot.finos.org/node-reclaim/api/v1beta1"
)

// ScheduledMachine returns a ScheduledMachine for the host at that address, whose schedule is
// always active.
func ScheduledMachine(name, address string, killIfCommands ...string) *v1beta1.ScheduledMachine {
	return &v1beta1.ScheduledMachine{
		Namespace: Namespace, Name: name,
		Spec: v1beta1.ScheduledMachineSpec{
			ClusterName: Cluster,
			Schedule:    v1beta1.Schedule{DaysOfWeek: []string{"mon-sun"}, HoursOfDay: []string{"0-23"}, Timezone: "UTC"},
			BootstrapSpec: v1beta1.ObjectTemplate{
				APIVersion: "bootstrap.cluster.x-k8s.io/v1beta1", Kind: "K0sWorkerConfig",
				Spec: runtime.RawExtension{Raw: []byte(`{"version":"v1.37.2+k0s.0"}`)},
			},
			InfrastructureSpec: v1beta1.ObjectTemplate{
				APIVersion: "infrastructure.cluster.x-k8s.io/v1beta1", Kind: "RemoteMachine",
				Spec: runtime.RawExtension{Raw: []byte(`{"address":"` + address + `","port":22,"user":"root"}`)},
			},
			KillIfCommands: killIfCommands,
		},
	}
}
