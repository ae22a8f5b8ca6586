# How crd-ref-docs reads api/v1beta1 for docs/reference/api.md.
processor:
  ignoreTypes: ["List$"]
  ignoreFields: ["TypeMeta$"]
render:
  kubernetesVersion: "1.37"
