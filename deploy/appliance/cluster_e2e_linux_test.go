//go:build appliance

package appliance_test

import (
	"errors"
	"fmt"
	"io"
	"strings"
	"testing"
	"time"

	"github.com/ticketing-io/ticketing/internal/test/testenv"
)

// An admin tries one appliance on a network without DHCP, makes a cluster of three on its Deploy page, and patches that cluster.
func TestCluster(t *testing.T) {
	t.Parallel()
	s := newStory(t, "cluster", 1)
	s.startNetwork()
	a := s.newMachine("a", likeProxmox(today))
	s.newMachine("b", fromVHDX())
	s.newMachine("c", s.fromOVA())
	s.tryOut(a)
	s.formCluster(a)
	s.patchCluster()
}

const holdOnce = `
import sys
from ticketing_locks import Locks
with Locks(sys.argv[1], token_file=(sys.argv + [None])[2]).hold("trial", wait=60) as lock:
    print("fencing token", lock.token)
`

// tryOut leaves the bundle "locks" from the Deploy page, and a machine that is off.
func (s *story) tryOut(m *machine) {
	s.host = s.address(5)
	s.step("first boot", bootTime, func() {
		m.start()
		m.awaitScreen("healthy: locks are granted")
		m.awaitScreen("Addresses    none")
		m.awaitScreen("This is a trial")
	})
	s.step("an address is typed", answerTime, func() {
		m.typeLine(fmt.Sprintf("address %s/24 %s %s", s.host, s.address(1), s.server(1)))
		m.awaitScreen("https://" + s.host + ":5280/")
	})
	s.check("Python acquires a lock through a forwarded port", answerTime, func() {
		s.must("! "+s.python(holdOnce)+" http://$host:5227", "client token")
		used := m.code()
		s.saveTrialToken(used)
		testenv.Await(s.t, "the screen to show the next code", func() bool { return m.code() != used })
		s.must("! "+s.python(holdOnce)+" http://$host:5227 trial-token", "except on localhost")
		s.background("forward", "exec socat TCP-LISTEN:5227,bind=127.0.0.1,reuseaddr,fork TCP:$host:5227")
		s.must(s.python(holdOnce)+" http://127.0.0.1:5227 trial-token", "fencing token")
		s.checkPorts(5225, 5227, 5280)
	})
	s.check("the guest agent only reports", answerTime, func() { s.checkAgent(m) })
	s.step("the console leads to a bundle", bootTime, func() {
		s.browse("TestBootedTrial", m.code())
		s.must("tar -xzf locks.tar.gz; ticketing generate verify locks")
	})
	s.check("the support archive of a trial", answerTime, s.checkSupportArchive)
	s.check("the guest agent shuts down", answerTime, func() {
		defer m.pullPower()
		agent := m.dial("agent")
		defer agent.Close()
		_, err := agent.call("guest-shutdown", "{}")
		if !errors.Is(err, io.EOF) {
			s.t.Errorf("got %v, want qemu to exit", err)
		}
		s.awaitText(m.serial, "Power down")
	})
	s.host = s.address(11)
}

func (s *story) checkAgent(m *machine) {
	agent := m.dial("agent")
	defer agent.Close()
	interfaces, err := agent.call("guest-network-get-interfaces", "{}")
	s.noError(err)
	if !strings.Contains(interfaces, `"`+s.host+`"`) {
		s.t.Errorf("want the address %s, got %s", s.host, interfaces)
	}
	for command, arguments := range map[string]string{
		"guest-exec":      `{"path":"/bin/true"}`,
		"guest-file-open": `{"path":"/etc/hostname"}`,
		"guest-file-read": `{"handle":1000}`,
	} {
		_, err := agent.call(command, arguments)
		if err == nil || !strings.Contains(err.Error(), "disabled") {
			s.t.Errorf("%s: got %v, want it to be disabled", command, err)
		}
	}
}

