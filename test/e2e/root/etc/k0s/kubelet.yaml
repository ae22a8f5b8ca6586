apiVersion: kubelet.config.k8s.io/v1beta1
kind: KubeletConfiguration
failCgroupV1: false
cgroupDriver: cgroupfs # as under k0s
enforceNodeAllocatable: [pods]
authentication: {anonymous: {enabled: false}, webhook: {enabled: false}}
authorization: {mode: AlwaysAllow}
enableServer: false # containers share the ports of this machine
healthzPort: 0
containerRuntimeEndpoint: unix:///run/k0s/containerd.sock
failSwapOn: false
localStorageCapacityIsolation: false
evictionHard: {memory.available: "1Mi"}
resolvConf: ""
volumePluginDir: /usr/libexec/k0s/kubelet-plugins/volume/exec # as under k0s
