//go:build e2e

package crontabcmd

import (
	"fmt"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/clitest"
	"github.com/ticketing-io/ticketing/internal/test/need"
	"github.com/ticketing-io/ticketing/internal/test/testcron"
	"github.com/ticketing-io/ticketing/internal/test/testenv"
)

const everyMinute = "* * * * * "

// otherCron starts the jobs of root's crontab in a file once.
type otherCron func(h *cronHome, file string)

func installForRoot(file string) string {
	return "install -m 600 " + file + " /var/spool/cron/crontabs/root"
}

// busyBox waits for the next minute. Only Debian's static BusyBox has crond, so its clock can't be set.
func busyBox(h *cronHome, file string) {
	program := need.Tool(h.t, "busybox")
	if exec.Command(program, "crond", "--help").Run() != nil {
		need.Missing(h.t, "busybox-static")
	}
	const startTime = 15 * time.Second // that crond gets to read the file
	h.retime(file, time.Now().UTC().Add(time.Minute+startTime).Format("4 15 * * * "))
	daemon := []string{program, "crond", "-f", "-L", "/dev/null"}
	testcron.Start(h.t, testcron.Options{Daemon: daemon, RealClock: true, Zone: "UTC", Setup: installForRoot(file)})
}

// retime gives other times to the jobs in a file.
func (h *cronHome) retime(file, times string) {
	h.write(filepath.Base(file), strings.ReplaceAll("\n"+clitest.ReadFile(h.t, file), "\n"+everyMinute, "\n"+times))
}

// prelude gives a job the same surroundings under each cron, and holds the file busy until the job ends.
const prelude = `cd %[1]s; export HOME=%[1]s TMPDIR=%[1]s/tmp PATH=%[1]s/bin:/usr/bin:/bin
exec >out.line$N 2>&1 8>>busy; flock -s 8; : >started.$N
`

// startUnder gives a crontab to a cron. The function that it returns waits for the jobs, and returns what they have written.
func startUnder(t *testing.T, cron otherCron, text string) func() map[string]string {
	h := newCronHome(t)
	h.write("bin/show", showScript)
	h.write("bin/no-shebang", `show "$@"`+"\n")
	h.write("input", "from a file\n")
	h.write("profile", "SOURCED=yes\n")

	lines := strings.SplitAfter(text, "\n")
	var numbers []int
	for i, line := range lines {
		command, isJob := strings.CutPrefix(line, everyMinute)
		if isJob {
			lines[i] = fmt.Sprintf("%sN=%d; . %s/prelude; %s", everyMinute, i+1, h.dir, command)
			numbers = append(numbers, i+1)
		}
	}
	h.write("prelude", fmt.Sprintf(prelude, h.dir))
	cron(h, h.write("crontab", strings.Join(lines, "")))
	return func() map[string]string { return h.awaitOutputs(lines, numbers) }
}

func (h *cronHome) awaitOutputs(lines []string, numbers []int) map[string]string {
	testenv.AwaitNoError(h.t, 2*time.Minute+testenv.Patience, func() error {
		for _, number := range numbers {
			if !h.has(fmt.Sprint("started.", number)) {
				return fmt.Errorf("this line hasn't started: %s", lines[number-1])
			}
		}
		return exec.Command("flock", "-w", "1", h.dir+"/busy", "test", "-e", h.dir+"/out.background").Run()
	})
	files, _ := filepath.Glob(h.dir + "/out.*")
	home := strings.NewReplacer(h.dir, "HOME", strings.ToUpper(h.dir), "HOME")
	outputs := map[string]string{}
	for _, file := range files {
		text := slowServerLine.ReplaceAllString(clitest.ReadFile(h.t, file), "")
		outputs[filepath.Base(file)] = home.Replace(laterTwinLine.ReplaceAllString(text, ""))
	}
	return outputs
}

// compareMeanings runs the varied lines before and after wrap. It leaves out those that can't start under this cron.
func compareMeanings(t *testing.T, cron otherCron, unreadable ...string) {
	h, s := newCronHome(t), clitest.StartServer(t, "--data-dir", t.TempDir())

	var text string
	for line := range strings.Lines(clitest.ReadFile(t, "testdata/varied.crontab")) {
		user, command, _ := strings.Cut(line, " ")
		isUnreadable := slices.ContainsFunc(unreadable, func(part string) bool { return strings.Contains(line, part) })
		switch {
		case isUnreadable:
		case user == "root" || user == "nobody" || user == "daemon":
			text += everyMinute + command
		case !strings.HasPrefix(line, "CRON_TZ"): // it would move the tick
			text += line
		}
	}
	wrapped := h.crontab(text, "wrap", "--user", "root", "--addr", s.Addr)
	if strings.Count(wrapped.Stdout, " --watch-only ") < 80 {
		t.Fatalf("too few lines are wrapped: %v", wrapped)
	}

	awaitBefore, awaitAfter := startUnder(t, cron, text), startUnder(t, cron, wrapped.Stdout)
	t.Parallel() // only now, so that other tests run while cron waits for its minute
	before, after := awaitBefore(), awaitAfter()
	if len(after) != len(before) || !strings.Contains(before["out.line3"], "<a><b><c> as root") {
		t.Errorf("got %d outputs before, and %d after: %q", len(before), len(after), before)
	}
	for name := range before {
		if before[name] != after[name] {
			t.Errorf("%s\nbefore: %q\nafter:  %q", name, before[name], after[name])
		}
	}
}

func TestWrappedLinesMeanTheSameToBusyBox(t *testing.T) {
	compareMeanings(t, busyBox, "%it's", "cat%for", "${UNSET:-a #b}", "'#c'", `trailing\`)
}
