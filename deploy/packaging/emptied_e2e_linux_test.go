//go:build dist

package main

import (
	"runtime"
	"testing"

	"github.com/ticketing-io/ticketing/internal/test/testenv"
)

const waive = "ticketing waive-grace-period no-lease-is-live"

func (m *machine) awaitServing() {
	m.t.Helper()
	testenv.AwaitWithin(m.t, timeout, "a server that grants locks", func() bool { return m.command("ticketing locks list").Run() == nil })
}

// wantWait checks that the service runs, says why it grants nothing, and goes on after the waiver.
func (m *machine) wantWait(sign string) {
	m.t.Helper()
	testenv.AwaitWithin(m.t, timeout, sign, func() bool { return m.command("ticketing status | grep '"+sign+".*"+waive+"'").Run() == nil })
	m.run("systemctl is-active ticketing")
	m.run(waive)
	m.awaitServing()
}

func TestPackagedServerWaitsAfterLosingItsData(t *testing.T) {
	m := boot(t, "emptied", "10.78.0.31")
	tool(t, "cp", built(t, "_"+runtime.GOARCH+".deb"), m.root+packageFile)
	m.run("dpkg --install " + packageFile + " && systemctl start ticketing && ticketing acquire job --lease 250s" + withToken)

	m.run("systemctl stop ticketing; find /var/lib/ticketing -mindepth 1 -delete; systemctl start ticketing")
	m.run("! ticketing acquire job --lease 30s --try" + withToken)
	m.wantWait("has served before")
}

func TestInstalledNodeNeedsItsMountAndWaitsAfterLosingItsData(t *testing.T) {
	const install = "ticketing generate installer /srv/locks a --no-program | sh"
	m := boot(t, "mounted", "10.78.0.32")
	tool(t, "cp", built(t, "-linux-"+runtime.GOARCH), m.root+"/usr/local/bin/ticketing")
	m.run(`ln -s /usr/local/bin/ticketing /usr/bin/ # for the PATH of these commands
		cd /srv; mkdir disk mount; echo '/srv/disk /srv/mount none bind,nofail' >> /etc/fstab
		systemctl daemon-reload; systemctl start srv-mount.mount
		ticketing generate init locks --host 10.78.0.32 --target systemd
		sed -i '/^ *data_dir/d; /^hosts/a data_dir = "/srv/mount"' locks/cluster.toml; ticketing generate render locks`)
	m.run(install)
	m.awaitServing()
	testenv.AwaitWithin(t, timeout, "the note that the node has served", func() bool { return m.command("test -s /etc/ticketing/has-served").Run() == nil })

	t.Log("the mount fails")
	m.run("systemctl stop srv-mount.mount; systemctl mask --runtime srv-mount.mount")
	m.run("! systemctl start ticketing")
	m.run("systemctl unmask --runtime srv-mount.mount; systemctl start ticketing")
	m.awaitServing()

	t.Log("the disk is new, and so is the installer")
	m.run("systemctl stop ticketing; find /srv/mount -mindepth 1 -delete")
	m.run(install)
	m.wantWait("has served before")

	t.Log("a new machine has old files")
	m.run(`systemctl stop ticketing; find /srv/mount -mindepth 1 -delete; rm -r /etc/ticketing
		date -u -d '2 days ago' +%FT%TZ > /srv/locks/nodes/a/made-at; /srv/locks/nodes/a/install.sh --start`)
	m.wantWait("more than a day old")
}
