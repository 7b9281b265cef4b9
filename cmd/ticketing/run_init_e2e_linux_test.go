//go:build e2e

package main

import (
	"os"
	"os/exec"
	"strconv"
	"strings"
	"testing"
	"time"
)

// A health check enters the container from outside. The orphans that it leaves don't descend from the guard.
func TestProcessOneReapsEveryOrphan(t *testing.T) {
	t.Parallel()
	skipUnless(t, inContainer+" nsenter --version")
	s := startServer(t)
	token := acquireToken(t, s.env(), "k", "--lease", "250s")
	words := append(strings.Fields(inContainer), "--kill-child", thisTest, "run", "k", "--", "sh", "-c", "echo ready; sleep 100")
	container := exec.Command(words[0], words[1:]...)
	container.Env = append(os.Environ(), s.env(asProgram+"=1")...)
	output := readLines(t, &container.Stdout)
	if err := container.Start(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { container.Process.Kill(); container.Wait() })
	first := strconv.Itoa(childOf(t, container.Process.Pid))

	inside := func(script string) (string, error) {
		out, err := exec.Command("nsenter", "--target", first, "--user", "--preserve-credentials", "--pid", "--mount", "sh", "-c", script).Output()
		return strings.TrimSpace(string(out)), err
	}
	leaveOrphan := func(when string) {
		orphan, err := inside("sleep 0.1 & echo $!")
		if err != nil {
			t.Fatal(err)
		}
		eventually(t, "the end of the zombie "+when, func() bool {
			time.Sleep(50 * time.Millisecond)
			state, _ := inside("test -e /proc/" + orphan + " || echo gone")
			return state == "gone"
		})
	}
	leaveOrphan("while run waits")
	ticketing(t, s.env(), "release", "k", token)
	output.await("ready")
	leaveOrphan("while the command runs")
}
