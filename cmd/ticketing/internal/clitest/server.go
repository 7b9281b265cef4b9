package clitest

import (
	"io"
	"net/http"
	"os"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli/exitcode"
	"github.com/ticketing-io/ticketing/internal/test/testcluster"
	"github.com/ticketing-io/ticketing/internal/test/testenv"
)

// Service is what client commands connect to: a server, a cluster or an address.
type Service interface {
	// Env returns the variables for such commands, followed by more.
	Env(more ...string) []string
}

// Address is a value of TICKETING_ADDR.
type Address string

// Env implements Service.
func (a Address) Env(more ...string) []string {
	return append([]string{"TICKETING_ADDR=" + string(a)}, more...)
}

// ServerVariables are for a server whose local socket the commands of this process find.
func ServerVariables() []string {
	return []string{
		"TICKETING_LOG_FORMAT=json",
		"XDG_RUNTIME_DIR=" + os.Getenv("XDG_RUNTIME_DIR"), "GORACE=" + os.Getenv("GORACE"),
	}
}

// Server is a single server.
type Server struct {
	*testcluster.Node
	T testing.TB
}

// NewServer returns a server that is not started.
func NewServer(t testing.TB, flags ...string) *Server {
	t.Helper()
	n := testcluster.NewServer(t, Binary, flags...)
	n.Variables = ServerVariables()
	return &Server{n, t}
}

// StartServer starts a single server, and waits until it listens.
func StartServer(t testing.TB, flags ...string) *Server {
	t.Helper()
	return StartServerWith(t, nil, flags...)
}

// StartServerWith is StartServer with more variables.
func StartServerWith(t testing.TB, variables []string, flags ...string) *Server {
	t.Helper()
	s := NewServer(t, flags...)
	s.Variables = append(s.Variables, variables...)
	s.StartAndWait()
	return s
}

// StartAndWait starts the server, and waits until it listens on its ports. It reads the log, because some admin servers need TLS.
func (s *Server) StartAndWait() {
	s.T.Helper()
	s.Start()
	s.AwaitLog(`"msg":"serving"`)
	s.AwaitLog("serving console")
}

// Env implements Service.
func (s *Server) Env(more ...string) []string {
	return append(Address(s.Addr).Env(testenv.StateEnv(s.T)), more...)
}

// OperatorEnv is env for the commands of operators too.
func (s *Server) OperatorEnv() []string { return s.Env("TICKETING_ADMIN=" + s.AdminURL) }

// AwaitWaiter waits until exactly one acquire is queued.
func (s *Server) AwaitWaiter() {
	s.T.Helper()
	testenv.Await(s.T, "a waiter", func() bool {
		_, scrape := Get(s.T, s.Admin, "/metrics")
		return strings.Contains(scrape, "\nticketing_waiters 1\n")
	})
}

// AcquireToken runs "ticketing acquire" and returns the fencing token. It waits for testenv.Patience, and asks for a
// lease of 30 seconds, unless args have another --wait or --lease.
func AcquireToken(t *testing.T, env []string, args ...string) string {
	t.Helper()
	r := Run(t, env, append([]string{"acquire", "--lease=30s", "--wait", testenv.Patience.String()}, args...)...)
	if r.Code != exitcode.OK {
		t.Fatalf("acquire %v: %v", args, r)
	}
	return strings.TrimSpace(r.Stdout)
}

// Decimal formats a fencing token.
func Decimal(token uint64) string { return strconv.FormatUint(token, 10) }

// WantFree checks that a key is free, and leaves it held.
func WantFree(t *testing.T, s Service, key string) {
	t.Helper()
	AcquireToken(t, s.Env(), key, "--wait", "0s")
}

// WantHeld checks that a key is held.
func WantHeld(t *testing.T, s Service, key string) {
	t.Helper()
	if r := Run(t, s.Env(), "acquire", key, "--lease=30s", "--wait", "0s"); r.Code != exitcode.Timeout {
		t.Errorf("%s is not held: %v", key, r)
	}
}

// LongLease is longer than any of these tests.
const LongLease = 250 * time.Second

// ConsoleServer starts a server, and returns it with its OperatorEnv.
func ConsoleServer(t *testing.T, flags ...string) (s *Server, env []string) {
	t.Helper()
	s = StartServer(t, flags...)
	return s, s.OperatorEnv()
}

// Number parses a fencing token.
func Number(t *testing.T, s string) uint64 {
	t.Helper()
	n, err := strconv.ParseUint(s, 10, 64)
	if err != nil {
		t.Fatal(err)
	}
	return n
}

// Get sends a GET request to an admin server.
func Get(t testing.TB, addr, path string) (status int, body string) {
	t.Helper()
	client := http.Client{Timeout: testenv.Patience}
	resp, err := client.Get("http://" + addr + path)
	if err != nil {
		t.Fatal(err)
	}
	defer resp.Body.Close()
	all, err := io.ReadAll(resp.Body)
	if err != nil {
		t.Fatal(err)
	}
	return resp.StatusCode, string(all)
}

// TracesOnStdout are the variables with which a server prints its spans.
var TracesOnStdout = []string{"OTEL_TRACES_EXPORTER=console"}
