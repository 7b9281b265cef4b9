//go:build e2e

package deploycmd

import (
	"strings"
	"testing"

	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli/exitcode"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/clitest"
	"github.com/ticketing-io/ticketing/deploy"
	"github.com/ticketing-io/ticketing/internal/test/need"
)

// packageHost is the host that gets the package.
const packageHost = "web1.example.com"

// on returns a line that runs a script as root on a host.
func on(host, script string) string {
	return "ssh root@" + host + " bash -e -o pipefail <<'END'\n" + script + "\nEND"
}

// as returns a script that runs a command as another user.
func as(user, command string) string {
	return "setpriv --reuid " + user + " --regid nogroup --clear-groups env HOME=/opt/" + user + " " + command
}

// unpack gives a host the package's files. /usr is read-only there, so they are below /opt/package and /usr/local.
func unpack(h *hosts, host string) {
	h.t.Helper()
	service, sysusers, err := deploy.PackagedService()
	clitest.NoErrors(h.t, err)
	unit := strings.ReplaceAll(string(service), "/usr/bin/", "/usr/local/bin/")
	for file, text := range map[string]string{
		"/etc/systemd/system/ticketing.service":           unit,
		"/etc/sysusers.d/ticketing.conf":                  string(sysusers),
		"/opt/package/usr/share/ticketing/ticketing.toml": clitest.Document(h.t, "deploy/packaging/ticketing.toml"),
		"/opt/package/postinstall":                        clitest.Document(h.t, "deploy/packaging/scripts/postinstall.sh"),
	} {
		h.write(host, file, text)
	}
	h.run("scp /usr/local/bin/ticketing root@" + host + ":/usr/local/bin/ticketing")
	h.run(on(host, "chmod -R a+rX /opt/package /usr/local/bin\n"+
		"ln -s /etc /var /opt/package; ln -s /usr/local/bin /opt/package/usr"))
}

// configure is the package's own script for a first installation. An upgrade adds the previous version.
const configure = "DPKG_ROOT=/opt/package sh /opt/package/postinstall configure"

// startPackagedServer installs the package on a host, and starts its server.
func startPackagedServer(h *hosts, host string) {
	h.t.Helper()
	unpack(h, host)
	h.run(on(host, configure+"; systemctl enable --now ticketing"))
}

func TestAfterInstallingThePackageNobodyCannotMakeRootsBackupSkip(t *testing.T) {
	t.Parallel()
	need.Tool(t, "curl")
	h := newHosts(t, packageHost)
	h.installProgram()
	startPackagedServer(h, packageHost)
	const (
		backup   = "ticketing run backup --once-per week "
		withFile = "--client-file /etc/ticketing/local-client.json "
		howTo    = "/etc/ticketing/local-client.json ~/ticketing.json"
	)

	h.exits(exitcode.RunError, on(packageHost, as("nobody", backup+"-- true")), "requires a client token", howTo)
	h.exits(exitcode.RunError, on(packageHost, as("nobody", backup+withFile+"-- true")), "permission denied", howTo)
	h.exits(0, on(packageHost, as("nobody", `curl -s --json '{"key": "backup"}' http://127.0.0.1:5227/v1/acquire`)),
		"unauthorized", "root can copy /etc/ticketing/local-client.json")
	// Nothing searches for the file.
	h.exits(exitcode.RunError, on(packageHost, backup+"-- true"), "requires a client token")
	h.exits(0, on(packageHost, backup+withFile+"-- echo saved"), "saved")

	h.exits(0, on(packageHost, "cp -a /etc/ticketing /opt/before; "+
		configure+" 0.11.0; diff -r /etc/ticketing /opt/before"))
}

// A watched run gives the server less than a second to answer.
func TestTimingAWatchedRunWithoutATokenNamesThePackagesClientFile(t *testing.T) {
	t.Parallel()
	h := newHosts(t, packageHost)
	h.installProgram()
	startPackagedServer(h, packageHost)

	watched := as("nobody", "ticketing run backup --once-per week --watch-only -- echo ran")
	h.exits(0, on(packageHost, watched), "ran\n", "root can copy /etc/ticketing/local-client.json")
}

