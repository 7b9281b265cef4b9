//go:build e2e

package schedule

import (
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/ticketing-io/ticketing/internal/test/need"
	"github.com/ticketing-io/ticketing/internal/test/testenv"
)

func TestTicksAgreeWithDebiansCronAcrossBothChanges(t *testing.T) {
	schedules := []string{
		"@daily", "@hourly", "30 23 * * *", "15 0 * * *", "45 1 * * *", "0 2 * * *", "15 2 * * *", "59 2 * * *", "0 3 * * *", "10,40 2,3 * * *",
		"20 0-23 * * *", "20 * * * *", "*/20 2 * * *", "10 */2 * * *", "50 1,* * * *", "30 2 * * sun", "30 2 * * mon",
		"40 * * * *", "*/30 0 * * *", "*/30 3 * * *",
	}
	for _, c := range []struct{ zone, change string }{
		{"Europe/Berlin", "2027-03-28T01:00:00Z"},
		{"Europe/Berlin", "2027-10-31T01:00:00Z"},
		{"America/Santiago", "2027-04-04T03:00:00Z"},
		{"America/Santiago", "2027-09-05T04:00:00Z"},
		{"Australia/Lord_Howe", "2027-04-03T15:00:00Z"},
		{"Australia/Lord_Howe", "2027-10-02T15:30:00Z"},
		{"Pacific/Chatham", "2027-04-03T14:00:00Z"},
	} {
		t.Run(c.zone+" "+c.change, func(t *testing.T) {
			t.Parallel()
			zone, change := mustParse(t, "@daily", c.zone).Zone(), instant(t, c.change)
			if offsetAt(change.Add(-time.Second), zone) == offsetAt(change, zone) {
				t.Fatal("the local time doesn't change then")
			}
			compareWithCron(t, schedules, c.zone, change.Add(-65*time.Minute), time.Minute, 135)
		})
	}
}

// Cron takes a step of a day for a corrected clock, and starts only the jobs of the new minute.
func TestDaysAgreeWithDebiansCron(t *testing.T) {
	schedules := []string{"@weekly", "@monthly", "@yearly", "@annually", "@midnight"}
	for _, days := range []string{
		"13 * fri", "*/2 * fri", "1-31/2 * fri", "1-7 * */7", "1,* * fri", "*,1 * fri", "13 * 1,*", "1-31 * mon", "31 * *", "* * 7", "* * 6-7",
		"* * */2", "* * MON-Fri/2", "* feb,Mar *", "* */2 1", "*/40 * *", "5-5/2 * *", "1 * fri-mon", "20-10,5 * *", "* * sat-sun,3", "9-1 * 2",
	} {
		schedules = append(schedules, "0 0 "+days)
	}
	compareWithCron(t, schedules, "UTC", instant(t, "2026-12-30T00:00:00Z"), day, 64)
}

// compareWithCron moves the clock of a real cron in steps. After each, it must have started the jobs that have a tick.
func compareWithCron(t *testing.T, texts []string, zone string, now time.Time, step time.Duration, steps int) {
	daemon := startCron(t, texts, zone, now)
	for range steps {
		now = now.Add(step)
		var want []string
		for _, text := range texts {
			if mustParse(t, text, zone).Latest(now).Equal(now) {
				want = append(want, text)
			}
		}
		got := daemon.jobsAt(now)
		if !slices.Equal(got, want) {
			t.Errorf("at %v, cron started %q, but the ticks are those of %q", now, got, want)
		}
	}
}

// cronDaemon is Debian's cron with a clock that stands still between the test's steps, so load can't change the result.
type cronDaemon struct {
	t       *testing.T
	dir     string
	process *os.Process
	texts   []string
}

// isolate hides the machine's crontabs, process ID file and PAM rules. It runs in a new mount namespace.
const isolate = `set -e
for dir in /run /dev/shm /var/spool/cron /etc/cron.d /etc/pam.d; do mount -t tmpfs -o mode=755 none $dir; done
mkdir -m 1730 /var/spool/cron/crontabs
mount --bind crontab /etc/crontab
printf '%s required pam_permit.so\n' auth account session >/etc/pam.d/cron
LD_PRELOAD=$1 exec "$0" -f -L 0`

