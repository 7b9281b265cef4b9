//go:build e2e

package deploycmd

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"maps"
	"net"
	"net/http"
	"net/netip"
	"os"
	"os/user"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/ticketing-io/ticketing/admin/apitypes"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli/admincli"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli/exitcode"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/clitest"
	"github.com/ticketing-io/ticketing/core/config/revision"
	"github.com/ticketing-io/ticketing/core/link"
	"github.com/ticketing-io/ticketing/deploy"
	"github.com/ticketing-io/ticketing/internal/test/testenv"
)

// bundleOfOne is a real server that has the files of a bundle with one node.
type bundleOfOne struct {
	t         *testing.T
	dir       string
	addrs     []string // for clients, nodes and the console
	files     map[string][]byte
	server    *clitest.Server
	supervise *net.UnixConn // stands in for systemd
}

func newBundleOfOne(t *testing.T) *bundleOfOne {
	b := &bundleOfOne{t: t, dir: t.TempDir(), addrs: []string{testenv.FreeAddr(t), testenv.FreeAddr(t), testenv.FreeAddr(t)}, files: map[string][]byte{}}
	port := func(i int) int { return int(netip.MustParseAddrPort(b.addrs[i]).Port()) }
	bundle, err := deploy.Render(deploy.Spec{
		Name: "one", Clients: []deploy.Client{{Name: "app"}, {Name: "old"}}, Admins: []deploy.Admin{{Name: "ops", Role: "admin"}},
		Nodes: []deploy.Node{{ID: "a", Hosts: []string{"127.0.0.1"}, DataDir: "data", ClientPort: port(0), RaftPort: port(1), AdminPort: port(2)}},
	}, deploy.Options{})
	clitest.NoErrors(t, err)
	clitest.NoErrors(t, bundle.Write(b.dir))
	for _, f := range bundle.Files {
		if name, ok := strings.CutPrefix(f.Path, "nodes/a/"); ok {
			b.files[name] = f.Data
		}
	}

	b.supervise, err = net.ListenUnixgram("unixgram", &net.UnixAddr{Name: "@" + b.addrs[0]})
	clitest.NoErrors(t, err)
	t.Cleanup(func() { b.supervise.Close() })

	b.server = clitest.NewServer(t)
	b.server.Config, b.server.Flags = b.path("nodes/a/ticketing.toml"), nil
	b.server.Variables = append(b.server.Variables, "NOTIFY_SOCKET=@"+b.addrs[0])
	return b
}

func (b *bundleOfOne) path(name string) string { return filepath.Join(b.dir, name) }

func (b *bundleOfOne) start() {
	b.server.Start()
	b.awaitReady()
}

func (b *bundleOfOne) awaitReady() {
	b.t.Helper()
	b.supervise.SetReadDeadline(time.Now().Add(testenv.Patience))
	for message := make([]byte, 100); !bytes.HasPrefix(message, []byte("READY=1")); {
		if _, err := b.supervise.Read(message); err != nil {
			b.t.Fatal(err)
		}
	}
}

// edit makes the next revision.
func (b *bundleOfOne) edit(name, old, text string) {
	r, _ := revision.Parse(b.files[revision.File])
	b.files = maps.Clone(b.files)
	b.files[revision.File] = r.Next().Encode()
	b.files[name] = bytes.Replace(b.files[name], []byte(old), []byte(text), 1)
}

// ask sends a request to the cluster's port with a certificate of the bundle, and returns the answer.
func (b *bundleOfOne) ask(certificate, path string, body any) string {
	b.t.Helper()
	files := link.Files{Cert: b.path(certificate + ".pem"), Key: b.path(certificate + "-key.pem"), CA: b.path("admins/ops/cluster-ca.pem")}
	l, err := link.Listen(b.t.Context(), link.Config{TLS: files})
	clitest.NoErrors(b.t, err)
	defer l.Close()
	dial := func(ctx context.Context, _, _ string) (net.Conn, error) {
		return l.Dial(ctx, link.Admin, b.addrs[1], "a")
	}
	c := http.Client{Timeout: testenv.Patience, Transport: &http.Transport{DialContext: dial, DisableKeepAlives: true}}

	data, _ := json.Marshal(body)
	response, err := c.Post("http://a/api/v1/actions/"+path, "application/json", bytes.NewReader(data))
	clitest.NoErrors(b.t, err)
	defer response.Body.Close()
	text, err := io.ReadAll(response.Body)
	clitest.NoErrors(b.t, err)
	return string(text)
}

const operatorCertificate = "admins/ops/operator"

func (b *bundleOfOne) apply(certificate string) string {
	return b.ask(certificate, "apply-bundle", apitypes.BundleRequest{Files: b.files, Reason: "a test"})
}

func (b *bundleOfOne) restart() {
	b.t.Helper()
	b.want(b.ask(operatorCertificate, "restart-node", admincli.Fields{"reason": "a test"}), `"done":true`)
	b.awaitReady()
}

func (b *bundleOfOne) want(got string, wants ...string) {
	b.t.Helper()
	for _, want := range wants {
		if !strings.Contains(got, want) {
			b.t.Fatalf("got %s\nwant %q", got, want)
		}
	}
}

// onNode runs a command with the node's configuration until its output has a text.
func (b *bundleOfOne) onNode(command, want string) {
	b.t.Helper()
	testenv.Await(b.t, command+": "+want, func() bool {
		r := clitest.Run(b.t, nil, append(strings.Fields(command), "--config", b.path("nodes/a/ticketing.toml"))...)
		return strings.Contains(r.Stdout, want)
	})
}

