//go:build e2e && crons

package crontabcmd

import (
	"cmp"
	"fmt"
	"os"
	"os/exec"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli/exitcode"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/clitest"
	"github.com/ticketing-io/ticketing/internal/test/need"
	"github.com/ticketing-io/ticketing/internal/test/testcluster"
	"github.com/ticketing-io/ticketing/internal/test/testcron"
	"github.com/ticketing-io/ticketing/internal/test/testenv"
)

// These tests need programs that CI lacks. make crons-test runs them.

func cronieProgram(t *testing.T) string { return need.Tool(t, cmp.Or(os.Getenv("CRONIE"), "crond")) }

// tick starts a daemon in the last second of a minute, and moves its clock on by a minute.
func (h *cronHome) tick(setup string, daemon ...string) {
	start := time.Date(2026, 3, 1, 12, 0, 58, 0, time.UTC)
	cron := testcron.Start(h.t, testcron.Options{Daemon: daemon, Zone: "UTC", Now: start, Setup: setup})
	cron.SetClock(start.Add(time.Minute))
}

func cronie(h *cronHome, file string) {
	const pam = "; for name in crond cronie; do cp /etc/pam.d/cron /etc/pam.d/$name; done"
	h.tick(installForRoot(file)+pam, cronieProgram(h.t), "-n", "-m", "off")
}

// supercronic has the real clock, so its lines get a second of their own.
func supercronic(h *cronHome, file string) {
	h.retime(file, time.Now().UTC().Add(5*time.Second).Format("5 4 15 * * * * "))
	cmd := exec.Command(need.Tool(h.t, "supercronic"), "-quiet", file)
	cmd.Env = []string{"PATH=/usr/bin:/bin", "TZ=UTC"}
	testcluster.Run(h.t, cmd)
}

func TestOthersCronieKeepsTheMeaning(t *testing.T) { compareMeanings(t, cronie, "$(date +%F)") }

func TestOthersSupercronicKeepsTheMeaning(t *testing.T) {
	// Without SHELL, the lines for bash can't be read.
	compareMeanings(t, supercronic, "%it's", "cat%for", "SHELL=/", "$'a", "<<<", "list=(", "|&")
}

func TestOthersCronieRunsItsOwnForms(t *testing.T) {
	h, s := newCronHome(t), clitest.StartServer(t, "--data-dir", t.TempDir())
	plain := h.write("plain", h.variables()+"MAILTO=\n* * * * * -n touch ran\nRANDOM_DELAY=30\n@daily ls\n")
	h.sh(`unshare --mount sh -ec 'mount --bind "$0" /usr/sbin/cron
bin/ticketing crontab wrap "$1" --user root --addr "$2" >wrapped
bin/ticketing crontab check wrapped --user root' "$0" "$1" "$2"`, cronieProgram(t), plain, s.Addr)
	wrapped := clitest.ReadFile(t, h.dir+"/wrapped")
	if strings.Count(wrapped, " --watch-only ") != 2 || !strings.Contains(wrapped, "--late-after 35m") {
		t.Fatalf("got %s", wrapped)
	}
	cronie(h, h.dir+"/wrapped")
	testenv.Await(t, "the job's success", func() bool {
		return h.has("ran") && strings.Contains(clitest.Run(t, s.OperatorEnv(), "jobs").Stdout, "succeeded")
	})
}

func TestOthersBusyBoxIgnoresTheVariablesThatCheckNames(t *testing.T) {
	h := newCronHome(t)
	text := fmt.Sprintf("A=set\nSHELL=/bin/dash\n* * * * * echo \"$A $SHELL\" >%s/out#cut\n", h.dir)
	busyBox(h, h.write("crontab", text))
	h.sh(`unshare --mount sh -ec 'mount --bind "$0" /usr/sbin/cron
PATH=/usr/bin bin/ticketing crontab check crontab --user root >said' "$0"`, need.Tool(t, "busybox"))
	said := clitest.ReadFile(t, h.dir+"/said")
	if strings.Count(said, "ignores the variable") != 1 || !strings.Contains(said, "variable A") {
		t.Errorf("check says: %s", said)
	}
	testenv.AwaitNoError(t, 2*time.Minute, func() error {
		out, _ := os.ReadFile(h.dir + "/out")
		if string(out) != " /bin/dash\n" {
			return fmt.Errorf("the job has written %q", out)
		}
		return nil
	})
}

// onMachine runs a script on a machine with a name and crontabs of its own.
const onMachine = `mkdir -p "spool.$0" "$PWD/tmp/$0"; exec unshare --mount --uts sh -ec 'hostname "$0"
mount --bind "spool.$0" /var/spool/cron/crontabs
export HOME="$PWD/tmp/$0" LC_ALL=C.UTF-8; eval "$1"' "$0" "$1"`

func TestOthersAnsibleGivesEachMachineItsOwnKey(t *testing.T) {
	ansible := need.Tool(t, "ansible-playbook")
	h, s := newCronHome(t), clitest.StartServer(t, "--data-dir", t.TempDir())
	machines := []string{"web1", "web2"}
	apply := func(job string) {
		h.write("play.yml", "- hosts: localhost\n  gather_facts: false\n  tasks:\n  - cron:\n      name: invoices\n      "+job+"\n")
		for _, name := range machines {
			h.sh(onMachine, name, ansible+" play.yml </dev/null >log 2>&1 || { cat log; exit 1; }")
		}
	}
	template := func(flags string) string {
		h.sh(onMachine, "web1", "crontab -l | bin/ticketing crontab wrap --addr "+s.Addr+flags+" >/dev/null 2>notes")
		return regexp.MustCompile(`job: .*`).FindString(clitest.ReadFile(t, h.dir+"/notes"))
	}
	runEach := func() {
		for _, name := range machines {
			h.sh(onMachine, name, "crontab -l | bin/ticketing crontab check --declare")
			h.runManagedLine(name)
		}
	}

	apply(fmt.Sprintf(`job: !unsafe cd %s && echo '{{ it }}' "it's" >>ran`, h.dir))
	apply(template(""))
	runEach()
	list := clitest.Run(t, s.OperatorEnv(), "jobs")
	for _, name := range machines {
		key := regexp.MustCompile(`cd-\w{8}@` + name).FindString(list.Stdout)
		record := clitest.Run(t, s.OperatorEnv(), "jobs", key)
		if record.Code != exitcode.OK || key == "" || !strings.Contains(record.Stdout, "succeeded") {
			t.Errorf("%s: %v\n%v", name, list, record)
		}
	}
	const once = "{{ it }} it's\n"
	if template("") != "" || clitest.ReadFile(t, h.dir+"/ran") != once+once {
		t.Errorf("got the notes %s and the runs %q", clitest.ReadFile(t, h.dir+"/notes"), clitest.ReadFile(t, h.dir+"/ran"))
	}

	apply(template(" --lock 2"))
	locked := clitest.ReadFile(t, h.dir+"/spool.web1/root")
	_, line, _ := strings.Cut(locked, "#Ansible")
	if strings.Contains(line, "--watch-only") || strings.Contains(line, "@") ||
		!strings.HasSuffix(clitest.ReadFile(t, h.dir+"/spool.web2/root"), line) {
		t.Errorf("the machines don't share a lock: %s", locked)
	}
}

// runManagedLine runs the line that Ansible has written on a machine, as cron would.
func (h *cronHome) runManagedLine(machine string) {
	h.sh(onMachine, machine, `sh -c "$(crontab -l | grep -v '^#' | cut -d ' ' -f 6-)"`)
}
