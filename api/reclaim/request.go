package reclaim

import (
	"strings"
	"time"
	"unicode"
	"unicode/utf8"
)

// MaxReasonBytes limits the length of a reason, in bytes of UTF-8.
const MaxReasonBytes = 256

// firstYear is the earliest year that is accepted. The API server cannot store the zero time or a
// negative year.
const firstYear = 2000

// Request is a node's request to leave the cluster.
type Request struct {
	Reason string
	// At is the time of the match, or the time of observation if the annotation is not valid.
	At time.Time
}

// ProcessMatch returns the reason of a request for a process that matches an entry of the
// configuration.
func ProcessMatch(entry string) string { return processMatch + entry }

const processMatch = "process-match: "

// MatchedProgram returns the entry from a reason that ProcessMatch returned, and an empty string
// for any other reason.
func MatchedProgram(reason string) string {
	entry, matched := strings.CutPrefix(reason, processMatch)
	if !matched {
		return ""
	}
	return entry
}

// IsForMemory reports whether a reason is that of a host that is short of memory. The text after
// "memory:" differs between versions of the host's guard.
func IsForMemory(reason string) bool { return strings.HasPrefix(reason, "memory:") }

// Annotations returns the three annotations of the request.
func (r Request) Annotations() map[string]string {
	return map[string]string{
		AnnotationRequested:   "true",
		AnnotationReason:      CleanReason(r.Reason),
		AnnotationRequestedAt: r.At.UTC().Format(time.RFC3339Nano),
	}
}

// RequestFrom returns the request in a Node's annotations, if AnnotationRequested is exactly
// "true". If the time is missing, invalid or in the future, observed is used.
func RequestFrom(annotations map[string]string, observed time.Time) (Request, bool) {
	if annotations[AnnotationRequested] != "true" {
		return Request{}, false
	}
	at, err := time.Parse(time.RFC3339Nano, annotations[AnnotationRequestedAt])
	if err != nil || at.After(observed) || at.UTC().Year() < firstYear {
		at = observed
	}
	return Request{Reason: CleanReason(annotations[AnnotationReason]), At: at.UTC()}, true
}

// CleanReason makes a text from a node safe for status, events and logs: one line of printable
// characters and at most MaxReasonBytes. Each character that is not printable is replaced by '?'.
func CleanReason(s string) string {
	s = strings.Map(func(r rune) rune {
		if r == utf8.RuneError || !unicode.IsPrint(r) {
			return '?'
		}
		return r
	}, s)
	return cut(s, MaxReasonBytes)
}

// cut shortens a string to at most limit bytes, without cutting inside a character.
func cut(s string, limit int) string {
	if len(s) <= limit {
		return s
	}
	end := limit
	for !utf8.RuneStart(s[end]) {
		end--
	}
	return s[:end]
}
