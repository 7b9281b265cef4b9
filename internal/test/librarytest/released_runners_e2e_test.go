//go:build e2e && unix

package librarytest

import (
	"cmp"
	"encoding/json"
	"os"
	"path"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"github.com/ticketing-io/ticketing/internal/clientlib/clientfile"
	"github.com/ticketing-io/ticketing/internal/test/need"
	"github.com/ticketing-io/ticketing/internal/test/testcluster"
	"github.com/ticketing-io/ticketing/internal/test/testdb"
	"github.com/ticketing-io/ticketing/internal/test/testenv"
)

const (
	goModule     = "github.com/ticketing-io/ticketing/"
	junitConsole = "org.junit.platform:junit-platform-console-standalone:1.12.2"
)

var (
	goTestFunc       = regexp.MustCompile(`(?m)^func ((?:Test|Fuzz|Example)\w*)\(`)
	goInternalImport = regexp.MustCompile(`"` + regexp.QuoteMeta(goModule) + `internal/[^"]+"`)
	crateVersion     = regexp.MustCompile(`name = "ticketing"\nversion = "[^"]+`)
	pytestSkip       = regexp.MustCompile(`SKIPPED .*?: (?:needs )?(.*)`)
)

// runReleasedGo compiles the library's package with the release's test files in place of its own.
func runReleasedGo(r *releasedRun) {
	t, dir := r.t, filepath.Join(r.library, r.dir())
	overlay := map[string]string{}
	todays, _ := filepath.Glob(dir + "/*_test.go")
	for _, name := range todays {
		overlay[name] = "" // hides the file
	}
	olds, _ := filepath.Glob(filepath.Join(r.tree, r.dir(), "*_test.go"))
	for _, name := range olds {
		text := goInternalImport.ReplaceAllStringFunc(load(t, name), r.followMove)
		overlay[filepath.Join(dir, filepath.Base(name))] = save(t, filepath.Dir(name), filepath.Base(name), text)
	}
	encoded, err := json.Marshal(object{"Replace": overlay})
	check(t, err)

	var tests, skipped []string
	for _, file := range r.files {
		for _, match := range goTestFunc.FindAllStringSubmatch(load(t, filepath.Join(r.tree, file)), -1) {
			tests = append(tests, match[1])
		}
	}
	for _, e := range r.excluded {
		skipped = append(skipped, "^"+e.test+"$")
	}
	testenv.Run(t, dir, nil, "go", "test", "-count=1", "-vet=off", "-tags=e2e", "-overlay="+save(t, r.tree, "overlay.json", string(encoded)),
		"-run=^("+strings.Join(tests, "|")+")$", "-skip="+strings.Join(skipped, "|"), ".")
}

// followMove returns the quoted import path that an internal package of the release has in the library's sources.
func (r *releasedRun) followMove(quoted string) string {
	old := strings.TrimPrefix(strings.Trim(quoted, `"`), goModule)
	for _, pattern := range []string{old, "internal/*/" + path.Base(old)} {
		found, _ := filepath.Glob(filepath.Join(r.library, pattern))
		if len(found) == 1 {
			return `"` + goModule + strings.TrimPrefix(found[0], r.library+"/") + `"`
		}
	}
	return quoted
}

// runReleasedGoDatabases also runs the tests of databases_test.go, because most other files only have steps of those.
func runReleasedGoDatabases(r *releasedRun) {
	need.Tool(r.t, "gcc")
	r.files = append(r.files, "client/fence/fencetest/databases_test.go")
	runReleasedGo(r)
}

func runReleasedJava(r *releasedRun) { r.runJUnit(startJavaServers(r.t).env) }

func runReleasedJavaFence(r *releasedRun) {
	cluster := testcluster.Start(r.t, testcluster.Options{})
	r.runJUnit(append(cluster.Env(), "TEST_POSTGRES="+testdb.PostgreSQL(r.t), "TEST_MARIADB="+testdb.MariaDB(r.t)))
}

