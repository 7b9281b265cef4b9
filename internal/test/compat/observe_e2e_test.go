//go:build e2e && unix

package compat

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"go.yaml.in/yaml/v3"

	"github.com/ticketing-io/ticketing/internal/test/testcluster"
	"github.com/ticketing-io/ticketing/internal/test/testenv"
)

// observer uses a program as a script would, and notes each name that it sees.
// The same code records a release and checks today's program.
type observer struct {
	t            *testing.T
	program, dir string
	addr         string // for clients
	admin, token string // URL and credential
	locks        string // URL of the HTTP API for locks
	members      string // the value of cluster.members
	env          []string
	names        map[string]bool
}

func (o *observer) note(words ...string) { o.names[strings.Join(words, " ")] = true }

func (o *observer) command(ctx context.Context, line string) *exec.Cmd {
	cmd := exec.CommandContext(ctx, o.program, strings.Fields(line)...)
	cmd.Dir, cmd.Env = o.dir, append([]string{"XDG_RUNTIME_DIR=" + o.dir}, o.env...)
	return cmd
}

// run returns the output and the exit code of a command line.
func (o *observer) run(line string) (stdout, stderr string, code int) {
	ctx, cancel := context.WithTimeout(o.t.Context(), testenv.Patience)
	defer cancel()
	cmd := o.command(ctx, line)
	var out, log bytes.Buffer
	cmd.Stdout, cmd.Stderr = &out, &log
	if err := cmd.Run(); cmd.ProcessState == nil {
		o.t.Fatal(err)
	}
	return out.String(), log.String(), cmd.ProcessState.ExitCode()
}

// start runs a client's command line until the test ends.
func (o *observer) start(line string) *testcluster.Process {
	return testcluster.Run(o.t, o.command(o.t.Context(), line))
}

// newServer returns a server of the program, in the observer's directory. The caller writes its Config.
func (o *observer) newServer(id string) *testcluster.Node {
	n := testcluster.NewServer(o.t, o.program)
	n.ID, n.Dir, n.Config, n.Flags = id, o.dir, filepath.Join(o.dir, id+".toml"), nil
	return n
}

// ask sends a request to the admin server, a POST if it has a body. The status is 0 without an answer.
func (o *observer) ask(path, body string) (answer string, status int) {
	r := must(http.NewRequest(http.MethodGet, o.admin+path, strings.NewReader(body)))
	if body != "" {
		r.Method = http.MethodPost
	}
	r.Header = http.Header{"Authorization": {"Bearer " + o.token}, "Content-Type": {"application/json"}}
	response, err := (&http.Client{Timeout: testenv.Patience}).Do(r)
	if err != nil {
		return err.Error(), 0
	}
	defer response.Body.Close()
	return string(must(io.ReadAll(response.Body))), response.StatusCode
}

// document notes the fields of a JSON object, and returns it.
func (o *observer) document(name, text string) (object map[string]any) {
	if err := json.Unmarshal([]byte(text), &object); err != nil {
		o.t.Fatalf("%s: %v: %s", name, err, text)
	}
	o.fields("field "+name+" ", object)
	return object
}

func (o *observer) fields(path string, value any) {
	switch value := value.(type) {
	case map[string]any:
		for name, inner := range value {
			if name != "attributes" && name != "links" { // those of spans depend on timing
				o.fields(path+"."+name, inner)
			}
		}
	case []any:
		o.note(path, "list")
		for _, inner := range value {
			o.fields(path+"[]", inner)
		}
	case float64, nil: // percentiles are null until they are known
		o.note(path, "number")
	default:
		o.note(path, fmt.Sprintf("%T", value))
	}
}

// result runs a command with --json, and notes its fields.
func (o *observer) result(command, args string) map[string]any {
	o.t.Helper()
	out, log, code := o.run(command + " --json " + args)
	if out == "" {
		o.t.Fatalf("%s %s: exit code %d: %s", command, args, code, log)
	}
	return o.document(command, out)
}

