//go:build e2e && unix

package librarytest

import (
	"bufio"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/ticketing-io/ticketing/internal/test/testcluster"
	"github.com/ticketing-io/ticketing/internal/test/testenv"
)

// Leases in seconds. The long one outlasts each timeout, so a stranded grant fails the test.
const scenarioShortLease, scenarioLongLease = 3, 250

// maxUnread is the number of lines that a driver may print for one ID before the test reads them.
const maxUnread = 16

// library is a language whose driver is built.
type library struct {
	*language
	command []string
}

func buildLibrary(t *testing.T, l *language) library { return library{l, driverBuilders[l.name](t)} }

func buildLibraries(t *testing.T) (libraries []library) {
	for _, l := range loadLanguages(t) {
		libraries = append(libraries, buildLibrary(t, l))
	}
	return libraries
}

// libraryDriver is a small program around one library. clients/cases/README.md specifies its commands.
type libraryDriver struct {
	*testcluster.Process
	library
	t *testing.T

	mu     sync.Mutex
	input  io.Writer
	actors map[string]*actor // by ID
	exited chan struct{}

	// For tests that use one hold at a time: the latest one.
	*actor
}

// actor is one ID of a driver: a hold or a transaction.
type actor struct {
	driver *libraryDriver
	id     string
	lines  chan string
}

func startLibraryDriver(t *testing.T, l library, env []string) *libraryDriver {
	t.Helper()
	cmd := exec.Command(l.command[0], l.command[1:]...)
	cmd.Env = env
	input, inErr := cmd.StdinPipe()
	output, outErr := cmd.StdoutPipe()
	check(t, errors.Join(inErr, outErr))

	d := &libraryDriver{library: l, t: t, input: input, actors: map[string]*actor{}, exited: make(chan struct{})}
	d.Process = testcluster.Run(t, cmd)
	go d.passOn(output)
	return d
}

// passOn gives each line of the driver's output to its actor.
func (d *libraryDriver) passOn(output io.Reader) {
	defer close(d.exited)
	for lines := bufio.NewScanner(output); lines.Scan(); {
		id, text, _ := strings.Cut(lines.Text(), " ")
		d.mu.Lock()
		a := d.actors[id]
		d.mu.Unlock()
		if a == nil || len(a.lines) == maxUnread {
			fmt.Fprintf(os.Stderr, "the driver of %s printed a line that nobody reads: %s\n", d.name, lines.Text())
			continue
		}
		a.lines <- text
	}
}

func (d *libraryDriver) newActor() *actor {
	d.mu.Lock()
	defer d.mu.Unlock()
	a := &actor{driver: d, id: strconv.Itoa(len(d.actors) + 1), lines: make(chan string, maxUnread)}
	d.actors[a.id] = a
	return a
}

// send writes a command. If the driver has exited, the next read reports that.
func (a *actor) send(words ...string) {
	io.WriteString(a.driver.input, a.id+" "+strings.Join(words, " ")+"\n") // one short write is atomic
}

// read returns the next line, or else words that say why there is none.
func (a *actor) read() string {
	select {
	case line := <-a.lines:
		return line
	case <-a.driver.exited:
		return "(the driver has exited)"
	case <-time.After(testenv.Patience + 15*time.Second): // a case can wait for the next minute
		return "(no answer)"
	}
}

// hold asks for a key in the language's usual form.
func (d *libraryDriver) hold(key string, lease int, options ...string) {
	d.actor = d.newActor()
	d.send(append([]string{"hold", key, "form=" + d.Forms[0], fmt.Sprint("lease=", lease)}, options...)...)
}

// scan reads the next line, which must match the format.
func (d *libraryDriver) scan(format string, values ...any) error {
	line := d.read()
	if _, err := fmt.Sscanf(line, format, values...); err != nil {
		return fmt.Errorf("%s printed %q, want %q", d.name, line, format)
	}
	return nil
}

func (d *libraryDriver) expect(format string, values ...any) {
	d.t.Helper()
	if err := d.scan(format, values...); err != nil {
		d.t.Fatal(err)
	}
}

// held waits for the start of the work and returns its token.
func (d *libraryDriver) held(previous uint64) (token uint64) {
	d.t.Helper()
	if d.expect("held %d", &token); token <= previous {
		d.t.Fatalf("%s got token %d after %d", d.name, token, previous)
	}
	return token
}

func (d *libraryDriver) release() {
	d.t.Helper()
	d.send("return")
	d.expect("end ok")
}

// during calls work while the driver holds the key.
func (d *libraryDriver) during(key string, work func(key string) error) error {
	d.hold(key, scenarioLongLease)
	if err := d.scan("held"); err != nil {
		return err
	}
	err := work(key)
	d.send("return")
	return errors.Join(err, d.scan("end ok"))
}
