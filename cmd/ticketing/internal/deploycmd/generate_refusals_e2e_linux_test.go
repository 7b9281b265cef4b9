//go:build e2e

package deploycmd

import (
	"fmt"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli/exitcode"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/clitest"
	"github.com/ticketing-io/ticketing/deploy"
	"github.com/ticketing-io/ticketing/internal/test/released"
)

const (
	upgradeGuide = "docs/operate/upgrade.md"
	withReplace  = " -s -- --replace"
)

// installedHosts returns hosts on which the bundle locks runs. Each node's host has its ID as its name.
func installedHosts(t *testing.T, ids ...string) *hosts {
	t.Helper()
	h := newHosts(t, ids...)
	h.installProgram()
	h.run("ticketing generate init locks --target systemd --host " + strings.Join(ids, " --host "))
	for _, id := range ids {
		h.run("scp /usr/local/bin/ticketing root@" + id + ":/usr/local/bin/ticketing") // cheaper than packing it
		h.run(installLine("locks", id))
	}
	h.await("ticketing apply locks", "up to date")
	return h
}

// installLine returns the command that installs a node of installedHosts, without the program.
func installLine(bundle, id string) string {
	return fmt.Sprintf("ticketing generate installer %s %s --no-program | ssh root@%[2]s sh", bundle, id)
}

// refuses fails the test unless a line exits with 1, prints all parts, and leaves the files of a host as they are.
func (h *hosts) refuses(host, line string, parts ...string) {
	h.t.Helper()
	list := "echo 'find /etc/ticketing* /etc/systemd/system /usr/local/bin -type f ! -name has-served ! -name revoked -printf \"%p %s %C@\\n\"' | ssh root@" + host + " sh"
	before := h.run(list)
	h.exits(1, line, append(parts, "othing was changed")...)
	if after := h.run(list); after != before {
		h.t.Errorf("%s: got the files\n%swant\n%s", line, after, before)
	}
}

// accepts waits until a client of a bundle can run a job.
func (h *hosts) accepts(bundle, client string) {
	h.t.Helper()
	h.await(fmt.Sprintf("ticketing run probe --client-file %s/clients/%s/client.json -- echo works", bundle, client), "works")
}

// rejects waits until the token of a client is refused.
func (h *hosts) rejects(bundle, client string) {
	h.t.Helper()
	h.await(fmt.Sprintf("! ticketing run probe --wait 5s --client-file %s/clients/%s/client.json -- true", bundle, client), "token")
}

func TestRemovedCredentialsStayRevokedAfterALossOfData(t *testing.T) {
	t.Parallel()
	h := newHosts(t, "a")
	h.installProgram()
	h.run(`scp /usr/local/bin/ticketing root@a:/usr/local/bin/ticketing
		ticketing generate init locks --target systemd --host a --admin ops --admin eve; cp -a locks old`)
	h.run(installLine("locks", "a"))
	const asEve = "ticketing jobs --bundle old --cert old/admins/eve/operator.pem --key old/admins/eve/operator-key.pem " +
		"--ca old/admins/eve/cluster-ca.pem"
	h.await(asEve, "")
	h.run(`ticketing generate add-client locks billing; ticketing generate remove-client locks app
		ticketing generate remove-admin locks eve; ticketing apply locks`)

	check := func() {
		t.Helper()
		const status = "ticketing locks list --admin https://a:5280 --ca old/admins/ops/ca.pem --credential-file old/admins/"
		h.await("! "+status+"eve/admin-token", "not accepted")
		h.exits(1, asEve, "withdrawn")
		h.await("! ticketing run probe --try --client-file old/clients/app/client.json -- true", "token")
	}
	h.loseData("a")
	h.await("ticketing waive-grace-period no-lease-is-live --bundle locks", "")
	check()
	h.run(installLine("old", "a"))
	check()
	h.await("ticketing apply locks", "")
	h.accepts("locks", "billing")
	h.exits(0, "ssh root@a cat /etc/systemd/system/ticketing.service.d/revoked.conf", "ReadWritePaths=-/etc/ticketing/revoked")
}

func TestAnInstallerChecksTheServicesVariablesFirst(t *testing.T) {
	t.Parallel()
	h := installedHosts(t, "a")
	install := installLine("locks", "a") + " -s -- --restart"
	pid := h.run("ssh root@a systemctl show --property MainPID --value ticketing")

	h.write("a", "/etc/ticketing/local.env", "CLIENT_TOKENS=hunter2\n")
	h.refuses("a", install, "rename the variable to TICKETING_CLIENT_TOKENS")
	h.exits(0, "ssh root@a systemctl show --property MainPID --value ticketing", pid)
}

