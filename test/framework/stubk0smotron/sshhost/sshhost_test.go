package sshhost

import (
	"context"
	"crypto/ed25519"
	"encoding/pem"
	"fmt"
	"io/fs"
	"net"
	"os"
	"os/exec"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
	"golang.org/x/crypto/ssh"

	"5spot.finos.org/node-reclaim/controller/k0smotron"
)

// newHost starts an SSH server on the loopback interface that runs commands as the user of the test.
// WorkingDir is an empty directory.
func newHost(t *testing.T) Host {
	t.Helper()
	_, key, err := ed25519.GenerateKey(nil)
	require.NoError(t, err)
	signer, err := ssh.NewSignerFromKey(key)
	require.NoError(t, err)
	config := &ssh.ServerConfig{PublicKeyCallback: func(_ ssh.ConnMetadata, given ssh.PublicKey) (*ssh.Permissions, error) {
		if ssh.FingerprintSHA256(given) != ssh.FingerprintSHA256(signer.PublicKey()) {
			return nil, fs.ErrPermission
		}
		return &ssh.Permissions{}, nil
	}}
	config.AddHostKey(signer)
	listener, err := new(net.ListenConfig).Listen(t.Context(), "tcp", "127.0.0.1:0")
	require.NoError(t, err)
	t.Cleanup(func() { _ = listener.Close() })
	go func() {
		for connection, err := listener.Accept(); err == nil; connection, err = listener.Accept() {
			go serve(t.Context(), connection, config)
		}
	}()
	block, err := ssh.MarshalPrivateKey(key, "")
	require.NoError(t, err)
	return Host{Address: "127.0.0.1", Port: listener.Addr().(*net.TCPAddr).Port, Key: pem.EncodeToMemory(block), WorkingDir: t.TempDir()}
}

func serve(ctx context.Context, connection net.Conn, config *ssh.ServerConfig) {
	_, sessions, global, err := ssh.NewServerConn(connection, config)
	if err != nil {
		return
	}
	go ssh.DiscardRequests(global)
	for session := range sessions {
		if channel, requests, err := session.Accept(); err == nil {
			runCommand(ctx, channel, requests)
		}
	}
}

// runCommand runs the command of a session. On a terminal, stderr is part of the output.
func runCommand(ctx context.Context, channel ssh.Channel, requests <-chan *ssh.Request) {
	defer channel.Close()
	stderr := channel.Stderr()
	for request := range requests {
		_ = request.Reply(true, nil)
		var payload struct{ Command string }
		if request.Type == "pty-req" {
			stderr = channel
		} else if ssh.Unmarshal(request.Payload, &payload) == nil {
			shell := exec.CommandContext(ctx, "sh", "-c", payload.Command)
			shell.Stdin, shell.Stdout, shell.Stderr = channel, channel, stderr
			_ = shell.Run() // the client gets the status
			_, _ = channel.SendRequest("exit-status", false, ssh.Marshal(struct{ Status uint32 }{uint32(shell.ProcessState.ExitCode())}))
			return
		}
	}
}

func TestProvision_DiffersBetweenReleases(t *testing.T) {
	for release210, want := range map[bool]struct {
		directory               fs.FileMode
		content, script, ending string
	}{
		false: {0o755, "abc", "bootstrap.sh", "status 75 (" + strings.Repeat("0", stderrBytes) + ")"},
		true:  {0o700, "YW Jj", "k0s_install.sh", "status 75"},
	} {
		h := newHost(t)
		h.Release210, h.CommandsAsScript = release210, true
		file := File{Path: h.WorkingDir + "/new/a", Content: "YW Jj", Encoding: "base64", Permissions: "0700"}
		err := h.Provision(t.Context(), []File{file}, []string{"echo output", "printf %0200d 0 >&2; exit 75"})
		require.Error(t, err)
		require.True(t, strings.HasSuffix(err.Error(), want.ending), err.Error())
		reason, _ := k0smotron.JoinRefusal(err.Error())
		require.Equal(t, k0smotron.ProgramRuns, reason)

		directory, err := os.Stat(h.WorkingDir + "/new")
		require.NoError(t, err)
		require.Equal(t, want.directory, directory.Mode().Perm())
		content, err := os.ReadFile(file.Path)
		require.NoError(t, err)
		require.Equal(t, want.content, string(content))
		require.FileExists(t, h.WorkingDir+"/"+want.script)
	}
}

func TestProvision_FailsForAnInvalidFile(t *testing.T) {
	h := newHost(t)
	path := h.WorkingDir + "/file-1"
	for file, want := range map[File]string{
		{Path: path, Append: true}:                     "files[0] uses append",
		{Path: path, Content: "!", Encoding: "base64"}: "files[0] has the encoding base64",
	} {
		err := h.Provision(t.Context(), []File{file}, nil)
		require.Error(t, err)
		require.Contains(t, k0smotron.ExplainFailure("team-a", err.Error()), want)
		require.NoFileExists(t, path)
	}
	require.ErrorContains(t, h.Provision(t.Context(), []File{{Path: path, Owner: "no-such-user"}}, nil), "failed to set owner")
	require.NoError(t, h.Provision(t.Context(), []File{{Path: path, Owner: fmt.Sprint(os.Getuid())}}, nil))
}
