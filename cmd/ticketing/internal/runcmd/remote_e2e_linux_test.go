//go:build e2e

package runcmd

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli/exitcode"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/clitest"
)

// backupScript returns the path of a script with these lines. Its ssh and docker are stand-ins that wait, and ignore
// TERM if $DEAF is set.
func backupScript(t *testing.T, lines string) string {
	const standIn = "#!/bin/sh\n[ -z \"$DEAF\" ] || trap '' TERM\necho token=$TICKETING_FENCE\nsleep 600\nexit 1\n"
	dir := t.TempDir()
	script := "#!/bin/sh\nPATH=" + dir + ":$PATH\n" + lines + "\necho done\n"
	// Another process writes the files, for the reason given in publicCopy.
	const write = `printf %s "$0" | tee ssh >docker; printf %s "$1" >backup.sh; chmod +x *`
	cmd := exec.Command("sh", "-ec", write, standIn, script)
	cmd.Dir, cmd.Stderr = dir, os.Stderr
	clitest.NoErrors(t, cmd.Run())
	return filepath.Join(dir, "backup.sh")
}

func TestTimingNoHostTakesOverFromSSHInAScriptAfterATimeout(t *testing.T) {
	t.Parallel()
	c := clitest.StartCluster(t, 1, 0)
	first := startRun(t, c, weekly("k", "--timeout", "3s", "--", backupScript(t, "ssh db backup"))...)
	first.announced("token")
	waiter := startRun(t, c, weekly("k", "--", "echo", "repeated")...)
	if r := first.result(); r.Code != exitcode.RunTooLong || !strings.Contains(r.Stderr, "may still be running") {
		t.Errorf("the first host: %v", r)
	}
	wantNoTakeover(t, waiter.result(), "may still be running")
	awaitAlert(c, "k", "may still be running")
}

func TestTimingOnlyRemoteWorkInAScriptBarsATakeover(t *testing.T) {
	t.Parallel()
	c := clitest.StartCluster(t, 1, 0)
	bySelf := func(*startedRun, *clitest.Cluster, string) {}
	cases := make(overlapping, 4)
	defer cases.wait()
	for key, test := range map[string]struct {
		lines string
		end   func(*startedRun, *clitest.Cluster, string)
		bars  bool
	}{
		"term":          {"timeout 1h ssh db dump | cat", byTerm, true},
		"exec":          {"docker exec db backup", byStop, true},
		"killed-run":    {"DEAF=1 docker run image", byStop, true},
		"failed-script": {"ssh db backup & exit 1", bySelf, true},
		"stopped-run":   {"docker run image", byStop, false},
		"tunnel":        {"ssh -NL 5432:db:5432 gate & wait", byStop, false},
		"transfer":      {"ssh db rsync --server . /copy", byTerm, false},
	} {
		cases.run(t, key, func(t *testing.T) {
			first := startRun(t, c, weekly(key, "--kill-after", "1s", "--", backupScript(t, test.lines))...)
			first.announced("token")
			test.end(first, c, key)
			first.Wait()
			next := runResult(t, c, weekly(key, "--", "echo", "repeated")...)
			if test.bars {
				wantNoTakeover(t, next, "may still be running")
			} else if next.Stdout != "repeated\n" {
				t.Errorf("no takeover: %v", next)
			}
		})
	}
}
