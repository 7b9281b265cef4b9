//go:build e2e

package deploycmd

import (
	"strings"
	"testing"

	"github.com/ticketing-io/ticketing/admin/apitypes"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/clitest"
	"github.com/ticketing-io/ticketing/internal/test/released"
)

const (
	onlyHost    = "a.example.com"
	onOnlyHost  = "ssh root@" + onlyHost + " "
	installOnly = "ticketing generate installer locks a --no-program | " + onOnlyHost + "sh"
)

// newOnlyHost returns a host that has the program, and the bundle locks for it.
func newOnlyHost(t *testing.T) *hosts {
	t.Helper()
	h := newHosts(t, onlyHost)
	h.installProgram()
	h.run("scp /usr/local/bin/ticketing root@" + onlyHost + ":/usr/local/bin/ticketing")
	h.run("ticketing generate init locks --target systemd --host " + onlyHost)
	return h
}

func TestMovingADataDirectoryOverwritesNoRecords(t *testing.T) {
	t.Parallel()
	const asApp = " --client-file locks/clients/app/client.json"
	h := newOnlyHost(t)
	h.run(installOnly)
	h.accepts("locks", "app")
	h.run(`sed -i '/^ *data_dir/d; /^hosts/a data_dir = "/var/lib/locks"' locks/cluster.toml; ticketing generate render locks`)
	h.refuses(onlyHost, installOnly, "would forget its locks", "disable --now")

	t.Log("a reboot after a move has created an empty node in the old place")
	h.run(onOnlyHost + "'cp /etc/ticketing/has-served marker'")
	h.run(onOnlyHost + "'systemctl stop ticketing; mv /var/lib/ticketing /var/lib/locks; systemctl start ticketing'")
	h.refuses(onlyHost, installOnly, "Overwrite neither", "disable --now")
	h.await(onOnlyHost+"'ticketing waive-grace-period "+apitypes.Waiver+"; ls /var/lib/ticketing'", "node.json")
	h.run(onOnlyHost + "systemctl stop ticketing")
	h.refuses(onlyHost, installOnly, "Overwrite neither")
	h.run(onOnlyHost + "'cat marker > /etc/ticketing/has-served'") // only to save the grace period after the empty node's service
	h.run(onOnlyHost + "'rm -r /var/lib/ticketing; mv /var/lib/locks /var/lib/ticketing; systemctl start ticketing'")

	t.Log("the first step of the manual is repeated")
	steps := commandsOf(clitest.Document(t, moveGuide), "## Move a data directory\n")
	adapt := strings.NewReplacer("/srv/locks", "/var/lib/locks", " | ssh", " --no-program | ssh")
	move := func() {
		t.Helper()
		for _, command := range steps[:len(steps)-1] {
			h.run(adapt.Replace(command))
		}
	}
	move()
	h.run("ticketing acquire held --lease 250s" + asApp + " > token")
	move()
	h.run(onOnlyHost + "systemctl restart ticketing")
	h.accepts("locks", "app")
	h.run("ticketing renew held $(cat token) --lease 250s" + asApp)
}

func TestOnlyAnotherVersionNeedsARestartAtOnce(t *testing.T) {
	t.Parallel()
	const install = "< node.sh " + onOnlyHost + "sh"
	h := newHosts(t, onlyHost)
	h.installProgram()
	h.run("cp " + released.Program(t, released.Latest) + ` OLD; scp OLD root@a.example.com:/usr/local/bin/ticketing
		./OLD generate init locks --host a.example.com --target systemd`)
	h.run(installOnly)
	h.run("ticketing generate render locks; ticketing generate installer locks a --out node.sh")
	h.refuses(onlyHost, install, "--restart", "--no-program")
	h.run(installOnly)

	t.Log("the new version is installed, but doesn't run yet")
	h.run(onOnlyHost + "rm /usr/local/bin/ticketing; scp /usr/local/bin/ticketing root@a.example.com:/usr/local/bin/ticketing")
	h.refuses(onlyHost, install, "--restart", "--no-program")
	h.run(install + " -s -- --restart")

	t.Log("another build of that version")
	h.run("cp /usr/local/bin/ticketing other; echo >> other; rm node.sh; ticketing generate installer locks a --program other --out node.sh")
	h.exits(0, install, "A restart is due")
	h.exits(0, install, "A restart is due")
}

func TestATrialServesUntilTheNodeHasItsCertificate(t *testing.T) {
	t.Parallel()
	const stays = "the single server stays"
	h := newOnlyHost(t)
	h.run("cp locks/nodes/a/tls/server*.pem .; tar -C locks/nodes -c a | " + onOnlyHost + `'set -e; tar -x
		mkdir -p /etc/ticketing /etc/sysusers.d /etc/systemd/system; chmod 755 /etc/ticketing
		cp a/ticketing.sysusers /etc/sysusers.d/ticketing.conf; systemd-sysusers /etc/sysusers.d/ticketing.conf
		cp a/ticketing.service /etc/systemd/system
		echo "data_dir = \"/var/lib/ticketing\"" > /etc/ticketing/ticketing.toml; chmod 644 /etc/ticketing/ticketing.toml
		systemctl start ticketing'`)
	setMode := func(mode string) {
		t.Helper()
		h.run(`rm -rf locks ca-keys cluster.toml; ticketing generate init --target systemd --host a.example.com --out cluster.toml
			sed -i '/^\[client_tls/d; /^mode/d' cluster.toml; printf '[client_tls]\nmode = "` + mode + `"\n' >> cluster.toml
			ticketing generate render cluster.toml`)
	}

	setMode("provided")
	h.refuses(onlyHost, installOnly, stays, "server.pem")
	setMode("csr")
	h.run(installOnly + " -s -- --check && " + onOnlyHost + "test ! -e /etc/ticketing/tls")
	h.exits(1, installOnly, stays, "server.csr")

	t.Log("the certificate is for another key")
	h.run("scp server.pem root@a.example.com:/etc/ticketing/tls/server.pem")
	h.refuses(onlyHost, installOnly, stays)
	h.exits(0, onOnlyHost+"ticketing run probe --addr 127.0.0.1:5225 -- echo works", "works")

	h.run("scp server-key.pem root@a.example.com:/etc/ticketing/tls/server-key.pem")
	h.exits(0, installOnly, "takes over", "Node a is running")
}
