//go:build dist

package main

import (
	"encoding/json"
	"fmt"
	"os"
	"regexp"
	"runtime"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/ticketing-io/ticketing/internal/test/testenv"
	"github.com/ticketing-io/ticketing/telemetry/jobs"
)

const (
	cronGuide      = "jobs/crontab.md"
	uninstallGuide = "operate/uninstall.md"
	moveGuide      = "operate/move-a-cluster.md"

	home          = "/mnt" // of the shell that enters the commands
	useClientFile = "export TICKETING_CLIENT_FILE=/etc/ticketing-client/app.json"
	useTrial      = "export TICKETING_CLIENT_FILE=/etc/ticketing/local-client.json"
	mainPID       = "systemctl show --property MainPID --value ticketing"
	installNode   = "ticketing generate installer locks a | sh"
)

// commandLine matches an indented line of the manual, unless it has the columns of an output.
var commandLine = regexp.MustCompile(`(?m)^ {4,}(\S+(?: \S+)*)$`)

// printed returns the commands of a section of the manual.
func printed(t *testing.T, page, heading string) (commands []string) {
	t.Helper()
	text, err := os.ReadFile("../../docs/" + page)
	_, section, _ := strings.Cut(string(text), "# "+heading+"\n")
	section, _, _ = strings.Cut(section, "\n#")
	for _, match := range commandLine.FindAllStringSubmatch(section, -1) {
		commands = append(commands, strings.ReplaceAll(match[1], "amd64", runtime.GOARCH))
	}
	if len(commands) == 0 {
		t.Fatalf("no commands below %q in %s: %v", heading, page, err)
	}
	return commands
}

// tryLocks returns the commands with which Getting started acquires locks, for the installed program.
func tryLocks(t *testing.T) (commands []string) {
	t.Helper()
	for _, heading := range []string{"Acquire your first lock", "Hold a lock across several commands"} {
		for _, command := range printed(t, "start/getting-started.md", heading) {
			commands = append(commands, strings.ReplaceAll(command, "bin/ticketing", "ticketing"))
		}
	}
	return commands
}

// enter runs lines in a login shell of root. A pipe fails if any part does.
func (m *machine) enter(lines ...string) string {
	m.t.Helper()
	return m.run("cat > /run/lines <<'END'\n" + strings.Join(lines, "\n") + "\nEND\nexport USER=root HOME=" + home + "; cd; bash -le -o pipefail /run/lines")
}

func (m *machine) follow(page, heading string) string {
	m.t.Helper()
	return m.enter(printed(m.t, page, heading)...)
}

// shows checks that a line succeeds in a login shell and prints a text.
func (m *machine) shows(line, want string) {
	m.t.Helper()
	if out := m.enter(line); !strings.Contains(out, want) {
		m.t.Errorf("%s: want %q, got\n%s", line, want, out)
	}
}

func (m *machine) await(line string) {
	m.t.Helper()
	m.enter(fmt.Sprintf("until %[1]s; do [ $SECONDS -lt %.0[2]f ]; sleep 1; done", line, timeout.Seconds()))
}

// bootOnly starts a machine that has all host names of the manual, and both packages in home.
func bootOnly(t *testing.T, name, addr string) *machine {
	m := boot(t, name, addr)
	tool(t, "cp", built(t, "_"+runtime.GOARCH+".deb"), built(t, "."+rpmArch[runtime.GOARCH]+".rpm"), m.root+home)
	m.enter("echo "+addr+" "+name+" {locks,hooks,a}.example.com >> /etc/hosts",
		`printf '#!/bin/sh\nshift; exec sh -c "$*"' > /usr/bin/ssh; chmod +x /usr/bin/ssh`,
		`echo 'APT::Get::Assume-Yes "true";' > /etc/apt/apt.conf.d/yes`)
	return m
}

