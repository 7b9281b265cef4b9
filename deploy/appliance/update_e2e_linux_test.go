//go:build appliance

package appliance_test

import (
	"fmt"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/ticketing-io/ticketing/internal/test/released"
)

// Appliances of the latest release update to today's build, and go on from there. They take turns, to leave CPU time
// for TestCluster.
func TestReleased(t *testing.T) {
	t.Parallel()
	t.Run("node", updateNode)
	t.Run("trial", updateTrial)
}

// buildNumber is the layout of the time at the end of a build's name.
const buildNumber = "20060102150405"

// build returns the name of a build that is some time younger than today's.
func (s *story) build(later time.Duration) string {
	s.t.Helper()
	name := s.output("tar -xOf " + today + ".update manifest | sed -n 's/^version //p'")
	start := strings.LastIndex(name, ".") + 1
	built, err := time.Parse(buildNumber, name[start:])
	s.noError(err)
	return name[:start] + built.Add(later).Format(buildNumber)
}

// rebuild writes rebuild/update, by repeating the last stage of today's build under another name.
func (s *story) rebuild(build, kernelOptions string) {
	s.t.Helper()
	s.must(fmt.Sprintf(`KERNEL_OPTIONS=%q %q "$BUILD/appliance/parts" "$SIGNING_KEY" %s rebuild`, kernelOptions, s.source("update.sh"), build))
}

// The beginnings of client commands for a trial and for a configured appliance.
const (
	trialClient = "TICKETING_ADDR=$host:5225 TICKETING_TOKEN=$(cat trial-token) ticketing "
	appClient   = "TICKETING_CLIENT_FILE=locks/clients/app/client.json ticketing "
)

// keepsLock checks that a lock is still held after an event, and that fencing tokens go on rising.
func (s *story) keepsLock(client string, event func()) {
	s.t.Helper()
	key := fmt.Sprint("order-", s.steps)
	s.await(client + "acquire " + key + " --lease 250s --wait 10s > held")
	renew := client + "renew " + key + ` "$(cat held)" --lease 250s`
	renewals := s.background("renewals", "while sleep 60; do "+renew+" || true; done") // an upload can outlast the longest lease
	defer renewals.Cancel()
	event()
	s.await(client + "run next --wait 10s -- sh -c 'echo $TICKETING_FENCE' > next")
	s.must(renew + `; cat held next; test "$(cat next)" -gt "$(cat held)"`)
}

// updateTrial takes an unconfigured appliance with DHCP through an update, a power failure, its first ISO file and a reset.
func updateTrial(t *testing.T) {
	s := newStory(t, "trial", 2)
	s.startNetwork(s.withDHCP())
	m := s.newMachine("a", likeProxmox(releasedImage))
	s.step("the latest release boots", bootTime, func() {
		m.start()
		m.awaitScreen("healthy: locks are granted")
		m.awaitScreen("Ticketing " + released.LatestVersion)
		s.checkPorts(5225, 5227, 5280)
	})
	s.step("the update keeps the locks", updateTime, func() {
		s.saveTrialToken(m.code())
		s.keepsLock(trialClient, func() {
			s.must(`curl --silent --show-error --noproxy '*' --insecure --cookie jar \
				--header "Ticketing-Session: $(cat secret)" --header 'Content-Type: application/octet-stream' \
				--data-binary @"$(echo `+today+`.update)" \
				"https://$host:5280/api/v1/actions/install-update?reason=test"`, `"done":true`)
			build := s.build(0)
			m.awaitScreen("Ticketing " + build[:strings.LastIndex(build, ".")])
			m.awaitScreen("This is a trial")
		})
	})
	s.check("the update opens no port, and still requires the client token", answerTime, func() {
		s.checkPorts(5225, 5227, 5280)
		s.must("! ticketing acquire stranger --lease 30s --try --addr $host:5225", "token")
	})
	s.check("a power failure during writes keeps the locks", bootTime, func() {
		s.keepsLock(trialClient, func() {
			writes := s.background("bench", "exec ticketing bench --addr $host:5225 --token-file trial-token --duration 1m")
			time.Sleep(10 * time.Second)
			m.pullPower()
			writes.Process.Kill()
			m.start()
			m.awaitScreen("This is a trial")
		})
	})
	s.step("the first ISO starts a grace period", bootTime, func() {
		s.render("time_servers = ['time']\nsyslog_server = 'udp://logs.corp.local'", "")
		m.pullPower()
		m.attach("first")
		m.start()
		m.awaitScreen("leader of a cluster")
		s.await("as ops status | grep 'grace period'")
		s.must("! locks/clients/app/acquire.sh order-1 --try -- true")
	})
	s.check("company names resolve with DHCP", answerTime, func() {
		s.awaitText(s.syslog.text, "Contacted time server "+s.server(1))
		s.awaitFacts(s.build(0))
	})
	s.check("a factory reset brings back the trial", bootTime, func() {
		s.must("rm a.iso")
		m.typeLine("factory reset")
		m.awaitScreen("This is a trial")
		m.code()
		s.checkPorts(5225, 5227, 5280)
	})
}

