package deploycmd

import (
	"os"
	"strings"
	"testing"

	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli/exitcode"
)

func TestGenerateSetsUpTheNetworkOfAppliances(t *testing.T) {
	g := generated{t, t.TempDir()}
	g.mustRun("init @locks --target appliance --host a,10.0.0.11/24 --host 10.0.1.12/24 --gateway 10.0.0.1 --gateway 10.0.1.1 " +
		"--dns 10.0.0.2,10.0.0.3 --search-domain corp.local")
	g.mustRun("add-node @locks --id c --host 10.0.1.13/24")
	for file, want := range map[string]string{
		"a/appliance.network": "Address=10.0.0.11/24\nGateway=10.0.0.1\nDNS=10.0.0.2\nDNS=10.0.0.3\nDomains=corp.local\n",
		"c/appliance.network": "Address=10.0.1.13/24\nGateway=10.0.1.1\n",
		"c/ticketing.toml":    "[http]\nlisten = ':5227'",
	} {
		got, err := os.ReadFile(g.path("locks/nodes/" + file))
		if !strings.Contains(string(got), want) {
			t.Errorf("%s lacks %q: %v\n%s", file, want, err, got)
		}
	}

	r := g.mustRun("init @dhcp --target appliance --host 10.0.0.11")
	_, err := os.Stat(g.path("dhcp/nodes/a/appliance.network"))
	if err == nil || !strings.Contains(r.Stderr, "DHCP reservation for 10.0.0.11") {
		t.Errorf("an address without a prefix length must still use DHCP, and say so: %v", r)
	}

	for flags, want := range map[string]string{
		"appliance --gateway 10.0.1.1":          "outside the subnet",
		"appliance --gateway 10.0.0.1,10.0.0.2": "2 gateways for 1 node",
		"appliance --host 10.0.0.11/24":         "duplicate address",
		"systemd":                               "only the target appliance",
	} {
		r := g.run("init --out @cluster.toml --host 10.0.0.11/24 --target " + flags)
		if r.Code == exitcode.OK || !strings.Contains(r.Stderr, want) {
			t.Errorf("%s: got %v, want %q", flags, r, want)
		}
	}
}
