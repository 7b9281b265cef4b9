package lint

import (
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"maps"
	"os"
	"os/exec"
	"slices"
	"strings"
	"testing"
)

const module = "github.com/ticketing-io/ticketing"

const (
	// commands has the groups of commands, and what they share.
	commands = "cmd/ticketing/internal"
	// clitest is the harness for their tests.
	clitest = commands + "/clitest"
	// benchmarks is the import path of tools/benchmarks. Its go.mod explains why the two differ.
	benchmarks = "cmd/benchmarks"
)

// goLibrary is what the Go library may link of this project, because it becomes a part of its users' programs.
var goLibrary = []string{"client", "core/wire", "internal/clientlib", "core/calendar", "internal/base"}

// belowTheLog is what the packages that handle requests may import besides each other. None of it links Raft or connects nodes.
var belowTheLog = []string{
	"core/lock", "core/wire", "core/internal", "core/contention", "core/grouping", "core/calendar", "internal/base",
}

// narrowed lists the packages that may import less than their layer would allow, with all that they may import from this
// project. An entry also covers the packages below it, unless they have their own.
var narrowed = map[string][]string{
	"cmd/ticketing": {commands, "internal/base"},
	commands:        {"cmd", "internal", "admin", "telemetry", "deploy", "web", "client", "core"},

	// The server never acts as a client itself.
	"cmd/internal/instance": {"cmd/internal", "deploy", "admin", "telemetry", "web", "core", "internal/base"},
	"admin":                 {"admin", "telemetry", "web", "core", "internal/base"},
	"telemetry":             {"telemetry", "core", "internal/base"},

	// The manual and the sign-in know nothing about locks.
	"admin/manual":        {"admin/manual", "docs", "dashboards", "internal/base"},
	"admin/access/openid": {"internal/base"},

	// The commands read settings, but run no node.
	"core/config": {"core/config", "core/link", "core/wire", "internal/base"},

	// These reach the log only through service.Proposer, so they work without Raft, as in client/clienttest.
	"core/httpapi":    slices.Concat(belowTheLog, []string{"core/server", "core/service"}),
	"core/server":     slices.Concat(belowTheLog, []string{"core/service"}),
	"core/service":    belowTheLog,
	"core/local":      belowTheLog,
	"core/contention": belowTheLog,

	"client":            goLibrary,
	"client/clienttest": {"client", "core/server", "core/service", "core/local"},

	// These are pure, and most helpers in internal/base read clocks and files.
	"core/lock":              {"core/internal/due"},
	"core/wire":              {"internal/base/duration"},
	"core/internal/due":      {},
	"internal/base/duration": {},
}

// onlyIn lists packages that only some parts of the project may import. That keeps libraries
// replaceable, and the test harness out of production code. core/coretest simulates raft's network
// and disks, so it needs raft's types.
var onlyIn = map[string][]string{
	"github.com/hashicorp/raft":           {"core/replica", "core/coretest"},
	"github.com/hashicorp/raft-wal":       {"core/replica"},
	"github.com/anishathalye/porcupine":   {"core/coretest"},
	"go.opentelemetry.io/otel":            {"client", "telemetry"}, // the API
	"go.opentelemetry.io/otel/sdk":        {"telemetry"},
	"go.opentelemetry.io/otel/exporters":  {"telemetry"},
	"github.com/prometheus/client_golang": {"telemetry"},
	"github.com/yuin/goldmark":            {"admin/manual"},
	"github.com/kljensen/snowball":        {"admin/manual"},
	"github.com/coreos/go-oidc":           {"admin/access/openid"},
	"golang.org/x/oauth2":                 {"admin/access/openid"},
	"github.com/gorilla/websocket":        {"admin"},
	module + "/core/coretest":             {"core/coretest"},
	module + "/internal/test":             {"internal/test", clitest, benchmarks},
	module + "/" + benchmarks:             {benchmarks},
	module + "/" + clitest:                {},
}

// pkg is the output of go list for a package.
type pkg struct {
	ImportPath string
	Imports    []string // without those of tests
	Deps       []string // direct and indirect imports

	TestImports, XTestImports []string
}

// name returns the package's path in the project. It is empty for the root.
func (p pkg) name() string { return inProject(p.ImportPath) }

func inProject(path string) string {
	return strings.TrimPrefix(strings.TrimPrefix(path, module), "/")
}

// within reports whether path is parent or below it.
func within(path, parent string) bool {
	return path == parent || strings.HasPrefix(path, parent+"/")
}

func withinAny(path string, parent []string) bool {
	return slices.ContainsFunc(parent, func(a string) bool { return within(path, a) })
}