// runJUnit compiles only the chosen files and what they use. Maven would compile everything, and keep other suites waiting.
func (r *releasedRun) runJUnit(env []string) {
	const sources = "clients/java/src/test/java/"
	t, classes := r.t, r.t.TempDir()
	jars := load(t, testenv.JavaLibrary(t, testenv.Root(t))+"/test-jars")
	classPath := strings.Join([]string{classes, testenv.JavaLibrary(t, r.library) + "/classes", jars, testenv.JavaTool(t, junitConsole)}, ":")
	javac := []string{"javac", "-J-XX:TieredStopAtLevel=1", "-proc:none", "-encoding", "UTF-8", "-cp", classPath, "-sourcepath", sources}
	testenv.Run(t, r.tree, nil, slices.Concat(javac, []string{"-d", classes}, r.files)...)

	className := strings.NewReplacer(sources, "", ".java", "", "/", ".").Replace
	command := []string{
		"java", "-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC", "-ea", "-cp", classPath,
		"-Djava.util.concurrent.ForkJoinPool.common.parallelism=2", // as in pom.xml
		"org.junit.platform.console.ConsoleLauncher", "execute", "--disable-ansi-colors", "--details=summary", "--fail-if-no-tests",
	}
	for _, file := range r.files {
		command = append(command, "--select-class="+className(file))
	}
	for _, e := range r.excluded {
		command = append(command, "--exclude-methodname="+regexp.QuoteMeta(className(e.file)+"#"+e.test))
	}
	out := testenv.Run(t, r.tree+"/clients/java", env, command...)
	t.Log(out)
	if !strings.Contains(out, " 0 tests aborted") {
		t.Error("some tests lacked a server or a setting")
	}
}

func runReleasedNode(r *releasedRun) {
	t, addr := r.t, testenv.FreeAddr(r.t)
	testcluster.Serve(t, "--http-listen", addr, "--data-dir", t.TempDir())
	secure := testcluster.Start(t, testcluster.Options{Size: 1, TLS: true, ClientCertificates: true})
	other := testcluster.New(t, testcluster.Options{Size: 1, TLS: true})
	env := []string{
		"TICKETING_TOKEN=", "TEST_URL=http://" + addr, "TEST_CA=" + secure.CAFile, "TEST_OTHER_CA=" + other.CAFile,
		"TEST_CLIENT_FILE=" + filepath.Join(filepath.Dir(secure.TokenFile), clientfile.Name),
	}
	r.runNodeTests(slices.Concat(clientEnv, env))
}

func runReleasedNodeFence(r *releasedRun) {
	check(r.t, os.Symlink(testenv.NodeFenceTests(r.t)+"/node_modules", filepath.Join(r.tree, r.dir(), "node_modules")))
	env := []string{"DATABASE_URL=postgresql://postgres@" + testdb.PostgreSQL(r.t) + "/postgres"}
	r.runNodeTests(env, "--test-concurrency=1", "--test-force-exit")
}

func (r *releasedRun) runNodeTests(env []string, flags ...string) {
	t, project := r.t, r.tree+"/clients/node"
	r.takeFromLibrary("clients/node/package.json")
	check(t, os.CopyFS(project+"/dist", os.DirFS(testenv.NodeLibraryOf(t, r.library)+"/dist")))
	check(t, os.Symlink(testenv.NodeLibrary(t)+"/node_modules", project+"/node_modules"))

	command := append([]string{need.Tool(t, "node"), "--test", "--test-reporter=spec"}, flags...)
	skipped := []string{"<root>"} // a test also runs if the name of its parent matches
	for _, e := range r.excluded {
		skipped = append(skipped, strings.ReplaceAll(regexp.QuoteMeta(e.test), `\*`, ".*"))
	}
	command = append(command, "--test-name-pattern=^(?!("+strings.Join(skipped, "|")+")$)") // Node 20 has no --test-skip-pattern
	for _, file := range r.files {
		command = append(command, filepath.Join(r.tree, file))
	}
	t.Log(testenv.Run(t, project, env, command...))
}

