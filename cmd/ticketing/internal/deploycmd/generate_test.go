package deploycmd

import (
	"encoding/json"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli/bundles"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli/exitcode"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/clitest"
	"github.com/ticketing-io/ticketing/core/config"
	"github.com/ticketing-io/ticketing/deploy"
)

// generated is a temporary directory for the files of generate.
type generated struct {
	t   *testing.T
	dir string
}

func (g *generated) path(name string) string { return filepath.Join(g.dir, name) }

// run runs a generate command. An argument @NAME is the path of a file in the directory.
func (g *generated) run(line string) clitest.Result {
	g.t.Helper()
	var args []string
	for _, word := range strings.Fields(line) {
		if name, ok := strings.CutPrefix(word, "@"); ok {
			word = g.path(name)
		}
		args = append(args, word)
	}
	return clitest.RunIn(g.t, Commands, append([]string{"generate"}, args...)...)
}

func (g *generated) mustRun(line string) clitest.Result {
	g.t.Helper()
	r := g.run(line)
	if r.Code != exitcode.OK {
		g.t.Fatalf("%s: %v", line, r)
	}
	return r
}

func (g *generated) read(name string) string {
	g.t.Helper()
	data, err := os.ReadFile(g.path(name))
	if err != nil {
		g.t.Fatal(err)
	}
	return string(data)
}

// machineText matches output that differs between runs.
var machineText = regexp.MustCompile(`\(not shown, [0-9a-f]{8}\)|sha256/[A-Za-z0-9+/=]+|until \d{4}-\d\d-\d\d`)

func (g *generated) golden(name string, results ...clitest.Result) {
	g.t.Helper()
	var text strings.Builder
	for _, r := range results {
		text.WriteString(r.String())
	}
	got := strings.ReplaceAll(text.String(), g.dir+string(filepath.Separator), "")
	clitest.Golden(g.t, "generate/"+name, machineText.ReplaceAllString(got, "…"))
}

func TestRenderMovesAllNodesOnlyWithAConfirmation(t *testing.T) {
	g := &generated{t, t.TempDir()}
	g.mustRun("init @locks --host old.example.com --target systemd")
	moved := strings.ReplaceAll(g.read("locks/cluster.toml"), "old.example.com", "new.example.com")
	if err := os.WriteFile(g.path("locks/cluster.toml"), []byte(moved), 0o600); err != nil {
		t.Fatal(err)
	}

	for _, line := range []string{"render @locks", "add-client @locks web"} {
		if r := g.run(line); r.Code != exitcode.Error || !strings.Contains(r.Stderr, "generate render with --confirm-members") {
			t.Errorf("%s: %v", line, r)
		}
	}
	if strings.Contains(g.read("locks/clients/app/client.json"), "new.example.com") {
		t.Error("a refused change has reached the clients")
	}

	g.mustRun("render @locks --confirm-members")
	if !strings.Contains(g.read("locks/clients/app/client.json"), "new.example.com") {
		t.Error("the confirmed change has not reached the clients")
	}
}

// Runs all generate commands on one bundle and compares their output.
func TestGenerate(t *testing.T) {
	g := &generated{t, t.TempDir()}
	g.golden("init", g.mustRun("init --out @cluster.toml --name orders --host a.example.com --host b.example.com,10.0.0.2 --host c.example.com --client web --admin alice --admin viktor=viewer --data-dir data"))
	g.golden("render", g.mustRun("render @cluster.toml"))
	for _, id := range []string{"a", "b", "c"} {
		if _, _, err := config.Load(config.Sources{File: g.path("orders/nodes/" + id + "/ticketing.toml")}); err != nil {
			t.Error(err)
		}
	}
	if r := g.mustRun("verify @orders"); !strings.Contains(r.Stdout, "is valid") {
		t.Error(r)
	}
	var report verifiedJSON
	if err := json.Unmarshal([]byte(g.mustRun("verify @orders --json").Stdout), &report); err != nil || !report.OK || len(report.Checked) < 7 {
		t.Errorf("%v %+v", err, report)
	}
	g.golden("again", g.mustRun("render @cluster.toml"), g.run("init --out @cluster.toml"))
	g.golden("add-node", g.mustRun("add-node @orders --id d --host d.example.com"))
	g.golden("remove-node", g.mustRun("remove-node @orders a"), g.run("remove-node @orders a"))
	token := g.read("orders/clients/web/token")
	started := g.mustRun("rotate-token @orders web")
	if g.read("orders/clients/web/token") != token {
		t.Error("the client got the new token before --finish")
	}
	g.golden("rotate-token", started, g.run("rotate-token @orders web"), g.mustRun("rotate-token @orders web --finish"), g.run("rotate-token @orders web --finish"), g.run("rotate-token @orders nobody"))
	if g.read("orders/clients/web/token") == token {
		t.Error("the client still has the old token after --finish")
	}
	g.golden("rotate-ca", g.run("rotate-ca @orders service --step finish"), g.mustRun("rotate-ca @orders service"), g.mustRun("rotate-ca @orders service --step switch"), g.mustRun("rotate-ca @orders service --step finish"),
		g.run("rotate-ca @orders root"), g.run("rotate-ca @orders cluster --step next"))
	g.golden("renew", g.mustRun("renew @orders"))
	if r := g.mustRun("verify @orders"); !strings.Contains(r.Stdout, "is valid") {
		t.Error(r)
	}
}

