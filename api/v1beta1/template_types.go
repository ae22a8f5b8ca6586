package v1beta1

import "k8s.io/apimachinery/pkg/runtime"

// ObjectTemplate is the template of a provider's object.
type ObjectTemplate struct {
	// apiVersion is the API version of the object, for example bootstrap.cluster.x-k8s.io/v1beta2.
	// +required
	// +kubebuilder:validation:MaxLength=128
	// +kubebuilder:validation:XValidation:rule="self.matches('^(bootstrap\\\\.cluster\\\\.x-k8s\\\\.io|infrastructure\\\\.cluster\\\\.x-k8s\\\\.io|k0smotron\\\\.io)/v[a-z0-9]+$')",message="apiVersion: the group must be bootstrap.cluster.x-k8s.io, infrastructure.cluster.x-k8s.io or k0smotron.io, for example infrastructure.cluster.x-k8s.io/v1beta2"
	APIVersion string `json:"apiVersion"`
	// kind is the kind of the object, for example K0sWorkerConfig.
	// +required
	// +kubebuilder:validation:MinLength=1
	// +kubebuilder:validation:MaxLength=63
	// +kubebuilder:validation:XValidation:rule="self.matches('^[A-Z][A-Za-z0-9]*$')",message="kind: must be CamelCase, for example K0sWorkerConfig"
	Kind string `json:"kind"`
	// metadata sets labels and annotations on the object. A change applies to the next Machine.
	// +optional
	Metadata *TemplateMetadata `json:"metadata,omitempty"`
	// spec is the spec of the object. The provider's CRD validates it, and an unknown field is an
	// error. The spec of a RemoteMachine must not be empty.
	// +required
	// +kubebuilder:default={}
	// +kubebuilder:pruning:PreserveUnknownFields
	// +kubebuilder:validation:Schemaless
	// +kubebuilder:validation:Type=object
	Spec runtime.RawExtension `json:"spec"`
}

// TemplateMetadata is the metadata that a template may set.
type TemplateMetadata struct {
	// labels are the labels to set on the object.
	// +optional
	// +kubebuilder:validation:MaxProperties=64
	// +kubebuilder:validation:XValidation:rule="self.all(k, !k.startsWith('cluster.x-k8s.io/') && !k.startsWith('5spot.finos.org/'))",message="metadata.labels: the prefixes cluster.x-k8s.io/ and 5spot.finos.org/ are reserved; use a key of your own, for example example.org/team"
	Labels map[string]string `json:"labels,omitempty"`
	// annotations are the annotations to set on the object.
	// +optional
	// +kubebuilder:validation:MaxProperties=64
	// +kubebuilder:validation:XValidation:rule="self.all(k, !k.startsWith('cluster.x-k8s.io/') && !k.startsWith('5spot.finos.org/'))",message="metadata.annotations: the prefixes cluster.x-k8s.io/ and 5spot.finos.org/ are reserved; use a key of your own, for example example.org/team"
	Annotations map[string]string `json:"annotations,omitempty"`
}

