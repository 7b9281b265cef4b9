//go:build e2e

package crontabcmd

import (
	"regexp"
	"strings"
	"testing"

	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/clitest"
)

func TestLockOffersTheKeyOfAnEntryWithOtherWhiteSpace(t *testing.T) {
	t.Parallel()
	h, s := newCronHome(t), clitest.StartServer(t, "--data-dir", t.TempDir())
	install := func(file string) string {
		return "ticketing crontab wrap --install --addr " + s.Addr + " cron.d/" + file
	}
	h.says(`echo '0 2 * * * root ls -l /' > cron.d/first; echo '0 2 * * * root ls  -l /' > cron.d/second
		echo '0 2 * * * root ls -l /tmp' > cron.d/other; cp cron.d/second cron.d/third`)
	key := regexp.MustCompile(`ls-\w{8}`).FindString(h.says(install("first") + " --lock 1").Stdout)
	h.says(install("other")+" --lock 1", "changed 1 line")

	refusal := h.says("fails "+install("second")+" --lock 1", notChanged, "To share its lock, use --lock '1="+key)
	h.says("cmp cron.d/second cron.d/third")
	h.says(install("second")+" --lock 1="+key, "run "+key+" ")
	if again := h.says(install("second")+" --lock 1", "nothing to change"); strings.Contains(again.Stderr, "white space") {
		t.Errorf("after the key was shared: %v", again)
	}

	separate := regexp.MustCompile(`separate job, use (.*)\.`).FindStringSubmatch(refusal.Stderr)[1]
	h.says(install("third")+" "+separate, "changed 1 line")
	h.says(install("third")+" --lock 1", "note: the job "+key+" has the same command")
}