// updateNode takes a one-node cluster with a static address through an update, routine changes and a failed update.
func updateNode(t *testing.T) {
	s := newStory(t, "node", 3)
	s.startNetwork()
	m := s.newMachine("a", likeProxmox(releasedImage))
	s.step("the latest release boots", bootTime, func() {
		old := s.operator
		old.program = filepath.Join(env(s.t, "BUILD"), "appliance-released", "ticketing")
		old.render(fmt.Sprintf("http = false\ntime_servers = ['time.corp.example']\nsyslog_server = 'udp://%s'", s.server(1)),
			fmt.Sprintf("address = '%s/24'\ngateway = %q\ndns = [%q]", s.host, s.address(1), s.server(1)))
		m.attach("first")
		m.start()
		m.awaitScreen("leader of a cluster")
		m.awaitScreen("Ticketing " + released.LatestVersion)
		s.checkPorts(5225, 5226, 5280)
	})
	s.step("the update keeps the locks", updateTime, func() {
		s.keepsLock(appClient, func() { s.must("as ops appliance update "+today+".update --wait 15m", s.build(0)) })
	})
	s.check("the update keeps the network settings", answerTime, func() {
		s.awaitFacts(s.build(0)) // to reach its time server, the machine needs the gateway and the DNS server
		s.checkPorts(5225, 5226, 5280)
	})
	s.manage(m)
	s.fallBack(m)
}

// fallBack installs a rebuild that can't start. To save a boot, the same restart installs an ISO file with a new admin token.
func (s *story) fallBack(m *machine) {
	broken := s.build(time.Hour)
	s.step("a broken rebuild falls back", updateTime, func() {
		s.rebuild(broken, "rdinit=/usr/bin/false panic=1")
		s.must("cp -a locks/admins/ops lost; rm locks/admins/ops/admin-token; ticketing generate rotate-token locks ops")
		m.attach("locks")
		s.keepsLock(appClient, func() {
			s.must("as ../../lost appliance update rebuild/update")
			s.awaitText(m.serial, "Kernel panic")
			m.awaitScreen("leader of a cluster")
		})
		if attempts := strings.Count(m.serial(), "] Kernel panic"); attempts != 3 {
			s.t.Errorf("the rebuild had %d attempts, want 3", attempts)
		}
	})
	s.check("a new ISO revokes the lost admin token", answerTime, func() {
		s.must("as ops locks list; ! as ../../lost status", "admin token")
	})
	s.check("the console reports the fallback", answerTime, func() {
		update := s.awaitFacts(s.build(0))[0].Update
		if update.State != "fell_back" || update.Build != broken {
			s.t.Errorf("the last update is %+v, want a fallback from %s", update, broken)
		}
		s.browse("TestBootedFallback", s.adminToken())
	})
}
