# On cgroup v1, a webhook of the test adds a flag to each K0sWorkerConfig.
apiVersion: admissionregistration.k8s.io/v1
kind: MutatingWebhookConfiguration
metadata: {name: cgroup-v1}
webhooks:
  - name: cgroup-v1.example.org
    admissionReviewVersions: [v1]
    sideEffects: None
    rules: [{apiGroups: [bootstrap.cluster.x-k8s.io], apiVersions: ["*"], operations: [CREATE], resources: [k0sworkerconfigs]}]
    clientConfig: {url: "https://registry.example.org/admit", caBundle: CERTIFICATE}
