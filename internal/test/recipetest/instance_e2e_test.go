//go:build e2e && linux

package recipetest

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/ticketing-io/ticketing/internal/test/testcluster"
	"github.com/ticketing-io/ticketing/internal/test/testenv"
)

// startLimit is how long a program has to get ready, while all others start too.
const startLimit = 5 * time.Minute

// instance is a running program of a recipe.
type instance struct {
	*testcluster.Process
	t           *testing.T
	name, gates string
}

// pair is two instances with the same jobs.
type pair [2]*instance

func startPair(t *testing.T, p program, env []string, name string, keys ...string) pair {
	var both pair
	for i, suffix := range []string{"-a", "-b"} {
		in := &instance{t: t, name: name + suffix, gates: t.TempDir()}
		own := []string{"JOBS=" + strings.Join(keys, ","), "INSTANCE=" + in.name, "GATES=" + in.gates}
		cmd := exec.Command(p.command[0], p.command[1:]...)
		cmd.Dir, cmd.Env = p.dir, slices.Concat(os.Environ(), env, p.env, own)
		in.Process = testcluster.Run(t, cmd)
		t.Cleanup(func() { in.signalAll(syscall.SIGKILL) })
		both[i] = in
	}
	for _, in := range both {
		testenv.AwaitWithin(t, startLimit, in.name+" to get ready", func() bool { return in.printed("ready") })
	}
	return both
}

// printed reports whether the instance has printed a line. The test fails if the program has ended.
func (in *instance) printed(line string) bool {
	if in.Exited() {
		in.t.Fatalf("%s has ended with the code %d", in.name, in.Wait())
	}
	return strings.Contains("\n"+in.Stdout(), "\n"+line+"\n")
}

// run is the work of a job for one tick.
type run struct {
	key  string
	tick time.Time
}

func (r run) String() string { return fmt.Sprint(r.key, " ", r.tick.Unix()) }

func (r run) gate() string { return fmt.Sprint(r.key, ".", r.tick.Unix()) }

// await waits until the work of a run has "started" or "ended".
func (in *instance) await(event string, r run) {
	in.t.Helper()
	line := fmt.Sprint(event, " ", r)
	testenv.Await(in.t, fmt.Sprintf("%s to print %q", in.name, line), func() bool { return in.printed(line) })
}

// awaitFirst waits until one instance has printed an event of a run. It returns that instance, and the other one.
func (p pair) awaitFirst(event string, r run) (first, other *instance) {
	t := p[0].t
	t.Helper()
	line := fmt.Sprint(event, " ", r)
	at := -1
	testenv.Await(t, fmt.Sprintf("an instance to print %q", line), func() bool {
		at = slices.IndexFunc(p[:], func(in *instance) bool { return in.printed(line) })
		return at >= 0
	})
	return p[at], p[1-at]
}

// closeGate makes the work of both instances wait before its write.
func (p pair) closeGate(r run) {
	for _, in := range p {
		in.create(r.gate())
	}
}

func (in *instance) create(gate string) {
	if err := os.WriteFile(filepath.Join(in.gates, gate), nil, 0o644); err != nil {
		in.t.Fatal(err)
	}
}

func (in *instance) remove(gate string) {
	if err := os.Remove(filepath.Join(in.gates, gate)); err != nil {
		in.t.Fatal(err)
	}
}

// expectLog returns a function that waits until the instance has logged a further line about a job.
func (in *instance) expectLog(key, about string) (await func()) {
	before := in.linesAbout(key)
	return func() {
		in.t.Helper()
		what := fmt.Sprintf("%s to log %s of %s", in.name, about, key)
		testenv.Await(in.t, what, func() bool { return in.linesAbout(key) > before })
	}
}

func (in *instance) linesAbout(key string) (count int) {
	for line := range strings.Lines(in.Stdout() + in.Log()) {
		isOfWork := strings.HasPrefix(line, "started ") || strings.HasPrefix(line, "ended ")
		if !isOfWork && strings.Contains(line, key) {
			count++
		}
	}
	return count
}

// signalAll signals the program and its descendants. RQ's work has a process group of its own.
func (in *instance) signalAll(signal syscall.Signal) {
	if in.Exited() {
		return
	}
	children := childrenByParent()
	family := []int{in.PID()}
	for i := 0; i < len(family); i++ {
		family = append(family, children[family[i]]...)
	}
	for _, pid := range family {
		syscall.Kill(pid, signal) // fails only after its exit
	}
}

func childrenByParent() map[int][]int {
	children := map[int][]int{}
	files, _ := filepath.Glob("/proc/[0-9]*/stat") // the pattern is valid
	for _, file := range files {
		stat, err := os.ReadFile(file)
		if err != nil { // it has exited
			continue
		}
		// The line is "PID (NAME) STATE PARENT ...", and the name can contain anything.
		text := string(stat)
		afterName := strings.Fields(text[strings.LastIndex(text, ")")+1:])
		pid, _ := strconv.Atoi(filepath.Base(filepath.Dir(file)))
		parent, _ := strconv.Atoi(afterName[1])
		children[parent] = append(children[parent], pid)
	}
	return children
}
