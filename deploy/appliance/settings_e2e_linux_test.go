//go:build appliance

package appliance_test

import (
	"fmt"
	"testing"
)

// renderEditable has long Raft timeouts, because emulated machines that share a processor often stall.
const renderEditable = `cat > cluster.toml << END
name = "locks"
target = "appliance"
console_changes = true
http = true
gateway = %q
time_servers = [%q]
client = [{name = "app"}]
admin = [{name = "ops", role = "admin"}]
node = [
  {id = "a", hosts = [%[3]q], address = "%[3]s/24"},
  {id = "b", hosts = [%[4]q], address = "%[4]s/24"},
  {id = "c", hosts = [%[5]q], address = "%[5]s/24"},
]
settings.cluster = {heartbeat_timeout = "5s", election_timeout = "5s", leader_lease_timeout = "5s"}
END
ticketing generate render cluster.toml`

// holdAsBilling uses the file that the browser has saved.
const holdAsBilling = `
from ticketing_locks import Locks
with Locks(client_file="client.json").hold("order-42", wait=120) as lock:
    print("fencing token", lock.token)
`

// An admin manages three appliances in the browser. Their first ISO files stay attached.
func TestSettings(t *testing.T) {
	t.Parallel()
	s := newStory(t, "settings", 4)
	s.startNetwork()
	for _, id := range []string{"a", "b", "c"} {
		s.newMachine(id, likeProxmox(today))
	}
	a, c := s.machines[0], s.machines[2]
	awaitHealth := func() { s.await("sleep 5; as ops status | grep 'healthy voters: 3 of 3'") }
	checkRevoked := func() { s.must("! "+s.python(holdAsBilling), "Rejected") }

	s.step("three appliances boot", bootTime, func() {
		s.must(fmt.Sprintf(renderEditable, s.address(1), s.server(1), s.address(11), s.address(12), s.address(13)))
		for _, m := range s.machines {
			m.attach("locks")
			m.start()
		}
		awaitHealth()
		s.await("sleep 5; locks/clients/app/acquire.sh first --try -- true")
	})
	s.step("a client and a receiver are added", bootTime, func() {
		s.browse("TestBootedAddClient", s.adminToken())
		s.must(s.python(holdAsBilling), "fencing token")
	})
	s.step("the token is revoked while a node is down", bootTime, func() {
		c.pullPower()
		s.await("sleep 5; locks/clients/app/acquire.sh second --try -- true")
		s.browse("TestBootedRevoke", s.adminToken())
		checkRevoked()
	})
	s.step("the change is finished on that node", bootTime, func() {
		c.start()
		awaitHealth()
		s.browse("TestBootedFinish", s.adminToken())
	})
	s.step("an appliance restarts from its console", bootTime, func() {
		s.browse("TestBootedRestart", s.adminToken())
		s.awaitText(a.serial, "reboot: Restarting system")
		awaitHealth()
		checkRevoked()
	})
}
