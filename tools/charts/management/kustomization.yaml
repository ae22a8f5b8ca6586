# Inserts Helm's template expressions for the fields that values.yaml sets. hack/install-files.sh
# builds it with the rendered manifests beside it.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
resources:
  - manifests.yaml
patches:
  - target: {kind: Deployment, name: 5spot-controller}
    patch: |
      - {op: replace, path: /spec/replicas, value: "{{ .Values.replicas }}"}
      - {op: replace, path: /spec/template/spec/containers/0/image, value: "{{ .Values.image.repository }}@{{ .Values.image.digest }}"}
      - {op: replace, path: /spec/template/spec/containers/0/resources, value: "{{ toJson .Values.resources }}"}
      - {op: add, path: /spec/template/spec/imagePullSecrets, value: []} # kustomize requires a list
      - {op: add, path: /spec/template/spec/nodeSelector, value: "{{ optional }}"}
      - {op: add, path: /spec/template/spec/tolerations, value: "{{ optional }}"}
      - {op: add, path: /spec/template/spec/containers/0/args/-, value: "{{ flags }}"}
  # Otherwise `helm uninstall` deletes every ScheduledMachine with the CRD.
  - target: {kind: CustomResourceDefinition}
    patch: |
      - {op: add, path: /metadata/annotations/helm.sh~1resource-policy, value: keep}