// checkSupportArchive checks the archive that the browser has saved, and moves it to the results.
func (s *story) checkSupportArchive() {
	s.must(fmt.Sprintf(`archive=%q; mv ticketing-support*.tar.gz "$archive"
		show() { tar -xzOf "$archive" --wildcards "*/$1"; }
		show README.txt
		show status.txt | grep 'locks are granted'
		show log.txt | grep 'Started ticketing.service'
		show kernel.txt | grep 'Linux version'`, s.picturePrefix()+"support.tar.gz"))
}

func (s *story) formCluster(a *machine) {
	s.step("three disk formats boot", bootTime, func() {
		for _, m := range s.machines {
			m.attach("locks")
			m.start()
		}
		for i := range s.machines {
			s.await("curl --silent --noproxy '*' --max-time 10 --insecure https://" + s.address(11+i) + ":5280/ | grep '<title>'")
		}
	})
	// The nodes know each other as 10.0.1.11, locks-b and locks-c.corp.local.
	s.step("company names resolve", bootTime, func() {
		s.awaitFacts(s.build(0))
		s.awaitText(s.syslog.text, "Contacted time server "+s.server(1))
	})
	s.check("equal and older builds are refused", answerTime, func() {
		s.rebuild(s.build(-time.Second), "")
		for _, file := range []string{today + ".update", "rebuild/update", releasedImage + ".update"} {
			s.must("! as ops appliance update "+file, "is not newer than")
		}
	})
	s.step("the cluster grants locks", bootTime, func() {
		s.await("sleep 5; locks/clients/app/acquire.sh order-42 --try -- true") // after the trial's leases have ended
		a.awaitScreen("of a cluster")
		for _, text := range []string{"with the code", "is a trial", s.address(5)} {
			if strings.Contains(a.screen(), text) {
				s.t.Errorf("the screen still shows %q:\n%s", text, a.screen())
			}
		}
	})
	s.check("the console shows the appliances", answerTime, func() {
		s.browse("TestBootedCluster", s.adminToken())
		s.checkSupportArchive()
		s.awaitText(s.syslog.text, "download-support")
	})
}

// holdUntilUpdated fails if it loses its lock. Its lease is shorter than a boot, so it needs a majority throughout.
const holdUntilUpdated = `
from pathlib import Path
from ticketing_locks import Locks
with Locks(client_file="locks/clients/app/client.json").hold("import", lease=60) as lock:
    Path("fence").write_text(str(lock.token))
    while not Path("updated").exists():
        lock.sleep(1)
    lock.check()
print("kept the lock")
`

func (s *story) patchCluster() {
	newer := s.build(time.Minute)
	s.step("Python holds a lock", answerTime, func() {
		s.rebuild(newer, "")
		s.background("python", s.python(holdUntilUpdated))
		s.await("test -s fence")
	})
	s.step("all three install a rebuild", updateTime, func() {
		s.browse("TestBootedUpdate", s.adminToken())
		s.awaitText(s.machines[0].serial, "reboot: Restarting system")
		// An emulated node that installs an update can stall for longer than an election, so the other two must be idle.
		for _, host := range []string{"locks-b", "locks-c.corp.local"} {
			s.await("sleep 5; as ops status | grep 'healthy voters: 3 of 3'")
			s.must("host="+host+"; as ops appliance update rebuild/update --wait 25m", "the appliance runs "+newer)
		}
		s.awaitFacts(newer)
	})
	s.check("Python has kept its lock", answerTime, func() {
		s.must(appClient + `renew import "$(cat fence)" --lease 60s`)
		s.await(fmt.Sprintf("touch updated; cd %q; cat python.log; grep -x 'kept the lock' python.log", s.results))
	})
	s.check("the cluster is healthy", bootTime, func() {
		s.machines[0].awaitScreen("healthy: locks are granted")
		s.browse("TestBootedCluster", s.adminToken())
		s.checkSupportArchive()
	})
}
