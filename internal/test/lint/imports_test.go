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
)

// layers lists what the production code of each package, and of all packages below it, may import from
// this project. The longest matching name applies. Every package needs an entry. The order is: cmd,
// then admin, telemetry, deploy and core/node, then the other packages of the core, then wire and lock.
var layers = map[string][]string{
	"cmd":               {"cmd", "client", "core", "telemetry", "admin", "web", "deploy"},
	"admin":             {"admin", "core", "web"},
	"telemetry":         {"core", "telemetry"},
	"deploy":            {"core/config", "core/display", "core/link", "core/loopback", "core/service", "core/wire", "dashboards", "deploy/internal"},
	"deploy/packaging":  {"deploy", "core/lock"},
	"deploy/appliance":  {"deploy", "core/lock"},
	"web":               {},
	"dashboards":        {},
	"docs":              {},
	"client":            {"client", "core/wire"},
	"client/clienttest": {"client", "core/server", "core/service", "core/local"},
	"clients/fence-sql": {},
	"core/node":         {"core/server", "core/service", "core/local", "core/replica", "core/control", "core/link", "core/config", "core/wire", "core/lock", "core/internal/httpapi"},
	"core/server":       {"core/service", "core/wire", "core/lock", "core/internal"},
	"core/service":      {"core/wire", "core/lock", "core/internal"},
	"core/local":        {"core/service", "core/lock", "core/internal"},
	"core/replica":      {"core/replica/internal", "core/service", "core/link", "core/loopback", "core/wire", "core/lock", "core/internal"},
	"core/control":      {"core/replica", "core/internal"},
	"core/link":         {"core/internal"},
	"core/config":       {"core/link", "core/loopback", "core/wire"},
	"core/loopback":     {},
	"core/wire":         {},
	"core/display":      {},
	"core/lock":         {"core/internal"},
	"core/internal":     {},
	"core/coretest":     {"core"},
	"internal":          {},

	"core/internal/httpapi":         {"core/internal/sockopt", "core/server", "core/service", "core/loopback", "core/wire", "core/lock"},
	"internal/jobs/runs":            {"core/lock", "core/service"},
	"internal/backups":              {"core/lock"},
	"internal/contention":           {"core/lock"},
	"internal/openid":               {"core/loopback"},
	"internal/jobs":                 {"core/lock", "core/display"},
	"internal/manual":               {"docs", "dashboards"},
	"internal/clientlib/clienthook": {"core/wire"},
	"cmd/internal/runreport":        {"client", "core/wire"},

	"cmd/ticketing":   {commands},
	commands:          {commands, "client", "core", "telemetry", "admin", "web", "deploy"},
	"internal/server": {"internal/server", "core", "telemetry", "admin", "web"},

	"internal/test/testcluster": {"core/wire", "deploy"},
}

