package appliance_test

import (
	"os"
	"os/exec"
	"testing"
)

// tool returns a program of this machine. Without it, the test is skipped, or fails if CI is set.
func tool(t *testing.T, name string) string {
	t.Helper()
	file, err := exec.LookPath(name)
	if err == nil {
		return file
	}
	if os.Getenv("CI") != "" {
		t.Fatal(err)
	}
	t.Skip(err)
	return ""
}

// An appliance whose firewall rules are invalid starts without a firewall.
func TestFirewallRulesAreValid(t *testing.T) {
	nft := tool(t, "nft")
	if os.Getuid() != 0 {
		t.Skip("only root can check firewall rules")
	}
	if out, err := exec.Command(nft, "--check", "--file", "files/etc/nftables.conf").CombinedOutput(); err != nil {
		t.Errorf("%v\n%s", err, out)
	}
}
