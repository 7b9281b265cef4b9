//go:build e2e

package starved

import (
	"bufio"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/ticketing-io/ticketing/internal/test/need"
	"github.com/ticketing-io/ticketing/internal/test/released"
	"github.com/ticketing-io/ticketing/internal/test/testcluster"
	"github.com/ticketing-io/ticketing/internal/test/testenv"
)

// A builder builds a library's program, and returns its command line. The library is the one in the tree at source,
// except that Go and Rust always use today's.
type builder func(b testing.TB, source string) []string

var libraries = []struct {
	name  string
	build builder
}{
	{"go", buildGo},
	{"rust", buildRust},
	{"java", buildJava},
	{"python", python("threads")},
	{"asyncio", python("asyncio")},
	{"node", buildNode},
}

// buildLibraries returns the command line of each library's program, unless LANGUAGES leaves it out.
func buildLibraries(b testing.TB) map[string][]string {
	commands := map[string][]string{}
	for _, library := range libraries {
		language := strings.Replace(library.name, "asyncio", "python", 1)
		if testenv.WantsLanguage(b, language) {
			commands[library.name] = library.build(b, librarySource(b))
		}
	}
	return commands
}

// librarySource returns the sources that LIBRARY selects.
func librarySource(b testing.TB) string {
	commit := os.Getenv("LIBRARY")
	if commit == "" {
		return testenv.Root(b)
	}
	return released.Source(b, commit)
}

func buildGo(b testing.TB, _ string) []string {
	return []string{testenv.GoProgram(b, "internal/test/starved/holder")}
}

func buildRust(b testing.TB, _ string) []string {
	crate := filepath.Join(testenv.Root(b), "clients/rust")
	testenv.Run(b, crate, nil, need.Tool(b, "cargo"), "build", "--quiet", "--release", "--locked", "--bin=starved",
		"--manifest-path=bench/Cargo.toml", "--target-dir=target")
	return []string{crate + "/target/release/starved"}
}

func buildJava(b testing.TB, source string) []string {
	library, classes := testenv.JavaLibrary(b, source), b.TempDir()
	path := fmt.Sprintf("%s:%s/classes:%[2]s/lib/*", classes, library)
	program := filepath.Join(testenv.Root(b), "clients/java/bench/Starved.java")
	testenv.Run(b, "", nil, need.Tool(b, "javac"), "-proc:none", "-cp", path, "-d", classes, program)
	// The JVM chooses this count by itself if the limit is that of its container.
	return []string{"java", "-XX:ActiveProcessorCount=1", "-cp", path, "Starved"}
}

func python(style string) builder {
	return func(b testing.TB, source string) []string {
		program := filepath.Join(testenv.Root(b), "clients/python/bench_starved.py")
		return []string{"env", "PYTHONPATH=" + source + "/clients/python/src", need.Tool(b, "python3"), program, style}
	}
}

func buildNode(b testing.TB, source string) []string {
	program := filepath.Join(testenv.Root(b), "clients/node/bench/starved.mjs")
	return []string{need.Tool(b, "node"), program, testenv.NodeLibraryOf(b, source) + "/dist/esm/index.js"}
}

const (
	// commandTimeout is how long a program may take for a command. Beside busy threads, Python needs minutes for a burst.
	commandTimeout = 10 * time.Minute
	usageInterval  = 250 * time.Millisecond
)

// program is a running program of a library.
type program struct {
	b        testing.TB
	process  *testcluster.Process
	commands io.Writer
	output   *os.File
	answers  *bufio.Reader
}

// result is a program's answer, and what the benchmark has seen meanwhile.
type result struct {
	failed, lost int
	leastLeft    time.Duration
	took         time.Duration
	peak         usage
}

func startProgram(b testing.TB, env, command []string) *program {
	cmd := exec.Command(command[0], command[1:]...)
	commands, err := cmd.StdinPipe()
	check(b, err)
	output, programsEnd, err := os.Pipe()
	check(b, err)
	defer programsEnd.Close()
	b.Cleanup(func() { output.Close() })
	cmd.Env, cmd.Stdout = env, programsEnd
	process := testcluster.Run(b, cmd)
	return &program{b: b, process: process, commands: commands, output: output, answers: bufio.NewReader(output)}
}

// do sends a command, and waits for the answer.
func (p *program) do(command string, count int) result {
	return p.after(func() {}, command, count)
}

// after is like do, but its result includes an event that comes first.
func (p *program) after(event func(), command string, count int) (r result) {
	began := time.Now()
	peak := watchUsage(p.process.PID())
	defer func() { r.peak = peak() }()
	event()

	p.send(command, count)
	r = p.receive()
	r.took = time.Since(began)
	return r
}

func (p *program) send(command string, count int) {
	_, err := fmt.Fprintln(p.commands, command, count)
	check(p.b, err)
}

// receive waits for the next answer. Its result has only what the program reports.
func (p *program) receive() result {
	r, err := p.receiveWithin(commandTimeout)
	check(p.b, err)
	return r
}

func (p *program) receiveWithin(limit time.Duration) (r result, err error) {
	err = p.output.SetReadDeadline(time.Now().Add(limit))
	if err != nil {
		return r, err
	}
	var milliseconds int64
	_, err = fmt.Fscanln(p.answers, &r.failed, &r.lost, &milliseconds)
	r.leastLeft = time.Duration(min(milliseconds, lease.Milliseconds())) * time.Millisecond
	return r, err
}

// watchUsage returns a function that ends the watch, and returns the highest usage.
func watchUsage(pid int) func() usage {
	peaks := make(chan usage)
	go func() {
		var peak usage
		for {
			now := usageOf(pid)
			peak = usage{max(peak.threads, now.threads), max(peak.sockets, now.sockets)}
			select {
			case peaks <- peak:
				return
			case <-time.After(usageInterval):
			}
		}
	}()
	return func() usage { return <-peaks }
}
