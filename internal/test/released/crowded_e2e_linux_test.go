//go:build e2e

package released_test

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"github.com/ticketing-io/ticketing/internal/test/need"
	"github.com/ticketing-io/ticketing/internal/test/testcluster"
)

func TestAFullServerSaysSoInItsStatusAndInTheClientsError(t *testing.T) {
	t.Parallel()
	const places = 4
	c := testcluster.Start(t, testcluster.Options{Bare: true, Single: true, Flags: []string{"--max-connections", fmt.Sprint(places)}})
	all := servers(c.Nodes)
	work, _ := gatedCommand(t)
	for i := range places {
		background(t, c.Program, append(all.args("run", fmt.Sprint("job-", i), "--"), work...)...).AwaitStdout("started")
	}

	_, err := try(t, c.Program, all.args("acquire", "free", "--lease=30s", "--wait", "15s")...)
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
