package testcron

import (
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/ticketing-io/ticketing/internal/test/need"
	"github.com/ticketing-io/ticketing/internal/test/testenv"
)

// Cron is Debian's cron with a clock that stands still between the test's steps, so load can't change the result.
// Its jobs have the real clock.
type Cron struct {
	t       *testing.T
	dir     string
	process *os.Process
}

// Options say what cron finds when it starts.
type Options struct {
	Crontab string // the content of /etc/crontab
	Zone    string
	Now     time.Time
	// Setup is a shell script that runs in the namespace before cron, for example to fill the empty /etc/cron.d.
	Setup string
	// Daemon is the program and the arguments of another cron than Debian's. Wake may not work with it.
	Daemon []string
	// RealClock is for a static program, which can't load libfaketime. Start then returns at once.
	RealClock bool
}

// isolate hides the machine's crontabs, process ID file and PAM rules. It runs in a new mount namespace.
//
// It gives libfaketime to the loader, under cron's name. Cron's sendmail would inherit LD_PRELOAD, and fail for users other than root.
const isolate = `set -e
for dir in /run /dev/shm /var/spool/cron /etc/cron.d /etc/pam.d; do mount -t tmpfs -o mode=755 none $dir; done
case $PWD in /var/tmp/*) ;; *) mount -t tmpfs -o ro none /var/tmp ;; esac # watched runs then store their results in TMPDIR
mkdir -m 1730 /var/spool/cron/crontabs
mount --bind crontab /etc/crontab
printf '%s required pam_permit.so\n' auth account session >/etc/pam.d/cron
eval "$2"
library=$1; shift 2
[ -n "$library" ] || exec "$0" "$@"
mkdir /run/loader
ln -s "$(ldd "$0" | grep -o '/[^ ]*/ld-[^ ]*' | head -1)" /run/loader/cron
exec /run/loader/cron --preload "$library" "$0" "$@"`

// Start starts cron, and returns when it has read its crontabs. It skips the test if this machine can't run it.
func Start(t *testing.T, o Options) *Cron {
	if o.Daemon == nil {
		o.Daemon = []string{"/usr/sbin/cron", "-f", "-L", "0"}
	}
	program, unshare := need.Tool(t, o.Daemon[0]), need.Tool(t, "unshare")
	libraries, _ := filepath.Glob("/usr/lib/*/faketime/libfaketime.so.1")
	if len(libraries) == 0 {
		need.Missing(t, "libfaketime")
	}
	if os.Geteuid() != 0 || exec.Command(unshare, "--mount", "true").Run() != nil {
		t.Skip("needs root, and mount namespaces")
	}

	library := libraries[0]
	if o.RealClock {
		library = ""
	}

	c := &Cron{t: t, dir: t.TempDir()}
	c.write("crontab", o.Crontab)
	c.SetClock(o.Now)

	cmd := exec.Command(unshare, "--mount", "--propagation", "private", "sh", "-c", isolate, program, library, o.Setup)
	cmd.Args = append(cmd.Args, o.Daemon[1:]...)
	cmd.Dir, cmd.Stderr = c.dir, os.Stderr
	cmd.Env = []string{
		"PATH=" + os.Getenv("PATH"), "TZ=" + o.Zone,
		"FAKETIME_TIMESTAMP_FILE=" + c.dir + "/clock", "FAKETIME_FMT=%s", "FAKETIME_NO_CACHE=1",
	}
	cmd.SysProcAttr = &syscall.SysProcAttr{Pdeathsig: syscall.SIGKILL}
	err := cmd.Start()
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		_ = cmd.Process.Kill()
		_ = cmd.Wait()
	})
	c.process = cmd.Process
	if !o.RealClock {
		c.awaitSleep(-1)
	}
	return c
}

// SetClock moves the clock into the minute that begins at now. Cron sees that after Wake.
func (c *Cron) SetClock(now time.Time) { c.write("clock", fmt.Sprintln(now.Unix()+1)) }

// Wake interrupts cron's sleep, and waits until the jobs that it then starts have ended.
func (c *Cron) Wake() {
	sleeps := c.awaitSleep(-1)
	err := c.process.Signal(syscall.SIGCHLD)
	if err != nil {
		c.t.Fatal(err)
	}
	c.awaitSleep(sleeps)
}

var sleepingCron = regexp.MustCompile(`(?s)^Name:\tcron\n.*\nState:\tS .*\nvoluntary_ctxt_switches:\t(\d+)`)

// awaitSleep waits until cron sleeps, has no children, and has slept more often than given. It returns how often.
func (c *Cron) awaitSleep(moreThan int) (sleeps int) {
	proc := fmt.Sprintf("/proc/%[1]d/task/%[1]d/", c.process.Pid)
	testenv.AwaitNoError(c.t, testenv.Patience, func() error {
		status := c.read(proc + "status")
		match := sleepingCron.FindStringSubmatch(status)
		if match == nil || c.read(proc+"children") != "" {
			return fmt.Errorf("cron doesn't sleep:\n%s", status)
		}
		// A process in a frozen cgroup has the status of one that sleeps.
		waitsIn, _ := os.ReadFile(proc + "wchan") // some kernels lack the file
		again := sleepingCron.FindStringSubmatch(c.read(proc + "status"))
		if strings.Contains(string(waitsIn), "freezer") || again == nil || again[1] != match[1] {
			return errors.New("cron is frozen, or has run meanwhile")
		}
		sleeps, _ = strconv.Atoi(match[1])
		if sleeps <= moreThan {
			return errors.New("cron hasn't woken up")
		}
		return nil
	})
	return sleeps
}

func (c *Cron) write(name, text string) {
	err := os.WriteFile(filepath.Join(c.dir, name), []byte(text), 0o644)
	if err != nil {
		c.t.Fatal(err)
	}
}

func (c *Cron) read(path string) string {
	text, err := os.ReadFile(path)
	if err != nil {
		c.t.Fatal(err)
	}
	return string(text)
}
