package browser

import (
	"bytes"
	"encoding/json"
	"fmt"
	"io"
	"math/rand/v2"
	"net"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"github.com/ticketing-io/ticketing/admin/access"
	"github.com/ticketing-io/ticketing/internal/test/need"
)

// server is a running server process.
type server struct {
	t      testing.TB
	name   string
	args   []string
	client string // address for clients
	admin  string // address of the console
	cmd    *exec.Cmd
	out    *output
	ended  chan struct{}
}

// output collects the output of a process.
type output struct {
	mu   sync.Mutex
	text bytes.Buffer
}

func (o *output) Write(p []byte) (int, error) {
	o.mu.Lock()
	defer o.mu.Unlock()
	return o.text.Write(p)
}

func (o *output) String() string {
	o.mu.Lock()
	defer o.mu.Unlock()
	return o.text.String()
}

// nextPort is the next port that freeAddr tries. The ports are below the range that the kernel
// uses for outgoing connections, which could take them before the server does.
var nextPort = func() *atomic.Int64 {
	n := new(atomic.Int64)
	n.Store(rand.Int64N(1 << 20))
	return n
}()

// freeAddr returns an unused address.
func freeAddr(t testing.TB) string {
	t.Helper()
	const lowest, highest = 14000, 18000 // suites that run at once have their own ranges
	for range highest - lowest {
		addr := fmt.Sprintf("127.0.0.1:%d", lowest+nextPort.Add(1)%(highest-lowest))
		if ln, err := net.Listen("tcp", addr); err == nil {
			ln.Close()
			return addr
		}
	}
	t.Fatal("no free port")
	return ""
}

// start starts the process.
func (s *server) start() {
	s.t.Helper()
	need.Tool(s.t, "chromium") // skip before a whole cluster has started
	s.out, s.ended = &output{}, make(chan struct{})
	s.cmd = exec.Command(program, s.args...)
	s.cmd.Env = append(os.Environ(), "XDG_RUNTIME_DIR="+s.t.TempDir(), "XDG_STATE_HOME="+s.t.TempDir())
	s.cmd.Stdout, s.cmd.Stderr = s.out, s.out
	if err := s.cmd.Start(); err != nil {
		s.t.Fatal(err)
	}
	cmd, ended := s.cmd, s.ended
	go func() {
		cmd.Wait()
		close(ended)
	}()
}

// restart starts a killed process again and waits until its console accepts connections.
func (s *server) restart() {
	s.t.Helper()
	s.start()
	eventually(s.t, s.name+" accepts connections to its console", func() bool {
		conn, err := net.DialTimeout("tcp", s.admin, timeout)
		if err != nil {
			return false
		}
		conn.Close()
		return true
	})
}

// kill kills the process.
func (s *server) kill() {
	s.cmd.Process.Kill()
	<-s.ended
}

func (s *server) signal(sig os.Signal) {
	s.t.Helper()
	if err := s.cmd.Process.Signal(sig); err != nil {
		s.t.Fatal(err)
	}
}

// stop ends the process after a test, and logs its output if the test failed.
func (s *server) stop() {
	s.cmd.Process.Signal(syscall.SIGCONT)
	s.kill()
	if s.t.Failed() {
		s.t.Logf("output of %s:\n%s", s.name, s.out)
	}
}

// eventually waits until a condition is true.
func eventually(t testing.TB, what string, is func() bool) {
	t.Helper()
	tick := time.NewTicker(50 * time.Millisecond)
	defer tick.Stop()
	over := time.After(timeout)
	for !is() {
		select {
		case <-tick.C:
		case <-over:
			t.Fatalf("%s: not true after %v", what, timeout)
		}
	}
}

// credentials are the admin tokens by role.
type credentials map[string]string

// makeCredentials writes a file with one credential for each role.
func makeCredentials(t testing.TB) (file string, tokens credentials) {
	t.Helper()
	tokens = credentials{}
	var list []access.Credential
	for _, role := range []access.Role{access.Viewer, access.Operator, access.Admin} {
		token, c, err := access.NewCredential("the-"+role.String(), role, time.Time{})
		if err != nil {
			t.Fatal(err)
		}
		tokens[role.String()] = token
		list = append(list, c)
	}
	data, err := access.Format(list)
	if err != nil {
		t.Fatal(err)
	}
	file = filepath.Join(t.TempDir(), "credentials")
	if err := os.WriteFile(file, data, 0o600); err != nil {
		t.Fatal(err)
	}
	return file, tokens
}

// startSingle starts a single server with credentials.
func startSingle(t testing.TB, args ...string) (*server, credentials) {
	t.Helper()
	file, tokens := makeCredentials(t)
	return startAlone(t, append(args, "--admin-credentials-file", file)...), tokens
}

