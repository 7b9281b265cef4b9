//go:build e2e

package servecmd

import (
	"crypto/rand"
	"io"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli/exitcode"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/clitest"
	"github.com/ticketing-io/ticketing/internal/test/secretvolume"
	"github.com/ticketing-io/ticketing/internal/test/testcluster"
	"github.com/ticketing-io/ticketing/internal/test/testenv"
)

var closedSessions = regexp.MustCompile(`sessions_closed=[1-9]`)

// pods are nodes whose files are laid out as in Kubernetes: a copy that never changes, and the volume of a Secret beside it.
type pods struct {
	*testcluster.Cluster
	t      *testing.T
	bundle string
	all    []*testcluster.Node // with the spare
}

func startPods(t *testing.T) pods {
	c := testcluster.New(t, testcluster.Options{TLS: true, Spares: 1, ProductionTimers: true})
	p := pods{Cluster: c, t: t, bundle: filepath.Join(c.Nodes[0].Dir, "../.."), all: slices.Concat(c.Nodes, c.Spares)}
	for _, n := range p.all {
		n.Set("cluster.allow_apply", nil)
		etc := filepath.Join(t.TempDir(), "ticketing")
		clitest.RunTool(t, "cp", "-a", filepath.Dir(n.Config), etc)
		n.Config = filepath.Join(etc, "ticketing.toml")
	}
	p.sync(p.secret(), p.all...)
	c.Start()
	return p
}

// secret returns the keys that kustomize makes from the bundle.
func (p pods) secret() map[string][]byte {
	keys := map[string][]byte{}
	for _, n := range p.all {
		for _, name := range []string{"revision.json", "tokens", "admin-credentials", "ticketing.toml"} {
			keys[n.ID+"_"+name] = []byte(clitest.ReadFile(p.t, filepath.Join(p.bundle, "nodes", n.ID, name)))
		}
	}
	return keys
}

// sync lets the kubelets of some nodes update the Secret.
func (p pods) sync(secret map[string][]byte, nodes ...*testcluster.Node) {
	for _, n := range nodes {
		secretvolume.Write(p.t, filepath.Dir(n.Config)+"-credentials", secret)
	}
}

// generate changes the bundle, and returns the new Secret.
func (p pods) generate(command string, args ...string) map[string][]byte {
	p.t.Helper()
	r := p.Command(append([]string{"generate", command, p.bundle}, args...)...)
	if r.Code != exitcode.OK {
		p.t.Fatalf("generate %s: %s", command, r.Output)
	}
	return p.secret()
}

// tokenOf returns a copy of a client's file with its token.
func (p pods) tokenOf(client string) string {
	return clitest.WriteFile(p.t, "token", clitest.ReadFile(p.t, filepath.Join(p.bundle, "clients", client, "token")))
}

// await repeats a command in a pod until it has an exit code and a text in its output.
func (p pods) await(n *testcluster.Node, code int, text string, args ...string) {
	p.t.Helper()
	var r testcluster.Result
	defer func() {
		if p.t.Failed() {
			p.t.Logf("the last result of %v: %+v", args, r)
		}
	}()
	testenv.Await(p.t, "the result of "+args[0], func() bool {
		r = n.Command(args...)
		return r.Code == code && strings.Contains(r.Output, text)
	})
}

// awaitAccess waits until the cluster accepts or rejects a token.
func (p pods) awaitAccess(tokenFile string, want bool) {
	p.t.Helper()
	testenv.Await(p.t, "the answer to a token", func() bool {
		r := p.Command("acquire", rand.Text(), "--lease=30s", "--token-file", tokenFile, "--wait", "5s")
		if want {
			return r.Code == exitcode.OK
		}
		return r.Code != exitcode.OK && strings.Contains(r.Output, "client token")
	})
}

// get returns the answer of a node's admin server, or 0.
func (p pods) get(n *testcluster.Node, path string) (status int, body string) {
	request, _ := http.NewRequest("GET", n.AdminURL+path, nil)
	request.Header.Set("Authorization", "Bearer "+p.AdminToken())
	client := http.Client{Timeout: testenv.Patience, Transport: &http.Transport{TLSClientConfig: p.TLSConfig(), DisableKeepAlives: true}}
	response, err := client.Do(request)
	if err != nil {
		return 0, ""
	}
	defer response.Body.Close()
	text, _ := io.ReadAll(response.Body)
	return response.StatusCode, string(text)
}

func (p pods) awaitAnswer(n *testcluster.Node, path string, status int, text string) {
	p.t.Helper()
	testenv.Await(p.t, "the answer to "+path, func() bool {
		got, body := p.get(n, path)
		return got == status && strings.Contains(body, text)
	})
}

func TestARevocationReachesPodsAndOutlastsARollback(t *testing.T) {
	t.Parallel()
	p := startPods(t)
	fast, spare := p.Follower(), p.Spares[0]

	t.Log("one kubelet is enough for a new token, and both tokens of a rotation work")
	p.generate("add-client", "billing")
	old := p.tokenOf("billing")
	rotating := p.generate("rotate-token", "billing")
	p.sync(rotating, fast)
	p.awaitAccess(old, true)
	finished := p.generate("rotate-token", "billing", "--finish")
	current := p.tokenOf("billing")
	p.awaitAccess(current, true)

	t.Log("the end of the rotation closes the connections of the old token")
	job := exec.Command(p.Program, "run", "job", "--token-file", old, "--", "sh", "-c", "echo started; exec sleep 120")
	job.Env = append(os.Environ(), p.Env()...)
	testcluster.Run(t, job).AwaitStdout("started")
	p.sync(finished, fast)
	hasClosed := func(n *testcluster.Node) bool { return closedSessions.MatchString(n.Log()) }
	testenv.Await(t, "a closed session", func() bool { return slices.ContainsFunc(p.Nodes, hasClosed) })
	p.awaitAccess(old, false)
	p.sync(finished, p.all...)
	p.await(fast, exitcode.OK, "healthy voters: 3 of 3", "status", "--strict")

	t.Log("a rollback is refused, also by new pods")
	p.sync(rotating, p.all...)
	p.await(fast, exitcode.Degraded, "the bundle is outdated", "status")
	p.awaitAnswer(fast, "/metrics", http.StatusOK, "ticketing_credentials_differing_members 1")
	p.Kill()
	p.Start()
	p.awaitAccess(current, true)
	p.awaitAccess(old, false)
	p.await(fast, exitcode.OK, "", "status", "--can-restart")
	checked := p.Command("check-config", fast.Config)
	if !strings.Contains(checked.Output, "The credentials of revision 4 ") || !strings.Contains(checked.Output, "refuses the Secret") {
		t.Errorf("check-config: %+v", checked)
	}

	t.Log("a new node gets the newest credentials from the others, and is ready for the budget only with a vote")
	spare.Start()
	p.await(fast, exitcode.OK, "", "members", "add", spare.ID, "--raft", spare.Raft, "--client", spare.Addr)
	spare.AwaitLog("took newer credentials from another node")
	spare.AwaitReady()
	p.awaitAnswer(spare, "/readyz?voter", http.StatusServiceUnavailable, "no vote")
	p.await(fast, exitcode.OK, "", "members", "promote", spare.ID)
	p.awaitAnswer(spare, "/readyz?voter", http.StatusOK, "ok")
}
