// Package sshhost runs commands on a host over SSH, like k0smotron 2.x: it writes files and runs
// commands to provision a host, and runs the clean-up commands on delete. The caller provides the
// commands.
//
// Like k0smotron, it uses no timeout for connections and does not check host keys. A command has a
// terminal, and its error contains only the exit status.
package sshhost

import (
	"bytes"
	"cmp"
	"context"
	"fmt"
	"net"
	"path"
	"strconv"
	"strings"

	"golang.org/x/crypto/ssh"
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
}

// File is a file to write. Permissions are octal; empty means 0644.
type File struct {
	Path, Content, Permissions string
}

// Provision writes the files, then runs the commands. It stops at the first failure.
func (h Host) Provision(ctx context.Context, files []File, commands []string) error {
	s, err := h.connect(ctx)
	if err != nil {
		return err
	}
	defer s.close()
	if h.CommandsAsScript {
		script := path.Join(h.WorkingDir, "k0s_install.sh")
		files = append(files, File{script, "#!/bin/sh\nset -e\n\n" + strings.Join(commands, "\n") + "\n", "0700"})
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
	sudo   bool
	close  func()
}

func (h Host) connect(ctx context.Context) (*session, error) {
	signer, err := ssh.ParsePrivateKey(h.Key)
	if err != nil {
		return nil, fmt.Errorf("failed to parse ssh key: %w", err)
	}
	// The connection ends with the context, which k0smotron's does not. Otherwise a test could not
	// end before the kernel's timeout.
	connection, err := (&net.Dialer{}).DialContext(ctx, "tcp", net.JoinHostPort(h.Address, strconv.Itoa(h.Port)))
	if err != nil {
		return nil, fmt.Errorf("failed to connect to host: %w", err)
	}
	stop := context.AfterFunc(ctx, func() { _ = connection.Close() })
	handshake, channels, requests, err := ssh.NewClientConn(connection, connection.RemoteAddr().String(), &ssh.ClientConfig{
		User: h.User, Auth: []ssh.AuthMethod{ssh.PublicKeys(signer)}, HostKeyCallback: ssh.InsecureIgnoreHostKey(), //nolint:gosec // as k0smotron
	})
	if err != nil {
		stop()
		return nil, fmt.Errorf("failed to connect to host: %w", err) // NewClientConn has closed the connection
	}
	client := ssh.NewClient(handshake, channels, requests)
	return &session{client: client, sudo: h.UseSudo, close: func() { stop(); _ = client.Close() }}, nil
}

// write creates the directory with the permissions of the file if it does not exist, like
// k0smotron.
func (s *session) write(file File) error {
	mode := cmp.Or(file.Permissions, "0644")
	target, directory := quote(file.Path), quote(path.Dir(file.Path))
	for _, command := range []string{
		fmt.Sprintf("[ -d %s ] || install -d -m %s %[1]s", directory, mode),
		fmt.Sprintf("[ -e %s ] || install -m %s /dev/null %[1]s", target, mode),
	} {
		if _, err := s.run(command); err != nil {
			return err
		}
	}
	return s.exec("dd of="+target, func(x *ssh.Session) { x.Stdin = strings.NewReader(file.Content) })
}

// run runs a command on a terminal and returns what it printed.
func (s *session) run(command string) (output string, err error) {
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
	if s.sudo {
		command = `sudo -n -- "${SHELL:-sh}" -c ` + quote(command)
	}
	if err := x.Run(command); err != nil {
		return fmt.Errorf("ssh session wait: %w", err)
	}
	return nil
}

// quote quotes a text as one word for any shell.
func quote(text string) string { return "'" + strings.ReplaceAll(text, "'", `'"'"'`) + "'" }
