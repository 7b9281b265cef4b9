//go:build e2e && unix

package librarytest

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"os"
	"os/exec"
	"strings"
	"testing"
	"time"

	"github.com/ticketing-io/ticketing/client"
	"github.com/ticketing-io/ticketing/internal/test/need"
	"github.com/ticketing-io/ticketing/internal/test/testcluster"
	"github.com/ticketing-io/ticketing/internal/test/testenv"
)

// Leases in seconds. The long one outlasts each timeout, so a stranded grant fails the test.
const scenarioShortLease, scenarioLongLease = 3, 250

// libraryDriver is a small program around one library. It reads and prints lines:
//
//	hold KEY LEASE [WAIT]   Print "held TOKEN" when the work starts. It lasts until "release" or the loss of the lock.
//	                        Then print "end ok", "end lost", "end unauthorized" or "end error TEXT". Times are seconds.
//	check                   Print "valid" if the work runs and the library says that time remains.
//	release                 End the work.
type libraryDriver struct {
	*testcluster.Process
	t     *testing.T
	name  string
	input io.Writer
	lines <-chan string
}

// libraryCommands builds the drivers, and returns their command lines by language.
func libraryCommands(t *testing.T) map[string][]string {
	thisTest, err := os.Executable()
	check(t, err)
	root := testenv.Root(t)
	python, java := root+"/clients/python", testenv.JavaLibrary(t, root)
	return map[string][]string{
		"go":     {"env", asLibraryDriver + "=1", thisTest},
		"python": {"env", "PYTHONPATH=" + python + "/src", need.Tool(t, "python3"), python + "/tests/scenario.py"},
		"rust":   {testenv.RustExample(t, "scenario")},
		"java":   {"java", "-XX:TieredStopAtLevel=1", "-cp", java + "/classes:" + java + "/test-classes:" + java + "/lib/*", "Scenario"},
	}
}

func startLibraryDriver(t *testing.T, name string, command, env []string) *libraryDriver {
	t.Helper()
	cmd := exec.Command(command[0], command[1:]...)
	cmd.Env = env
	input, inErr := cmd.StdinPipe()
	output, outErr := cmd.StdoutPipe()
	check(t, errors.Join(inErr, outErr))
	return &libraryDriver{testcluster.Run(t, cmd), t, name, input, driverLines(output)}
}

func driverLines(r io.Reader) <-chan string {
	lines := make(chan string, 16)
	go func() {
		defer close(lines)
		for scan := bufio.NewScanner(r); scan.Scan(); {
			lines <- scan.Text()
		}
	}()
	return lines
}

func (d *libraryDriver) send(words ...any) { fmt.Fprintln(d.input, words...) }

// scan reads the next line, which must match the format.
func (d *libraryDriver) scan(format string, values ...any) error {
	select {
	case line := <-d.lines:
		if _, err := fmt.Sscanf(line, format, values...); err != nil {
			return fmt.Errorf("%s printed %q, want %q", d.name, line, format)
		}
		return nil
	case <-time.After(testenv.Patience):
		return fmt.Errorf("%s printed nothing, want %q", d.name, format)
	}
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
	d.send("release")
	d.expect("end ok")
}

// during calls work while the driver holds the key.
func (d *libraryDriver) during(key string, work func(key string) error) error {
	d.send("hold", key, scenarioLongLease)
	if err := d.scan("held"); err != nil {
		return err
	}
	err := work(key)
	d.send("release")
	return errors.Join(err, d.scan("end ok"))
}

// asLibraryDriver is an environment variable that makes the test binary the driver of the Go library.
const asLibraryDriver = "TICKETING_TEST_AS_DRIVER"

func init() {
	if os.Getenv(asLibraryDriver) != "" {
		driveGoLibrary()
		os.Exit(0)
	}
}

func libraryConfig(addrs []string, tokenFile, caFile string) client.Config {
	return client.Config{Addrs: addrs, TokenFile: tokenFile, TLS: client.TLS{Mode: client.TLSCA, CAFile: caFile}}
}

func driveGoLibrary() {
	var cfg client.Config // the library reads TICKETING_CLIENT_FILE itself
	if addrs := os.Getenv("TICKETING_ADDR"); addrs != "" {
		cfg = libraryConfig(strings.Split(addrs, ","), os.Getenv("TICKETING_TOKEN_FILE"), os.Getenv("TICKETING_CA"))
	}
	cfg.Logger = slog.New(slog.NewTextHandler(os.Stderr, &slog.HandlerOptions{Level: slog.LevelWarn}))
	broker, err := client.New(cfg)
	if err != nil {
		panic(err)
	}
	commands := driverLines(os.Stdin)
	work := func(ctx context.Context, locks []*client.Ticket) error {
		fmt.Println("held", locks[0].Token())
		for {
			select {
			case <-ctx.Done():
				return ctx.Err()
			case command := <-commands:
				if command != "check" {
					return nil
				}
				if locks[0].Remaining() > 0 {
					fmt.Println("valid")
				}
			}
		}
	}
	for command := range commands {
		var key string
		var lease, wait time.Duration
		if n, _ := fmt.Sscanf(command, "hold %s %d %d", &key, &lease, &wait); n < 2 {
			continue
		}
		options := client.HoldOptions{Lease: lease * time.Second, Wait: wait * time.Second}
		switch err := broker.Hold(context.Background(), []string{key}, options, work); {
		case err == nil:
			fmt.Println("end ok")
		case errors.Is(err, client.ErrLost):
			fmt.Println("end lost")
		case errors.Is(err, client.ErrAuthFailed):
			fmt.Println("end unauthorized")
		default:
			fmt.Println("end error", err)
		}
	}
}