func (b *bundleOfOne) acquire(client, key string) clitest.Result {
	dir := b.path("clients/" + client)
	env := []string{"TICKETING_ADDR=" + b.addrs[0], "TICKETING_TOKEN_FILE=" + dir + "/token", "TICKETING_CA=" + dir + "/ca.pem"}
	return clitest.Run(b.t, env, "acquire", key, "--lease", "4m", "--wait", "0s")
}

func TestNodeTakesABundleAndRestartsByItself(t *testing.T) {
	t.Parallel()
	b := newBundleOfOne(t)
	b.start()
	b.onNode("status", "healthy: ")
	if r := b.acquire("old", "job"); r.Code != exitcode.OK {
		t.Fatal(r)
	}

	taken, err := net.Listen("tcp", testenv.FreeAddr(t))
	clitest.NoErrors(t, err)
	defer taken.Close()
	b.edit("tokens", "\nold ", "\n# ")
	b.edit("ticketing.toml", "", fmt.Sprintf("http.listen = '%s'\n", taken.Addr()))
	b.want(b.apply("nodes/a/tls/node"), "needs an operator's certificate")
	b.want(b.ask("nodes/a/tls/node", "restart-node", admincli.Fields{"reason": "a test"}), "needs an operator's certificate")
	b.want(b.apply(operatorCertificate), `"revoked":[{"kind":"client token","name":"old"}]`, `"need_restart":["http.listen"]`)
	audit, _ := os.ReadFile(b.path("nodes/a/data/audit.jsonl"))
	b.want(string(audit), `"user":"ops"`, `"revoked":"client token old"`, `"id":"revision 3 (`, `"outcome":"rejected"`)
	b.onNode("reload", "restart the server to apply: http.listen")

	// Commands on the node use the received certificate, and the server has no use for the installed one either.
	clitest.NoErrors(t, os.Remove(b.path("nodes/a/tls/node-key.pem")))
	b.want(clitest.Run(t, nil, "check-config", b.path("nodes/a/ticketing.toml")).Stdout, "Revision 3 (", "-ticketing.toml:1 ")

	b.restart()
	b.onNode("status", "node a could not start with its new settings")
	b.server.AwaitLog("address already in use")
	clitest.NoErrors(t, taken.Close())
	b.restart()
	b.onNode("status", "healthy: ")
	b.onNode("reload", "no change needs a restart")
	b.onNode("locks list", "job")
	if r := b.acquire("old", "other"); r.Code == exitcode.OK {
		t.Error("the revoked token works")
	}
	if r := b.acquire("app", "other"); r.Code != exitcode.OK {
		t.Error(r)
	}

	if code := b.server.Stop(); code != exitcode.OK {
		t.Fatalf("exit code %d", code)
	}
	data := b.path("nodes/a/data")
	clitest.NoErrors(t, os.RemoveAll(data), os.Mkdir(data, 0o700), os.WriteFile(data+"/.granted", nil, 0o600))
	clitest.NoErrors(t, os.WriteFile(b.path("nodes/a/tls/node-key.pem"), b.files["tls/node-key.pem"], 0o600))
	b.start()
	b.onNode("status", "node a may accept credentials that were revoked")
	b.server.AwaitLog("the node rejects the client token old")
	b.want(b.apply(operatorCertificate), `"done":true`)
	if r := clitest.Run(t, nil, "status", "--config", b.path("nodes/a/ticketing.toml")); strings.Contains(r.Stdout, "revoked") {
		t.Error(r)
	}
}

func TestAppliedBundleSurvivesAPowerCut(t *testing.T) {
	t.Parallel()
	clitest.OwnMounts(t)
	disk := clitest.NewExt4Disk(t, filepath.Join(t.TempDir(), "disk"), 256<<20)
	b := newBundleOfOne(t)
	clitest.NoErrors(t, os.Symlink(disk.Dir, b.path("nodes/a/data")))
	b.start()
	b.edit("tokens", "\nold ", "\n# ")
	b.want(b.apply(operatorCertificate), `"done":true`)

	disk.CutPower()
	b.server.Kill()
	disk.Remount()
	r := clitest.Run(t, nil, "check-config", b.path("nodes/a/ticketing.toml"))
	b.want(r.Stdout, "Revision 2 (", "client tokens    1\n")
}

func TestRootChecksTheFilesWithTheRightsOfTheService(t *testing.T) {
	clitest.NeedsRoot(t)
	account, err := user.Lookup("nobody")
	if err != nil {
		t.Skip(err)
	}
	dir := t.TempDir()
	file, tokens := dir+"/ticketing.toml", dir+"/tokens"
	clitest.NoErrors(t, os.Chmod(filepath.Dir(dir), 0o755), os.Chmod(dir, 0o755))
	clitest.NoErrors(t, os.WriteFile(file, []byte("client_tokens_file = 'tokens'\n"), 0o644), os.Chmod(file, 0o644))
	clitest.NoErrors(t, os.WriteFile(tokens, []byte("app 0123456789abcdef0123\n"), 0o600))

	if r := clitest.Run(t, nil, "check-config", file); r.Code != exitcode.OK {
		t.Errorf("a file that no service uses: %v", r)
	}
	r := clitest.Run(t, nil, "check-config", file, "--user", "nobody")
	if r.Code != exitcode.Error || !strings.Contains(r.Stderr, "permission denied; the server runs as the user nobody: run chgrp") {
		t.Errorf("a file that only root can read: %v", r)
	}
	clitest.RunTool(t, "chgrp", account.Gid, tokens)
	clitest.NoErrors(t, os.Chmod(tokens, 0o640))
	if r := clitest.Run(t, nil, "check-config", file, "--user", "nobody"); r.Code != exitcode.OK {
		t.Errorf("after the advice: %v", r)
	}
}
