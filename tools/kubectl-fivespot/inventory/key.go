package inventory

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strings"

	"golang.org/x/crypto/ssh"
)

const maxKeyBytes = 64 << 10

// ReadKey returns the SSH private key in a file. It never returns a file with other content.
func ReadKey(path string) ([]byte, error) {
	if strings.Contains(path, "PRIVATE KEY") {
		return nil, errors.New(KeyFile + " must be the path to a key file, not the key itself")
	}
	if home, err := os.UserHomeDir(); err == nil && strings.HasPrefix(path, "~/") {
		path = filepath.Join(home, path[2:])
	}
	file, err := os.Open(path)
	if err != nil {
		return nil, fmt.Errorf("%w; %s takes the path to a private key, and %s takes the name of a Secret", err, KeyFile, KeySecret)
	}
	defer file.Close()
	key, err := io.ReadAll(io.LimitReader(file, maxKeyBytes))
	if err != nil {
		return nil, err
	}
	key = bytes.ReplaceAll(bytes.TrimPrefix(key, []byte("\ufeff")), []byte("\r\n"), []byte("\n"))
	if err := ValidateKey(key); err != nil {
		return nil, fmt.Errorf("%s: %w", path, err)
	}
	return key, nil
}

// ValidateKey returns why k0smotron cannot log in with a key. The error has no part of the key.
func ValidateKey(key []byte) error {
	_, err := ssh.ParsePrivateKey(key)
	if err == nil {
		return nil
	}
	if _, encrypted := errors.AsType[*ssh.PassphraseMissingError](err); encrypted {
		return errors.New("the key has a passphrase, which k0smotron cannot enter; use an unencrypted key")
	}
	if _, _, _, _, err := ssh.ParseAuthorizedKey(key); err == nil {
		return errors.New("this is a public key; use the file without .pub")
	}
	return errors.New("not an SSH private key; use a key in OpenSSH or PEM format")
}

// SameKey reports whether two files hold the same private key, whatever their formats and comments.
func SameKey(a, b []byte) bool {
	if bytes.Equal(a, b) {
		return true
	}
	first, firstErr := ssh.ParsePrivateKey(a)
	second, secondErr := ssh.ParsePrivateKey(b)
	return firstErr == nil && secondErr == nil && bytes.Equal(first.PublicKey().Marshal(), second.PublicKey().Marshal())
}
