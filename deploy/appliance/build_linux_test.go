package appliance_test

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
)

func TestGuestAgentBlocksEveryCommandThatIsNotAllowed(t *testing.T) {
	script := exec.Command("./agent.sh")
	script.Stdin = strings.NewReader("guest-ping\nguest-exec\nguest-shutdown\nguest-file-read\nguest-network-get-interfaces\nguest-ping-new\n")
	out, err := script.Output()
	if err != nil || !strings.HasSuffix(string(out), " --block-rpcs=guest-exec,guest-file-read,guest-ping-new\n") {
		t.Errorf("got %q, %v", out, err)
	}

	if out, err := exec.Command("./agent.sh").Output(); err == nil {
		t.Errorf("without the agent's commands, the build continues with %q", out)
	}
}

func TestBuildRefusesSourcesWithoutSecurityUpdates(t *testing.T) {
	dir := t.TempDir()
	sources := filepath.Join(dir, "sources.list")
	if err := os.WriteFile(sources, []byte("deb file:/mirror bookworm main\n# deb file:/mirror bookworm-security main\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	script := exec.Command("./debian.sh", filepath.Join(dir, "root"), dir)
	script.Env = append(os.Environ(), "APT_SOURCES="+sources)
	out, err := script.CombinedOutput()
	if err == nil || !strings.Contains(string(out), "add the suite bookworm-security") {
		t.Errorf("got %q, %v", out, err)
	}
}
