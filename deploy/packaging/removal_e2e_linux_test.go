//go:build dist

package main

import (
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/ticketing-io/ticketing/internal/test/testenv"
)

// noteTick adds the minute and the key of its run to a file.
const noteTick = `echo $(($(date +\%s) / 60)) ${TICKETING_KEY:-plain} >> /srv/ticks/$LOGNAME`

// A user's crontab and a file of cron.d each have a job of every minute. The machine's own cron starts them after each step.
func TestNoTickIsLostFromInstallationToRemoval(t *testing.T) {
	m := bootOnly(t, "ticks", "10.78.0.23")
	const both = "ticketing crontab STEP --user alice; ticketing crontab STEP /etc/cron.d/ticks"
	step := func(command string) string { return m.enter(strings.ReplaceAll(both, "STEP", command)) }
	const crontabs = "crontab -u alice -l; cat /etc/cron.d/ticks; stat -c '%U %a' /etc/cron.d/ticks; ls -A /etc/cron.d"
	ticksOf := func(user string) []string {
		return strings.Fields(m.run("cat /srv/ticks/" + user + " 2> /dev/null || true"))
	}
	awaitTick := func(wrapped bool) {
		t.Helper()
		counts := map[string]int{"alice": len(ticksOf("alice")), "root": len(ticksOf("root"))}
		for user, count := range counts {
			testenv.AwaitWithin(t, timeout, "a tick of "+user, func() bool {
				time.Sleep(time.Second)
				ticks := ticksOf(user)
				return len(ticks) > count && (ticks[len(ticks)-1] != "plain") == wrapped
			})
		}
	}

	m.enter("useradd --create-home alice; mkdir -m 777 /srv/ticks", "echo '* * * * * "+noteTick+"' | crontab -u alice -",
		"echo '* * * * * root "+noteTick+"' > /etc/cron.d/ticks")
	original := m.enter(crontabs)
	awaitTick(false)

	m.enter("apt install ./*.deb", "systemctl enable --now ticketing", "install -m 600 -o alice /etc/ticketing/local-client.json /srv/client.json")
	step("wrap --install --client-file /srv/client.json")
	awaitTick(true)
	m.await("[ $(ticketing jobs | grep -c '@.*succeeded') = 2 ]")

	t.Log(step("unwrap"))
	restored := m.enter(crontabs)
	if restored != original {
		t.Errorf("got\n%swant\n%s", restored, original)
	}
	awaitTick(false)
	m.shows("ticketing jobs | grep -c 'no longer expected'", "2")

	step("wrap --install --client-file /srv/client.json")
	upgrade := m.enter("dpkg --install *.deb")
	if strings.Contains(upgrade, "no longer run") {
		t.Errorf("an upgrade warns:\n%s", upgrade)
	}
	awaitTick(true)

	removal := m.enter("apt remove ticketing", "test ! -e /usr/bin/ticketing")
	t.Log(removal)
	m.enter(printedCure.FindAllString(strings.ReplaceAll(removal, "\r", ""), -1)...)
	awaitTick(false)

	for _, user := range []string{"alice", "root"} {
		ticks := ticksOf(user)
		t.Log(user, ticks)
		first, _ := strconv.Atoi(ticks[0]) // a wrong one differs below
		for i := 0; i < len(ticks); i += 2 {
			if ticks[i] != strconv.Itoa(first+i/2) {
				t.Fatalf("the job of %s has not run once in each minute: %v", user, ticks)
			}
		}
	}
}
