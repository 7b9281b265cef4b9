package main

import (
	"context"
	"crypto/sha256"
	"crypto/x509"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"net"
	"net/http"
	"net/url"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"

	"github.com/ticketing-io/ticketing/admin/access"
	"github.com/ticketing-io/ticketing/admin/answer"
	"github.com/ticketing-io/ticketing/admin/api/edit"
	"github.com/ticketing-io/ticketing/admin/apitypes"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/clitest"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/deploycmd"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/servecmd/editor"
	"github.com/ticketing-io/ticketing/core/config"
	"github.com/ticketing-io/ticketing/core/config/outbound"
	"github.com/ticketing-io/ticketing/core/replica"
	"github.com/ticketing-io/ticketing/deploy"
	"github.com/ticketing-io/ticketing/deploy/catchup"
	"github.com/ticketing-io/ticketing/deploy/nodeconfig"
	"github.com/ticketing-io/ticketing/internal/base/certs"
	"github.com/ticketing-io/ticketing/internal/clientlib/clientfile"
	"github.com/ticketing-io/ticketing/internal/test/need"
)

const managedSpec = `name = "locks"
console_changes = true
metrics = false
node = [
  {id = "a", hosts = ["a.example"], data_dir = "data"},
  {id = "b", hosts = ["b.example"], data_dir = "data"},
  {id = "c", hosts = ["c.example"], data_dir = "data"},
]
client = [{name = "app"}, {name = "old1"}, {name = "old2"}, {name = "old3"}]
admin = [{name = "alice", role = "admin"}, {name = "oncall", role = "viewer"}]
`

var managedIDs = []string{"a", "b", "c"}

// managedCluster has two bundles, alice and bob, and three nodes. The commands, the nodes' files, their editors and
// their catch-up are real. The connections are in memory, and there is neither a lock table nor Raft.
type managedCluster struct {
	t       *testing.T
	network *clitest.FakeCluster
	dir     string

	mu       sync.Mutex
	nodes    map[string]*managedNode // those that run
	operator []*x509.Certificate     // of the latest command, because connections in memory have no TLS
}

// nodeFiles is a nodeconfig.Manager, and stands in for its server.
type nodeFiles struct {
	*nodeconfig.Manager
	t       *testing.T
	sources config.Sources
}

func newNodeFiles(c *managedCluster, id string) nodeFiles {
	dir := c.path("nodes/" + id)
	if _, err := os.Stat(dir); err != nil {
		clitest.NoErrors(c.t, os.CopyFS(dir, os.DirFS(c.path("alice/nodes/"+id))))
	}
	clitest.NoErrors(c.t, os.MkdirAll(dir+"/data", 0o700))
	sources := config.Sources{File: dir + "/ticketing.toml"}
	f := nodeFiles{nodeconfig.NewManager(sources, nil), c.t, sources}
	start := func(*nodeconfig.Loaded) (nodeconfig.Server, *slog.Logger, error) { return f, noLog, nil }
	clitest.NoErrors(c.t, f.Start(start))
	return f
}

var noLog = slog.New(slog.DiscardHandler)

func (nodeFiles) Reload(config.Config, *outbound.Network) error { return nil }
func (nodeFiles) SetReloadFailed(bool)                          {}
func (nodeFiles) PublishFacts()                                 {}

func (f nodeFiles) accepted() (clientTokens []string, users []access.Credential) {
	l, err := nodeconfig.Load(f.sources)
	clitest.NoErrors(f.t, err)
	for _, token := range l.Config.ClientTokens {
		clientTokens = append(clientTokens, string(token.Secret()))
	}
	return clientTokens, l.Credentials
}

type managedNode struct {
	cluster *managedCluster
	id      string
	files   nodeFiles
	editor  *editor.Editor
	catchUp *catchup.CatchUp
	stop    func()
}

// withManagedCluster runs a test in fake time.
func withManagedCluster(t *testing.T, test func(t *testing.T, c *managedCluster)) {
	withManagedClusterOf(t, managedSpec, test)
}

// twoOperatorsSpec is managedSpec with a second admin, so that the console can remove the first.
var twoOperatorsSpec = strings.Replace(managedSpec, `{name = "oncall"`, `{name = "bob", role = "admin"}, {name = "oncall"`, 1)

func withManagedClusterOf(t *testing.T, specText string, test func(t *testing.T, c *managedCluster)) {
	t.Parallel()
	clitest.WithCluster(t, deploycmd.Commands, func(t *testing.T, network *clitest.FakeCluster) {
		c := &managedCluster{t: t, network: network, dir: t.TempDir()}
		c.nodes = map[string]*managedNode{}
		spec, errSpec := deploy.ParseSpec([]byte(specText))
		b, errRender := deploy.Render(spec, deploy.Options{})
		clitest.NoErrors(t, errSpec, errRender)
		clitest.NoErrors(t, b.Write(c.path("alice")), b.Write(c.path("bob")))
		c.start(managedIDs...)
		defer c.stop(managedIDs...)
		test(t, c)
	})
}

