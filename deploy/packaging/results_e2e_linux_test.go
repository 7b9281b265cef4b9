//go:build dist

package main

import (
	"runtime"
	"strings"
	"testing"
)

// The section "Under systemd and in containers" in docs/jobs/run-reference.md holds for a unit with a dynamic user.
func TestALateResultOutlastsItsSystemdUnit(t *testing.T) {
	m := boot(t, "results", "10.78.0.23")
	tool(t, "cp", built(t, "_"+runtime.GOARCH+".deb"), m.root+"/srv/ticketing.deb")
	m.run("dpkg --install /srv/ticketing.deb && systemctl enable --now ticketing")
	m.run("install -m 644 /etc/ticketing/local-client.json /srv/client.json")
	m.run(`cat > /etc/systemd/system/job@.service <<'END'
[Service]
Type=oneshot
DynamicUser=yes
User=job
StateDirectory=job
ExecStart=ticketing run %i --watch-only --client-file /srv/client.json -- true
StandardError=truncate:/srv/printed
END`)
	watch := func(key string) string { return m.run("systemctl start job@" + key + " && cat /srv/printed") } // fails if the unit does
	watch("first")
	m.awaitOutcome("first", "succeeded")

	m.run(`systemctl kill --signal STOP ticketing
systemd-run --on-active 4s --timer-property AccuracySec=100ms systemctl kill --signal CONT ticketing`)
	out := watch("slow")
	if !strings.Contains(out, "systemd may end its sender") {
		t.Errorf("with a slow server, the unit has printed:\n%s", out)
	}
	m.awaitOutcome("slow", "succeeded")

	m.run("systemctl stop ticketing")
	watch("outage")
	m.run("! pgrep --full 'ticketing send-result[s]' && systemctl start ticketing")
	watch("next")
	m.awaitOutcome("outage", "succeeded")
}