// acquire acquires a key for the longest lease, and returns its fencing token. The lines run first.
func (m *machine) acquire(key string, lines ...string) uint64 {
	m.t.Helper()
	m.enter(append(lines, "ticketing acquire --lease 250s --wait 1m "+key+" > "+key+".token")...)
	token, err := strconv.ParseUint(strings.TrimSpace(m.enter("cat "+key+".token")), 10, 64)
	if err != nil {
		m.t.Fatal(err)
	}
	return token
}

// wantHeld checks that the node is healthy, and that only the holder of the key "held" can use it.
func (m *machine) wantHeld() {
	m.t.Helper()
	m.await("ticketing status")
	m.shows("ticketing status", "healthy")
	m.enter(useClientFile, "ticketing renew held $(cat held.token) --lease 250s", "! ticketing acquire held --lease 30s --try")
}

// lastSuccess describes that of the job which runs each minute. It is empty before the first.
func (m *machine) lastSuccess() string {
	m.t.Helper()
	var list jobs.List
	if err := json.Unmarshal([]byte(m.enter("ticketing jobs --json")), &list); err != nil {
		m.t.Fatal(err)
	}
	for _, j := range list.Rows {
		if strings.HasPrefix(j.Key, "true-") && j.LastSuccess != nil {
			text, _ := json.Marshal(j.LastSuccess) // it came from JSON
			return string(text)
		}
	}
	return ""
}

func (m *machine) awaitRecordedRun() {
	m.t.Helper()
	before := m.lastSuccess()
	testenv.AwaitWithin(m.t, timeout, "a recorded run", func() bool {
		time.Sleep(time.Second)
		return m.lastSuccess() != before
	})
}

func TestCronTutorialOnOneMachineAndUninstall(t *testing.T) {
	m := bootOnly(t, "only", "10.78.0.41")
	m.enter(`ln -s /bin/true /opt/backup.sh; printf '0 2 * * * /opt/backup.sh\n* * * * * /bin/true\n' | crontab -`)
	m.follow(cronGuide, "Watch your crontab")
	m.follow(cronGuide, "See why a job failed")
	m.enter(append([]string{useTrial}, tryLocks(t)...)...)
	for _, heading := range []string{"Get a message when a job fails", "Find out when the server is dead"} {
		commands := printed(t, cronGuide, heading)
		m.enter(commands[:len(commands)-1]...) // without the test message, for which this machine has no receiver
	}
	m.await("ticketing status | grep 'default (slack).*heartbeat'")
	m.enter(useTrial, "ticketing run report --once-per 24h -- true")
	first := m.acquire("held", useTrial)

	t.Log("the node takes over")
	m.enter("systemctl stop cron") // a run before its entry has moved would leave a sender that waits for the trial
	m.enter("sed -i '/^webhook[.]/d' /etc/ticketing/ticketing.toml")
	t.Log(m.follow(cronGuide, "Install the server and connect the hosts"))
	t.Log(m.follow(cronGuide, "Lock the backup"))
	m.enter("systemctl start cron")
	m.wantHeld()
	m.shows("ticketing jobs", "report")
	if next := m.acquire("next", useClientFile); next <= first {
		t.Errorf("got the token %d after %d", next, first)
	}
	m.enter(append([]string{useClientFile}, tryLocks(t)...)...)

	t.Log("the package is upgraded and purged")
	pid := m.run(mainPID)
	m.enter("dpkg --install *.deb")
	m.follow(uninstallGuide, "Remove the package from a node")
	m.wantUntouched(pid)
	m.awaitRecordedRun()
	m.wantHeld()

	t.Log("the data moves")
	m.enter("ticketing generate add-client locks billing --apply",
		`sed -i '/^ *data_dir/d; /^hosts/a data_dir = "/srv/locks"' locks/cluster.toml; ticketing generate render locks`,
		"systemctl stop ticketing; mkdir /srv/locks; cp -a /var/lib/ticketing/* /srv/locks")
	m.shows("! "+installNode, "with its hidden files")
	m.enter("rm -r /srv/locks; systemctl start ticketing")
	m.follow(moveGuide, "Move a data directory")
	m.wantHeld()

	t.Log("everything goes")
	m.enter("systemctl start ticketing-backup")
	m.enter("ticketing crontab unwrap --line backup.sh")
	m.follow(uninstallGuide, "Uninstall a client")
	node := strings.Join(printed(t, uninstallGuide, "Uninstall a node"), "\n")
	m.enter(strings.ReplaceAll(node, "/var/lib/ticketing ", "/srv/locks "))
	m.follow(uninstallGuide, "Uninstall the program")
	left := m.enter(`find /etc /usr /srv /var/lib/ticketing* ! -type d \( -path '*ticketing*' -o -path '/srv/*' \) ! -name .granted`,
		"pgrep -a ticketing || crontab -l | grep ticketing || true")
	if left != "" {
		t.Errorf("left after the uninstallation:\n%s", left)
	}
}