var (
	commandLine  = regexp.MustCompile(`(?m)^  ([a-z][a-z-]*) +[A-Z][a-z]`)
	flagLine     = regexp.MustCompile(`(?m)^  (?:(-\w), |    )?(--[a-z-]+)`)
	variableLine = regexp.MustCompile(`(?m)^  ([A-Z_]+)  `)
	metricLine   = regexp.MustCompile(`(?m)^ticketing_\w+(\{.*\})?`)
	varyingLabel = regexp.MustCompile(`\b(go|goversion|version|revision|hash|url)="[^"]*"`)
)

// help notes a command with its flags and subcommands.
func (o *observer) help(command string) {
	out, _, _ := o.run("help" + command) // --help leaves some of them out
	_, usage, _ := strings.Cut(out, "Usage:\n")
	usage, _, _ = strings.Cut(usage, "\nRules:\n")
	for _, m := range flagLine.FindAllStringSubmatch(usage, -1) {
		if m[2] != "--help" {
			o.note("flag"+command, m[2])
			o.note("flag"+command, cmp.Or(m[1], m[2]))
		}
	}
	for _, m := range commandLine.FindAllStringSubmatch(usage, -1) {
		o.note("command"+command, m[1])
		o.help(command + " " + m[1])
	}
}

// offline notes what needs no server.
func (o *observer) offline() {
	o.help("")
	out, _, _ := o.run("help environment")
	for _, m := range variableLine.FindAllStringSubmatch(out, -1) {
		o.note("variable", m[1])
	}
	o.result("version", "")
	o.run("generate init")
	o.run("generate render cluster.toml")
	o.result("generate verify", "locks")
	o.result("check-config", "missing.toml")
	o.token, _ = o.result("admin credential add", "alice --role admin --expires 1d --file credentials")["token"].(string)
	o.result("admin credential list", "--file credentials")
}

const node = " --config a.toml"

// configure returns a node with its configuration. The first node is the only initial member.
func (o *observer) configure(id string) *testcluster.Node {
	n := o.newServer(id)
	n.Raft = testenv.FreeAddr(o.t)
	o.members = cmp.Or(o.members, fmt.Sprintf("{id = %q, raft = %q, client = %q, admin = %q}", id, n.Raft, n.Addr, n.Admin))
	check(o.t, os.WriteFile(n.Config, fmt.Appendf(nil, `listen = %[1]q
advertise = %[1]q
admin = {listen = %[3]q, credentials_file = "credentials"}
[cluster]
node_id = %[4]q
data_dir = %[4]q
listen = %[2]q
members = [%[5]s]
cert = "locks/nodes/%[4]s/tls/node.pem"
key = "locks/nodes/%[4]s/tls/node-key.pem"
ca = "locks/nodes/%[4]s/tls/cluster-ca.pem"
`, n.Addr, n.Raft, n.Admin, id, o.members), 0o600))
	return n
}

// serve starts a cluster of one node, and restores a snapshot into it.
func (o *observer) serve() {
	a := o.configure("a")
	a.Flags = strings.Fields("--trace-sample-ratio=1")
	a.Start()
	o.addr, o.admin = a.Addr, a.AdminURL
	o.env = []string{"TICKETING_ADDR=" + o.addr, "TICKETING_ADMIN=" + o.admin, "TICKETING_ADMIN_CREDENTIAL=" + o.token}
	serving := func() bool {
		answer, _ := o.ask("/api/v1/node", "")
		return strings.Contains(answer, `"serving":true`)
	}
	testenv.Await(o.t, "the server", serving)
	o.result("snapshot save", "saved"+node)
	o.result("snapshot restore", "saved"+node+" --without-grace-period=no-lease-is-live")
	testenv.Await(o.t, "the restored server", serving)
}