func (c *managedCluster) path(name string) string { return filepath.Join(c.dir, name) }

func (c *managedCluster) read(name string) string { return clitest.ReadFile(c.t, c.path(name)) }

// run runs a command line in which @NAME is the path of a bundle.
func (c *managedCluster) run(line string) clitest.Result {
	args := strings.Fields(line)
	for i, word := range args {
		if name, isPath := strings.CutPrefix(word, "@"); isPath {
			args[i] = c.path(name)
		}
	}
	c.chooseOperator(args)

	var stdout, stderr strings.Builder
	p := &cli.Program{Stdin: strings.NewReader(""), Stdout: &stdout, Stderr: &stderr, Dial: c.network.Dial}
	code := execute(c.t.Context(), p, args)
	shortened := strings.ReplaceAll(stderr.String(), c.dir+string(filepath.Separator), "@")
	return clitest.Result{Code: code, Stdout: stdout.String(), Stderr: shortened}
}

// chooseOperator notes the certificate that a command will use: that of --operator, or else the bundle's first.
func (c *managedCluster) chooseOperator(args []string) {
	bundle := slices.IndexFunc(args, deploy.IsBundle)
	if bundle < 0 {
		return
	}
	name := "*"
	if flag := slices.Index(args, "--operator"); flag >= 0 {
		name = args[flag+1]
	}
	files, _ := filepath.Glob(filepath.Join(args[bundle], "admins", name, "operator.pem")) // the pattern is valid
	chain := certs.Authorities([]byte(clitest.ReadFile(c.t, files[0])))
	c.mu.Lock()
	defer c.mu.Unlock()
	c.operator = chain
}

func (c *managedCluster) currentOperator() []*x509.Certificate {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.operator
}

// pipe runs "LINE | sh" for a host's directory. Like a shell without pipefail, it returns only the exit code of sh.
func (c *managedCluster) pipe(line, host string, options ...string) clitest.Result {
	made := c.run(line)
	shell := exec.Command(need.Tool(c.t, "sh"), append([]string{"-s", "--"}, options...)...)
	shell.Stdin, shell.Env = strings.NewReader(made.Stdout), append(os.Environ(), "DESTDIR="+host)
	out, _ := shell.CombinedOutput() // the exit code shows each error
	return clitest.Result{Code: shell.ProcessState.ExitCode(), Stderr: made.Stderr + string(out)}
}

// installedToken returns the token of a client on a host, or "".
func installedToken(host, client string) string {
	file, _ := clientfile.Read(filepath.Join(host, "etc/ticketing-client", client+".json")) // it may be missing
	return file.Token
}

// node returns nil for a node that is down.
func (c *managedCluster) node(id string) *managedNode {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.nodes[id]
}

func (c *managedCluster) running() []string {
	return slices.DeleteFunc(slices.Clone(managedIDs), func(id string) bool { return c.node(id) == nil })
}

// start returns when the nodes have finished their first round of the catch-up.
func (c *managedCluster) start(ids ...string) {
	for _, id := range ids {
		n := &managedNode{cluster: c, id: id, files: newNodeFiles(c, id)}
		n.editor = &editor.Editor{Self: id, Files: n.files, Call: c.call}
		n.catchUp = catchup.New(catchup.Config{Self: id, Files: n.files, Changed: func() {}, Logger: noLog})

		listener := &clitest.MemListener{Conns: make(chan net.Conn), Closed: make(chan struct{})}
		server := &http.Server{Handler: n}
		ctx, cancel := context.WithCancel(c.t.Context())
		var tasks sync.WaitGroup
		tasks.Go(func() { server.Serve(listener) })
		tasks.Go(func() { n.catchUp.Run(ctx, n) })
		n.stop = func() {
			cancel()
			server.Close()
			tasks.Wait()
		}
		synctest.Wait()
		c.network.Nodes[id+".example:5226"] = listener
		c.mu.Lock()
		c.nodes[id] = n
		c.mu.Unlock()
	}
}

func (c *managedCluster) stop(ids ...string) {
	for _, id := range ids {
		if n := c.node(id); n != nil {
			n.stop()
		}
		delete(c.network.Nodes, id+".example:5226")
		c.mu.Lock()
		delete(c.nodes, id)
		c.mu.Unlock()
	}
}

var errNodeDown = errors.New("connection refused")