// wantUntouched checks that the node still has its process, and that it would also start after a reboot.
func (m *machine) wantUntouched(pid string) {
	m.t.Helper()
	m.says(mainPID, pid)
	m.enter("test ! -e /usr/bin/ticketing", "systemctl is-enabled ticketing", "systemctl is-active ticketing-backup.timer", "systemctl restart ticketing")
	m.wantHeld()
}

func TestNodeOutlivesTheRPMAndRunsTheProgramOfItsInstaller(t *testing.T) {
	m := bootOnly(t, "erased", "10.78.0.42")
	m.acquire("held", "rpm --upgrade --nodeps *.rpm", "systemctl enable --now ticketing", useTrial,
		"echo '@daily /bin/true' | ticketing crontab wrap | crontab -")
	m.enter("ticketing generate init locks --host a.example.com --target systemd --data-dir /srv/locks",
		installNode, "ticketing generate installer locks --client app | sh")
	pid := m.run(mainPID)
	m.shows("rpm --erase ticketing", "will no longer run")
	m.wantUntouched(pid)

	const install, restart = "ticketing generate installer locks a --program other | sh", " -s -- --restart"
	m.enter("cp /usr/local/bin/ticketing /opt/first; cp /opt/first other; echo >> other")
	m.shows(install, "A restart is due")
	m.enter(install+restart, "cmp other /proc/$("+mainPID+")/exe")

	m.enter("sed -i s,/usr/local/bin/ticketing,/opt/first, /etc/systemd/system/ticketing.service",
		"systemctl daemon-reload; systemctl restart ticketing")
	m.shows("! "+install+restart, "Correct ExecStart")
}

func TestPackagedNodeTakesOverAndMovesItsData(t *testing.T) {
	m := bootOnly(t, "moved", "10.78.0.43")
	m.acquire("held", "dpkg --install *.deb", "systemctl enable --now ticketing", useTrial)
	m.enter("ticketing generate init locks --host a.example.com --target deb",
		"ticketing generate installer locks a --program *.deb | sh", "ticketing generate installer locks --client app | sh")
	m.wantHeld()
	m.follow(moveGuide, "Move the data of a package")
	m.wantHeld()

	m.enter("dpkg --purge ticketing", "! pgrep ticketing")
	m.enter("dpkg --install *.deb", installNode)
	m.wantHeld()
}

// The trial's lock gets no second holder, and the cluster reports no loss.
func TestLargerClusterSetsTheTrialAside(t *testing.T) {
	a, b := bootOnly(t, "aside-a", "10.78.0.44"), bootOnly(t, "aside-b", "10.78.0.45")
	a.acquire("held", "dpkg --install *.deb", "systemctl enable --now ticketing", useTrial)
	a.enter("ticketing generate init locks --host 10.78.0.44 --host 10.78.0.45 --target deb", installNode,
		"ls /var/lib/ticketing-trial.*/node.json")
	tool(t, "cp", "-a", a.root+home+"/locks/nodes/b", b.root+home)
	b.enter("dpkg --install *.deb", "b/install.sh --start")

	a.await("(ticketing status || true) | tee status | grep 'grace period'")
	a.enter("! grep -w lost status")
	a.shows("! ticketing acquire held --lease 30s --try --client-file locks/clients/app/client.json", "Nothing was acquired")
}
