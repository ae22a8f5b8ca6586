# Inserts Helm's template expressions for the fields that values.yaml sets. hack/install-files.sh
# builds it with the rendered manifests beside it.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
resources:
  - manifests.yaml
patches:
  - target: {kind: DaemonSet, name: 5spot-reclaim-agent}
    patch: |
      - {op: replace, path: /spec/template/spec/containers/0/image, value: "{{ .Values.image.repository }}@{{ .Values.image.digest }}"}
      - {op: replace, path: /spec/template/spec/containers/0/resources, value: "{{ toJson .Values.resources }}"}
      - {op: add, path: /spec/template/spec/imagePullSecrets, value: []} # kustomize requires a list
      - {op: add, path: /spec/template/spec/nodeSelector, value: '{{ include "5spot.nodeSelector" . }}'}
      - {op: add, path: /spec/template/spec/tolerations, value: '{{ include "5spot.tolerations" . }}'}
