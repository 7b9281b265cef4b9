package appliance_test

import (
	"os"
	"os/exec"
	"testing"

	"github.com/ticketing-io/ticketing/internal/test/need"
)

// An appliance whose firewall rules are invalid starts without a firewall.
func TestFirewallRulesAreValid(t *testing.T) {
	nft := need.Tool(t, "nft")
	if os.Getuid() != 0 {
		t.Skip("only root can check firewall rules")
	}
	if out, err := exec.Command(nft, "--check", "--file", "files/etc/nftables.conf").CombinedOutput(); err != nil {
		t.Errorf("%v\n%s", err, out)
	}
}
