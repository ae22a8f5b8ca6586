package node

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestKubeconfigs_FollowDataDirOfK0s(t *testing.T) {
	unit := filepath.Join(t.TempDir(), "k0sworker.service")
	require.Equal(t, DefaultKubeconfigs(), withDataDir(DefaultKubeconfigs(), unit), "without k0s")
	for arguments, want := range map[string][]string{
		`--data-dir=/data/k0s --token-file=/etc/k0s.token`: {"/data/k0s/kubelet.conf"},
		`--data-dir=/big\x20disk/`:                         {"/big disk/kubelet.conf"},
		`"--data-dir=/big disk" "--labels=a=b"`:            {"/big disk/kubelet.conf"},
		"\\\n  --data-dir \"/big disk\"":                   {"/big disk/kubelet.conf"},
		"--data-dir /data\r":                               {"/data/kubelet.conf"},
		`--data-dir=/var/lib/k0s`:                          nil,
		"\n#ExecStart=k0s worker --data-dir=/old":          nil,
	} {
		require.NoError(t, os.WriteFile(unit, []byte("[Service]\nExecStart=/usr/local/bin/k0s worker "+arguments+"\n"), 0o600))
		require.Equal(t, append(want, DefaultKubeconfigs()...), withDataDir(DefaultKubeconfigs(), unit), arguments)
		require.Equal(t, []string{"/chosen"}, withDataDir([]string{"/chosen"}, unit))
	}
}
