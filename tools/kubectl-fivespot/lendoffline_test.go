package main

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

const offlineSample = "--like=../../deploy/samples/scheduledmachine-offline.yaml"

func lendOffline(t *testing.T, flags ...string) (manifest, notes string) {
	t.Helper()
	return dryRun(t, "", append([]string{"ws-2", "--address=ws-2.test", "--ssh-secret=key", "--timezone=UTC", "--k0s-version=1.37.2"}, flags...)...)
}

func TestLend_OfflineFlagsGiveTheSample(t *testing.T) {
	sample, notes := lendOffline(t, offlineSample)
	require.Empty(t, notes)
	for _, flags := range [][]string{
		{"--k0s-preinstalled", "--image-bundle=/opt/k0s/images.tar", "--registry-mirror=https://mirror.example.org"},
		{"--k0s-preinstalled", "--image-bundle= “/opt//k0s/images.tar”\r", "--registry-mirror='HTTPS://Mirror.example.org/' "},
	} {
		again, _ := lendOffline(t, append(flags, offlineSample)...)
		require.Equal(t, sample, again)
		plain, _ := lendOffline(t, flags...)
		bootstrap := func(manifest string) string {
			return manifest[strings.Index(manifest, "kind: K0sWorkerConfig"):strings.Index(manifest, "clusterName:")]
		}
		require.Equal(t, bootstrap(sample), bootstrap(plain))
	}
}

func TestLend_OfflineFlagsReplaceTheModel(t *testing.T) {
	manifest, _ := lendOffline(t, offlineSample, "--k0s-url=http://files.test:8000/k0s-v1.35.1+k0s.0", "--k0s-version=1.35.1",
		"--registry-mirror=https://harbor.test/v2/proxy")
	require.Contains(t, manifest, "downloadURL: http://files.test:8000/k0s-v1.35.1+k0s.0\n")
	require.Regexp(t, `(?s)version = 2\s+.plugins."io.containerd.grpc.v1.cri".*harbor.test/v2/proxy".*override_path = true`, manifest)
	require.NotRegexp(t, "preInstalledK0s|mirror.example.org|version = 3", manifest)
}

func TestLend_WarnsOfCompressedSources(t *testing.T) {
	for _, flag := range []string{
		"--image-bundle=/opt/images.tar.gz", "--image-bundle=/opt/images.tgz", "--image-bundle= '/opt/IMAGES.TAR.ZST' ", "--image-bundle=/opt/images.tar.xz",
		"--image-bundle=/opt/images.zip", "--k0s-url=https://files.test/k0s.gz", "--k0s-url=https://files.test/k0s.tar",
	} {
		manifest, notes := lendOffline(t, flag, "--programs=comm:idea")
		require.NotEmpty(t, manifest, flag)
		require.Regexp(t, "^Warning: "+strings.Split(flag, "=")[0]+" .*unpack it.*\n$", notes)
	}
	_, notes := lendOffline(t, "--programs=comm:idea",
		"--image-bundle=/opt/a.gz/k0s-airgap-bundle-v1.36.3+k0s.0-amd64", "--k0s-url=https://files.test/k0s-v1.36.3+k0s.0")
	require.Empty(t, notes)
}

func TestLend_RefusesInvalidSourcesInOneSentence(t *testing.T) {
	for says, inputs := range map[string][]string{
		"must be an http":    {"--k0s-url=files.test/k0s", "--k0s-url= ", "--k0s-url=file:///k0s", "--registry-mirror=mirror.test:5000", "--k0s-url=https://a/\nid", "--k0s-url=https://a/" + strings.Repeat("a", 2000)},
		"shell syntax":       {"--k0s-url=https://a/k0s;id", "--k0s-url=https://a/$(id)", "--k0s-url=https://a/k?a=1&b=2", "--k0s-url=https://a/k 0s", `--registry-mirror=https://a/"]x`},
		"credentials":        {"--k0s-url=https://me:secret@a/k0s"},
		"absolute path":      {"--image-bundle=images.tar", "--image-bundle=/opt/%h", "--image-bundle=/a\nExecStartPre=/bin/id", "--image-bundle=/a,/b", `--image-bundle=C:\a.tar`},
		"hidden from k0s":    {"--image-bundle=/home/me/a.tar", "--image-bundle=/opt/../var/lib/k0s/a.tar"},
		"cannot be combined": {"--k0s-preinstalled|--k0s-url=https://a/k0s"},
		"has --data-dir":     {"--image-bundle=/opt/a.tar|" + like(t, "spec: {}", "spec: {args: [--data-dir=/srv]}")},
	} {
		for _, input := range inputs {
			manifest, notes := lendOffline(t, strings.Split(input, "|")...)
			require.Empty(t, manifest, input)
			require.Regexp(t, "^--[^\n]*"+says+"[^\n]*$", notes, input)
			require.NotContains(t, notes, "secret")
		}
	}
}