// MachineTemplate adds labels, annotations and a version to the Cluster API Machine.
type MachineTemplate struct {
	// labels are the labels to set on the Machine. Cluster API copies labels with the prefixes
	// node-role.kubernetes.io, node-restriction.kubernetes.io and node.cluster.x-k8s.io to the Node.
	// +optional
	// +kubebuilder:validation:MaxProperties=64
	// +kubebuilder:validation:XValidation:rule="self.all(k, (!k.matches('^([A-Za-z0-9-]+\\\\.)*cluster\\\\.x-k8s\\\\.io') || k.startsWith('node.cluster.x-k8s.io/')) && k != '5spot.finos.org/scheduled-machine')",message="spec.machineTemplate.labels: keys of cluster.x-k8s.io and 5spot.finos.org/scheduled-machine are set by CAPI and the controller; use a key of your own, for example example.org/team, or node.cluster.x-k8s.io/team to have CAPI put it on the Node"
	// +kubebuilder:validation:XValidation:rule="self.all(k, k.matches('^([a-z0-9]([-a-z0-9]*[a-z0-9])?([.][a-z0-9]([-a-z0-9]*[a-z0-9])?)*/)?[A-Za-z0-9]([-A-Za-z0-9_.]{0,61}[A-Za-z0-9])?$') && size(self[k]) <= 63)",message="spec.machineTemplate.labels: a key must be an optional DNS prefix and '/', then at most 63 letters, digits, '-', '_' and '.'; a value must be at most 63 such characters, for example example.org/team: a"
	Labels map[string]string `json:"labels,omitempty"`
	// annotations are the annotations to set on the Machine.
	// +optional
	// +kubebuilder:validation:MaxProperties=64
	// +kubebuilder:validation:XValidation:rule="self.all(k, !k.matches('^([A-Za-z0-9-]+\\\\.)*cluster\\\\.x-k8s\\\\.io') && k != '5spot.finos.org/scheduled-machine-uid')",message="spec.machineTemplate.annotations: keys of cluster.x-k8s.io and 5spot.finos.org/scheduled-machine-uid are set by CAPI and the controller; use a key of your own, for example example.org/team"
	// +kubebuilder:validation:XValidation:rule="self.all(k, k.matches('^([A-Za-z0-9]([-A-Za-z0-9]*[A-Za-z0-9])?([.][A-Za-z0-9]([-A-Za-z0-9]*[A-Za-z0-9])?)*/)?[A-Za-z0-9]([-A-Za-z0-9_.]{0,61}[A-Za-z0-9])?$'))",message="spec.machineTemplate.annotations: a key must be an optional DNS prefix and '/', then at most 63 letters, digits, '-', '_' and '.', for example example.org/team"
	Annotations map[string]string `json:"annotations,omitempty"`
	// version is the version of the Machine. With k0smotron it selects the k0s to download, for example
	// v1.37.4+k0s.0, unless the deprecated version in bootstrapSpec.spec overrides it.
	// +optional
	// +kubebuilder:validation:MinLength=1
	// +kubebuilder:validation:MaxLength=64
	Version string `json:"version,omitempty"`
}

// SecretKeyReference is a key of a Secret in the namespace of the ScheduledMachine.
type SecretKeyReference struct {
	// name is the name of the Secret.
	// +required
	// +kubebuilder:validation:MinLength=1
	// +kubebuilder:validation:MaxLength=253
	// +kubebuilder:validation:XValidation:rule="self.matches('^[a-z0-9]([-a-z0-9.]*[a-z0-9])?$')",message="spec.kubeconfigSecretRef.name: must be the name of a Secret in the same namespace, for example team-a-limited"
	Name string `json:"name"`
	// key is the key in the Secret's data. Default: value.
	// +optional
	// +kubebuilder:validation:MinLength=1
	// +kubebuilder:validation:MaxLength=253
	// +kubebuilder:validation:XValidation:rule="self.matches('^[A-Za-z0-9._-]+$')",message="spec.kubeconfigSecretRef.key: must consist of letters, digits, '-', '_' and '.', for example value"
	Key string `json:"key,omitempty"`
}

// KataConfig names a containerd configuration in the child cluster.
type KataConfig struct {
	// kind is the kind of the object: ConfigMap or Secret.
	// +required
	// +kubebuilder:validation:Enum=ConfigMap;Secret
	Kind string `json:"kind"`
	// name is the name of the object.
	// +required
	// +kubebuilder:validation:MaxLength=253
	Name string `json:"name"`
	// namespace is the namespace of the object.
	// +optional
	// +kubebuilder:validation:MaxLength=63
	Namespace string `json:"namespace,omitempty"`
	// key is the key in the object's data.
	// +optional
	// +kubebuilder:validation:MaxLength=253
	Key string `json:"key,omitempty"`
	// restartService is the systemd unit to restart.
	// +optional
	// +kubebuilder:validation:MaxLength=255
	RestartService string `json:"restartService,omitempty"`
}