func startCron(t *testing.T, texts []string, zone string, now time.Time) *cronDaemon {
	program, unshare := need.Tool(t, "/usr/sbin/cron"), need.Tool(t, "unshare")
	libraries, _ := filepath.Glob("/usr/lib/*/faketime/libfaketime.so.1")
	if len(libraries) == 0 {
		need.Missing(t, "libfaketime")
	}
	if os.Geteuid() != 0 || exec.Command(unshare, "--mount", "--net", "true").Run() != nil {
		t.Skip("needs root, and mount namespaces")
	}

	d := &cronDaemon{t: t, dir: t.TempDir(), texts: texts}
	crontab := "MAILTO=\"\"\n"
	for i, text := range texts {
		crontab += fmt.Sprintf("%s root echo %d >>'%s/started'\n", text, i, d.dir)
	}
	crontab += fmt.Sprintf("* * * * * root echo awake >>'%s/started'\n", d.dir)
	d.write("crontab", crontab)
	d.setClock(now)

	cmd := exec.Command(unshare, "--mount", "--net", "--propagation", "private", "sh", "-c", isolate, program, libraries[0])
	cmd.Dir, cmd.Stderr = d.dir, os.Stderr
	cmd.Env = []string{"PATH=" + os.Getenv("PATH"), "TZ=" + zone, "FAKETIME_TIMESTAMP_FILE=" + d.dir + "/clock", "FAKETIME_FMT=%s", "FAKETIME_NO_CACHE=1"}
	cmd.SysProcAttr = &syscall.SysProcAttr{Pdeathsig: syscall.SIGKILL}
	err := cmd.Start()
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		_ = cmd.Process.Kill()
		_ = cmd.Wait()
	})
	d.process = cmd.Process
	d.awaitSleep(-1)
	return d
}

// jobsAt sets the clock, and returns the schedules of the jobs that cron then starts, each once.
//
// Cron pauses between the jobs that it catches up on. So it is done only when waking it starts nothing more.
func (d *cronDaemon) jobsAt(now time.Time) []string {
	d.write("started", "")
	d.setClock(now)
	var started []string
	for {
		d.wake()
		before := len(started)
		started = strings.Fields(d.read(d.dir + "/started"))
		if len(started) == before {
			break
		}
	}
	if !slices.Contains(started, "awake") {
		d.t.Fatalf("at %v, cron didn't start the job of every minute", now)
	}
	var texts []string
	for i, text := range d.texts {
		if slices.Contains(started, strconv.Itoa(i)) {
			texts = append(texts, text)
		}
	}
	return texts
}

// wake interrupts cron's sleep, and waits for the next one.
func (d *cronDaemon) wake() {
	sleeps := d.awaitSleep(-1)
	err := d.process.Signal(syscall.SIGCHLD)
	if err != nil {
		d.t.Fatal(err)
	}
	d.awaitSleep(sleeps)
}

var sleepingCron = regexp.MustCompile(`(?s)^Name:\tcron\n.*\nState:\tS .*\nvoluntary_ctxt_switches:\t(\d+)`)

// awaitSleep waits until cron sleeps, has no children, and has slept more often than given. It returns how often.
func (d *cronDaemon) awaitSleep(moreThan int) (sleeps int) {
	proc := fmt.Sprintf("/proc/%[1]d/task/%[1]d/", d.process.Pid)
	testenv.AwaitNoError(d.t, testenv.Patience, func() error {
		status := d.read(proc + "status")
		match := sleepingCron.FindStringSubmatch(status)
		if match == nil || d.read(proc+"children") != "" {
			return fmt.Errorf("cron doesn't sleep:\n%s", status)
		}
		sleeps, _ = strconv.Atoi(match[1])
		if sleeps <= moreThan {
			return errors.New("cron hasn't woken up")
		}
		return nil
	})
	return sleeps
}

func (d *cronDaemon) setClock(now time.Time) { d.write("clock", fmt.Sprintln(now.Unix()+1)) }

func (d *cronDaemon) write(name, text string) {
	err := os.WriteFile(filepath.Join(d.dir, name), []byte(text), 0o644)
	if err != nil {
		d.t.Fatal(err)
	}
}

func (d *cronDaemon) read(path string) string {
	text, err := os.ReadFile(path)
	if err != nil {
		d.t.Fatal(err)
	}
	return string(text)
}
