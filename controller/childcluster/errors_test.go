package childcluster

import (
	"cmp"
	"context"
	"crypto/ed25519"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"crypto/x509/pkix"
	"errors"
	"fmt"
	"io"
	"net/url"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
)

func TestExplain_TextIsConstantForOneCause(t *testing.T) {
	nodes := corev1.Resource("nodes")
	for want, causes := range map[string][]error{
		ErrNotAnswering.Error(): {
			errors.New("read tcp 10.0.0.1:51908->10.0.0.2:6443: read: connection reset by peer"),
			errors.New("read tcp 10.0.0.1:51909->10.0.0.2:6443: read: connection reset by peer"),
			context.DeadlineExceeded, context.Canceled, io.ErrUnexpectedEOF,
			apierrors.NewTooManyRequests("busy", 1), apierrors.NewInternalError(errors.New("etcd")), apierrors.NewServiceUnavailable("starting"),
		},
		ErrUntrusted.Error():   {&tls.CertificateVerificationError{Err: x509.UnknownAuthorityError{}}, &tls.CertificateVerificationError{Err: x509.HostnameError{}}},
		ErrCredentials.Error(): {apierrors.NewUnauthorized("expired at 12:00"), apierrors.NewUnauthorized("expired at 12:01"), tls.AlertError(42)},
		ErrTooLarge.Error():    {fmt.Errorf("reading: %w", ErrTooLarge)},
		"the child cluster's API server rejected the request: Forbidden": {apierrors.NewForbidden(nodes, "a", errors.New("used 7")), apierrors.NewForbidden(nodes, "b", errors.New("used 8"))},
		ErrConnecting.Error(): {ErrConnecting},
		"kubeconfig refused: clusters[].cluster.server is \"http\"":  {refused("clusters[].cluster.server is %q", "http")},
		"secret team-a/child-kubeconfig has no data under the key x": {&secretError{"secret team-a/child-kubeconfig has no data under the key x"}},
	} {
		for _, cause := range causes {
			wrapped := fmt.Errorf("deleting pod: %w", &url.Error{Op: "Get", URL: "https://10.0.0.2", Err: cause})
			if errors.Is(cause, ErrConnecting) {
				wrapped = cause
			}
			got := Explain(Explain(wrapped))
			require.ErrorIs(t, got, cause)
			if got != wrapped { //nolint:errorlint // a known error is returned as it is
				require.Equal(t, want, got.Error())
				require.Equal(t, wrapped.Error(), Cause(got), "the original error is logged")
			}
		}
	}
	require.NoError(t, Explain(nil))
}

func TestExplain_NamesAnExpiredServerCertificate(t *testing.T) {
	now := time.Date(2027, 1, 3, 12, 0, 0, 0, time.UTC)
	valid, expired, early := now.Add(-time.Minute), now.Add(-2*time.Hour), now.Add(time.Minute)
	for name, tt := range map[string]struct {
		authority, server time.Time
		want              string
	}{
		"expired":       {valid, expired, "has expired or is not valid yet"},
		"not valid yet": {valid, early, "has expired or is not valid yet"},
		"both expired":  {expired, expired, "has expired or is not valid yet"},

		"only the authority in the kubeconfig has expired": {expired, valid, "in the kubeconfig"},
	} {
		t.Run(name, func(t *testing.T) {
			err := Explain(verifyAt(t, now, tt.authority, tt.server))
			require.ErrorIs(t, err, ErrUntrusted)
			require.ErrorContains(t, err, tt.want)
			require.Equal(t, tt.want == "in the kubeconfig", strings.Contains(err.Error(), "kubeconfig"), err)
			require.EqualError(t, Explain(Explain(verifyAt(t, now.Add(time.Second), tt.authority, tt.server))), err.Error())
			require.Contains(t, Cause(err), "2027-01-03T12:00:00Z", "the original error is logged")
		})
	}
}

// verifyAt returns the error of a TLS handshake. Each certificate is valid for an hour from its time.
func verifyAt(t *testing.T, now, authorityFrom, serverFrom time.Time) error {
	public, private, err := ed25519.GenerateKey(nil)
	require.NoError(t, err)
	issue := func(name string, from time.Time, issuer *x509.Certificate) *x509.Certificate {
		template := &x509.Certificate{
			Subject: pkix.Name{CommonName: name}, NotBefore: from, NotAfter: from.Add(time.Hour), IsCA: issuer == nil, BasicConstraintsValid: true,
		}
		der, err := x509.CreateCertificate(rand.Reader, template, cmp.Or(issuer, template), public, private)
		require.NoError(t, err)
		certificate, err := x509.ParseCertificate(der)
		require.NoError(t, err)
		return certificate
	}
	authority, roots := issue("authority", authorityFrom, nil), x509.NewCertPool()
	roots.AddCert(authority)
	server := issue("server", serverFrom, authority)
	_, err = server.Verify(x509.VerifyOptions{Roots: roots, CurrentTime: now})
	require.Error(t, err)
	return &tls.CertificateVerificationError{UnverifiedCertificates: []*x509.Certificate{server}, Err: err}
}
