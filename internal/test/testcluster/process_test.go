//go:build unix

package testcluster

import (
	"os/exec"
	"syscall"
	"testing"
)

func TestProcessHasItsOutputsAndItsExitCode(t *testing.T) {
	p := Run(t, exec.Command("sh", "-c", "echo first >&2; echo 'the second line' >&2; echo printed; exit 3"))
	if line := p.AwaitLog("second"); line != "the second line" {
		t.Errorf("got the line %q", line)
	}
	if code := p.Wait(); code != 3 || !p.Exited() {
		t.Errorf("exit code %d, want 3", code)
	}
	if p.Log() != "first\nthe second line\n" || p.Stdout() != "printed\n" {
		t.Errorf("got the log %q and the output %q", p.Log(), p.Stdout())
	}
	p.Kill()
}

func TestProcessEndsWithTheCodeOfItsSignal(t *testing.T) {
	p := Run(t, exec.Command("sleep", "600"))
	p.Freeze()
	p.Thaw()
	if code := p.Stop(); code != 128+int(syscall.SIGTERM) {
		t.Errorf("exit code %d", code)
	}
}

func TestProcessEndsWithItsTest(t *testing.T) {
	var p *Process
	t.Run("frozen", func(t *testing.T) {
		p = Run(t, exec.Command("sleep", "600"))
		p.Freeze()
	})
	if !p.Exited() {
		t.Error("the process still runs")
	}
}
