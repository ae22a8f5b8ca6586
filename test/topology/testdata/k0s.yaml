# The settings of both clusters that differ from the defaults of k0s: the test's images, no request
# to a vendor or a cloud, and kubelets that accept cgroup v1.
apiVersion: k0s.k0sproject.io/v1beta1
kind: ClusterConfig
spec:
  telemetry: {enabled: false}
  network: {kuberouter: {extraArgs: {disable-source-dest-check: "false"}}}
  workerProfiles: [{name: default, values: {failCgroupV1: false}}]
  images:
    pause: {image: registry.example.org/test/pause, version: "1"}
    kubeproxy: {image: registry.example.org/test/kube-proxy, version: "1"}
    kuberouter:
      cni: {image: registry.example.org/test/kube-router, version: "1"}
      cniInstaller: {image: registry.example.org/test/cni-node, version: "1"}
    coredns: {image: registry.example.org/test/coredns, version: "1"}
    konnectivity: {image: registry.example.org/test/proxy-agent, version: "1"}
    metricsserver: {image: registry.example.org/test/absent, version: "1"}
