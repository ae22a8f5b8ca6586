package k0smotron

import (
	"cmp"
	"encoding/base64"
	"fmt"
	"path"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"5spot.finos.org/node-reclaim/api/v1beta1"
	"5spot.finos.org/node-reclaim/controller/hostscripts"
)

// Why k0smotron cannot upload an entry of files, and the remedy.
const (
	appendFault = "uses append, which k0smotron does not support over SSH; give the whole content, or append with a command"
	base64Fault = "has the encoding base64, but its content is not valid base64; correct the content, or remove encoding"
)

// ValidateFiles returns an error for an entry of files that cannot be put on the host. k0smotron's webhook
// accepts most of them, and the upload would fail after the join token is on the host.
func ValidateFiles(sm *v1beta1.ScheduledMachine) error {
	if !GetsJoinCheck(sm) {
		return nil
	}
	files, _ := listOf(specOf(sm.Spec.BootstrapSpec), "files")
	for i, entry := range files {
		file, _ := entry.(map[string]any)
		if fault := faultOfFile(file); fault != "" {
			name, _ := file["path"].(string)
			return fmt.Errorf("spec.bootstrapSpec.spec.files[%d]: %q %s", i, name, fault)
		}
	}
	return nil
}

func faultOfFile(file map[string]any) string {
	content, _ := file["content"].(string)
	owner, _ := file["owner"].(string)
	permissions, _ := file["permissions"].(string)
	switch {
	case file["append"] == true:
		return appendFault
	case file["encoding"] == "base64" && !isBase64(content):
		return base64Fault
	case !regexp.MustCompile(`^0*[0-7]{0,4}$`).MatchString(permissions):
		return `has invalid permissions; give an octal mode such as "0640"`
	case strings.ContainsAny(owner, "\n\x00"):
		return "has an invalid owner; give USER or USER:GROUP"
	}
	return ""
}

// isBase64 ignores white space, like k0smotron.
func isBase64(content string) bool {
	_, err := base64.StdEncoding.DecodeString(strings.Join(strings.Fields(content), ""))
	return err == nil
}

// explainInvalidFile returns the cause of a failed upload if that is an entry of files, or else "".
// ValidateFiles cannot see the content of a Secret or ConfigMap.
func explainInvalidFile(failureMessage string) string {
	const upload = `\S+/file-(\d+)` // hostscripts.StagedPath
	for pattern, fault := range map[string]string{
		"file " + upload + " uses append,":                  appendFault,
		"failed to base64 decode content of file " + upload: base64Fault,
	} {
		if match := regexp.MustCompile("failed to upload file: " + pattern).FindStringSubmatch(failureMessage); match != nil {
			number, _ := strconv.Atoi(match[1]) // digits
			return fmt.Sprintf("The file of spec.bootstrapSpec.spec.files[%d] %s", number-1, fault)
		}
	}
	return ""
}

// stageFiles redirects the uploads of the user's files to hostscripts.StagedPath, and returns their
// own paths, and among them the Secrets without permissions. Of several files with one path, the last
// one wins, as in k0smotron.
func stageFiles(bootstrap map[string]any) (paths, secrets []string) {
	files, _ := listOf(bootstrap, "files")
	for _, entry := range files {
		file, _ := entry.(map[string]any)
		name, _ := file["path"].(string)
		if !isStageable(name) {
			continue
		}
		if name = path.Clean(name); !slices.Contains(paths, name) {
			paths = append(paths, name)
		}
		file["path"] = hostscripts.StagedPath(slices.Index(paths, name))
		if isSecretWithoutPermissions(file) {
			secrets = append(secrets, name)
		}
	}
	return paths, secrets
}

// isStageable reports whether a path fits on one line of the host's data.
func isStageable(name string) bool { return name != "" && !strings.ContainsAny(name, "\n\x00") }

func isSecretWithoutPermissions(file map[string]any) bool {
	source, _ := file["contentFrom"].(map[string]any)
	permissions, _ := file["permissions"].(string)
	return source["secretRef"] != nil && permissions == ""
}

// closeUploads lets only root read the staged files, because k0smotron 2.1.1 and later let everyone
// enter their directory. It returns the modes and owners for the host to set, by hostscripts.StagedPath.
// A value that is no string stays, so that the API server rejects it.
func closeUploads(bootstrap map[string]any) (modes, owners map[string]string) {
	modes, owners = map[string]string{}, map[string]string{}
	files, _ := listOf(bootstrap, "files")
	for _, entry := range files {
		file, _ := entry.(map[string]any)
		upload, _ := file["path"].(string)
		if !isStageable(upload) {
			continue
		}
		if mode, isString := file["permissions"].(string); isString || file["permissions"] == nil {
			modes[upload] = cmp.Or(mode, "0644")
			file["permissions"] = "0600"
		}
		if owner, isString := file["owner"].(string); isString {
			owners[upload] = owner
			delete(file, "owner")
		}
	}
	return modes, owners
}
