package k0smotron

import (
	"testing"

	"github.com/stretchr/testify/require"

	"5spot.finos.org/node-reclaim/controller/hostscripts"
)

func TestStageFiles_GivesEachPathOneUpload(t *testing.T) {
	var files []any
	for _, path := range []string{"/etc/a", ".docker/config.json", "/etc//a", "/etc/b\nisolation None"} {
		files = append(files, map[string]any{"path": path})
	}
	paths, _ := stageFiles(map[string]any{"files": files})
	require.Equal(t, []string{"/etc/a", ".docker/config.json"}, paths)
	for i, upload := range []int{0, 1, 0} {
		require.Equal(t, map[string]any{"path": hostscripts.StagedPath(upload)}, files[i])
	}
}

func TestValidateArguments_RefusesQuotesThatWouldBeCut(t *testing.T) {
	for item, valid := range map[string]bool{
		`--kubelet-extra-args="--port=10260 --v=2"`:                     true,
		`--kubelet-extra-args='--port=10260'`:                           true,
		`--kubelet-extra-args=--port="10260" --v=2`:                     true,
		`--kubelet-extra-args="--node-ip=$(ip r | awk '{ print $9 }')"`: true,
		`--kubelet-extra-args="--node-labels=a=$(echo "it's")"`:         true,
		`--kubelet-extra-args=--port="10260"`:                           false,
		`--kubelet-extra-args="--port='10260'"`:                         false,
		`--kubelet-extra-args="--port=10260" --profile=desk`:            false,
		`--profile=desk --kubelet-extra-args="--port=10260"`:            false,
	} {
		err := ValidateArguments(manifest(t, dedicatedSample, emptySpec, "\n      args:\n        - >-\n          "+item))
		require.Equal(t, valid, err == nil, "%s: %v", item, err)
	}
}

func TestStageFiles_NamesSecretsWithoutPermissions(t *testing.T) {
	from := func(kind string) map[string]any { return map[string]any{kind: map[string]any{"name": "a"}} }
	_, secrets := stageFiles(map[string]any{"files": []any{
		map[string]any{"path": "/etc/inline", "content": "a"},
		map[string]any{"path": "/etc//secret", "contentFrom": from("secretRef")},
		map[string]any{"path": "/etc/shared", "contentFrom": from("secretRef"), "permissions": "0644"},
		map[string]any{"path": "/etc/settings", "contentFrom": from("configMapRef")},
	}})
	require.Equal(t, []string{"/etc/secret"}, secrets)
}
