package node

import (
	"crypto/sha256"
	"crypto/x509"
	"encoding/pem"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"strings"
	"time"

	"k8s.io/client-go/rest"
	"k8s.io/client-go/tools/clientcmd"
)

// nodeUser is the prefix of a kubelet's user name.
const nodeUser = "system:node:"

// DefaultKubeconfigs returns the paths of the kubelet's kubeconfig under k0s and under kubeadm.
func DefaultKubeconfigs() []string {
	return []string{"/var/lib/k0s/kubelet.conf", "/etc/kubernetes/kubelet.conf"}
}

// Credential is the kubelet's credential as it is on disk.
type Credential struct {
	// Path of the kubeconfig.
	Path string
	// NodeName is the Node that the credential may change.
	NodeName string
	config   *rest.Config
	key      string
}

// LoadCredential reads the first kubeconfig that exists. nodeName overrides the name in the client
// certificate. All errors are ErrNoCredential.
func LoadCredential(paths []string, nodeName string, now time.Time) (Credential, error) {
	path, text, err := firstExisting(paths)
	if err != nil {
		return Credential{}, fmt.Errorf("%w: %w", ErrNoCredential, err)
	}
	config, err := clientcmd.BuildConfigFromFlags("", path)
	if err != nil {
		return Credential{}, fmt.Errorf("%w: kubeconfig %s: %w", ErrNoCredential, path, err)
	}
	name, err := nameFrom(config, nodeName, now)
	if err != nil {
		return Credential{}, fmt.Errorf("%w: kubeconfig %s: %w", ErrNoCredential, path, err)
	}
	key := fmt.Sprintf("%s %s %x", path, name, sha256.Sum256(text))
	return Credential{Path: path, NodeName: name, config: config, key: key}, nil
}

func firstExisting(paths []string) (string, []byte, error) {
	for _, path := range paths {
		text, err := os.ReadFile(path)
		if errors.Is(err, fs.ErrNotExist) {
			continue
		}
		return path, text, err
	}
	return "", nil, fmt.Errorf("no kubeconfig at %s: this machine has not joined a cluster", strings.Join(paths, " or "))
}

// nameFrom returns the override, or the Node's name in the client certificate. It also checks the
// expiry of the certificate, because the API server answers 401 without a reason.
func nameFrom(config *rest.Config, override string, now time.Time) (string, error) {
	cert, err := clientCertificate(config)
	if err != nil {
		return "", err
	}
	if cert != nil && now.After(cert.NotAfter) {
		return "", fmt.Errorf("the client certificate expired at %s", cert.NotAfter.UTC().Format(time.RFC3339))
	}
	if override != "" {
		return override, nil
	}
	if cert == nil || !strings.HasPrefix(cert.Subject.CommonName, nodeUser) {
		return "", fmt.Errorf("it has no client certificate for %s<name>, so the Node's name is not known; set it with --node-name", nodeUser)
	}
	return strings.TrimPrefix(cert.Subject.CommonName, nodeUser), nil
}

// clientCertificate returns nil if the kubeconfig has none.
func clientCertificate(config *rest.Config) (*x509.Certificate, error) {
	data := config.CertData
	if len(data) == 0 {
		if config.CertFile == "" {
			return nil, nil
		}
		var err error
		if data, err = os.ReadFile(config.CertFile); err != nil {
			return nil, fmt.Errorf("reading the client certificate: %w", err)
		}
	}
	for {
		var block *pem.Block
		if block, data = pem.Decode(data); block == nil {
			return nil, errors.New("the client certificate has no PEM block of type CERTIFICATE")
		}
		if block.Type == "CERTIFICATE" { // the kubelet keeps certificate and key in one file
			return x509.ParseCertificate(block.Bytes)
		}
	}
}