// use leaves the key k with a past grant, a holder and a waiter.
func (o *observer) use() {
	o.result("release", fmt.Sprint("k ", o.result("acquire", "k --lease 30s --wait 30s")["token"]))
	// The reason has characters that only some releases escape in the audit log.
	o.ask("/api/v1/actions/force-release", `{"key":"k","token":"1","reason":"stuck \u26a0\ufe0f e\u0301\u00a0<job>"}`)
	token := o.result("acquire", "k --lease 250s --wait 30s")["token"]
	for _, line := range []string{
		"acquire k --lease 30s --wait 0s", "acquire", "release k 1", "members remove nobody" + node, "check-config missing.toml",
	} {
		_, _, code := o.run(line)
		o.note("exit", fmt.Sprint(code), line)
	}
	o.start("acquire k --lease 30s --wait 190s")
	testenv.Await(o.t, "the waiter", func() bool {
		answer, _ := o.ask("/api/v1/overview", "")
		return strings.Contains(answer, `"contended":[{`)
	})
	o.result("bench", "--workers 1 --count 1")
	o.result("status", "")
	o.result("members list", node)
	o.result("audit verify", "a/audit.jsonl")
	for command, args := range map[string]string{"renew": fmt.Sprint("k --lease 250s ", token), "locks list": "", "locks show": "k", "connections list": ""} {
		if o.names["command "+command] {
			o.result(command, args)
		}
	}
}

// routes notes the admin API by its description, which the tests of admin/api compare with the code.
func (o *observer) routes() {
	var description struct {
		Paths map[string]map[string]struct{ Parameters []struct{ Name string } }
	}
	text, _ := o.ask("/api/v1/openapi.yaml", "")
	check(o.t, yaml.Unmarshal([]byte(text), &description))
	o.describe("admin", text)
	for path, methods := range description.Paths {
		for method, operation := range methods {
			o.note("route", method, "/api/v1"+path)
			for _, p := range operation.Parameters {
				o.note("parameter", "/api/v1"+path, p.Name)
			}
		}
	}
	for _, path := range []string{"/", "/livez", "/readyz", "/metrics", "/debug/pprof/"} {
		if _, status := o.ask(path, ""); status == http.StatusOK {
			o.note("route get", path)
		}
	}
}

// answers notes the fields of the admin API, the settings and the metrics.
func (o *observer) answers() {
	get := func(name, path string) map[string]any {
		answer, _ := o.ask("/api/v1"+path, "")
		return o.document(name, answer)
	}
	list := func(path, field string) []any {
		items, _ := get(path, path)[field].([]any)
		return items
	}
	testenv.Await(o.t, "a trace", func() bool { return len(list("/traces", "traces")) > 0 })
	get("/traces/{id}", fmt.Sprint("/traces/", list("/traces", "traces")[0].(map[string]any)["id"]))
	testenv.Await(o.t, "a past grant", func() bool { return len(get("/key", "/key?key=k")["grants"].([]any)) > 0 })
	get("error", "/nothing")
	for _, path := range []string{"/node", "/session", "/overview", "/keys", "/connections", "/admission", "/cluster", "/audit"} {
		get(path, path)
	}
	delete(o.names, "field /overview .attention.items[].key string") // only in a slow run does a key need attention
	for _, setting := range list("/config", "settings") {
		o.note("key", fmt.Sprint(setting.(map[string]any)["key"]))
	}
	o.metrics()
}

func (o *observer) metrics() {
	text, _ := o.ask("/metrics", "")
	for _, series := range metricLine.FindAllString(text, -1) {
		o.note("metric", varyingLabel.ReplaceAllString(series, "$1"))
	}
}

// observe returns an observer that has used a program with these sources. Its server runs until the test ends.
func observe(t *testing.T, program, source string) *observer {
	o := &observer{t: t, program: program, dir: t.TempDir(), names: map[string]bool{}}
	o.offline()
	o.serve()
	o.use()
	o.routes()
	b := o.configure("b")
	b.Start()
	o.result("members add", fmt.Sprintf("b --client %s --raft %s --admin %s", b.Addr, b.Raft, b.Admin)+node)
	testenv.Await(o.t, "the metric of the new member", func() bool {
		text, _ := o.ask("/metrics", "")
		return strings.Contains(text, `peer="b"`)
	})
	o.answers()
	o.result("members remove", "b"+node)

	o.describe("locks", read(t, source, "docs/openapi.yaml"))
	single := o.single()
	single.lockAPI()
	single.jobs()
	return o
}
