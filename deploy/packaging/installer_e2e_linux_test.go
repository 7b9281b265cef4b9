//go:build dist

package main

import (
	"runtime"
	"testing"
)

// The installer runs its own program although /tmp forbids that. The node can't start with one of the new settings.
func TestInstallerMergesAndReturnsToThePreviousSettings(t *testing.T) {
	const install = "/srv/ticketing generate installer /srv/locks a | sh -s -- --restart"
	const etc, returned = "/etc/ticketing/", "but with its previous settings"
	m := boot(t, "installed", "10.78.0.33")
	tool(t, "cp", built(t, "-linux-"+runtime.GOARCH), m.root+"/srv/ticketing")
	m.run(`mount -t tmpfs -o noexec tmpfs /tmp
		ln -s /usr/local/bin/ticketing /usr/bin/ # for the PATH of these commands
		/srv/ticketing generate init /srv/locks --host 10.78.0.33 --target systemd`)
	m.run(install)
	m.awaitServing()

	t.Log("an edit, an apply, and the same bundle again")
	m.run(`sed -i '1i log_level = "debug"' ` + etc + `ticketing.toml
		ticketing generate add-client /srv/locks billing --prefix billing/ --apply`)
	m.says(install, "log_level (added)")
	m.says("ticketing check-config "+etc+"ticketing.toml", "billing/")
	m.says("ls /usr/local/bin | xargs echo only", "only ticketing\n")

	t.Log("a port is in use")
	m.run(`systemd-run --unit other --socket-property ListenStream=5300 true
		sed -i '/^hosts/a http_port = 5300' /srv/locks/cluster.toml; ticketing generate render /srv/locks`)
	m.says("! "+install, returned)
	m.awaitServing()

	t.Log("the same with an empty data directory, as for a restore")
	m.run("systemctl stop ticketing; find /var/lib/ticketing -mindepth 1 -delete")
	m.says("! "+install, returned)
	m.wantWait("has served before") // a restart waits for health

	m.run("systemctl stop other.socket")
	m.says(install, "Node a is running")
}
