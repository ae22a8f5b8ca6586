package workstation

import (
	"context"
	"io"
	"net"

	admissionv1 "k8s.io/api/admissionregistration/v1"
)

// Webhook is an admission webhook for writes of Nodes whose backend accepts connections and never
// answers, like a policy engine whose pods hang. The API server ignores it after five seconds.
type Webhook struct {
	// Config is the webhook's configuration. It takes effect shortly after it was created: see
	// Called.
	Config   *admissionv1.ValidatingWebhookConfiguration
	listener net.Listener
	called   chan struct{}
}

// NewWebhook starts the backend.
func NewWebhook() (*Webhook, error) {
	listener, err := (&net.ListenConfig{}).Listen(context.Background(), "tcp", "127.0.0.1:0")
	if err != nil {
		return nil, err
	}
	url, seconds := "https://"+listener.Addr().String(), int32(5)
	ignore, none := admissionv1.Ignore, admissionv1.SideEffectClassNone
	w := &Webhook{listener: listener, called: make(chan struct{}), Config: &admissionv1.ValidatingWebhookConfiguration{
		APIVersion: "admissionregistration.k8s.io/v1", Kind: "ValidatingWebhookConfiguration",
		Name: "silent",
		Webhooks: []admissionv1.ValidatingWebhook{{
			Name: "silent.example.org", ClientConfig: admissionv1.WebhookClientConfig{URL: &url}, FailurePolicy: &ignore,
			TimeoutSeconds: &seconds, SideEffects: &none, AdmissionReviewVersions: []string{"v1"},
			Rules: []admissionv1.RuleWithOperations{{
				Operations: []admissionv1.OperationType{admissionv1.Update},
				APIGroups:  []string{""}, APIVersions: []string{"v1"}, Resources: []string{"nodes"},
			}},
		}},
	}}
	go w.accept()
	return w, nil
}

// Called returns a channel that is closed when the API server has called the webhook.
func (w *Webhook) Called() <-chan struct{} { return w.called }

// accept keeps the first connection open. The others wait in the kernel's backlog.
func (w *Webhook) accept() {
	if connection, err := w.listener.Accept(); err == nil {
		defer connection.Close()
		close(w.called)
		_, _ = io.Copy(io.Discard, connection)
	}
}

// Close ends the backend.
func (w *Webhook) Close() error { return w.listener.Close() }
