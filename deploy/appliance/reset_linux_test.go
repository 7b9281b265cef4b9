package appliance_test

import (
	"os"
	"os/exec"
	"strings"
	"testing"
)

// The file .granted makes the next server wait for the old locks to expire.
func TestAResetDeletesATypedAddressAndKeepsOnlyTheGracePeriodAndTheRevocations(t *testing.T) {
	const etc = "var/lib/appliance/etc"
	root := newRoot(t, map[string]string{
		"var/factory-reset":                        "",
		"var/lib/ticketing/node.json":              "{}",
		"var/lib/ticketing/.level":                 "3",
		"var/lib/ticketing/.granted":               "",
		"var/lib/ticketing-revoked/revoked":        "",
		"var/lib/ticketing-revoked/other":          "",
		etc + "/systemd/network/20-screen.network": "[Match]",
	})
	text, err := os.ReadFile("initramfs-tools/scripts/init-bottom/appliance")
	// The lines before this one need the appliance's devices.
	_, rest, found := strings.Cut(string(text), `panic "cannot mount the data partition"`)
	if !found {
		t.Fatalf("cannot find where the data partition is mounted: %v", err)
	}

	script := exec.Command("sh", "-euc", `mount() { echo "$*"; }`+rest+`echo files: $(find var -type f | LC_ALL=C sort)`)
	script.Dir, script.Env = root, append(os.Environ(), "rootmnt=.")
	out, err := script.CombinedOutput()
	for _, want := range []string{"upperdir=./" + etc + ",", "files: var/lib/ticketing-revoked/revoked var/lib/ticketing/.granted\n"} {
		if err != nil || !strings.Contains(string(out), want) {
			t.Errorf("got %q, %v, want %q", out, err, want)
		}
	}
}
