//go:build e2e

package deploycmd

import (
	"strings"
	"testing"

	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli/exitcode"
)

const (
	undoLoss  = "Undo a loss of data"
	anyStatus = "ticketing status --bundle locks || true"
)

// newHostsWithAJob returns hosts with a running cluster that has the record of a job.
func newHostsWithAJob(t *testing.T, nodes, ids string) *hosts {
	h := newRoutineHosts(t, nodes)
	h.installEach(ids)
	h.run(onWeb1 + " run daily --once-per day --wait 60s -- true")
	return h
}

// loseData empties the data directories of nodes, and starts them again.
func (h *hosts) loseData(names ...string) {
	h.t.Helper()
	for _, name := range names {
		h.run("ssh root@" + name + " 'systemctl stop ticketing && rm -r /var/lib/ticketing'")
	}
	for _, name := range names {
		h.run("ssh root@" + name + " systemctl start ticketing")
	}
}

// loseAllData saves a backup on the first node as its timer would, and then empties all of them.
func (h *hosts) loseAllData(names ...string) {
	h.t.Helper()
	h.await(strictStatus, "healthy")
	h.run("ssh root@" + names[0] + " 'mkdir -p /var/lib/ticketing-backup && ticketing snapshot save /var/lib/ticketing-backup'")
	h.loseData(names...)
	h.await(anyStatus, "the job records, pauses and cooldowns are missing")
}

// undoLoss follows the manual with the backup on a host, and checks that the job's record is back.
func (h *hosts) undoLoss(host string) {
	h.t.Helper()
	for _, command := range stepCommands(h.t, operateGuide, undoLoss) {
		h.exits(0, strings.Replace(command, "a.example.com", host, 1))
	}
	h.await("ticketing jobs daily --bundle locks", "succeeded")
	h.exits(0, "ticketing apply locks", "up to date")
	if status := h.await(anyStatus, "grace period"); strings.Contains(status, "lost") || strings.Contains(status, "revoked") {
		h.t.Errorf("problems remain:\n%s", status)
	}
}

func TestUndoALossOfDataAfterALostDiskWasReplaced(t *testing.T) {
	t.Parallel()
	h := newHostsWithAJob(t, threeHosts, "a b c")
	h.await(strictStatus, allHealthy)

	h.loseData("a.example.com")
	status := h.await(anyStatus, "node a has lost its data")
	misleads := strings.Contains(status, "Start the node") || strings.Contains(status, "ticketing apply")
	if misleads || !strings.Contains(status, "--replace a") {
		t.Errorf("want only the advice to replace the node:\n%s", status)
	}
	h.await("! ticketing apply locks", "Otherwise, replace it")
	h.powerOff("a.example.com")
	h.run("ticketing generate add-node locks --id d --host d.example.com --replace a --ca-keys ca-keys")
	h.installEach("d")
	h.await("ticketing apply locks", "")

	h.loseAllData("b.example.com", "c.example.com", "d.example.com")
	h.exits(0, anyStatus, "run ticketing apply")
	h.undoLoss("b.example.com")
}

func TestUndoALossOfDataAfterNodesWereAddedAndMoved(t *testing.T) {
	t.Parallel()
	h := newHostsWithAJob(t, threeHosts, "a b c")
	h.await(strictStatus, allHealthy)
	h.changeAddresses("Change the address of a node", strings.NewReplacer(), "c")
	h.run("ticketing generate add-node locks --id d --host d.example.com --ca-keys ca-keys")
	h.installEach("d")
	h.await("ticketing apply locks", "")

	h.loseAllData("a.example.com", "b.example.com", "c.example.net", "d.example.com")
	h.undoLoss("a.example.com")
}

// The former node could be a cluster by itself, so apply leaves the restart to the admin.
func TestUndoALossOfDataAfterTheOnlyNodeWasReplaced(t *testing.T) {
	t.Parallel()
	h := newHostsWithAJob(t, "--host a.example.com", "a")
	h.run("ticketing generate add-node locks --id b --host b.example.com --ca-keys ca-keys")
	h.installEach("b a")
	h.await("ticketing apply locks", "")
	h.run("ticketing generate remove-node locks a --confirm-members")
	h.await("ticketing apply locks", "")
	h.powerOff("a.example.com")

	const restart = "ssh root@b.example.com systemctl restart ticketing"
	h.loseAllData("b.example.com")
	h.exits(exitcode.Degraded, "ticketing apply locks", "former members: a at a.example.com:5226", "stopped for good", restart)
	h.run(restart)
	h.undoLoss("b.example.com")
}
