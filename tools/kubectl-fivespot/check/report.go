package check

import (
	"cmp"
	"slices"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
)

// Level is the result of a check.
type Level string

// Levels of a finding.
const (
	OK Level = "ok"
	// Warning: a step is still to be done, may be intended, or could not be checked.
	Warning Level = "warning"
	// Error: machines cannot be lent, or their owners are not protected.
	Error Level = "error"
)

func (l Level) rank() int { return slices.Index([]Level{OK, Warning, Error}, l) }

// Finding is the result of a check for all objects for which it is the same.
type Finding struct {
	Check   string `json:"check"`
	Level   Level  `json:"level"`
	Message string `json:"message"`
	// Next is what the user can do.
	Next    string   `json:"next,omitempty"`
	Objects []string `json:"objects,omitempty"`
	// example is true if Next is for one of the objects, and stands for those of the others.
	example bool
}

// Report is the result of all checks.
type Report struct {
	// Level is the worst one of the findings.
	Level    Level     `json:"level"`
	Findings []Finding `json:"findings"`
}

// add merges the findings of a check. If some are not ok, it keeps only those.
func (r *Report) add(check string, findings ...Finding) {
	slices.SortStableFunc(findings, func(a, b Finding) int { return b.Level.rank() - a.Level.rank() })
	position := map[[2]string]int{}
	for _, f := range findings {
		if f.Level == OK && findings[0].Level != OK {
			break
		}
		key := [2]string{f.Message, f.Next}
		if f.example {
			key[1] = ""
		}
		if i, found := position[key]; found {
			r.Findings[i].Objects = append(r.Findings[i].Objects, f.Objects...)
			continue
		}
		f.Check, position[key] = check, len(r.Findings)
		r.Findings = append(r.Findings, f)
		if f.Level.rank() > r.Level.rank() {
			r.Level = f.Level
		}
	}
}

// addEach adds findings that name their check, in the order of checks.
func (r *Report) addEach(findings []Finding, checks ...string) {
	for _, check := range checks {
		r.add(check, slices.DeleteFunc(slices.Clone(findings), func(f Finding) bool { return f.Check != check })...)
	}
}

// under names the check of findings for addEach.
func under(check string, findings []Finding) []Finding {
	for i := range findings {
		findings[i].Check = check
	}
	return findings
}

func ok(message string) []Finding { return []Finding{{Level: OK, Message: message}} }

func warning(message, next string) []Finding {
	return []Finding{{Level: Warning, Message: message, Next: next}}
}

func failure(message, next string) []Finding {
	return []Finding{{Level: Error, Message: message, Next: next}}
}

// unreadable is the result of a check whose request has failed.
func unreadable(what string, err error) []Finding {
	if apierrors.IsForbidden(err) {
		return warning("not checked: no permission to read "+what, "run the check as an administrator")
	}
	return failure("reading "+what+": "+err.Error(), "run the check again when the API server answers")
}

// unchecked is unreadable for requests that are large or only add detail, so that their failure is no
// error. It does not repeat the answer, which a tenant may control.
func unchecked(what string, err error) []Finding {
	if apierrors.IsForbidden(err) {
		return unreadable(what, err)
	}
	return warning("not checked: reading "+what+" has failed", "run the check again when the API server answers")
}

// forExample marks findings whose next command names one of their objects.
func forExample(findings []Finding) []Finding {
	for i := range findings {
		findings[i].example = true
	}
	return findings
}

func about(findings []Finding, objects ...string) []Finding {
	for i := range findings {
		findings[i].Objects = slices.Clone(objects)
	}
	return findings
}

func versionOf(labels map[string]string) string {
	return cmp.Or(labels["app.kubernetes.io/version"], unversioned)
}

const unversioned = "of unknown version"
