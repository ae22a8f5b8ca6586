package controlplane

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestAudit_LeavesOutALineThatIsBeingWritten(t *testing.T) {
	c := &ControlPlane{AuditLog: filepath.Join(t.TempDir(), "audit.log")}
	require.NoError(t, os.WriteFile(c.AuditLog, []byte(`{"verb":"get"}`+"\n"+`{"verb":"del`), 0o600))
	var verbs []string
	require.NoError(t, c.Audit(func(event AuditEvent) { verbs = append(verbs, event.Verb) }))
	require.Equal(t, []string{"get"}, verbs)
}
