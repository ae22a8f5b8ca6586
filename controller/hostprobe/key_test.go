package hostprobe

import (
	"bufio"
	"context"
	"crypto/ecdsa"
	"crypto/ed25519"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/rsa"
	"fmt"
	"io"
	"net"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"
	"golang.org/x/crypto/ssh"

	"5spot.finos.org/node-reclaim/api/v1beta1"
)

func must[T any](value T, err error) T {
	if err != nil {
		panic(err)
	}
	return value
}

func newEd25519() ssh.Signer {
	_, private, err := ed25519.GenerateKey(nil)
	return must(ssh.NewSignerFromKey(must(private, err)))
}

// impostor shows a public key whose private key it lacks.
type impostor struct {
	ssh.Signer
	shown ssh.PublicKey
}

func (i impostor) PublicKey() ssh.PublicKey { return i.shown }

// exchangeWith returns the result of exchangeKeys for a server with these keys.
func exchangeWith(t *testing.T, preferred string, keys ...ssh.Signer) Key {
	t.Helper()
	config := &ssh.ServerConfig{NoClientAuth: true, AuthLogCallback: func(ssh.ConnMetadata, string, error) { t.Error("the probe logs in") }}
	for _, key := range keys {
		config.AddHostKey(key)
	}
	var key Key
	synctest.Test(t, func(t *testing.T) {
		client, near := net.Pipe()
		far, server := net.Pipe()
		// Both sides write first, which one unbuffered pipe would block.
		go func() { _, _ = io.Copy(far, near); far.Close() }()
		go func() { fmt.Fprint(near, "Authorized use only\r\n"); _, _ = io.Copy(near, far) }()
		go func() { _, _, _, _ = ssh.NewServerConn(server, config) }()
		var answers bool
		key, answers = exchangeKeys(t.Context(), client, preferred)
		require.True(t, answers)
	})
	return key
}

func TestExchangeKeys_ReturnsTheProvenKeyOfThePreferredType(t *testing.T) {
	ed, ec := newEd25519(), must(ssh.NewSignerFromKey(must(ecdsa.GenerateKey(elliptic.P256(), rand.Reader))))
	old := must(ssh.NewSignerFromKey(must(rsa.GenerateKey(rand.Reader, 2048))))
	for _, signer := range []ssh.Signer{ed, ec, old} {
		want := keyOf(signer.PublicKey())
		require.Equal(t, want, exchangeWith(t, want.Type, old, ec, ed), "a host that has gained other types")
		require.Equal(t, want, exchangeWith(t, ssh.KeyAlgoECDSA384, signer), "a host without the preferred type")
	}
	require.Equal(t, keyOf(ed.PublicKey()), exchangeWith(t, "", old, ec, ed))
	require.Zero(t, exchangeWith(t, "", impostor{newEd25519(), ed.PublicKey()}))

	certificate := &ssh.Certificate{Key: ec.PublicKey(), CertType: ssh.HostCert, ValidPrincipals: []string{"ws-1"}}
	require.NoError(t, certificate.SignCert(rand.Reader, ed))
	require.Equal(t, keyOf(ec.PublicKey()), exchangeWith(t, "", must(ssh.NewCertSigner(certificate, ec))))
}

func TestExchangeKeys_FindsThePreferredTypeAmongCertificates(t *testing.T) {
	authority := newEd25519()
	keys := []ssh.Signer{
		must(ssh.NewSignerFromKey(must(rsa.GenerateKey(rand.Reader, 2048)))),
		must(ssh.NewSignerFromKey(must(ecdsa.GenerateKey(elliptic.P256(), rand.Reader)))), newEd25519(),
	}
	var certified []ssh.Signer
	for _, key := range keys {
		certificate := &ssh.Certificate{Key: key.PublicKey(), CertType: ssh.HostCert, ValidPrincipals: []string{"ws-1"}}
		require.NoError(t, certificate.SignCert(rand.Reader, authority))
		certified = append(certified, must(ssh.NewCertSigner(certificate, key)))
	}
	for _, key := range keys {
		want := keyOf(key.PublicKey())
		require.Equal(t, want, exchangeWith(t, want.Type, certified...))
	}
	want := keyOf(keys[0].PublicKey())
	require.Equal(t, want, exchangeWith(t, want.Type, certified[0], keys[2]), "another type is offered as a plain key")
}

func TestExchangeKeys_AnswersIfTheServerGreets(t *testing.T) {
	for name, tt := range map[string]struct {
		text    string
		answers bool
		took    time.Duration
	}{
		"a gateway to a host that is off": {"", false, greetingTimeout},
		"another server":                  {"220 no SSH-2.0 here\r\n", false, greetingTimeout},
		"only a greeting":                 {"SSH-2.0-OpenSSH_9.2\r\n", true, 5*time.Second + exchangeTimeout},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				client, server := net.Pipe()
				go func() {
					_, _ = bufio.NewReader(server).ReadString('\n')
					<-time.After(5 * time.Second)
					fmt.Fprint(server, tt.text)
				}()
				start := time.Now()
				key, answers := exchangeKeys(t.Context(), client, "")
				require.Equal(t, []any{Key{}, tt.answers, tt.took}, []any{key, answers, time.Since(start)})
			})
		})
	}
}

func TestIdentify_ComparesTheKeyWithTheAnnotation(t *testing.T) {
	public, otherPublic := newEd25519().PublicKey(), newEd25519().PublicKey()
	own, other := Record{Key: keyOf(public)}.String(), Record{Key: keyOf(otherPublic)}.String()
	line := func(key ssh.PublicKey) string { return strings.TrimSpace(string(ssh.MarshalAuthorizedKey(key))) }
	const differs, invalid = "but the recorded key is", "is neither a public key"
	for value, want := range map[string]string{
		"":                                  "",
		"gateway:2201 " + own:               "",
		"gateway:2201 " + other:             differs,
		" [Gateway.]:2201  " + other + "\n": differs,
		"gateway:2202 " + other:             "", // another host behind the same gateway
		"gateway " + other:                  "",
		other:                               differs,
		line(public) + " root@ws-1":         "",
		line(otherPublic):                   differs,
		"# a comment\n[10.0.0.1]:2201 " + line(public): "",
		"[10.0.0.1]:2201 " + line(otherPublic):         differs,
		"|1|c2FsdA==|aGFzaA== " + line(otherPublic):    differs,
		keyOf(public).Fingerprint:                      invalid,
		"gateway:2201 " + own[:len(own)-1]:             invalid,
	} {
		sm := &v1beta1.ScheduledMachine{}
		sm.Annotations = map[string]string{v1beta1.HostKeyAnnotation: value}
		sm.Spec.InfrastructureSpec.APIVersion, sm.Spec.InfrastructureSpec.Kind = "infrastructure.cluster.x-k8s.io/v1beta1", "RemoteMachine"
		sm.Spec.InfrastructureSpec.Spec.Raw = []byte(`{"address":"Gateway","port":2201}`)
		hosts := Hosts{Probe: SSH, ReadKey: func(_ context.Context, _, preferred string) (Key, bool) {
			require.True(t, want != differs || preferred == ssh.KeyAlgoED25519, value)
			return keyOf(public), true
		}}
		verdict, err := hosts.Identify(t.Context(), sm, nil, nil, time.Time{})
		require.NoError(t, err)
		require.Equal(t, "gateway:2201 "+own, verdict.Proven.String())
		require.Equal(t, want == "", verdict.Unverified == "", value)
		require.Contains(t, verdict.Unverified, want, value)
	}
}