// For each target, init works without further flags, or its error names the missing one.
func TestGenerateInitForTargets(t *testing.T) {
	for _, target := range deploy.Targets() {
		g := &generated{t, t.TempDir()}
		if target != deploy.TargetCompose && target != deploy.TargetKubernetes {
			if r := g.run("init --out @cluster.toml --target " + target); r.Code != exitcode.Usage || !strings.Contains(r.Stderr, "--host") {
				t.Errorf("%s: %v", target, r)
			}
			g.mustRun("init --out @cluster.toml --nodes 1 --target " + target)
		} else {
			g.mustRun("init --out @cluster.toml --target " + target)
		}
		g.mustRun("render @cluster.toml")
		g.mustRun("verify @locks")
	}
}

func TestGenerateDoesNotOverwriteOtherDirectories(t *testing.T) {
	g := &generated{t, t.TempDir()}
	g.mustRun("init --out @one.toml --name one")
	g.mustRun("init --out @other.toml --name other")
	g.mustRun("render @one.toml --out @bundle")
	if err := os.MkdirAll(g.path("mine"), 0o700); err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(g.path("mine/file"), nil, 0o600); err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(g.path("nameless.toml"), []byte("target = 'deb'\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	g.golden("elsewhere", g.run("render @other.toml --out @bundle"), g.run("render @other.toml --out @mine"), g.run("render @nameless.toml"))
}

func TestGenerateVerifyFindsManualChanges(t *testing.T) {
	g := &generated{t, t.TempDir()}
	g.mustRun("init --out @cluster.toml --name orders")
	g.mustRun("render @cluster.toml")
	if err := os.Chmod(g.path("orders/nodes/a/tls/node-key.pem"), 0o644); err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(g.path("orders/clients/app/token"), []byte("tkc_of-somebody-else-0123456789\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	r := g.run("verify @orders")
	for _, want := range []string{"has 2 errors", "nodes/a/tls/node-key.pem: readable by other users", "clients/app/token: unknown token", "This cluster would not work"} {
		if !strings.Contains(r.Stderr, want) {
			t.Errorf("missing %q in %v", want, r)
		}
	}
	if r.Code != exitcode.Error || g.run("verify @orders --json").Code != exitcode.Error {
		t.Error(r)
	}
	if strings.Contains(r.String(), "of-somebody-else") {
		t.Error("a token is printed")
	}
}

// diff shows the changes, but no secrets.
func TestGenerateDiff(t *testing.T) {
	g := &generated{t, t.TempDir()}
	g.mustRun("init --out @cluster.toml --name orders")
	g.mustRun("render @cluster.toml")
	text := strings.Replace(g.read("cluster.toml"), "client_port = 5235", "client_port = 7235", 1)
	text = strings.Replace(text, "name = 'app'", "name = 'web'", 1)
	if err := os.WriteFile(g.path("cluster.toml"), []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	r := g.mustRun("diff @orders @cluster.toml")
	g.golden("diff", r, g.mustRun("diff @orders @orders"))
	if regexp.MustCompile(`tk[ac]_[A-Za-z0-9_-]{20}`).MatchString(r.String()) {
		t.Error("a token is printed")
	}
}

// The preview contains no secrets. The archive contains a complete bundle.
func TestGeneratorForThePage(t *testing.T) {
	g := bundles.NewGenerator("test")
	spec := []byte(`{"name":"shop","node":[{"id":"a","hosts":["a.example"]}],"client":[{"name":"web"}],"admin":[{"name":"alice","role":"admin"}],"client_tls":{}}`)
	preview := func(spec []byte) (p deploy.Preview, text []byte) {
		text, err := json.Marshal(g.Preview(spec))
		clitest.NoErrors(t, err, json.Unmarshal(text, &p))
		return p, text
	}
	p, text := preview(spec)
	if len(p.Faults) > 0 || len(p.Files) < 20 {
		t.Fatalf("got %+v", p)
	}
	if regexp.MustCompile(`tk[ac]_[A-Za-z0-9_-]{20}|PRIVATE KEY-----\\n[A-Za-z0-9+/]{20}|BEGIN CERTIFICATE`).Match(text) {
		t.Error("the preview contains a secret")
	}
	name, archive, err := g.Archive(spec)
	if err != nil || name != "shop" || len(archive) < 10_000 {
		t.Errorf("archive: got %q, %d bytes, %v", name, len(archive), err)
	}
	if p, _ := preview([]byte(`{"name":"Shop"}`)); len(p.Faults) == 0 || len(p.Files) > 0 || !strings.Contains(p.TOML, "Shop") {
		t.Errorf("preview of an invalid cluster: got %+v", p)
	}
	if _, _, err := g.Archive([]byte(`{"name":"Shop"}`)); err == nil {
		t.Error("archive of an invalid cluster: got no error")
	}
}

func (g *generated) write(name, text string) {
	g.t.Helper()
	if err := os.WriteFile(g.path(name), []byte(text), 0o600); err != nil {
		g.t.Fatal(err)
	}
}

// Runs the commands that need no edit of a file, with the CA keys outside the bundle.
func TestGenerateShortWays(t *testing.T) {
	g := &generated{t, t.TempDir()}
	g.write("hook", "https://hooks.example.com/secret\n")
	g.golden("init-bundle",
		g.run("init @locks --webhook-url-file https://hooks.example.com/secret"),
		g.run("init @locks --ca-keys @locks/keys"), g.run("init @My_Locks"),
		g.mustRun("init @locks --host 192.0.2.10 --target systemd --ca-keys @keys --webhook-url-file @hook"),
		g.run("init @locks"))
	g.write("locks/cluster.toml", g.read("locks/cluster.toml")+"# mine\n")
	g.golden("users",
		g.mustRun("add-client @locks billing --prefix billing/"), g.run("add-client @locks billing"),
		g.mustRun("add-admin @locks alice --role viewer --manages billing/"), g.run("add-admin @locks bob"),
		g.mustRun("add-admin @locks bob --role admin"), g.mustRun("remove-admin @locks alice"),
		g.mustRun("remove-client @locks billing"), g.run("remove-client @locks app"),
		g.run("renew @locks"), g.run("renew @locks --ca-keys @elsewhere"), g.mustRun("renew @locks --ca-keys @keys"))
	if r := g.mustRun("add-client @locks shop --prefix shop"); !strings.Contains(r.Stderr, `If you meant "shop/"`) {
		t.Errorf("want a note about the prefix: %v", r)
	}
	g.mustRun("verify @locks")
	for name, want := range map[string]string{
		"cluster.toml": "# mine\n", "nodes/a/webhook-url": "/secret\n", "clients/app/client.json": "https://192.0.2.10:5227",
		"nodes/a/ticketing.toml": "allow_apply = true",
	} {
		if !strings.Contains(g.read("locks/"+name), want) {
			t.Errorf("%s lacks %q", name, want)
		}
	}

	g.mustRun("installer @locks a --no-program --out @install.sh")
	if info, err := os.Stat(g.path("install.sh")); err != nil || info.Mode() != installerMode {
		t.Errorf("got %v, %v", info, err)
	}
}

func TestGenerateNeverNestsABundleOrDeletesASecret(t *testing.T) {
	g := &generated{t, t.TempDir()}
	g.mustRun("init --nodes 1 --out @cluster.toml")
	g.mustRun("render @cluster.toml")
	g.write("cluster.toml", g.read("cluster.toml")+"[[client]]\nname = 'web'\n")
	g.mustRun("render @cluster.toml")
	g.mustRun("add-client @locks billing")
	manifest := g.read("locks/MANIFEST.json")

	g.golden("one-file",
		g.run("render @cluster.toml"), g.mustRun("render @locks/cluster.toml"), g.mustRun("render @locks"),
		g.run("render @locks/cluster.toml --out @locks/locks"), g.run("init @locks/inner"))
	for _, name := range []string{"locks/locks", "locks/inner"} {
		if _, err := os.Stat(g.path(name)); err == nil {
			t.Errorf("%s exists", name)
		}
	}
	if g.read("locks/MANIFEST.json") != manifest {
		t.Error("the bundle has changed")
	}
}

// Scripts make a second cluster in this way.
func TestACopyOfTheSpecRendersIntoANewDirectory(t *testing.T) {
	g := &generated{t, t.TempDir()}
	g.mustRun("init @first --name locks --nodes 1")
	g.write("copy.toml", g.read("first/cluster.toml"))
	manifest := g.read("first/MANIFEST.json")

	for dir, line := range map[string]string{"locks": "@copy.toml", "two": "@copy.toml --out @two", "three": "@first/cluster.toml --out @three"} {
		if r := g.mustRun("render " + line); !strings.Contains(r.Stderr, "is a second cluster") {
			t.Errorf("%s: want a warning: %v", line, r)
		}
		if g.read(dir+"/clients/app/token") == g.read("first/clients/app/token") {
			t.Errorf("%s: the clusters share a token", line)
		}
	}
	if g.read("first/MANIFEST.json") != manifest {
		t.Error("the first bundle has changed")
	}
}

func TestGenerateAddsAPodWithoutAHost(t *testing.T) {
	g := &generated{t, t.TempDir()}
	g.mustRun("init @locks --nodes 1 --target kubernetes")
	g.golden("add-pod", g.run("add-node @locks --id b --apply"), g.mustRun("add-node @locks --id b"))
}

func TestNewComposeClusterIsPublishedOnLoopback(t *testing.T) {
	for flags, want := range map[string]string{
		"--nodes 3":                    `"127.0.0.1:5300:5300"`,
		"--nodes 1":                    `"127.0.0.1:5280:5280"`,
		"--host x --host y --host z":   `"127.0.0.1:5300:5300"`,
		"--host locks.example.invalid": `"5280:5280"`,
	} {
		g := &generated{t, t.TempDir()}
		g.mustRun("init @locks --target compose " + flags)
		if !strings.Contains(g.read("locks/compose.yaml"), want) {
			t.Errorf("%s: want %s in\n%s", flags, want, g.read("locks/compose.yaml"))
		}
	}
}

// Scripts rely on the exit code 0, which mustRun checks.
func TestRenderAndVerifyWarnOfAnEditThatKeepsAChange(t *testing.T) {
	g := &generated{t, t.TempDir()}
	g.mustRun("init @locks --target compose")
	edit := strings.Replace(g.read("locks/compose.yaml"), "restart: always", "restart: on-failure", 1)
	err := os.WriteFile(g.path("locks/compose.yaml"), []byte(edit), 0o644)
	if err != nil {
		t.Fatal(err)
	}

	warning := "\nWARNING: " + g.path("locks/compose.yaml") + " was edited, so a part of cluster.toml doesn't take effect:\n  - it lacks node d\n"
	for _, line := range []string{"add-node @locks --id d", "render @locks"} {
		r := g.mustRun(line)
		if !strings.Contains(r.Stderr, warning) || !strings.HasSuffix(r.Stderr, "generate render "+g.path("locks")+"\n") {
			t.Errorf("%s: %v", line, r)
		}
	}
	r := g.mustRun("verify @locks")
	if !strings.Contains(r.Stdout, warning) || strings.Contains(r.Stdout, "is valid") {
		t.Errorf("verify: %v", r)
	}
	r = g.mustRun("verify @locks --json")
	if !strings.Contains(r.Stdout, `"warnings"`) {
		t.Errorf("verify --json: %v", r)
	}
}
