//go:build e2e && unix

package librarytest

import (
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/ticketing-io/ticketing/core/config/revision"
	"github.com/ticketing-io/ticketing/internal/test/need"
	"github.com/ticketing-io/ticketing/internal/test/testcluster"
	"github.com/ticketing-io/ticketing/internal/test/testenv"
)

// These tests run copies of the program and of the libraries in which shortWait replaces the 250 s.
// The Go library runs in "ticketing run". A copy of the Rust crate would compile for minutes, so it has tests with fake time.
const (
	shortWaitSeconds = 18
	shortWait        = shortWaitSeconds * time.Second

	// noWait is the limit for a client that skips the wait. It may log one, until most of the nodes have answered.
	noWait = shortWait * 2 / 3
)

// shorten copies a source file into dir, and replaces the 250 that follows a text. It returns the path of the copy.
func shorten(t *testing.T, file, before, dir string) string {
	t.Helper()
	head, tail, found := strings.Cut(load(t, file), before+"250")
	if !found {
		t.Fatalf("%s lacks %q", file, before+"250")
	}
	return save(t, dir, filepath.Base(file), fmt.Sprint(head, before, shortWaitSeconds, tail))
}

func shortenedProgram(t *testing.T) string {
	root, dir := testenv.Root(t), t.TempDir()
	server, client := root+"/core/replica/backup.go", root+"/internal/clientlib/follow/follow.go"
	overlay, err := json.Marshal(map[string]map[string]string{"Replace": {
		server: shorten(t, server, "GracePeriod = ", dir),
		client: shorten(t, client, "Delay = ", dir),
	}})
	check(t, err)
	testenv.Run(t, root, nil, "go", "build", "-buildvcs=false", "-overlay", save(t, dir, "overlay", string(overlay)), "-o", dir, "./cmd/ticketing")
	return dir + "/ticketing"
}

func shortenedPython(t *testing.T) []string {
	project, dir := testenv.Root(t)+"/clients/python", t.TempDir()
	check(t, os.CopyFS(dir, os.DirFS(project+"/src")))
	shorten(t, dir+"/ticketing_locks/_identity.py", "SWITCH_AFTER = ", dir+"/ticketing_locks")
	return []string{"env", "PYTHONPATH=" + dir, need.Tool(t, "python3"), project + "/cases/driver.py"}
}

func shortenedNode(t *testing.T) []string {
	dir := t.TempDir()
	testenv.Run(t, testenv.NodeLibrary(t), nil, "cp", "-R", "package.json", "dist", "test/driver.mjs", dir)
	check(t, os.Symlink(testenv.NodeLibrary(t)+"/node_modules", dir+"/node_modules"))
	shorten(t, dir+"/dist/identity.js", "SWITCH_AFTER = ", dir+"/dist")
	return []string{need.Tool(t, "node"), dir + "/driver.mjs"}
}

func shortenedJava(t *testing.T) []string {
	command, dir := javaDriver(t), t.TempDir()
	classPath := &command[slices.Index(command, "-cp")+1]
	source := shorten(t, testenv.Root(t)+"/clients/java/src/main/java/io/ticketing/Choice.java", "ofSeconds(", dir)
	testenv.Run(t, dir, nil, "javac", "-proc:none", "-cp", *classPath, "-d", dir, source)
	*classPath = dir + ":" + *classPath
	return command
}

// rebuildScene is a cluster, and programs that have each held a lock there.
type rebuildScene struct {
	*testcluster.Cluster
	drivers []*libraryDriver
}

// rebuild starts all nodes without their data, and returns when they serve.
func (s rebuildScene) rebuild() {
	s.Kill()
	for _, n := range s.Nodes {
		n.EmptyData()
	}
	s.Start()
}

func (s rebuildScene) wantLocksWithoutAWait(t *testing.T) {
	t.Helper()
	for _, d := range s.drivers {
		began := time.Now()
		d.hold(d.name, scenarioLongLease)
		d.held(0)
		d.AwaitLog("following the identity")
		if time.Since(began) > noWait {
			t.Errorf("%s has waited:\n%s", d.name, d.Log())
		}
	}
}

// shortenedDrivers build the drivers with shortWait.
var shortenedDrivers = map[string]func(*testing.T) []string{
	"java": shortenedJava, "node": shortenedNode, "python": shortenedPython,
}

func TestRebuiltServer(t *testing.T) {
	onlyWith(t, "go", "java", "node", "python")
	t.Parallel()
	var libraries []library
	for _, l := range loadLanguages(t) {
		if build, ok := shortenedDrivers[l.name]; ok {
			libraries = append(libraries, library{l, build(t)})
		}
	}
	start := func(t *testing.T, size int, program string) (s rebuildScene) {
		options := testcluster.Options{TLS: true, Size: size, Program: program, Flags: testcluster.SlowTimers}
		s.Cluster = testcluster.Start(t, options)
		for _, l := range libraries {
			d := startLibraryDriver(t, l, s.Env())
			check(t, d.during(d.name, func(string) error { return nil }))
			s.drivers = append(s.drivers, d)
		}
		return s
	}

	if len(libraries) > 0 {
		t.Run("a rebuild at noon costs no job of the night", func(t *testing.T) {
			t.Parallel()
			s := start(t, 1, testenv.Program(t))
			s.rebuild()
			time.Sleep(shortWait)
			s.wantLocksWithoutAWait(t)
		})
		t.Run("an idle client doesn't become a second holder", func(t *testing.T) {
			t.Parallel()
			testIdleClientsWait(t, start(t, 1, testenv.Program(t)))
		})
	}
	if !testing.Short() { // it compiles most of the program again
		t.Run("the waits of server and client don't add up", func(t *testing.T) {
			t.Parallel()
			program := shortenedProgram(t)
			testWaitsOverlap(t, start(t, 3, program), program)
		})
	}
}

func testWaitsOverlap(t *testing.T, s rebuildScene, program string) {
	mustAcquire(t, s.Env(), "job", "--lease", "250s")
	cmd := exec.Command(program, "run", "job", "--wait", "1h", "--", "true")
	cmd.Env = append(s.Env(), "HOME="+t.TempDir())
	job := testcluster.Run(t, cmd)
	job.AwaitLog("waiting")

	save(t, filepath.Dir(s.Nodes[0].Config), revision.ServedFile, "yes")
	s.rebuild()
	rebuilt := time.Now()
	job.AwaitLog("uses it from now on")
	followedAtOnce := time.Since(rebuilt) <= noWait
	s.Nodes[0].AwaitLog("has served before")
	s.wantLocksWithoutAWait(t)
	code := job.Wait()
	if code != 0 || !followedAtOnce {
		t.Errorf("run: exit code %d:\n%s", code, job.Log())
	}
}

// The clients have not seen their server for the longest lease, but it has granted their keys to another one just now.
func testIdleClientsWait(t *testing.T, s rebuildScene) {
	time.Sleep(shortWait)
	leaseEnd := time.Now().Add(shortWait)
	for _, d := range s.drivers {
		mustAcquire(t, s.Env(), d.name, "--lease", shortWait.String())
	}
	s.rebuild()

	var all sync.WaitGroup
	for _, d := range s.drivers {
		all.Go(func() {
			d.hold(d.name, scenarioLongLease)
			err := d.scan("held")
			if left := time.Until(leaseEnd); err != nil || left > 0 {
				t.Errorf("%s: the other holder's lease has %v left: %v", d.name, left, err)
			}
		})
	}
	all.Wait()
}