// The user alice types the tutorial's first commands, and later moves her jobs to a node that replaces that server.
func TestCronTutorialWorksForAUserWhoIsNotRoot(t *testing.T) {
	t.Parallel()
	need.Tool(t, "crontab")
	h := newHosts(t, packageHost)
	h.installProgram()
	startPackagedServer(h, packageHost)
	h.run(on(packageHost, `useradd --create-home --base-dir /opt alice; chgrp crontab /var/spool/cron/crontabs
		echo '@daily /bin/echo saved' | crontab -u alice -`))
	asAlice := func(command string) string { return on(packageHost, as("alice", "sh -c '"+command+"'")) }
	const (
		wrap     = "ticketing crontab wrap --install"
		runFirst = `eval "$(crontab -l | sed -n 1s/@daily//p)"`
		changed  = "The crontab was not changed"
	)

	h.exits(exitcode.Error, asAlice(wrap), "requires a client token", "sudo install", changed)
	h.exits(exitcode.Usage, asAlice(wrap+" --client-file /etc/ticketing/local-client.json"), "sudo install", changed)
	h.exits(exitcode.Error, on(packageHost, wrap+" --user alice --client-file /etc/ticketing/local-client.json"),
		"the user alice may not read", "~alice/ticketing.json", changed)

	guide := clitest.Document(t, "docs/jobs/crontab.md")
	section, _, _ := strings.Cut(clitest.SectionOf(guide, "## Watch your crontab\n"), "    JOB ")
	for _, command := range printedCommands(t, section)[2:] { // after those that install and start the server
		if strings.HasPrefix(command, "sudo ") {
			h.run(on(packageHost, "USER=alice HOME=/opt/alice\n"+command))
		} else {
			h.run(asAlice(command))
		}
	}
	h.exits(0, asAlice(runFirst), "saved")
	h.await(on(packageHost, "ticketing jobs"), "succeeded")
	h.exits(0, asAlice(`(crontab -l; echo @hourly /bin/sync) | crontab -; `+wrap), "declared 2 jobs")

	h.run("ticketing generate init locks --host " + packageHost + " --target systemd")
	h.exits(0, "ticketing generate installer locks a --no-program | ssh root@"+packageHost+" sh",
		"takes over", "Node a is running")
	h.run("ticketing generate installer locks --client app --user alice --no-program | ssh root@" + packageHost + " sh")
	h.exits(0, on(packageHost, "test ! -e /etc/ticketing/local-client.json; test ! -e /etc/ticketing/local-tokens"))
	h.exits(0, asAlice(wrap+" --lock echo --client-file /etc/ticketing-client/app.json"), "declared 2 jobs")
	h.exits(1, asAlice("crontab -l | grep ticketing.json"))
}

// The host has an open trial server from an earlier version, and the client file of a cluster that has granted the key.
func TestForgettingTheClientFileUnderSudoDoesNotLeadToTheTrial(t *testing.T) {
	t.Parallel()
	const (
		file    = "/etc/ticketing-client/app.json"
		open    = "data_dir = \"/var/lib/ticketing\"\n"
		sudo    = "export TICKETING_CLIENT_FILE=" + file + "; env -i PATH=$PATH "
		entries = "@daily root /usr/local/bin/ticketing run nightly --schedule @daily -- true\n" +
			"@daily root /usr/local/bin/ticketing run named --schedule @daily --client-file " + file + " -- true\n"
	)
	h := newHosts(t, guideServer, packageHost)
	h.installProgram()
	h.run("ticketing generate init locks --host " + guideServer + " --target systemd")
	h.run("ticketing generate installer locks a | ssh root@" + guideServer + " sh")
	h.write(packageHost, "/etc/ticketing/ticketing.toml", open)
	h.write(packageHost, "/etc/cron.d/jobs", entries)
	unpack(h, packageHost)
	h.run("ticketing generate installer locks --client app --no-program | ssh root@" + packageHost + " sh")

	said := h.run(on(packageHost, configure+" 0.10.0; systemctl enable --now ticketing"))
	choices := []string{"--client-file " + file, "--addr 127.0.0.1:5225"}
	wantParts(t, said, append(choices, "/etc/cron.d/jobs", "line 1: the entry names no server")...)
	if strings.Contains(said, "line 2") || h.run(on(packageHost, "cat /etc/ticketing/ticketing.toml")) != open {
		t.Errorf("the upgrade has listed too much, or has changed the settings:\n%s", said)
	}

	h.run("ticketing acquire backup --lease 250s --wait 60s --client-file locks/clients/app/client.json")
	h.exits(exitcode.RunError, on(packageHost, sudo+"ticketing run backup -- true"), choices...)
	h.exits(exitcode.RunError, on(packageHost, as("nobody", "ticketing run backup -- true")), choices...)
	h.exits(exitcode.Usage, on(packageHost, sudo+"ticketing acquire backup --lease 1s"), choices...)
	h.exits(7, on(packageHost, sudo+"ticketing run backup --watch-only -- sh -c 'exit 7'"), choices...)
	h.exits(0, on(packageHost, "ticketing run backup --addr 127.0.0.1:5225 -- ticketing run inner -- echo trial"), "trial")

	const nested = "cd /etc/ticketing-client; ticketing run outer --client-file app.json -- env -C / "
	h.exits(exitcode.RunHeld, on(packageHost, nested+"ticketing run backup --try -- true"))
	h.exits(1, on(packageHost, nested+`env | grep -F "$(sed -n 's/.*"token": "\(.*\)".*/\1/p' app.json)"`))

	h.exits(exitcode.Error, on(packageHost, "echo '@daily /bin/true' | ticketing crontab wrap --lock 1"), choices...)
	h.run(on(packageHost, "ticketing crontab wrap --install /etc/cron.d/jobs --client-file "+file))
	h.exits(0, on(packageHost, "ticketing crontab check /etc/cron.d/jobs"), "0 problems")
}
