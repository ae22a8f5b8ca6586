package controlplane

import (
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"errors"
	"os"

	"k8s.io/client-go/util/cert"
	"k8s.io/client-go/util/keyutil"
	"sigs.k8s.io/controller-runtime/pkg/envtest"

	"5spot.finos.org/node-reclaim/test/framework/process"
)

// StartSigner starts the controllers that approve and sign the certificates of kubelets which have a
// bootstrap token. It requires [Options.Workloads]. Stop it before c.
func (c *ControlPlane) StartSigner() (*process.Process, error) {
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		return nil, err
	}
	authority, err := cert.NewSelfSignedCACert(cert.Config{CommonName: "kubelets"}, key)
	if err != nil {
		return nil, err
	}
	certificate, certErr := cert.EncodeCertificates(authority)
	private, keyErr := keyutil.MarshalPrivateKeyToPEM(key)
	server := c.env.ControlPlane.GetAPIServer()
	server.Authn = secondAuthority{server.Authn, c.File("certs/client-cert-auth-ca.crt"), certificate}
	certFile, keyFile := c.File("signer.crt"), c.File("signer.key")
	if err := errors.Join(certErr, keyErr, server.Authn.Start(), cert.WriteCert(certFile, certificate), keyutil.WriteKey(keyFile, private)); err != nil {
		return nil, err
	}
	return c.start(controllerManagerBinary, "--secure-port=0", "--cluster-signing-cert-file="+certFile, "--cluster-signing-key-file="+keyFile,
		"--controllers=certificatesigningrequest-approving-controller,certificatesigningrequest-signing-controller")
}

// secondAuthority adds a certificate to the API server's client CA file, because envtest does not give
// out the key of its own authority. envtest writes the file at each start, and the server reloads it.
type secondAuthority struct {
	envtest.Authn
	file        string
	certificate []byte
}

func (a secondAuthority) Start() error {
	if err := a.Authn.Start(); err != nil {
		return err
	}
	first, err := os.ReadFile(a.file)
	return errors.Join(err, os.WriteFile(a.file, append(first, a.certificate...), 0o600))
}