// allowed returns what a package may import under an entry of layers. The root internal/ reads clocks
// and files, so it is open to all but the pure packages.
func allowed(p pkg, entry string) []string {
	if withinAny(p.name(), pure) {
		return layers[entry]
	}
	return append([]string{"internal"}, layers[entry]...)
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
	"github.com/yuin/goldmark":            {"internal/manual"},
	"github.com/kljensen/snowball":        {"internal/manual"},
	"github.com/coreos/go-oidc":           {"internal/openid"},
	"golang.org/x/oauth2":                 {"internal/openid"},
	"github.com/gorilla/websocket":        {"admin"},
	module + "/core/coretest":             {"core/coretest"},
	module + "/internal/test":             {"internal/test", clitest},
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

// checkLayers returns the imports that layers doesn't allow.
func checkLayers(p pkg) (found []finding) {
	entry := ""
	for name := range maps.Keys(layers) {
		if within(p.name(), name) && len(name) > len(entry) {
			entry = name
		}
	}
	if entry == "" {
		return []finding{finding(fmt.Sprintf("%s: no entry in layers; add what it may import", p.ImportPath))}
	}
	for _, path := range p.Imports {
		if within(path, module) && !withinAny(inProject(path), allowed(p, entry)) {
			found = append(found, finding(fmt.Sprintf("%s: imports %s; %s may only import %v from this project", p.ImportPath, path, entry, allowed(p, entry))))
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

// checkAlone checks the dependencies of the packages that other projects import. core/wire may only
// use the standard library without net. The client may use nothing of this project but core/wire
// and internal.
func checkAlone(p pkg) (found []finding) {
	for _, path := range p.Deps {
		standard := !strings.Contains(strings.Split(path, "/")[0], ".")
		switch {
		case within(p.name(), "core/wire") && (!standard && !within(inProject(path), "core/wire") || path == "net"):
		case within(p.name(), "client") && p.name() != "client/clienttest" && within(path, module) && !withinAny(inProject(path), allowed(p, "client")):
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

func checkImports(t *testing.T, folders ...string) {
	t.Helper()
	for _, system := range []string{"linux", "darwin", "windows"} {
		for _, p := range packages(t, system, folders) {
			report(t, checkLayers(p))
			report(t, checkOnlyIn(p))
			report(t, checkGroups(p))
			report(t, checkAlone(p))
		}
	}
}

func TestImportRulesFindBadSamples(t *testing.T) {
	t.Parallel()
	for _, test := range []struct {
		importer, imported string
		found              int
	}{
		{commands + "/servecmd", module + "/core/node", 0},
		{commands + "/runcmd", module + "/client", 0},
		{commands + "/runcmd", module + "/" + commands + "/runcmd/job", 0},
		{commands + "/runcmd", module + "/" + commands + "/cli", 0},
		{"cmd/ticketing", module + "/" + commands + "/runcmd", 0},
		{"client/fence", module + "/client", 0},
		{"core/node", module + "/core/service", 0},
		{"core/replica/store", "github.com/hashicorp/raft", 0},
		{"core/wire", "time", 0},
		{"client", module + "/internal/base/bootclock", 0},
		{"core/replica", module + "/core/replica/internal/shiny", 0},

		{"shiny", "fmt", 1},
		{"cmd/ticketing", module + "/client", 1},
		{commands + "/crontabcmd", module + "/" + commands + "/runcmd", 1},
		{commands + "/crontabcmd", module + "/" + commands + "/runcmd/job", 1},
		{commands + "/cli/help", module + "/" + commands + "/runcmd", 1},
		{commands + "/runcmd", module + "/" + clitest, 1},
		{commands + "/server/instance", module + "/" + commands + "/cli", 1},
		{"core/lock", module + "/internal/base/bootclock", 1},
		{"internal/base/bootclock", module + "/core/wire", 1},
		{"core/shiny", "fmt", 1},
		{"cmd/ticketing", module + "/shiny", 1},
		{"client", module + "/core/service", 2},
		{"client", module + "/core/wirework", 2},
		{"core/wire", module + "/core/lock", 2},
		{"core/wire", "golang.org/x/sys/unix", 1},
		{"core/wire", "net", 1},
		{"core/lock", module + "/core/wire", 1},
		{"core/service", module + "/core/node", 1},
		{"core/node", module + "/telemetry", 1},
		{"core/node", module + "/client", 1},
		{"core/node", module + "/admin", 1},
		{"core/config", module + "/deploy", 1},
		{"core/config", module + "/cmd/ticketing", 1},
		{"telemetry", module + "/cmd/ticketing", 1},
		{"core/service", "github.com/hashicorp/raft", 1},
		{"core/node", "github.com/hashicorp/raft-wal/metadb", 1},
		{"client", "go.opentelemetry.io/otel/trace", 0},
		{"client", "go.opentelemetry.io/otel/sdk/trace", 1},
		{"core/service", "go.opentelemetry.io/otel/trace", 1},
		{"admin", "go.opentelemetry.io/otel/sdk/trace", 2}, // neither the SDK nor the API
		{"core/node", "go.opentelemetry.io/otel/exporters/otlp/otlptrace", 2},
		{"admin", "github.com/prometheus/client_golang/prometheus", 1},
		{"cmd/ticketing", "github.com/gorilla/websocket", 1},
		{commands + "/cli", module + "/core/coretest", 1},
		{"cmd/ticketing", module + "/internal/test/testenv", 1},
		{"internal/base/safedecode", module + "/internal/test/need", 1},
		{"internal/test/testenv", module + "/internal/test/need", 0},
		{"core/coretest", "github.com/hashicorp/raft", 0},
		{"core/coretest", "github.com/hashicorp/raft-wal", 1},
	} {
		p := pkg{ImportPath: module + "/" + test.importer, Imports: []string{test.imported}, Deps: []string{test.imported}}
		found := slices.Concat(checkLayers(p), checkOnlyIn(p), checkGroups(p), checkAlone(p))
		if len(found) != test.found {
			t.Errorf("%s imports %s: found %q, want %d", test.importer, test.imported, found, test.found)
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
