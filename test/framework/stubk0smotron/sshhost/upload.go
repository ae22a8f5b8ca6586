package sshhost

import (
	"cmp"
	"encoding/base64"
	"fmt"
	"path"
	"strings"

	"golang.org/x/crypto/ssh"
)

// File is a file to write.
type File struct {
	Path, Content string
	// Permissions are octal; empty means 0644. A file that exists keeps its mode.
	Permissions string
	// Owner is USER or USER:GROUP. It is set after the upload.
	Owner string
	// Encoding is empty or base64.
	Encoding string
	// Append makes the upload fail.
	Append bool
}

// content returns the bytes to upload, or k0smotron's error.
func (f File) content() (string, error) {
	if f.Append {
		return "", fmt.Errorf("file %s uses append, which is not supported when provisioning over ssh", f.Path)
	}
	if f.Encoding != "base64" {
		return f.Content, nil
	}
	decoded, err := base64.StdEncoding.DecodeString(strings.Join(strings.Fields(f.Content), ""))
	if err != nil {
		return "", fmt.Errorf("failed to base64 decode content of file %s: %w", f.Path, err)
	}
	return string(decoded), nil
}

// write uploads a file, and creates its directory if that does not exist.
func (s *session) write(file File) error {
	mode, directoryMode := cmp.Or(file.Permissions, "0644"), "0755"
	if s.host.Release210 {
		file, directoryMode = File{Path: file.Path, Content: file.Content}, mode
	}
	content, err := file.content()
	if err != nil {
		return err
	}
	target, directory := quote(file.Path), quote(path.Dir(file.Path))
	for _, command := range []string{
		fmt.Sprintf("[ -d %s ] || install -d -m %s %[1]s", directory, directoryMode),
		fmt.Sprintf("[ -e %s ] || install -m %s /dev/null %[1]s", target, mode),
	} {
		if _, err := s.run(command); err != nil {
			return err
		}
	}
	err = s.exec("dd of="+target, func(x *ssh.Session) { x.Stdin = strings.NewReader(content) })
	if err != nil || file.Owner == "" {
		return err
	}
	if _, err := s.run("chown -- " + quote(file.Owner) + " " + target); err != nil {
		return fmt.Errorf("failed to set owner %q on %s: %w", file.Owner, file.Path, err)
	}
	return nil
}
