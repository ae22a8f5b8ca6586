package controlplane

import (
	"bufio"
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"strings"
)

// AuditEvent is an event of the audit log.
type AuditEvent struct {
	Verb       string
	RequestURI string
	UserAgent  string
	User       struct{ Username, UID string }
	ObjectRef  struct{ APIGroup, Resource, Subresource, Namespace, Name string }
}

// Audit calls each for every event in the API server's audit log.
func (c *ControlPlane) Audit(each func(AuditEvent)) error {
	log, err := os.Open(c.AuditLog)
	if err != nil {
		return err
	}
	defer log.Close()
	for lines := bufio.NewReader(log); ; {
		line, err := lines.ReadBytes('\n')
		if errors.Is(err, io.EOF) { // the API server may be in the middle of the last line
			return nil
		}
		var event AuditEvent
		if err := cmp.Or(err, json.Unmarshal(line, &event)); err != nil {
			return fmt.Errorf("reading %s: %w", c.AuditLog, err)
		}
		each(event)
	}
}

// PodRemovals counts the requests that remove pods.
type PodRemovals struct {
	// Deletes is the number of pod DELETEs by user agent.
	Deletes map[string]int
	// Evictions is the number of evictions.
	Evictions int
}

// PodRemovals reads the audit log for the pods whose names begin with prefix.
func (c *ControlPlane) PodRemovals(prefix string) (PodRemovals, error) {
	removals := PodRemovals{Deletes: map[string]int{}}
	err := c.Audit(func(event AuditEvent) {
		switch {
		case !strings.HasPrefix(event.ObjectRef.Name, prefix):
		case event.ObjectRef.Subresource == "eviction":
			removals.Evictions++
		case event.Verb == "delete" && event.ObjectRef.Resource == "pods":
			removals.Deletes[event.UserAgent]++
		}
	})
	return removals, err
}
