//go:build e2e

package deploycmd

import (
	"fmt"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli/exitcode"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/clitest"
	"github.com/ticketing-io/ticketing/core/config/revision"
)

const (
	onWeb1       = "ssh root@web1.example.com TICKETING_CLIENT_FILE=/etc/ticketing-client/app.json ticketing"
	strictStatus = "ticketing status --bundle locks --strict"
	threeHosts   = "--host a.example.com --host b.example.com --host c.example.com"
	allHealthy   = "healthy voters: 3 of 3"
)

var routineHosts = []string{"a.example.com", "b.example.com", "c.example.com", "d.example.com", "web1.example.com"}

// newRoutineHosts returns hosts that have the program, and a bundle whose nodes are not installed yet.
func newRoutineHosts(t *testing.T, nodes string) *hosts {
	h := newHosts(t, routineHosts...)
	h.installProgram()
	h.run(`for host in a b c d web1; do scp /usr/local/bin/ticketing root@$host.example.com:/usr/local/bin/ticketing; done
		ticketing generate init locks ` + nodes + ` --target systemd --ca-keys ca-keys
		ticketing generate installer locks --client app --no-program | ssh root@web1.example.com sh`)
	return h
}

func (h *hosts) installEach(ids string) {
	h.t.Helper()
	h.run("for id in " + ids + "; do ticketing generate installer locks $id --no-program | ssh root@$id.example.com sh; done")
}

// rename gives a node's host a name in example.net. Its old name then resolves nowhere.
func (h *hosts) rename(id string) {
	h.t.Helper()
	for _, name := range append([]string{workstation}, routineHosts...) {
		h.editHostsFile(name, id+".example.com", id+".example.net")
	}
	h.run(fmt.Sprintf("cp /run/hosts/%[1]s.example.com /run/hosts/%[1]s.example.net", id))
}

func (h *hosts) editHostsFile(name, from, to string) {
	h.t.Helper()
	text, err := os.ReadFile(h.path(name, "/etc/hosts"))
	clitest.NoErrors(h.t, err)
	h.write(name, "/etc/hosts", strings.ReplaceAll(string(text), from, to))
}

// changeAddresses follows a section of the manual, and renames the hosts of the nodes that it stops.
func (h *hosts) changeAddresses(heading string, adapt *strings.Replacer, ids ...string) {
	h.t.Helper()
	for _, id := range ids {
		h.run(fmt.Sprintf("sed -i s/%[1]s.example.com/%[1]s.example.net/ locks/cluster.toml", id))
	}
	for _, command := range stepCommands(h.t, moveGuide, heading) {
		h.exits(0, strings.Replace(adapt.Replace(command), " | ssh", " --no-program | ssh", 1))
		if host, stops := strings.CutPrefix(command, "ssh root@"); stops {
			h.rename(host[:1])
		}
	}
	h.await(strictStatus, "healthy")
	for _, id := range ids {
		h.await("ticketing members list --bundle locks", id+".example.net:5226")
	}
}

func TestChangeTheAddressOfOneNode(t *testing.T) {
	t.Parallel()
	h := newRoutineHosts(t, threeHosts)
	h.installEach("a b c")
	h.await(strictStatus, allHealthy)
	finishJob := h.startJob(onWeb1)
	h.changeAddresses("Change the address of a node", strings.NewReplacer(), "c")
	finishJob("c.example.net")
}

func TestChangeTheAddressOfTheOnlyNode(t *testing.T) {
	t.Parallel()
	h := newRoutineHosts(t, "--host c.example.com")
	h.run("ticketing generate installer locks a --no-program | ssh root@c.example.com sh")
	h.run(onWeb1 + " run daily --once-per day --wait 60s -- true")
	h.changeAddresses("Change the address of a node", strings.NewReplacer("render locks", "render locks --confirm-members", "locks c ", "locks a "), "c")
	h.run(onWeb1 + " run other --wait 20s -- true")
	h.exits(0, "ticketing jobs daily --bundle locks", "succeeded")
}

func TestChangeTheAddressesOfAllNodes(t *testing.T) {
	t.Parallel()
	h := newRoutineHosts(t, threeHosts)
	h.installEach("a b c")
	h.await(strictStatus, allHealthy)
	h.run(onWeb1 + " run daily --once-per day -- true")
	h.changeAddresses("Change the addresses of all nodes", strings.NewReplacer(), "a", "b", "c")
	h.run(onWeb1 + " run other --wait 20s -- true") // there is no grace period
	h.exits(0, "ticketing jobs daily --bundle locks", "succeeded")
}

func TestARestartWaitsWhileTheOthersDoNotReachEachOther(t *testing.T) {
	t.Parallel()
	h := newRoutineHosts(t, threeHosts)
	h.installEach("a b c")
	h.await(strictStatus, allHealthy)
	const leadOnA = "ticketing members transfer-leader a --bundle locks; " // a busy machine can cause an election

	h.run("ssh root@c.example.com systemctl stop ticketing")
	h.editHostsFile("b.example.com", "c.example.com", "unknown")
	time.Sleep(6 * time.Second) // Go keeps the file for 5 s
	h.run("ssh root@c.example.com systemctl start ticketing")
	h.await(leadOnA+"! ticketing status --bundle locks --can-restart", "node b can't reach node c: if node a stops")
	h.exits(exitcode.Error, "ssh root@a.example.com ticketing drain --in-turn --timeout 8s", "node b can't reach node c", "not drained")

	t.Log("the others can do without b")
	h.run("ssh root@b.example.com 'ticketing drain --in-turn && systemctl restart ticketing'")

	h.editHostsFile("b.example.com", "unknown", "c.example.com")
	h.run("ssh root@a.example.com 'ticketing drain --in-turn && systemctl stop ticketing'")
	h.run(onWeb1 + " run after --wait 60s -- true")
}

func TestApplyWaitsForNodesThatWereInstalledOnDifferentDays(t *testing.T) {
	t.Parallel()
	h := newRoutineHosts(t, threeHosts)
	h.installEach("a")
	h.write("a.example.com", "/etc/ticketing/"+revision.MadeFile, time.Now().AddDate(0, 0, -2).UTC().Format(time.RFC3339)+"\n")
	h.installEach("b c")
	h.await("ticketing status --bundle locks || true", "more than a day old")

	// Without a first start, apply waits 15 s for a leader.
	out := h.run(`ticketing generate add-client locks late > /dev/null
		(sleep 20; ticketing waive-grace-period no-lease-is-live --bundle locks > /dev/null) &
		ticketing apply locks --timeout 15s`)
	t.Log(out)
	if strings.Count(out, "more than a day old") != 1 || strings.Count(out, "waive-grace-period") != 1 {
		t.Error("want the reason and the waiver once")
	}
}
