package manager

import (
	"context"
	"errors"
	"testing"
	"testing/synctest"

	"github.com/stretchr/testify/require"
	"sigs.k8s.io/controller-runtime/pkg/client"
)

// versions answers each list with the next resourceVersion, or with an error for "".
type versions struct {
	client.Reader
	next []string
}

func (v *versions) List(_ context.Context, list client.ObjectList, _ ...client.ListOption) error {
	list.SetResourceVersion(v.next[0])
	if v.next = v.next[1:]; list.GetResourceVersion() == "" {
		return errors.New("connection refused")
	}
	return nil
}

func TestRestoreCheck_EndsWhenVersionsDecrease(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		server := &versions{next: []string{"", "99", "99", "", "1000", "", "999"}}
		require.ErrorIs(t, restoreCheck{live: server}.Start(t.Context()), errRestored)
		require.Empty(t, server.next)
	})
}
