//go:build e2e

package released_test

import (
	"fmt"
	"io"
	"net"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/ticketing-io/ticketing/internal/test/need"
	"github.com/ticketing-io/ticketing/internal/test/released"
	"github.com/ticketing-io/ticketing/internal/test/testcluster"
	"github.com/ticketing-io/ticketing/internal/test/testenv"
)

var runningBackup = regexp.MustCompile(`(?m)^backup-\d+ +running`)

// A watched run of 0.4.0 keeps a connection to each node, and dials again at once when that is closed.
func TestLocksComeBeforeTheWatchedRunsOfTheLastRelease(t *testing.T) {
	const (
		places, watchedRuns = 16, 24
		lease               = 15 * time.Second // the default of run
	)
	old, today := released.Program(t, released.V0_4), testenv.Program(t)
	for name, single := range map[string]bool{"cut connections": true, "a killed leader": false} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			flags := []string{"--max-connections", fmt.Sprint(places)}
			c := testcluster.Start(t, testcluster.Options{Bare: true, Single: single, Flags: flags, ProductionTimers: true})
			all := servers(c.Nodes)
			route, disrupt := all.args("run"), func() { c.Leader().Kill() }
			if single {
				addr, cut := startRelay(t, all[0].Addr)
				route, disrupt = []string{"run", "--addr", addr}, cut
			}
			work, finish := gatedCommand(t)

			var locked, watched []*testcluster.Process
			for i, program := range []string{old, old, today, today} {
				locked = append(locked, background(t, program, slices.Concat(route, []string{fmt.Sprint("payroll-", i), "--"}, work)...))
				locked[i].AwaitStdout("started")
			}
			for i := range watchedRuns {
				watched = append(watched, background(t, old, append(all.args("run", fmt.Sprint("backup-", i), "--watch-only", "--"), work...)...))
			}
			awaitRunning := func() {
				testenv.Await(t, "all watched runs are recorded as running", func() bool {
					return len(runningBackup.FindAllString(c.Running()[0].Command("jobs").Output, -1)) == watchedRuns
				})
			}
			awaitRunning()
			must(t, today, all.args("acquire", "free", "--wait", "10s")...)

			disrupt()
			time.Sleep(lease) // each holder must renew on a new connection
			awaitRunning()
			for _, p := range watched {
				if p.Log() != "" {
					t.Errorf("a watched run printed %q", p.Log())
				}
			}

			finish()
			for _, p := range slices.Concat(locked, watched) {
				code := p.Wait()
				if code != 0 {
					t.Errorf("got the exit code %d: %s", code, p.Log())
				}
			}
		})
	}
}

func TestAFullServerSaysSoInItsStatusAndInTheClientsError(t *testing.T) {
	t.Parallel()
	const places = 4
	c := testcluster.Start(t, testcluster.Options{Bare: true, Single: true, Flags: []string{"--max-connections", fmt.Sprint(places)}})
	all := servers(c.Nodes)
	work, _ := gatedCommand(t)
	for i := range places {
		background(t, c.Program, append(all.args("run", fmt.Sprint("job-", i), "--"), work...)...).AwaitStdout("started")
	}

	_, err := try(t, c.Program, all.args("acquire", "free", "--wait", "2s")...)
	if err == nil || !strings.Contains(err.Error(), "probably reached its connection limit") {
		t.Errorf("got %v, want an error that names the limit", err)
	}
	status := all[0].Command("status", "--strict")
	if status.Code == 0 || !strings.Contains(status.Output, "connection limit reached") {
		t.Errorf("got %+v, want a failure that names the limit", status)
	}
	if all[0].Command("status", "--can-restart").Code != 0 || !all[0].Ready() {
		t.Error("the limit forbids a restart, or the server is not ready")
	}
}

// gatedCommand returns a command that prints "started", and runs until finish or the end of the test.
func gatedCommand(t *testing.T) (command []string, finish func()) {
	gate, err := os.Create(filepath.Join(t.TempDir(), "gate"))
	check(t, err)
	check(t, syscall.Flock(int(gate.Fd()), syscall.LOCK_EX))
	finish = func() { gate.Close() }
	t.Cleanup(finish)
	return []string{"sh", "-c", `echo started; exec "$0" -s "$1" true`, need.Tool(t, "flock"), gate.Name()}, finish
}

// startRelay forwards connections to target. cut closes the open ones, as the restart of a proxy does.
func startRelay(t *testing.T, target string) (addr string, cut func()) {
	ln, err := net.Listen("tcp", "127.0.0.1:0")
	check(t, err)
	var open sync.Map
	forward := func(to, from net.Conn) {
		open.Store(to, nil)
		io.Copy(to, from)
		to.Close()
	}
	go func() {
		for {
			client, err := ln.Accept()
			if err != nil {
				return
			}
			server, err := net.Dial("tcp", target)
			if err != nil {
				client.Close()
				continue
			}
			go forward(server, client)
			go forward(client, server)
		}
	}()
	cut = func() {
		for conn := range open.Range {
			conn.(net.Conn).Close()
		}
	}
	t.Cleanup(func() {
		ln.Close()
		cut()
	})
	return ln.Addr().String(), cut
}