// runReleasedPython installs the library, because the tests use its plugins for pytest and tooz.
func runReleasedPython(r *releasedRun) {
	bin, site := r.venv("requirements-test.txt"), r.t.TempDir()
	testenv.Run(r.t, site, nil, bin+"/pip", "install", "--no-index", "--no-build-isolation", "--target", site, r.library+"/clients/python")
	// These tests expect a server without a data directory to run in memory, which needs a setting since 0.11.0.
	program := filepath.Join(r.t.TempDir(), "ticketing")
	script := "#!/bin/sh\ncase $* in *data-dir*) ;; serve*) export TICKETING_IN_MEMORY=true ;; esac\nexec '" + testenv.Program(r.t) + "' \"$@\"\n"
	check(r.t, os.WriteFile(program, []byte(script), 0o700))
	r.runPytest(bin, []string{"PYTHONPATH=" + site, "TICKETING_PROGRAM=" + program})
}

func runReleasedPythonIntegration(r *releasedRun) {
	bin := r.venv("integration/requirements.txt")
	r.takeFromLibrary("clients/python/src")
	cluster := testcluster.Start(r.t, testcluster.Options{TLS: true})
	env := append(cluster.Env(), "PYTHONPATH="+r.tree+"/clients/python/src")
	r.runPytest(bin, append(env, "TEST_CONSOLE="+cluster.Nodes[0].AdminURL, "TEST_ADMIN_TOKEN_FILE="+cluster.AdminTokenFile))
}

// venv returns the directory bin of the Python environment that today's tests use for a list of requirements.
func (r *releasedRun) venv(requirements string) string {
	return testenv.Venv(r.t, strings.Fields(load(r.t, filepath.Join(testenv.Root(r.t), "clients/python", requirements)))...)
}

func (r *releasedRun) runPytest(bin string, env []string) {
	const project = "clients/python/"
	command := []string{bin + "/pytest", "-q", "-rfEs"}
	for _, file := range r.files {
		command = append(command, filepath.Join(r.tree, file))
	}
	for _, e := range r.excluded {
		command = append(command, "--deselect="+strings.TrimPrefix(e.file, project)+"::"+e.test)
	}
	out := testenv.Run(r.t, r.t.TempDir(), append(env, "PYTHONDONTWRITEBYTECODE="), command...)
	r.t.Log(out)
	if skip := pytestSkip.FindStringSubmatch(out); skip != nil {
		need.Missing(r.t, "%s", skip[1])
	}
}

// runReleasedRust compiles the library's crate with the release's test modules in place of its own.
func runReleasedRust(r *releasedRun) {
	t, crate := r.t, r.tree+"/clients/rust"
	sources, _ := filepath.Glob(r.library + "/clients/rust/src/*")
	for _, name := range sources {
		if !strings.HasPrefix(filepath.Base(name), "tests") {
			r.takeFromLibrary("clients/rust/src/" + filepath.Base(name))
		}
	}
	// With a version of its own, the copy shares the compiled dependencies of today's crate, but overwrites none of its files.
	for _, name := range []string{"Cargo.toml", "Cargo.lock"} {
		save(t, crate, name, crateVersion.ReplaceAllString(load(t, r.library+"/clients/rust/"+name), "$0-released"))
	}
	target := cmp.Or(os.Getenv("CARGO_TARGET_DIR"), testenv.Root(t)+"/clients/rust/target")

	module := strings.NewReplacer("clients/rust/src/", "", ".rs", "::", "/", "::").Replace
	command := []string{need.Tool(t, "cargo"), "test", "--locked", "--all-features", "--lib", "--quiet", "--", "--include-ignored"}
	for _, file := range r.files {
		command = append(command, module(file))
	}
	for _, e := range r.excluded {
		command = append(command, "--skip="+module(e.file)+e.test)
	}
	env := []string{"CARGO_TARGET_DIR=" + target, "TZ=Europe/Berlin", "TEST_ADDR=" + serve(t, "--data-dir", t.TempDir()).Addr}
	t.Log(testenv.Run(t, crate, slices.Concat(clientEnv, env), command...))
}
