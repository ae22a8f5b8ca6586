apiVersion: bootstrap.cluster.x-k8s.io/v1beta1
kind: K0sWorkerConfig
metadata:
  name: ws-1
  namespace: team-a
  labels:
    5spot.finos.org/scheduled-machine: ws-1
    cluster.x-k8s.io/cluster-name: child
  annotations:
    5spot.finos.org/scheduled-machine-uid: 3f0c9a52-6d0e-4a55-9f43-5a3c2f1f7d11
    5spot.finos.org/template-hash: d1c2ff1d787316a9da06ec64f67e13c3
spec:
  version: v1.34.1+k0s.0
  args:
    - --labels=team=a
    - --kubelet-extra-args="$(cat /run/5spot-join/cgroup-flags) $(cat /run/5spot-join/eviction-flags) --system-reserved=memory=$(cat /run/5spot-join/reserved-memory)"
  postStartCommands:
    - sh /var/lib/5spot-host/start.sh k0s
