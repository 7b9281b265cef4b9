//go:build appliance

package appliance_test

import (
	"fmt"
	"time"
)

const applyBundle = "ticketing apply locks --timeout 3m"

// manage changes a one-node cluster over the network. The changes survive a power failure, although the first ISO is still attached.
func (s *story) manage(m *machine) {
	var overTCP transcript
	contacted := "grep 'Contacted time server " + s.server(2) + "'"
	s.check("an upload changes the time server", answerTime, func() {
		s.awaitText(s.syslog.text, "Contacted time server "+s.server(1))
		s.must(fmt.Sprintf(`edit 's/time.corp.example/%[1]s/; s|udp://[0-9.]*|tcp://%[1]s|'; configure`, s.server(2)), "appliance.json")
		s.await(unpackSupport + "grep 'Linux version' support/kernel.txt; " + contacted + " support/log.txt")
		s.must("grep ^clock support/machine.txt", "clock: synchronized")
	})
	s.check("uploads rotate secrets during a job", answerTime, func() { s.rotateDuringJob(30 * time.Second) })
	s.check("apply takes effect at once", answerTime, s.applyChanges)
	s.check("syslog catches up after an outage", bootTime, func() {
		s.await("sleep 3; as ops appliance download backup --reason while-syslog-is-down")
		collectTCP(s.whole, s.server(2)+":514", &overTCP)
		s.awaitText(overTCP.text, "while-syslog-is-down")
	})
	s.check("the changes survive a power failure", bootTime, func() {
		m.pullPower()
		m.start()
		m.awaitScreen("leader of a cluster")
		s.checkRotated()
		s.must(applyBundle + " --dry-run; as ops appliance download backup")
		s.awaitText(overTCP.text, "has superseded it")
		s.await(unpackSupport + "sed -n '/has superseded it/,$p' support/log.txt | " + contacted +
			" || { tail -n 100 support/log.txt; false; }")
	})
}

func (s *story) applyChanges() {
	const asBilling = "TICKETING_CLIENT_FILE=locks/clients/billing/client.json ticketing "
	s.must("ticketing generate add-client locks billing --prefix billing/; "+applyBundle, "billing")
	s.must(asBilling + "acquire billing/report --lease 250s > fence")

	s.must(`printf '[settings.cluster]\nelection_timeout = "900ms"\n' >> locks/cluster.toml; ticketing generate render locks`)
	s.must(applyBundle, "cluster.election_timeout")
	s.must(asBilling + `renew billing/report "$(cat fence)" --lease 250s`) // the restart has kept the lock

	s.must("ticketing generate rotate-token locks app; " + applyBundle)
	s.must("ticketing generate rotate-token locks app --finish; ticketing generate renew locks; "+applyBundle, "app")
	s.checkRotated()
	s.must("! ticketing apply first", "revision")
}
