package hostscripts

import (
	"fmt"
	"os"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

// A tmpfs that no process maps counts as shared memory, and not as mapped. So the difference of the two
// counters, which otherwise gives the mapped files, is negative.
const unmappedTmpfs = 8 * gib

// withUnmappedTmpfs returns the files of a host without mapped files, on which a part of the memory of
// some cgroups is such a tmpfs.
func withUnmappedTmpfs(m memory, groups ...string) kernelFiles {
	files := m.files(usualLayout())
	for _, group := range groups {
		files.addCgroup(usualLayout(), group, m.pods, -unmappedTmpfs, unmappedTmpfs)
	}
	return files
}

func TestWatchMemory_UnmappedTmpfsHidesNoShortage(t *testing.T) {
	t.Parallel()
	l := usualLayout()
	enough := memory{total: 32 * gib, pods: 16 * gib, owner: 16*gib - 512}
	short := enough.with(func(m *memory) { m.owner++ })
	for whose, groups := range map[string][]string{"the owner's": {l.top()}, "a pod's": {l.top(), l.top() + l.slice, l.pods()}} {
		h := newHost(t, os.Getenv("PATH"))
		require.Equal(t, 2, h.watchMemory(t, l, "", withUnmappedTmpfs(enough, groups...), withUnmappedTmpfs(short, groups...)), whose)
	}
}

func TestJoin_UnmappedTmpfsDoesNotLowerTheReserve(t *testing.T) {
	t.Parallel()
	l, desk, join := usualLayout(), memory{total: 32 * gib, owner: 12 * gib}, Join{Idle: true}
	h := newHost(t, os.Getenv("PATH"))
	for name, content := range withUnmappedTmpfs(desk, l.top()) {
		if !strings.Contains(name, l.slice) {
			h.write(t, name, content)
		}
	}
	status, output := h.joinAs(t, join)
	require.Zero(t, status, output)
	require.Equal(t, fmt.Sprint(desk.defaultReserve(t, l, join), "Mi"), h.expand(t, ReservedMemory))
}
