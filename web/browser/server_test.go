package browser

import (
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"syscall"
	"testing"
	"time"

	"github.com/ticketing-io/ticketing/admin/access"
	"github.com/ticketing-io/ticketing/internal/test/testcluster"
	"github.com/ticketing-io/ticketing/internal/test/testenv"
)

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
	return writeFile(t, filepath.Join(t.TempDir(), "credentials"), string(data)), tokens
}

func writeFile(t testing.TB, name, text string) string {
	t.Helper()
	if err := os.WriteFile(name, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	return name
}

// startSingle starts a single server with credentials.
func startSingle(t testing.TB, flags ...string) (*testcluster.Node, credentials) {
	t.Helper()
	file, tokens := makeCredentials(t)
	return startAlone(t, append(flags, "--admin-credentials-file", file)...), tokens
}

// startAlone starts a single server without credentials.
func startAlone(t testing.TB, flags ...string) *testcluster.Node {
	t.Helper()
	needBrowser(t) // skip before the program is built
	return testcluster.Serve(t, flags...)
}

// cluster is a cluster of three nodes, with a credential for each role and the clientTokens.
type cluster struct {
	*testcluster.Cluster
	tokens credentials
}

// clientTokens are the cluster's client tokens by name.
var clientTokens = map[string]string{"billing": "of-billing-in-a-test", "reports": "of-reports-in-a-test", "warehouse": "of-warehouse-in-a-test"}

// newCluster returns a cluster that is not started.
func newCluster(t testing.TB, flags ...string) *cluster {
	t.Helper()
	needBrowser(t) // skip before the program is built
	file, tokens := makeCredentials(t)
	dir := t.TempDir()
	var lines string
	for name, token := range clientTokens {
		lines += name + " " + token + "\n"
	}
	common := []string{
		"--admin-credentials-file", file, "--client-tokens-file", writeFile(t, filepath.Join(dir, "tokens"), lines),
	}

	c := testcluster.New(t, testcluster.Options{Bare: true, Flags: append(common, flags...)})
	c.TokenFile = writeFile(t, filepath.Join(dir, "token"), clientTokens["billing"])
	return &cluster{c, tokens}
}

// start starts the nodes, and waits until all are ready.
func (c *cluster) start() {
	c.Start()
	for _, n := range c.Nodes {
		n.AwaitReady()
	}
}

func startCluster(t testing.TB) *cluster {
	t.Helper()
	c := newCluster(t)
	c.start()
	return c
}

func (c *cluster) clients() (addrs []string) {
	for _, n := range c.Nodes {
		addrs = append(addrs, n.Addr)
	}
	return addrs
}

// printed returns both outputs of a process.
func printed(p *testcluster.Process) string { return p.Log() + p.Stdout() }

// awaitPrinted waits until a process has printed a text that matches a pattern, and returns the text.
func awaitPrinted(t testing.TB, p *testcluster.Process, pattern string) (found string) {
	t.Helper()
	testenv.Await(t, "the output "+pattern, func() bool {
		found = regexp.MustCompile(pattern).FindString(printed(p))
		return found != ""
	})
	return found
}

// signInLink returns the one-time sign-in link that a server with --print-link has printed.
func signInLink(t testing.TB, s *testcluster.Node) string {
	t.Helper()
	return awaitPrinted(t, s.Process, `http://\S+/signin\?\S+`)
}

// manage returns an operator's command for a server.
func manage(t testing.TB, s *testcluster.Node, token string, args ...string) *exec.Cmd {
	cmd := exec.CommandContext(t.Context(), s.Program, append(args, "--admin", s.AdminURL)...)
	cmd.Env = append(os.Environ(), "TICKETING_ADMIN_CREDENTIAL="+token)
	return cmd
}

// startRun starts "ticketing run" with further variables. When the test ends, it gets TERM, so that it ends its command.
func startRun(t testing.TB, s *testcluster.Node, variables []string, args ...string) *testcluster.Process {
	t.Helper()
	cmd := exec.Command(s.Program, append([]string{"run", "--addr", s.Addr}, args...)...)
	cmd.Env = append(os.Environ(), variables...)
	p := testcluster.Run(t, cmd)
	t.Cleanup(func() {
		cmd.Process.Signal(syscall.SIGTERM) // fails only after the exit
		p.Wait()
	})
	return p
}

// get sends a request to a server's API and decodes the response.
func get(s *testcluster.Node, token, path string, into any) error {
	req, err := http.NewRequest(http.MethodGet, s.AdminURL+"/api/v1"+path, nil)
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
