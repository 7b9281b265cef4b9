package notices

import (
	"debug/buildinfo"
	"maps"
	"os"
	"path/filepath"
	"runtime/debug"
	"strings"
	"testing"
	"testing/fstest"
)

const projectRoot = "../../.."

// newProject returns the root of a main module that requires the modules example.com/a, b and unused. Each has a license.
// changes adds and replaces files, and an empty text removes one.
func newProject(t *testing.T, changes map[string]string) string {
	t.Helper()
	texts := map[string]string{
		"go.mod":  "module example.com/main\ngo 1.26\n",
		"main.go": "package main\nimport _ \"example.com/a\"\nfunc main() {}\n",
		"LICENSE": "own license",

		"web/static/vendor/LICENSE.plot": "license of plot",
		"web/static/vendor/VENDOR.json": `[{"package": "plot", "version": "2.0.0", "file": "plot.js", "licence_file": "LICENSE.plot"},
			{"package": "plot", "version": "2.0.0", "file": "plot.css", "licence_file": "LICENSE.plot"}]`,
	}
	for _, name := range []string{"a", "b", "unused"} {
		texts["go.mod"] += "require example.com/" + name + " v1.0.0\nreplace example.com/" + name + " => ./" + name + "\n"
		texts[name+"/go.mod"] = "module example.com/" + name + "\n"
		texts[name+"/code.go"] = "package " + name + "\n"
		texts[name+"/LICENSE"] = "license of " + name
	}
	maps.Copy(texts, changes)

	files := fstest.MapFS{}
	for name, text := range texts {
		if text != "" {
			files[name] = &fstest.MapFile{Data: []byte(text)}
		}
	}
	root := t.TempDir()
	if err := os.CopyFS(root, files); err != nil {
		t.Fatal(err)
	}
	return root
}

// linking returns the build info of a program with one module.
func linking(path, version string) *buildinfo.BuildInfo {
	return &buildinfo.BuildInfo{Deps: []*debug.Module{{Path: path, Version: version}}}
}

func TestNoticesCoverWhatIsInTheProgram(t *testing.T) {
	t.Parallel()
	root := newProject(t, map[string]string{
		"a/NOTICE.txt": "notice of a", "a/PATENTS": "patents of a", "a/json/LICENSE": "license of copied code", "a/x/COPYING": "own license",
		"a/testdata/LICENSE": "license of a test", "a/license.go": "package a // only code",
	})
	if _, err := goOutput(root, "build", "-buildvcs=false", "-o", "program"); err != nil {
		t.Fatal(err)
	}
	text, err := Of(root, filepath.Join(root, "program"))
	if err != nil {
		t.Fatal(err)
	}

	for part, want := range map[string]int{
		"own license": 1, "--- x/COPYING ---\n\nThe same text as LICENSE of Ticketing above.": 1,
		"The Go Authors": 1, "Additional IP Rights Grant": 1,
		"\nexample.com/a@v1.0.0\nSource: https://pkg.go.dev/example.com/a@v1.0.0\n": 1,
		"license of a\n": 1, "notice of a": 1, "patents of a": 1, "license of copied code": 1,
		"\nplot 2.0.0\n": 1, "license of plot": 1,
		"unused": 0, "license of a test": 0, "only code": 0, root: 0,
	} {
		if got := strings.Count(string(text), part); got != want {
			t.Errorf("got %q %d times, want %d", part, got, want)
		}
	}
}

func TestModulesOfAllPlatformsAreListedOnce(t *testing.T) {
	t.Parallel()
	a, b := linking("example.com/a", "v1.0.0"), linking("example.com/b", "v1.0.0")
	works, err := linkedModules(newProject(t, nil), []*buildinfo.BuildInfo{b, a, b})
	if err != nil {
		t.Fatal(err)
	}
	var names []string
	for _, w := range works {
		names = append(names, w.name)
	}
	if got, want := strings.Join(names, " "), "example.com/a@v1.0.0 example.com/b@v1.0.0"; got != want {
		t.Errorf("got %s, want %s", got, want)
	}
}

func TestModuleWithoutItsLicenseFails(t *testing.T) {
	t.Parallel()
	root := newProject(t, map[string]string{"a/LICENSE": "", "a/NOTICE": "notice", "a/license-tool/LICENSE": "license of copied code"})
	for want, build := range map[string]*buildinfo.BuildInfo{
		"example.com/a@v1.0.0 has no license file":      linking("example.com/a", "v1.0.0"),
		"example.com/b@v0.9.0: build the program again": linking("example.com/b", "v0.9.0"),
	} {
		_, err := linkedModules(root, []*buildinfo.BuildInfo{build})
		if err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("got %v, want %q", err, want)
		}
	}
}

// A new dependency without a license fails here, before a release is built.
func TestEverythingInTicketingHasALicense(t *testing.T) {
	t.Parallel()
	const format = "{{with .Module}}{{if not .Main}}{{.Path}} {{.Version}}{{end}}{{end}}"
	out, err := goOutput(projectRoot, "list", "-deps", "-f", format, "./cmd/ticketing")
	if err != nil {
		t.Fatal(err)
	}
	var builds []*buildinfo.BuildInfo
	for line := range strings.SplitSeq(out, "\n") {
		path, version, _ := strings.Cut(line, " ")
		builds = append(builds, linking(path, version))
	}
	if _, err := linkedModules(projectRoot, builds); err != nil {
		t.Error(err)
	}

	console, err := consoleLibraries(projectRoot)
	if err != nil {
		t.Fatal(err)
	}
	if _, err := render(console); err != nil {
		t.Error(err)
	}
}
