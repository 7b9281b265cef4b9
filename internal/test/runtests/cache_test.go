package main

import (
	"crypto/sha256"
	"fmt"
	"os"
	"strings"
	"testing"
	"testing/fstest"
	"time"

	"github.com/ticketing-io/ticketing/internal/test/need"
)

func goFile(source string) *fstest.MapFile {
	return &fstest.MapFile{Data: []byte("package p\n" + source)}
}

// edit writes a file, and backdates it because Go caches no test that reads a very new file.
func edit(t *testing.T, name, text string) {
	t.Helper()
	err := os.WriteFile(name, []byte(text), 0o644)
	if err == nil {
		err = os.Chtimes(name, time.Time{}, time.Now().Add(-time.Minute))
	}
	if err != nil {
		t.Fatal(err)
	}
}

func TestAnEditRerunsTheTestsThatReadTheFile(t *testing.T) {
	need.Tool(t, "cat")
	t.Setenv("GOFLAGS", strings.ReplaceAll(os.Getenv("GOFLAGS"), afresh, ""))
	project(t, fstest.MapFS{
		"a/testdata/data": {},
		"a/a_test.go": goFile(`import (_ "embed"; "os"; "testing")
//go:embed template
var template string
func TestA(t *testing.T) {
	page, _ := os.ReadFile("../page.md")
	data, _ := os.ReadFile("testdata/data")
	t.Skipf("read %s %s %s", page, template, data)
}`),
		"b/b_test.go": goFile(`import ("os/exec"; "testing")
func TestB(t *testing.T) { out, _ := exec.Command("cat", "../script").Output(); t.Skipf("child saw %s", out) }`),
	})
	for _, name := range []string{"page.md", "a/template", "a/testdata/data", "script"} {
		edit(t, name, "old")
	}
	check(t, "quick", false, map[string]int{"read old old old": 1, "child saw old": 1})
	check(t, "quick", false, map[string]int{"read old old old": 1, "child saw old": 1, "(cached)": 2})
	edit(t, "script", "new")
	check(t, "quick", false, map[string]int{"/a\t(cached)": 1, "child saw new": 1})
	edit(t, "page.md", "new")
	check(t, "quick:a", false, map[string]int{"read new old old": 1})
	edit(t, "a/template", "new")
	check(t, "quick:a", false, map[string]int{"read new new old": 1})
	edit(t, "a/testdata/data", "new")
	check(t, "quick:a", false, map[string]int{"read new new new": 1})
}

func TestNothingIsCachedInCIOrWithOtherVariables(t *testing.T) {
	project(t, fstest.MapFS{"a/a_test.go": testFile("", "TestA", "")})
	check(t, "quick", false, nil)
	t.Setenv("SAMPLE", "new")
	check(t, "quick", false, map[string]int{"(cached)": 0})
	t.Setenv("CI", "true")
	for range 2 {
		check(t, "quick", false, map[string]int{"(cached)": 0})
	}
}

func TestHiddenInputsAreFoundThroughHelpers(t *testing.T) {
	files := fstest.MapFS{"helper/a.go": goFile(`import ("os"; run "os/exec")
type Server struct{}
func (*Server) Start() { run.Command("x") }
func New() *Server { return nil }
func Read() error { _, err := os.ReadFile("x"); return err }`)}
	cases := map[string]struct {
		source   string
		isHidden bool
	}{
		"process":  {"func TestA() { p.New().Start() }", true},
		"variable": {"var page = p.Read()", true},
		"init":     {"func init() { p.Read() }", true},
		"main":     {"func TestMain() { p.Read() }", true},
		"test":     {"func TestA() { p.Read() }", false},
		"lazy":     {`import "sync"; var page = sync.OnceValue(p.Read)`, false},
	}
	for dir, c := range cases {
		files[dir+"/a_test.go"] = goFile(`import "` + modulePrefix + `helper"; ` + c.source)
	}
	project(t, files)
	packages, err := findPackages()
	if err != nil {
		t.Fatal(err)
	}
	refs := readReferences(packages)
	for dir, c := range cases {
		if got := refs.hasHiddenInputs(dir); got != c.isHidden {
			t.Errorf("%s: got %v, want %v", c.source, got, c.isHidden)
		}
	}
}

func TestHarmlessFunctionsAreUnchanged(t *testing.T) {
	checked := map[string]struct{ file, hash string }{
		"internal/test/neutral.ignoredMask": {"../neutral/process_unix.go", "922f801dd8b3"},
		"internal/test/released.extract":    {"../released/released.go", "200b9ec86e5a"},
	}
	for _, name := range harmless {
		source, err := os.ReadFile(checked[name].file)
		if err != nil {
			t.Fatalf("%s: %v", name, err)
		}
		_, function, _ := strings.Cut(name, ".")
		_, rest, _ := strings.Cut(string(source), "func "+function+"(")
		body, _, _ := strings.Cut(rest, "\n}\n")
		hash := fmt.Sprintf("%.6x", sha256.Sum256([]byte(body)))
		if hash != checked[name].hash {
			t.Errorf("%s has changed: check that it still reads no file of the repository, and set its hash to %s", name, hash)
		}
	}
}