func TestAnInstallerFromAnOutdatedCopyRevivesNoToken(t *testing.T) {
	t.Parallel()
	h := installedHosts(t, "a")
	h.run(`ticketing generate add-client locks former --apply; cp -a locks copy
		ticketing generate remove-client locks former --apply; ticketing generate add-client locks billing --apply`)

	const revived = "would become valid: the token of the client former"
	h.refuses("a", installLine("copy", "a")+" -s -- --restart --replace-keys", "the bundle is outdated", revived, "--replace")
	h.run("ticketing generate add-client copy other")
	h.refuses("a", installLine("copy", "a"), "from another copy", revived)
	h.run("ssh root@a systemctl stop ticketing")
	h.refuses("a", installLine("copy", "a"), "from another copy")

	t.Log("the current bundle can be installed again and again")
	h.run(installLine("locks", "a"))
	h.run(installLine("locks", "a"))
	h.accepts("locks", "billing")
	h.rejects("copy", "former")

	t.Log("the current bundle is lost, and the copy takes its place")
	h.exits(exitcode.Refused, "ticketing generate remove-client copy former --apply", "ticketing generate pull copy")
	h.run("ticketing generate remove-client copy former")
	h.exits(0, installLine("copy", "a")+withReplace, "WARNING")
	h.await("ticketing apply copy", "up to date")
	h.accepts("copy", "other")
	h.accepts("locks", "app")
}

func TestAnInstallerEndsARotationOnlyIfApplyCannot(t *testing.T) {
	t.Parallel()
	const ends = "ends the rotation of the client token app"
	const rotate = "rm -rf old; cp -a locks old; ticketing generate rotate-token locks app"
	const finish = "ticketing generate rotate-token locks app --finish"
	h := installedHosts(t, "a", "b", "c")
	installAll := func(parts ...string) {
		t.Helper()
		h.exits(0, installLine("locks", "a"), parts...) // the others may take its credentials first
		h.run(installLine("locks", "b"))
		h.run(installLine("locks", "c"))
	}
	wantRotated := func() {
		t.Helper()
		h.accepts("locks", "app")
		h.rejects("old", "app")
	}

	h.run(rotate + " --apply; " + finish)
	finishJob := h.startJob("TICKETING_CLIENT_FILE=old/clients/app/client.json ticketing")
	for _, id := range []string{"a", "b", "c"} {
		h.refuses(id, installLine("locks", id), ends, "ticketing apply")
	}
	finishJob("a")
	h.run("ticketing apply locks")
	installAll()
	wantRotated()

	t.Log("--replace")
	h.run(rotate + " --apply; " + finish)
	h.exits(0, installLine("locks", "b")+withReplace, ends)
	wantRotated()

	t.Log("the certificates have expired")
	h.run(rotate + " && ticketing apply locks")
	dir := filepath.Join(h.dir, "locks")
	bundle, err := deploy.Load(dir)
	clitest.NoErrors(t, err)
	const lifetime = 1920 * 24 * time.Hour // they must end after the start of their CA
	expired, err := deploy.Renew(bundle, deploy.Options{Now: time.Now().Add(-lifetime - time.Minute)})
	clitest.NoErrors(t, err)
	clitest.NoErrors(t, expired.Bundle.Write(dir))
	installAll()
	h.run("for id in a b c; do ssh root@$id systemctl restart ticketing; done") // a reload rejects such certificates
	h.exits(0, "ticketing generate renew locks; "+finish, "apply can't connect", "--no-program")
	h.exits(0, "! ticketing apply locks", "expired")
	installAll(ends)
	h.await("ticketing status --bundle locks --strict", "healthy voters: 3 of 3")
	wantRotated()

	t.Log("without allow_apply")
	h.run(`printf '[settings.cluster]\nallow_apply = false\n' >> locks/cluster.toml; ticketing generate render locks; ` + rotate)
	installAll()
	h.run(finish)
	installAll(ends)
	wantRotated()
	h.refuses("a", installLine("old", "a"), "the bundle is outdated")
}

func TestAnInstallerWithAnOlderProgramStopsNoNodeAndNoJob(t *testing.T) {
	t.Parallel()
	const watched = "ssh root@web ticketing run report --watch-only --client-file /etc/ticketing-client/app.json -- echo works"
	h := newHosts(t, "a", "web")
	h.installProgram()
	h.run("cp " + released.Program(t, released.Latest) + ` old
		for host in a web; do scp /usr/local/bin/ticketing root@$host:/usr/local/bin/ticketing; done
		ticketing generate init locks --host a --target systemd
		ticketing generate installer locks --client app --no-program | ssh root@web sh`)
	h.run(installLine("locks", "a"))
	h.accepts("locks", "app")

	h.run("ticketing generate installer locks --client app --program old --out client.sh")
	h.run("for host in a web; do ssh root@$host mount -t tmpfs -o noexec none /opt; done")
	for _, shell := range []string{"sh", "TMPDIR=/opt sh"} {
		h.refuses("web", "ssh root@web "+shell+" < client.sh", released.LatestVersion+" is older", "--replace")
	}
	h.refuses("a", "ticketing generate installer locks a --program /bin/true | ssh root@a sh"+withReplace, "is not Ticketing")
	h.run("ssh root@a sh" + withReplace + " < client.sh; ssh root@a systemctl restart ticketing") // the node's program stays
	h.accepts("locks", "app")
	h.exits(0, watched, "works")

	h.exits(0, "ssh root@web sh"+withReplace+" < client.sh; ssh root@web ticketing version", released.LatestVersion)
}