// startAlone starts a single server without credentials.
func startAlone(t testing.TB, args ...string) *server {
	t.Helper()
	s := &server{t: t, name: "the server", client: freeAddr(t), admin: freeAddr(t)}
	s.args = append([]string{"serve", "--listen", s.client, "--admin-listen", s.admin}, args...)
	s.start()
	t.Cleanup(s.stop)
	eventually(t, "the server is ready", s.ready)
	return s
}

func (s *server) ready() bool {
	answer, err := (&http.Client{Timeout: timeout}).Get("http://" + s.admin + "/readyz")
	if err != nil {
		return false
	}
	answer.Body.Close()
	return answer.StatusCode == http.StatusOK
}

// link returns the one-time sign-in link that the server has printed.
func (s *server) link() (link string) {
	s.t.Helper()
	eventually(s.t, "the one-time link is printed", func() bool {
		link = regexp.MustCompile(`http://\S+/signin\?\S+`).FindString(s.out.String())
		return link != ""
	})
	return link
}

// cluster is a cluster of three nodes.
type cluster struct {
	t      testing.TB
	nodes  []*server
	tokens credentials
}

// clientTokens are the cluster's client tokens by name.
var clientTokens = map[string]string{"billing": "of-billing-in-a-test", "reports": "of-reports-in-a-test", "warehouse": "of-warehouse-in-a-test"}

func startCluster(t testing.TB, args ...string) *cluster {
	t.Helper()
	file, tokens := makeCredentials(t)
	c := &cluster{t: t, tokens: tokens}
	clients := filepath.Join(t.TempDir(), "tokens")
	var lines string
	for name, token := range clientTokens {
		lines += name + " " + token + "\n"
	}
	if err := os.WriteFile(clients, []byte(lines), 0o600); err != nil {
		t.Fatal(err)
	}
	var members []string
	var rafts []string
	for i := range 3 {
		s := &server{t: t, name: fmt.Sprintf("n%d", i+1), client: freeAddr(t), admin: freeAddr(t)}
		raft := freeAddr(t)
		rafts = append(rafts, raft)
		members = append(members, strings.Join([]string{s.name, raft, s.client, s.admin}, "="))
		c.nodes = append(c.nodes, s)
	}
	for i, s := range c.nodes {
		s.args = []string{
			"serve", "--listen", s.client, "--admin-listen", s.admin, "--admin-credentials-file", file,
			"--client-tokens-file", clients, "--cluster-node-id", s.name, "--cluster-data-dir", filepath.Join(t.TempDir(), s.name), "--cluster-listen", rafts[i],
			"--cluster-members", strings.Join(members, ","),
			// Long timeouts prevent elections on a busy machine.
			"--cluster-heartbeat-timeout", "3s", "--cluster-election-timeout", "3s", "--cluster-leader-lease-timeout", "3s",
		}
		s.args = append(s.args, args...)
		s.start()
		t.Cleanup(s.stop)
	}
	for _, s := range c.nodes {
		eventually(t, s.name+" is ready", s.ready)
	}
	return c
}

func (c *cluster) clients() (addrs []string) {
	for _, s := range c.nodes {
		addrs = append(addrs, s.client)
	}
	return addrs
}

// leader returns the leader and a follower.
func (c *cluster) leader() (leads, follows *server) { return c.leaderExcept(nil) }

// leaderExcept is like leader, but ignores a dead node.
func (c *cluster) leaderExcept(dead *server) (leads, follows *server) {
	c.t.Helper()
	eventually(c.t, "a node leads", func() bool {
		leads, follows = nil, nil
		for _, s := range c.nodes {
			if s == dead {
				continue
			}
			var n struct {
				Role    string
				Serving bool
			}
			if s.get(c.tokens["viewer"], "/node", &n) == nil && n.Role == "leader" && n.Serving {
				leads = s
			} else if n.Role == "follower" {
				follows = s
			}
		}
		return leads != nil && follows != nil
	})
	return leads, follows
}

// get sends a request to the server's API and decodes the response.
func (s *server) get(token, path string, into any) error {
	req, err := http.NewRequest(http.MethodGet, "http://"+s.admin+"/api/v1"+path, nil)
	if err != nil {
		return err
	}
	req.Header.Set("Authorization", "Bearer "+token)
	answer, err := (&http.Client{Timeout: timeout}).Do(req)
	if err != nil {
		return err
	}
	defer answer.Body.Close()
	data, err := io.ReadAll(answer.Body)
	if err != nil {
		return err
	}
	if answer.StatusCode != http.StatusOK {
		return fmt.Errorf("%s: %s", answer.Status, data)
	}
	return json.Unmarshal(data, into)
}
