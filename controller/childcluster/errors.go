package childcluster

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"io"
	"net/http"
	"slices"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
)

// Errors of child clusters. Their texts are constant, because they become conditions. A text that
// changes at every retry, such as "read tcp 10.0.0.1:51908: connection reset", would update the
// status of all ScheduledMachines each time.
var (
	// ErrConnecting is returned by Cache.Get before the first attempt to connect is complete.
	ErrConnecting = errors.New("connecting")
	// ErrReading stands for the result of a slow read that is still under way.
	ErrReading = errors.New("the child cluster has not answered yet")
	// ErrNotAnswering is returned for all network errors and for errors of the API server itself. It
	// does not distinguish a refused connection from a timeout. Otherwise a tenant could scan the
	// management cluster's network with kubeconfigs.
	ErrNotAnswering = errors.New("the child cluster's API server does not answer")
	// ErrUntrusted is returned if the server certificate does not match the kubeconfig.
	ErrUntrusted = errors.New("the certificate of the child cluster's API server is not trusted; check server and certificate-authority-data in the kubeconfig")
	// ErrExpired is returned if the server certificate has expired or is not valid yet. It also matches
	// ErrUntrusted.
	ErrExpired error = &explained{
		text: errors.New("the certificate of the child cluster's API server has expired or is not valid yet"), cause: ErrUntrusted,
	}
	// ErrCredentials is returned if the API server rejects the client certificate or token.
	ErrCredentials = errors.New("the child cluster rejects the credentials in the kubeconfig; renew them")
	// ErrTooLarge is returned for a response, or a number of objects, that exceeds the limits. All
	// child clusters share the controller's memory.
	ErrTooLarge = errors.New("a response from the child cluster's API server is too large")
)

// explained is an error with a constant text.
type explained struct{ text, cause error }

func (e *explained) Error() string   { return e.text.Error() }
func (e *explained) Unwrap() []error { return []error{e.text, e.cause} }

// Explain converts an error of a call to a child cluster into one with a constant text for a
// condition. It wraps the original error: log that with Cause. For a rejected request the text only
// has the HTTP status, because the tenant controls the rest.
func Explain(err error) error {
	_, known := errors.AsType[*explained](err)
	_, refused := errors.AsType[*RefusedError](err)
	_, missing := errors.AsType[*secretError](err)
	if err == nil || known || refused || missing || errors.Is(err, ErrConnecting) || errors.Is(err, ErrReading) {
		return err
	}
	return &explained{text: classify(err), cause: err}
}

// Cause returns the text of the original error, for the log.
func Cause(err error) string {
	if known, ok := errors.AsType[*explained](err); ok {
		return known.cause.Error()
	}
	return err.Error()
}

func classify(err error) error {
	certificate, unverified := errors.AsType[*tls.CertificateVerificationError](err)
	_, alert := errors.AsType[tls.AlertError](err)
	switch {
	case errors.Is(err, ErrTooLarge):
		return ErrTooLarge
	case unverified && hasExpired(certificate):
		return ErrExpired
	case unverified:
		return ErrUntrusted
	case apierrors.IsUnauthorized(err), alert:
		return ErrCredentials
	case unanswered(err):
		return ErrNotAnswering
	}
	return fmt.Errorf("the child cluster's API server rejected the request: %s", http.StatusText(code(err)))
}

// hasExpired reports whether a certificate of the server is outside its validity period. An expired
// certificate authority that the server has not sent comes from the kubeconfig, and does not count.
func hasExpired(err *tls.CertificateVerificationError) bool {
	invalid, ok := errors.AsType[x509.CertificateInvalidError](err)
	if !ok || invalid.Reason != x509.Expired {
		return false
	}
	isFromKubeconfig := invalid.Cert != nil && invalid.Cert.IsCA && !slices.ContainsFunc(err.UnverifiedCertificates, invalid.Cert.Equal)
	return !isFromKubeconfig
}

func code(err error) int {
	var status apierrors.APIStatus
	if errors.As(err, &status) {
		return int(status.Status().Code)
	}
	return 0
}

// unanswered reports whether an error is of the network, or of an API server that is overloaded,
// starting or stopping.
func unanswered(err error) bool {
	switch apierrors.ReasonForError(err) {
	case metav1.StatusReasonUnknown, metav1.StatusReasonTimeout, metav1.StatusReasonServerTimeout, metav1.StatusReasonTooManyRequests,
		metav1.StatusReasonServiceUnavailable, metav1.StatusReasonInternalError:
		return true
	}
	return errors.Is(err, context.DeadlineExceeded) || errors.Is(err, context.Canceled) || errors.Is(err, io.ErrUnexpectedEOF)
}