// call is the edit.Call of all nodes.
func (c *managedCluster) call(ctx context.Context, id, path string, body, into any) (err error) {
	n := c.node(id)
	switch {
	case n == nil:
		return errNodeDown
	case path == edit.OfferPath:
		*into.(*edit.Receipt), err = n.editor.Receive(ctx, body.(edit.Offer))
	case path == edit.DescriptionPath:
		*into.(*edit.Description), err = n.editor.Describe(body.(edit.DescriptionRequest))
	default:
		*into.(*apitypes.Bundle) = n.files.Status()
	}
	return err
}

// ServeHTTP is the part of the admin API that the commands need. All other lists are empty.
func (n *managedNode) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	operator := n.cluster.currentOperator()
	if n.files.Withdrawn(operator[0]) {
		const message = "the certificate of the operator was withdrawn"
		answer.Refuse(w, &answer.Problem{Status: http.StatusForbidden, Code: answer.Forbidden, Message: message})
		return
	}
	var result any = struct{}{}
	var err error
	switch strings.TrimPrefix(r.URL.Path, "/api/v1") {
	case "/bundle":
		result = n.files.Status()
	case "/actions/apply-bundle":
		var request apitypes.BundleRequest
		json.NewDecoder(r.Body).Decode(&request) // Apply rejects an empty request
		result, err = n.files.Apply(r.Context(), request, operator)
	case "/actions/pull-bundle":
		var d edit.Description
		d.Data, err = n.files.Description()
		result = d
	case "/cluster":
		var list apitypes.Cluster
		for _, id := range managedIDs {
			m := apitypes.Member{ID: id, Raft: id + ".example:5226", Role: apitypes.RoleVoter, Health: apitypes.Healthy}
			list.Members = append(list.Members, m)
		}
		result = list
	}
	if problem, isRefused := errors.AsType[*answer.Problem](err); isRefused {
		answer.Refuse(w, problem)
		return
	}
	answer.JSON(w, result)
}

// These methods implement catchup.Node.

func (*managedNode) RemovedMembers() []string                         { return nil }
func (*managedNode) TransferLeadership(context.Context, string) error { return nil }

func (*managedNode) Members() (list []replica.MemberState) {
	for _, id := range managedIDs {
		list = append(list, replica.MemberState{Member: replica.Member{ID: id}})
	}
	return list
}

func (n *managedNode) AskCredentials(_ context.Context, m replica.Member, query url.Values, into any) error {
	other := n.cluster.node(m.ID)
	if other == nil {
		return errNodeDown
	}
	data, err := json.Marshal(other.catchUp.Offer(n.id, query))
	return errors.Join(err, json.Unmarshal(data, into))
}

// console returns the editor of the first node that runs.
func (c *managedCluster) console() *editor.Editor { return c.node(c.running()[0]).editor }

// change makes a change in the console, without a preview.
func (c *managedCluster) change(change edit.Change) (edit.Result, error) {
	base, _ := c.node("b").files.Wants()
	return c.console().Apply(c.t.Context(), change, base.ID, edit.Author{})
}

// accepted returns the hashes of the client tokens and admin tokens that a node accepts.
func (c *managedCluster) accepted(id string) (hashes []string) {
	clientTokens, users := c.node(id).files.accepted()
	for _, token := range clientTokens {
		hashes = append(hashes, tokenHash(token))
	}
	for _, user := range users {
		hashes = append(hashes, fmt.Sprintf("%x", user.Hash))
	}
	slices.Sort(hashes)
	return hashes
}

func tokenHash(token string) string {
	return fmt.Sprintf("%x", sha256.Sum256([]byte(strings.TrimSpace(token))))
}

// savedFile is a file in a snapshot.
type savedFile struct {
	data string
	mode fs.FileMode
}

// snapshot returns all files below a directory by their paths.
func (c *managedCluster) snapshot(dir string) map[string]savedFile {
	files := map[string]savedFile{}
	clitest.NoErrors(c.t, filepath.WalkDir(c.path(dir), func(path string, entry fs.DirEntry, err error) error {
		if err != nil || entry.IsDir() {
			return err
		}
		info, err := entry.Info()
		if err == nil {
			files[path] = savedFile{clitest.ReadFile(c.t, path), info.Mode()}
		}
		return err
	}))
	return files
}

// restore replaces the files of one snapshot with those of another.
func (c *managedCluster) restore(current, wanted map[string]savedFile) {
	for path := range current {
		if current[path] != wanted[path] {
			clitest.NoErrors(c.t, os.Remove(path))
		}
	}
	for path, file := range wanted {
		if current[path] != file {
			clitest.NoErrors(c.t, os.MkdirAll(filepath.Dir(path), 0o700))
			clitest.NoErrors(c.t, os.WriteFile(path, []byte(file.data), file.mode))
		}
	}
}
