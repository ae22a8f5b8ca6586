// Package sshhost runs commands on a host over SSH, like k0smotron 2.3.5: it writes files and runs
// commands to provision a host, and runs the clean-up commands on delete. The caller provides the
// commands.
//
// Like k0smotron, it does not check host keys, and gives commands no timeout. [Host.Release210] selects
// the behaviour of 2.1.0 instead.
package sshhost

import (
	"bytes"
	"context"
	"fmt"
	"net"
	"path"
	"strconv"
	"strings"
	"time"

	"golang.org/x/crypto/ssh"
)

const (
	// connectTimeout limits the lookup, the connection and the login together.
	connectTimeout = 10 * time.Second
	// stderrBytes is how much of a command's stderr its error has.
	stderrBytes = 100
)

// Host is a machine with an SSH server, as described by a RemoteMachine.
type Host struct {
	Address string
	Port    int
	User    string
	// Key is a private key in PEM form.
	Key []byte
	// UseSudo runs everything as root through sudo.
	UseSudo bool
	// CommandsAsScript runs the commands of Provision as one script under `set -e`, which is
	// written to WorkingDir.
	CommandsAsScript bool
	WorkingDir       string
	// Release210 imitates k0smotron 2.1.0. A new directory then gets the mode of its file, Owner, Encoding
	// and Append of a file are unknown, and the script is k0s_install.sh. Connecting has no timeout. A
	// command has a terminal, and its error contains only the exit status.
	Release210 bool
}

// Provision writes the files, then runs the commands. It stops at the first failure.
func (h Host) Provision(ctx context.Context, files []File, commands []string) error {
	s, err := h.connect(ctx)
	if err != nil {
		return err
	}
	defer s.close()
	if h.CommandsAsScript {
		script := path.Join(h.WorkingDir, "bootstrap.sh")
		if h.Release210 {
			script = path.Join(h.WorkingDir, "k0s_install.sh")
		}
		files = append(files, File{Path: script, Content: "#!/bin/sh\nset -e\n\n" + strings.Join(commands, "\n") + "\n", Permissions: "0700"})
		commands = []string{script}
	}
	for _, file := range files {
		if err := s.write(file); err != nil {
			return fmt.Errorf("failed to upload file: %w", err)
		}
	}
	for _, command := range commands {
		if _, err := s.run(command); err != nil {
			return fmt.Errorf("failed to run command: %w", err)
		}
	}
	return nil
}

// CleanUp runs all commands, also after a failure, and passes each with its result to log.
func (h Host) CleanUp(ctx context.Context, commands []string, log func(command, output string, err error)) error {
	s, err := h.connect(ctx)
	if err != nil {
		return err
	}
	defer s.close()
	for _, command := range commands {
		output, err := s.run(command)
		log(command, output, err)
	}
	return nil
}

// session is an open connection.
type session struct {
	client *ssh.Client
	host   Host
	close  func()
}

func (h Host) connect(ctx context.Context) (*session, error) {
	signer, err := ssh.ParsePrivateKey(h.Key)
	if err != nil {
		return nil, fmt.Errorf("failed to parse ssh key: %w", err)
	}
	var deadline time.Time
	if !h.Release210 {
		deadline = time.Now().Add(connectTimeout)
	}
	// The connection ends with the context, which that of 2.1.0 does not. Otherwise a test could not
	// end before the kernel's timeout.
	connection, err := (&net.Dialer{Deadline: deadline}).DialContext(ctx, "tcp", net.JoinHostPort(h.Address, strconv.Itoa(h.Port)))
	if err != nil {
		return nil, fmt.Errorf("failed to connect to host: %w", err)
	}
	stop := context.AfterFunc(ctx, func() { _ = connection.Close() })
	_ = connection.SetDeadline(deadline) // fails only if the connection is closed
	handshake, channels, requests, err := ssh.NewClientConn(connection, connection.RemoteAddr().String(), &ssh.ClientConfig{
		User: h.User, Auth: []ssh.AuthMethod{ssh.PublicKeys(signer)}, HostKeyCallback: ssh.InsecureIgnoreHostKey(), //nolint:gosec // as k0smotron
	})
	if err != nil {
		stop()
		return nil, fmt.Errorf("failed to connect to host: %w", err) // NewClientConn has closed the connection
	}
	_ = connection.SetDeadline(time.Time{})
	client := ssh.NewClient(handshake, channels, requests)
	return &session{client: client, host: h, close: func() { stop(); _ = client.Close() }}, nil
}

// run runs a command and returns its stdout. The error has the beginning of its stderr.
func (s *session) run(command string) (output string, err error) {
	if s.host.Release210 {
		return s.runOnTerminal(command)
	}
	var stdout, stderr bytes.Buffer
	err = s.exec(command, func(x *ssh.Session) { x.Stdout, x.Stderr = &stdout, &stderr })
	if text := strings.TrimSpace(stderr.String()); err != nil && text != "" {
		err = fmt.Errorf("%w (%s)", err, text[:min(len(text), stderrBytes)])
	}
	return stdout.String(), err
}

// runOnTerminal runs a command and returns all that it printed.
func (s *session) runOnTerminal(command string) (output string, err error) {
	var printed bytes.Buffer
	err = s.exec(command, func(x *ssh.Session) {
		x.Stdout, x.Stderr = &printed, &printed
		_ = x.RequestPty("xterm", 80, 120, ssh.TerminalModes{ssh.ECHO: 0}) // optional
	})
	return printed.String(), err
}

func (s *session) exec(command string, prepare func(*ssh.Session)) error {
	x, err := s.client.NewSession()
	if err != nil {
		return fmt.Errorf("ssh new session: %w", err)
	}
	defer func() { _ = x.Close() }() // fails if the command has ended
	prepare(x)
	if !s.host.Release210 {
		command = "/bin/sh -c " + quote(command)
	}
	if s.host.UseSudo {
		command = `sudo -n -- "${SHELL:-sh}" -c ` + quote(command)
	}
	if err := x.Run(command); err != nil {
		return fmt.Errorf("ssh session wait: %w", err)
	}
	return nil
}

// quote quotes a text as one word for any shell.
func quote(text string) string { return "'" + strings.ReplaceAll(text, "'", `'"'"'`) + "'" }
