package integration

import (
	"encoding/json"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"5spot.finos.org/node-reclaim/test/framework/slow"
	"5spot.finos.org/node-reclaim/test/framework/source"
)

// oci has the tested fields of an index, a manifest, a configuration and their descriptors.
type oci struct {
	Manifests, Layers   []oci
	Config              *oci
	Digest, User        string
	Annotations, Labels map[string]string
	Platform            struct{ OS, Architecture string }
	Entrypoint          []string
}

func TestImage_IsReproducibleAndContainsOnlyTheProgram(t *testing.T) {
	slow.Test(t, "builds images")
	t.Parallel()
	const name = "localhost/5spot-reclaim-agent:v1"
	dir := source.Tree(t.TempDir())
	source.Current(t).Run(t, "go", "build", "-C", "tools/image", "-o", dir.Path("build"))
	const build = "./build -name " + name + " -version v1 -user 0:0 -about text -out "
	dir.Run(t, "sh", "-ec", `for a in amd64 arm64; do
			mkdir $a; echo "for $a" >$a/5spot-reclaim-agent; set -- "$@" $a=$a/5spot-reclaim-agent
		done
		`+build+`image "$@"
		touch -d yesterday */5spot-reclaim-agent
		`+build+`again "$@"
		SOURCE_DATE_EPOCH=1700000000 `+build+`dated "$@"`)
	require.Equal(t, dir.Read(t, "image.tar"), dir.Read(t, "again.tar"))
	require.NotEqual(t, dir.Read(t, "image.tar"), dir.Read(t, "dated.tar"))
	require.Contains(t, dir.Run(t, "sh", "-c", "! "+build+"failed amd64=absent 2>&1"), "building the image for amd64: open absent: no such file or directory")

	blob := func(descriptor oci) string { return "image/blobs/" + strings.Replace(descriptor.Digest, ":", "/", 1) }
	decode := func(file string) (document oci) {
		require.NoError(t, json.Unmarshal([]byte(dir.Read(t, file)), &document))
		return document
	}
	top := decode("image/index.json")
	require.Len(t, top.Manifests, 1)
	require.Equal(t, name, top.Manifests[0].Annotations["io.containerd.image.name"])
	index := decode(blob(top.Manifests[0]))
	require.Len(t, index.Manifests, 2)
	for i, reference := range index.Manifests {
		require.Equal(t, []string{"linux/amd64", "linux/arm64"}[i], reference.Platform.OS+"/"+reference.Platform.Architecture)
		manifest := decode(blob(reference))
		require.Len(t, manifest.Layers, 1)
		require.Regexp(t, `^-rwxr-xr-x .* 5spot-reclaim-agent$`, dir.Run(t, "tar", "-tvzf", blob(manifest.Layers[0])))
		require.Equal(t, "for "+reference.Platform.Architecture, dir.Run(t, "tar", "-xOzf", blob(manifest.Layers[0])))
		config := decode(blob(*manifest.Config)).Config
		require.Equal(t, []string{"/5spot-reclaim-agent"}, config.Entrypoint)
		require.Equal(t, "0:0", config.User)
		require.Equal(t, "v1", config.Labels["org.opencontainers.image.version"])
	}
}

// tools/image is a module of its own, which `go test ./...` leaves out.
func TestImage_PassesItsOwnTests(t *testing.T) {
	slow.Test(t, "builds images")
	t.Parallel()
	require.Contains(t, source.Current(t).Run(t, "go", "test", "-C", "tools/image", "-count=1", "-v"), "--- PASS: TestPush_")
}
