//go:build linux

package node_test

import (
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"github.com/ticketing-io/ticketing/internal/test/testenv"
)

// serveUnder starts a server for 8192 connections with the given limits of open files. It
// returns the server's log. If the test runs as root, the server runs as nobody, because
// root may raise the hard limit.
func serveUnder(t *testing.T, soft, hard int) string {
	t.Helper()
	dir, err := os.MkdirTemp("", "ticketing-limit")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { os.RemoveAll(dir) })
	os.Chmod(dir, 0o755) // so that the user nobody can run the program
	program := filepath.Join(dir, "server")
	copyProgram(t, program)
	cmd := exec.Command("bash", "-c", fmt.Sprintf(`ulimit -Sn %d; ulimit -Hn %d; exec "$0"`, soft, hard), program)
	cmd.Dir = dir
	cmd.Env = append(os.Environ(), serveEnv+"=1", logEnv+"=1", "TICKETING_LISTEN=127.0.0.1:0", "MAX_CONNECTIONS=8192")
	if os.Getuid() == 0 {
		const nobody = 65534
		cmd.SysProcAttr = &syscall.SysProcAttr{Credential: &syscall.Credential{Uid: nobody, Gid: nobody}}
		cmd.Env = append(cmd.Env, "GORACE=") // "make race" names a file in the checkout, which this user may be unable to read
	}
	log := &logBuffer{}
	cmd.Stderr = log
	in, err := cmd.StdinPipe()
	if err != nil {
		t.Fatal(err)
	}
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	defer cmd.Wait()
	defer in.Close()
	testenv.AwaitNoError(t, testenv.Patience, func() error {
		if !strings.Contains(log.String(), "msg=serving") {
			return fmt.Errorf("the server doesn't serve:\n%s", log)
		}
		return nil
	})
	return log.String()
}

func copyProgram(t *testing.T, to string) {
	t.Helper()
	from, err := os.Open(os.Args[0])
	if err != nil {
		t.Fatal(err)
	}
	defer from.Close()
	out, err := os.OpenFile(to, os.O_CREATE|os.O_WRONLY, 0o755)
	if err != nil {
		t.Fatal(err)
	}
	defer out.Close()
	if _, err := io.Copy(out, from); err != nil {
		t.Fatal(err)
	}
}

func TestOpenFileLimitIsRaisedForConnections(t *testing.T) {
	log := serveUnder(t, 1000, 13_000)
	if !strings.Contains(log, "msg=serving") || strings.Contains(log, "open file limit is too low") {
		t.Errorf("log:\n%s", log)
	}
}

func TestLowOpenFileLimitIsLogged(t *testing.T) {
	log := serveUnder(t, 1000, 2000)
	if !strings.Contains(log, "open file limit is too low") || !strings.Contains(log, "required=12608") {
		t.Errorf("log:\n%s", log)
	}
}