// checkNarrowed returns the imports that narrowed doesn't allow.
func checkNarrowed(p pkg) (found []finding) {
	entry := ""
	for name := range maps.Keys(narrowed) {
		if within(p.name(), name) && len(name) > len(entry) {
			entry = name
		}
	}
	if entry == "" {
		return nil
	}
	for _, path := range p.Imports {
		if within(path, module) && !withinAny(inProject(path), narrowed[entry]) {
			found = append(found, finding(fmt.Sprintf("%s: imports %s; %s may only import %v", p.ImportPath, path, entry, narrowed[entry])))
		}
	}
	return found
}

// checkOnlyIn returns the imports that onlyIn doesn't allow.
func checkOnlyIn(p pkg) (found []finding) {
	for _, path := range p.Imports {
		for what, where := range onlyIn {
			if within(path, what) && !withinAny(p.name(), where) {
				found = append(found, finding(fmt.Sprintf("%s: imports %s, which only %v may import", p.ImportPath, path, where)))
			}
		}
	}
	return found
}

// groupOf returns the group of commands that a package belongs to, or "".
func groupOf(name string) string {
	below, isBelow := strings.CutPrefix(name, commands+"/")
	dir, _, _ := strings.Cut(below, "/")
	if !isBelow || !strings.HasSuffix(dir, "cmd") {
		return ""
	}
	return dir
}

// checkGroups returns the imports of a group of commands from outside of it, including those of tests. Only main, which
// assembles the groups, may have them.
func checkGroups(p pkg) (found []finding) {
	if p.name() == "cmd/ticketing" {
		return nil
	}
	for _, path := range slices.Concat(p.Imports, p.TestImports, p.XTestImports) {
		group := groupOf(inProject(path))
		if group != "" && group != groupOf(p.name()) {
			found = append(found, finding(fmt.Sprintf("%s: imports %s; move what both need to %s/cli", p.ImportPath, path, commands)))
		}
	}
	return found
}

// checkAlone checks the dependencies of the packages that other projects import. core/wire may use
// no other module, and not net. The client may use nothing of this project but goLibrary.
func checkAlone(p pkg) (found []finding) {
	for _, path := range p.Deps {
		standard := !strings.Contains(strings.Split(path, "/")[0], ".")
		switch {
		case within(p.name(), "core/wire") && (!standard && !within(path, module) || path == "net"):
		case within(p.name(), "client") && p.name() != "client/clienttest" && within(path, module) && !withinAny(inProject(path), goLibrary):
		default:
			continue
		}
		found = append(found, finding(fmt.Sprintf("%s: depends on %s", p.ImportPath, path)))
	}
	return found
}

// packages returns all packages of these modules, as built for an operating system.
func packages(t *testing.T, system string, folders []string) (all []pkg) {
	t.Helper()
	for _, folder := range folders {
		cmd := exec.Command("go", "list", "-e", "-json=ImportPath,Imports,Deps,TestImports,XTestImports", "./...")
		cmd.Dir = folder
		cmd.Env = append(os.Environ(), "GOOS="+system, "CGO_ENABLED=0")
		cmd.Stderr = os.Stderr
		out, err := cmd.Output()
		if err != nil {
			t.Fatalf("go list in %s: %v", folder, err)
		}
		for d := json.NewDecoder(strings.NewReader(string(out))); ; {
			var p pkg
			if err := d.Decode(&p); errors.Is(err, io.EOF) {
				break
			} else if err != nil {
				t.Fatal(err)
			}
			all = append(all, p)
		}
	}
	return all
}

func TestImportsFollowTheLayers(t *testing.T) {
	t.Parallel()
	checkImports(t, root)
}

func checkAllRules(listed layers, p pkg) []finding {
	return slices.Concat(listed.check(p), checkNarrowed(p), checkOnlyIn(p), checkGroups(p), checkAlone(p))
}

func checkImports(t *testing.T, folders ...string) {
	t.Helper()
	listed := architecture(t)
	for _, system := range []string{"linux", "darwin", "windows"} {
		for _, p := range packages(t, system, folders) {
			report(t, checkAllRules(listed, p))
		}
	}
}