// The script asks only the installed file for its version, so a stand-in is enough.
func TestAnInstallerReplacesATooOldProgramOnlyOnAStoppedNode(t *testing.T) {
	t.Parallel()
	const install, check = "ssh root@a sh < install.sh", "ssh root@a sh -s -- --restart --check < install.sh"
	h := newHosts(t, "a")
	h.installProgram()
	h.run("cp " + released.Program(t, released.Latest) + ` old
		./old generate init locks --host a --target systemd # its own script would check too little
		ticketing generate installer locks a --program /usr/local/bin/ticketing --out install.sh`)
	h.run(install)
	h.accepts("locks", "app")
	pretend := func(version, level string) {
		h.write("a", "/usr/local/bin/old", "#!/bin/sh\necho 'ticketing  "+version+"'\n")
		h.run(on("a", "cd /usr/local/bin; chmod +x old; mv old ticketing; echo "+level+" > /var/lib/ticketing/.level"))
	}

	pretend("0.12.0", "7") // it waits for a member
	h.run(check)
	pretend("0.11.0", "11")
	h.run(check)
	pretend("0.11.0", "10")
	h.refuses("a", install, "not finished its upgrade to 0.11.0", "no upgrade in progress", "stop all nodes")
	h.run(on("a", "rm /var/lib/ticketing/.granted; echo 1 > /var/lib/ticketing/.level")) // it has never served
	h.run(check)
	pretend("0.10.0", "11")
	h.refuses("a", install, "runs Ticketing 0.10.0", "to 0.11.0 first", "stop all nodes")
	h.run("ssh root@a systemctl stop ticketing; " + install)
	h.accepts("locks", "app")
}

// Follows docs/operate/upgrade.md from the latest release, back, and forward again. A lock stays held.
func TestTheUpgradeAndTheRollbackOfTheManual(t *testing.T) {
	t.Parallel()
	for _, allowApply := range []bool{true, false} {
		t.Run(fmt.Sprint("allow_apply=", allowApply), func(t *testing.T) {
			t.Parallel()
			upgradeAndRollBack(t, allowApply)
		})
	}
}

func upgradeAndRollBack(t *testing.T, allowApply bool) {
	const host, server = "a.example.com", "ssh root@a.example.com "
	const rollBack = "ticketing generate installer locks a --program OLD | " + server + "sh"
	const asApp = " --client-file locks/clients/app/client.json"
	h := newHosts(t, host)
	h.installProgram()
	withoutProgram := func(program, bundle string) string {
		return program + " generate installer " + bundle + " a --no-program | " + server + "sh"
	}
	keys := 0
	follow := func(heading, version string) {
		t.Helper()
		keys++
		h.run(fmt.Sprint("rm -f monday.snapshot; ticketing acquire --lease 250s held", keys, asApp))
		for _, command := range commandsOf(clitest.Document(t, upgradeGuide), heading+"\n") {
			h.await(command, "")
		}
		h.await("ticketing status --bundle locks --json", `"version":"`+version)
		h.await(fmt.Sprint("ticketing holder --json held", keys, asApp), `"token"`)
		h.rejects("outdated", "gone")
	}
	deliver := withoutProgram("./OLD", "locks")
	if allowApply {
		deliver = "./OLD apply locks"
	}
	h.run("cp " + released.Program(t, released.Latest) + ` OLD; scp OLD root@a.example.com:/usr/local/bin/ticketing
		./OLD generate init locks --host a.example.com --target systemd --client app --client gone`)
	h.run(fmt.Sprintf(`printf '[settings.cluster]\nallow_apply = %v\n' >> locks/cluster.toml; ./OLD generate render locks`, allowApply))
	h.run(withoutProgram("./OLD", "locks"))
	h.accepts("locks", "gone")
	h.run("cp -a locks outdated; ./OLD generate remove-client locks gone; " + deliver)

	h.refuses(host, withoutProgram("ticketing", "outdated"), "the bundle is outdated")
	h.run(withoutProgram("ticketing", "locks"))

	follow("# Upgrade", clitest.ProgramVersion(t))
	h.refuses(host, withoutProgram("./OLD", "outdated"), "the bundle is outdated")
	follow("## Roll back", released.LatestVersion)
	follow("# Upgrade", clitest.ProgramVersion(t))

	t.Log("a client shares the node's program")
	h.run("ticketing generate installer locks --client app --no-program | " + server + "sh")
	h.refuses(host, rollBack, "which the client /etc/ticketing-client/app.json uses too")
}
