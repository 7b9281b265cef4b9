package main

import (
	"bytes"
	"os"
	"os/exec"
	"strings"
	"testing"

	"github.com/ticketing-io/ticketing/internal/test/testcluster"
	"github.com/ticketing-io/ticketing/internal/test/testenv"
)

// programCommand returns a command that runs this program in its own process.
func programCommand(env []string, args ...string) *exec.Cmd {
	cmd := exec.Command(thisTest, args...)
	cmd.Env = append(os.Environ(), asProgram+"=1")
	cmd.Env = append(cmd.Env, env...)
	return cmd
}

// programResult runs a command line in its own process.
func programResult(t *testing.T, env []string, args ...string) result {
	t.Helper()
	cmd := programCommand(env, args...)
	var stdout, stderr bytes.Buffer
	cmd.Stdout, cmd.Stderr = &stdout, &stderr
	code := testcluster.Run(t, cmd).Wait()
	return result{code, stdout.String(), stderr.String()}
}

// lockService is what client commands connect to: a server, a cluster or an address.
type lockService interface {
	// env returns the variables for such commands, followed by more.
	env(more ...string) []string
}

// address is a value of TICKETING_ADDR.
type address string

func (a address) env(more ...string) []string {
	return append([]string{"TICKETING_ADDR=" + string(a)}, more...)
}

// serverVariables make the test binary a server whose local socket the commands of this process find. That saves
// a link, and "make race" also checks the server.
func serverVariables() []string {
	return []string{
		asProgram + "=1", "TICKETING_LOG_FORMAT=json",
		"XDG_RUNTIME_DIR=" + os.Getenv("XDG_RUNTIME_DIR"), "GORACE=" + os.Getenv("GORACE"),
	}
}

// server is a single server.
type server struct {
	*testcluster.Node
	t testing.TB
}

// newServer returns a server that is not started.
func newServer(t testing.TB, flags ...string) *server {
	t.Helper()
	n := testcluster.NewServer(t, thisTest, flags...)
	n.Variables = serverVariables()
	return &server{n, t}
}

func startServer(t testing.TB, flags ...string) *server {
	t.Helper()
	return startServerWith(t, nil, flags...)
}

// startServerWith is startServer with more variables.
func startServerWith(t testing.TB, variables []string, flags ...string) *server {
	t.Helper()
	s := newServer(t, flags...)
	s.Variables = append(s.Variables, variables...)
	s.start()
	return s
}

// start starts the server, and waits until it listens on its ports. It reads the log, because some admin servers need TLS.
func (s *server) start() {
	s.t.Helper()
	s.Start()
	s.AwaitLog(`"msg":"serving"`)
	s.AwaitLog("serving console")
}

func (s *server) env(more ...string) []string { return address(s.Addr).env(more...) }

// operatorEnv is env for the commands of operators too.
func (s *server) operatorEnv() []string { return s.env("TICKETING_ADMIN=" + s.AdminURL) }

// awaitWaiter waits until exactly one acquire is queued.
func (s *server) awaitWaiter() {
	s.t.Helper()
	testenv.Await(s.t, "a waiter", func() bool {
		_, scrape := get(s.t, s.Admin, "/metrics")
		return strings.Contains(scrape, "\nticketing_waiters 1\n")
	})
}

// acquireToken runs "ticketing acquire" and returns the fencing token.
func acquireToken(t *testing.T, env []string, args ...string) string {
	t.Helper()
	r := ticketing(t, env, append([]string{"acquire"}, args...)...)
	if r.code != exitOK {
		t.Fatalf("acquire %v: %v", args, r)
	}
	return strings.TrimSpace(r.stdout)
}
