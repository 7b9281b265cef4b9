//go:build appliance

package appliance_test

import (
	"path/filepath"
	"testing"
)

// Applied files take effect at once. They survive a power cut, although the first bundle is still attached.
func TestApplyOnAnAppliance(t *testing.T) {
	m := newMachine(t, "4G")
	connect(t, []*machine{m})
	o := &operator{t, t.TempDir(), env(t, "TICKETING"), "10.0.77.11", bootTime}
	o.render("", `address = "10.0.77.11/24"`)
	m.args = []string{"-cdrom", filepath.Join(o.dir, "first/nodes/a/appliance.iso")}
	m.start()
	o.await("locks/clients/app/acquire.sh order-1 --try -- true")

	const apply = "ticketing apply locks --timeout 8m"
	const asBilling = "TICKETING_CLIENT_FILE=locks/clients/billing/client.json ticketing "
	o.must("ticketing generate add-client locks billing --prefix billing/; "+apply, "billing")
	o.must(asBilling + "acquire billing/report --lease 250s > fence")

	o.must(`printf '[settings.cluster]\nelection_timeout = "900ms"\n' >> locks/cluster.toml; ticketing generate render locks`)
	o.must(apply, "cluster.election_timeout")
	o.must(asBilling + `renew billing/report "$(cat fence)" --lease 250s`) // the restart has kept the lock

	o.must("ticketing generate rotate-token locks app; " + apply)
	o.must("ticketing generate rotate-token locks app --finish; ticketing generate renew locks; "+apply, "app")
	o.checkRotated()
	o.must("! ticketing apply first", "revision")

	m.pullPower()
	m.start()
	o.checkRotated()
	o.must(apply + " --dry-run")
}