func TestImportRulesFindBadSamples(t *testing.T) {
	t.Parallel()
	listed := architecture(t)
	for _, test := range []struct {
		importer, imported string
		isAllowed          bool
	}{
		{commands + "/servecmd", module + "/core/node", true},
		{commands + "/runcmd", module + "/client", true},
		{commands + "/runcmd", module + "/" + commands + "/runcmd/supervisor", true},
		{commands + "/runcmd", module + "/" + commands + "/cli", true},
		{"cmd/ticketing", module + "/" + commands + "/runcmd", true},
		{"client/fence", module + "/client", true},
		{"core/node", module + "/core/service", true},
		{"core/replica/store", "github.com/hashicorp/raft", true},
		{"core/wire", "time", true},
		{"client", module + "/internal/base/bootclock", true},
		{"core/replica", module + "/core/replica/internal/shiny", true},
		{"tools/localcluster", module + "/deploy", true},

		{"shiny", "fmt", false},
		{"cmd/internal/support", module + "/tools/localcluster", false},
		{"cmd/internal/support", module + "/" + benchmarks, false},
		{"internal/shiny", "fmt", false},
		{"cmd/ticketing", module + "/client", false},
		{commands + "/crontabcmd", module + "/" + commands + "/runcmd/supervisor", false},
		{commands + "/runcmd", module + "/" + commands + "/crontabcmd", false},
		{commands + "/cli/help", module + "/" + commands + "/runcmd", false},
		{commands + "/runcmd", module + "/" + clitest, false},
		{"cmd/internal/instance", module + "/" + commands + "/cli", false},
		{"cmd/internal/instance", module + "/client", false},
		{"deploy/nodeconfig", module + "/cmd/internal/instance", false},
		{"admin/api", module + "/deploy/nodeconfig", false},
		{"telemetry/history", module + "/admin/apitypes", false},
		{"core/node", module + "/telemetry/jobs", false},
		{"web", module + "/docs", false},
		{"deploy", module + "/shiny", false},
		{"core/service", module + "/core/replica", false},
		{"core/server", module + "/core/link", false},
		{"telemetry/jobs", module + "/client", false},
		{"core/internal/due", module + "/internal/base/bootclock", false},
		{"core/contention", module + "/core/service", false},
		{"core/lock", module + "/internal/base/bootclock", false},
		{"internal/base/bootclock", module + "/core/wire", false},
		{"internal/base/input", module + "/core/calendar/period", false},
		{"client", module + "/core/service", false},
		{"client", module + "/core/wirework", false},
		{"core/wire", module + "/core/lock", false},
		{"core/wire", "golang.org/x/sys/unix", false},
		{"core/wire", "net", false},
		{"core/lock", module + "/core/wire", false},
		{"core/service", module + "/core/node", false},
		{"core/node", module + "/telemetry", false},
		{"core/node", module + "/client", false},
		{"core/node", module + "/admin", false},
		{"core/config", module + "/deploy", false},
		{"core/config", module + "/core/replica", false},
		{"telemetry", module + "/cmd/ticketing", false},
		{"core/service", "github.com/hashicorp/raft", false},
		{"core/node", "github.com/hashicorp/raft-wal/metadb", false},
		{"client", "go.opentelemetry.io/otel/trace", true},
		{"client", "go.opentelemetry.io/otel/sdk/trace", false},
		{"core/service", "go.opentelemetry.io/otel/trace", false},
		{"admin", "go.opentelemetry.io/otel/sdk/trace", false},
		{"core/node", "go.opentelemetry.io/otel/exporters/otlp/otlptrace", false},
		{"admin", "github.com/prometheus/client_golang/prometheus", false},
		{"cmd/ticketing", "github.com/gorilla/websocket", false},
		{commands + "/cli", module + "/core/coretest", false},
		{"cmd/ticketing", module + "/internal/test/testenv", false},
		{"internal/base/safedecode", module + "/internal/test/need", false},
		{"internal/test/testenv", module + "/internal/test/need", true},
		{"core/coretest", "github.com/hashicorp/raft", true},
		{"core/coretest", "github.com/hashicorp/raft-wal", false},
	} {
		p := pkg{ImportPath: module + "/" + test.importer, Imports: []string{test.imported}, Deps: []string{test.imported}}
		found := checkAllRules(listed, p)
		if isAllowed := len(found) == 0; isAllowed != test.isAllowed {
			t.Errorf("%s imports %s: found %q, want it allowed: %t", test.importer, test.imported, found, test.isAllowed)
		}
	}
}

func TestNoTestOfAGroupMayImportAnother(t *testing.T) {
	t.Parallel()
	other := []string{module + "/" + commands + "/runcmd"}
	p := pkg{ImportPath: module + "/" + commands + "/jobscmd", TestImports: other, XTestImports: other}
	if found := checkGroups(p); len(found) != 2 {
		t.Errorf("found %q, want one for each kind of test", found)
	}
}
