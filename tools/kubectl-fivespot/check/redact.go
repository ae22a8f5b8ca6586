package check

import (
	"encoding/json"
	"maps"
	"slices"
	"strconv"
	"strings"

	"5spot.finos.org/node-reclaim/api/v1beta1"
)

const (
	redacted = "REDACTED"
	// minSecretLength keeps short values, such as "true", from being replaced in every file.
	minSecretLength = 8
)

// redactor removes the free text of templates, because commands and files often contain tokens. It
// remembers that text, because conditions, events and logs can quote it.
type redactor struct{ secrets []string }

func (r *redactor) machine(original *machine) *machine {
	sm := original.DeepCopy()
	sm.ManagedFields = nil
	maps.DeleteFunc(sm.Annotations, func(key, _ string) bool { // kubectl's has a copy of the spec
		return !strings.HasPrefix(key, "5spot.finos.org/") && !strings.HasPrefix(key, "cluster.x-k8s.io/")
	})
	if sm.Spec.MachineTemplate != nil {
		sm.Spec.MachineTemplate.Annotations = nil
	}
	for _, template := range []*v1beta1.ObjectTemplate{&sm.Spec.BootstrapSpec, &sm.Spec.InfrastructureSpec} {
		var spec any
		_ = json.Unmarshal(template.Spec.Raw, &spec) // an invalid spec is left out
		*template = v1beta1.ObjectTemplate{APIVersion: template.APIVersion, Kind: template.Kind}
		template.Spec.Raw, _ = json.Marshal(r.value("", spec))
	}
	return sm
}

func (r *redactor) value(path string, value any) any {
	switch value := value.(type) {
	case map[string]any:
		for key := range value {
			value[key] = r.value(path+"."+key, value[key])
		}
	case []any:
		for i := range value {
			value[i] = r.value(path, value[i])
		}
	case string:
		if !slices.Contains([]string{".version", ".address", ".user", ".pool", ".sshKeyRef.name"}, path) {
			r.remember(value)
			return redacted
		}
	}
	return value
}

// remember splits a value at the characters that JSON, Go and shells escape. The pieces are the same
// however often the value is quoted.
func (r *redactor) remember(value string) {
	for piece := range strings.FieldsFuncSeq(value, func(c rune) bool { return !strconv.IsPrint(c) || strings.ContainsRune(`"'\<>&`, c) }) {
		if piece = strings.TrimSpace(piece); len(piece) >= minSecretLength && !slices.Contains(r.secrets, piece) {
			r.secrets = append(r.secrets, piece)
		}
	}
}

// text returns a string, or any other value as JSON, without the remembered text.
func (r *redactor) text(content any) (string, error) {
	text, isText := content.(string)
	if !isText {
		data, err := json.MarshalIndent(content, "", "  ")
		if err != nil {
			return "", err
		}
		text = string(data) + "\n"
	}
	slices.SortFunc(r.secrets, func(a, b string) int { return len(b) - len(a) }) // one can begin with another
	var pairs []string
	for _, secret := range r.secrets {
		pairs = append(pairs, secret, redacted)
	}
	return strings.NewReplacer(pairs...).Replace(text), nil
}
