package hostprobe

import (
	"bufio"
	"context"
	"errors"
	"io"
	"net"
	"slices"
	"sync"
	"time"

	"golang.org/x/crypto/ssh"
)

// exchangeTimeout limits the key exchange, counted from the server's greeting.
const exchangeTimeout = 6 * time.Second

// Key identifies an SSH host key, for example by ssh-ed25519 and SHA256:…. The zero value is no key.
type Key struct{ Type, Fingerprint string }

func keyOf(public ssh.PublicKey) Key {
	if certificate, ok := public.(*ssh.Certificate); ok {
		public = certificate.Key // a renewal keeps the key
	}
	return Key{public.Type(), ssh.FingerprintSHA256(public)}
}

// ReadKey is SSH, and also returns the host key that the server proves to have, without a login. That
// is its key of the preferred type if it has one.
func ReadKey(ctx context.Context, address, preferredType string) (key Key, answers bool) {
	conn, err := dial(ctx, address, lookups)
	if err != nil {
		return Key{}, false
	}
	return exchangeKeys(ctx, conn, preferredType)
}

// exchangeKeys closes the connection when the server has signed the exchange. sshd logs that like the
// end of greets. A login attempt or a disconnect message would count more in fail2ban and sshguard.
func exchangeKeys(ctx context.Context, conn net.Conn, preferredType string) (key Key, answers bool) {
	defer conn.Close()
	defer context.AfterFunc(ctx, func() { conn.Close() })()
	_ = conn.SetDeadline(time.Now().Add(greetingTimeout)) // fails only if the connection is closed
	lines := bufio.NewReader(io.LimitReader(conn, noticeBytes))
	server := greeter{Conn: conn, rest: io.MultiReader(lines, conn), greets: sync.OnceValue(func() bool {
		defer func() { _ = conn.SetDeadline(time.Now().Add(exchangeTimeout)) }()
		return skipToGreeting(lines)
	})}
	proven := make(chan Key, 1)
	_, _, _, _ = ssh.NewClientConn(server, "", &ssh.ClientConfig{ // the callback makes it fail
		ClientVersion: version, HostKeyAlgorithms: algorithms(preferredType),
		HostKeyCallback: func(_ string, _ net.Addr, public ssh.PublicKey) error {
			proven <- keyOf(public) // the library has verified the signature
			return errors.New("the probe does not log in")
		},
	})
	select {
	case key = <-proven:
	default:
	}
	return key, server.greets()
}

// greeter is a connection that reads from the server's greeting on.
type greeter struct {
	net.Conn
	rest   io.Reader
	greets func() bool
}

func (g greeter) Read(p []byte) (int, error) {
	if !g.greets() {
		return 0, io.EOF
	}
	return g.rest.Read(p)
}

// algorithms returns all host key algorithms, with those of a key type and of its certificates first. If
// the server supported none of them, sshguard would count the probe five times.
func algorithms(keyType string) []string {
	all := slices.Concat([]string{ssh.KeyAlgoED25519}, ssh.SupportedAlgorithms().HostKeys, ssh.InsecureAlgorithms().HostKeys)
	names := []string{keyType}
	if keyType == ssh.KeyAlgoRSA {
		names = []string{ssh.KeyAlgoRSASHA512, ssh.KeyAlgoRSASHA256, ssh.KeyAlgoRSA}
	}
	var preferred []string
	for _, name := range names {
		if slices.Contains(all, name) {
			preferred = append(preferred, name, name+"-cert-v01@openssh.com")
		}
	}
	return append(preferred, all...)
}
