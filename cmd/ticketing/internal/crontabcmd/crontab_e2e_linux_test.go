//go:build e2e

package crontabcmd

import (
	"errors"
	"fmt"
	"io"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli/exitcode"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/clitest"
	"github.com/ticketing-io/ticketing/internal/test/testcluster"
	"github.com/ticketing-io/ticketing/internal/test/testcron"
	"github.com/ticketing-io/ticketing/internal/test/testenv"
)

// cronHome is a directory that the jobs of all users can use, with this program in bin.
type cronHome struct {
	t   *testing.T
	dir string
}

func newCronHome(t *testing.T) *cronHome {
	if os.Geteuid() != 0 {
		t.Skip("needs root")
	}
	dir, err := os.MkdirTemp("", "cron") // only root can enter t.TempDir
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { testenv.RemoveWithSenders(dir) })
	h := &cronHome{t, dir}
	h.sh(`mkdir -m 755 bin cron.d; mkdir -m 1777 tmp; chmod 777 .; `+
		`ln "$0" bin/ticketing || cp "$0" bin/ticketing; chmod 755 bin/ticketing`, clitest.Binary)
	return h
}

func (h *cronHome) sh(script string, args ...string) {
	h.t.Helper()
	testenv.Run(h.t, h.dir, nil, append([]string{"sh", "-ec", script}, args...)...)
}

func (h *cronHome) write(name, text string) string {
	h.t.Helper()
	file := filepath.Join(h.dir, name)
	err := os.WriteFile(file, []byte(text), 0o755)
	if err != nil {
		h.t.Fatal(err)
	}
	return file
}

// variables returns the top of a crontab whose jobs use the directory.
func (h *cronHome) variables() string {
	return fmt.Sprintf("HOME=%[1]s\nTMPDIR=%[1]s/tmp\nPATH=%[1]s/bin:/usr/bin:/bin\nMAILTO=\"\"\n", h.dir)
}

// crontab runs "ticketing crontab" from bin.
func (h *cronHome) crontab(stdin string, args ...string) clitest.Result {
	cmd := exec.Command(h.dir+"/bin/ticketing", append([]string{"crontab"}, args...)...)
	var stdout, stderr strings.Builder
	cmd.Env, cmd.Stdin, cmd.Stdout, cmd.Stderr = []string{"PATH=/usr/bin:/bin"}, strings.NewReader(stdin), &stdout, &stderr
	_ = cmd.Run() // the exit code says it
	return clitest.Result{Code: cmd.ProcessState.ExitCode(), Stdout: stdout.String(), Stderr: stderr.String()}
}

// runCron lets a real cron start the jobs of one minute. It has a copy of the directory's cron.d, and setup runs before it.
func (h *cronHome) runCron(setup string) {
	start := time.Date(2026, 3, 1, 12, 0, 0, 0, time.UTC)
	cron := testcron.Start(h.t, testcron.Options{
		Zone: "UTC", Now: start, Crontab: fmt.Sprintf("* * * * * root touch %s/awake\n", h.dir),
		Setup: fmt.Sprintf("cd %s; rm -f awake; cp -a cron.d/. /etc/cron.d; %s", h.dir, setup),
	})
	cron.SetClock(start.Add(time.Minute))
	testenv.Await(h.t, "the jobs of cron", func() bool {
		cron.Wake()
		return h.has("awake")
	})
	cron.Wake()
}

func (h *cronHome) has(name string) bool {
	_, err := os.Stat(filepath.Join(h.dir, name))
	return err == nil
}

const (
	showScript = `#!/bin/sh
printf '<%s>' "$@"; echo " as $(id -un) in $PWD with A=$A B=$B $TICKETING_ADDR"; cat
[ -p /dev/stdout ] || echo "to stderr" >&2 # in a pipe, the order would be random
`
	// sendmailScript stores the body of a mail under the name of its recipient.
	sendmailScript = `#!/bin/sh
for to; do :; done; sed '1,/^$/d' >"$(dirname "$(readlink "$0")")/../out.mail.$to"
`
	withSendmail = `cp /usr/sbin/cron /run/cron; mount -t tmpfs -o mode=755 none /usr/sbin; cp /run/cron /usr/sbin; ln -s "$PWD/bin/sendmail" /usr/sbin`
)

// slowServerLine is what run prints if a busy machine doesn't let it report within its second.
var slowServerLine = regexp.MustCompile(`(?m)^ticketing run: the result of .* ` +
	`((is not|may not be) recorded, but|is not delivered yet).*\n`)

// laterTwinLine is what the second of two equal lines prints, if the first has ended before it starts.
var laterTwinLine = regexp.MustCompile(`(?m)^ticketing run: .* succeeded for this .* It ran anyway, because --watch-only never skips a run.*\n`)

// outputs runs cron, and returns and removes what its jobs have mailed and written.
func (h *cronHome) outputs(setup string) map[string]string {
	h.runCron(withSendmail + "; " + setup)
	testenv.Await(h.t, "the job in the background", func() bool { return h.has("out.background") })
	files, _ := filepath.Glob(h.dir + "/out.*")
	outputs := map[string]string{}
	for _, file := range files {
		text := slowServerLine.ReplaceAllString(clitest.ReadFile(h.t, file), "")
		if text != "" {
			outputs[filepath.Base(file)] = text
		}
	}
	h.sh("rm out.*")
	return outputs
}

func TestWrappedLinesMeanTheSameToDebiansCron(t *testing.T) {
	t.Parallel()
	h, s := newCronHome(t), clitest.StartServer(t, "--data-dir", t.TempDir())
	h.write("bin/show", showScript)
	h.write("bin/sendmail", sendmailScript)
	h.write("bin/no-shebang", `show "$@"`+"\n")
	h.write("input", "from a file\n")
	h.write("profile", "SOURCED=yes\n")

	system, lines := h.variables(), map[string]string{}
	varied := "root show \xff\xfe | cat\n" + clitest.ReadFile(t, "testdata/varied.crontab")
	for line := range strings.Lines(varied) {
		user, _, _ := strings.Cut(line, " ")
		if slices.Contains([]string{"root", "nobody", "daemon"}, user) {
			recipient := fmt.Sprint("line", len(lines))
			lines["out.mail."+recipient] = line
			line = fmt.Sprintf("MAILTO=%s\n* * * * * %s", recipient, line)
		}
		system += line
	}
	if len(lines) < 100 {
		t.Fatalf("only %d lines", len(lines))
	}
	ofUser := h.variables() + "MAILTO=user\n* * * * * show a | cat%input\n* * * * * show b >out.user 2>&1 && exit 7\n"
	const installUser = "install -o daemon -m 600 user /var/spool/cron/crontabs/daemon"

	file := h.write("cron.d/varied", system)
	h.write("user", ofUser)
	before := h.outputs(installUser)
	if len(before) < 100 || !strings.Contains(before["out.mail.user"], "<a> as daemon") {
		t.Fatalf("cron has left only %d outputs: %q", len(before), before)
	}

	wrapped := h.crontab("", "wrap", file, "--addr", s.Addr)
	wrappedOfUser := h.crontab(ofUser, "wrap", "--user", "daemon", "--addr", s.Addr, "--lock", "7")
	dependOnCron := strings.Count(wrapped.Stderr, ", but BusyBox and") + strings.Count(wrapped.Stderr, ", but other crons")
	if strings.Count(wrapped.Stdout, " --watch-only --schedule ") != len(lines)-dependOnCron || wrappedOfUser.Code != exitcode.OK {
		t.Fatalf("not all lines are wrapped: %v\n%v", wrapped, wrappedOfUser)
	}
	again := h.crontab(wrapped.Stdout, "wrap", "--system")
	if again.Stdout != wrapped.Stdout {
		t.Errorf("wrapping again: %v", again)
	}
	h.write("cron.d/varied", wrapped.Stdout)
	h.write("user", wrappedOfUser.Stdout)
	after := h.outputs(installUser)

	names := slices.Concat(slices.Collect(maps.Keys(before)), slices.Collect(maps.Keys(after)))
	slices.Sort(names)
	for _, name := range slices.Compact(names) {
		if lines[name] == "root show twin\n" {
			after[name] = laterTwinLine.ReplaceAllString(after[name], "")
		}
		if before[name] != after[name] {
			t.Errorf("%s %s\nbefore: %q\nafter:  %q", name, lines[name], before[name], after[name])
		}
	}
	locked := regexp.MustCompile(`run (show-\w+) --schedule`).FindStringSubmatch(wrappedOfUser.Stdout)
	record := clitest.Run(t, s.OperatorEnv(), "jobs", locked[1])
	if !strings.Contains(record.Stdout, "exit code 7") {
		t.Errorf("the record lacks the outcome of the whole line: %v", record)
	}
}

func TestCheckKnowsWhichFilesDebiansCronIgnores(t *testing.T) {
	t.Parallel()
	h := newCronHome(t)
	const job = " root true\n"
	files := map[string]string{"a.dot": "", "a~": "", "A_b-1": "", "owner": "", "writable": "", "private": "", "linked": ""}
	for i, text := range []string{
		"# no newline", "* * * * * root true", "A=b", "  ", "\r\n", "# a\r\n", "A=b\r\n", "\ufeff# a\n", "\ufeff* * * * *" + job,
		"A=\n", "A=\"\"\n", "A = b c\n", "A=\"b\" # c\n", "A='b\n", "export A=b\n", "'A B' = c\n", "words\n",
		"0 0 30 2 *" + job, "0 0 * * 7" + job, "0 0 * * 8" + job, "60 * * * *" + job, "0 0 0 * *" + job, "0/5 * * * *" + job, "*/0 * * * *" + job,
		"*/99 * * * *" + job, "5-1 * * * *" + job, "0 0 ? * *" + job, "0 0 L * *" + job, "0 0 * * 1#2" + job, "0 0 * JAN mon-Fri/2" + job,
		"0 0 * * monday" + job, "1, * * * *" + job, "1- * * * *" + job, "0 0 * *" + job, "0 0 * * * *" + job,
		"@midnight" + job, "@Daily" + job, "@every 1h" + job, "@daily no-such-user true\n", "@daily /bin/true\n", "@daily root\n",
		"@daily root " + strings.Repeat("x", 998) + "\n", "@daily root " + strings.Repeat("x", 999) + "\n",
		"@daily root  " + strings.Repeat("x", 998) + "\n",
	} {
		files[fmt.Sprint("text", i)] = text
	}
	for name, text := range files {
		h.write("cron.d/"+name, fmt.Sprintf("* * * * * root touch '%s/ran.%s'\n%s", h.dir, name, text))
	}
	h.runCron(`(cd /etc/cron.d; chown nobody owner; chmod g+w writable; chmod 600 private; ln linked .link)
for file in /etc/cron.d/*; do bin/ticketing crontab check "$file" >"check.${file##*/}" 2>&1 || true; done`)

	for name, text := range files {
		said := clitest.ReadFile(t, h.dir+"/check."+name)
		if h.has("ran."+name) == strings.Contains(said, "cron ignores the whole file") {
			t.Errorf("%s with %.40q: cron reads it: %v, but check says:\n%s", name, text, h.has("ran."+name), said)
		}
	}
}

func TestWrapAndCheckTestTheFilesAsTheUserOfTheLine(t *testing.T) {
	t.Parallel()
	h := newCronHome(t)
	token := clitest.WriteFile(t, "token", "secret-of-root")
	const ofNobody = "@daily nobody ls\n"
	r := h.crontab("@daily root ls\n"+ofNobody, "wrap", "--system", "--addr", "127.0.0.1:1", "--token-file", token)
	if !strings.HasSuffix(r.Stdout, token+" -- ls\n"+ofNobody) || !strings.Contains(r.Stderr, "line 2: left as it is") {
		t.Errorf("wrap: %v", r)
	}

	// Root doesn't send a file to a server only because a user's line names the two.
	line := fmt.Sprintf("@daily %s/bin/ticketing run k --schedule @daily --addr 127.0.0.1:1 --token-file %s -- ls\n", h.dir, token)
	r = h.crontab(line, "check", "--user", "nobody", "--declare")
	if !strings.Contains(r.Stdout, "the user nobody may not read") || !strings.Contains(r.Stderr, "Nothing was declared") {
		t.Errorf("check: %v", r)
	}
}

func TestTimingWrapPrintsACrontabDespiteASignalOrAClosedStderr(t *testing.T) {
	t.Parallel()
	// A write of more than a pipe holds returns only when wrap is reading. The output is the same whether or not the signal is in time.
	const pipeSize = 64 << 10
	text := "@reboot ls\n#" + strings.Repeat("x", 2*pipeSize) + "\n"
	reader, closed, err := os.Pipe()
	if err != nil {
		t.Fatal(err)
	}
	reader.Close()
	defer closed.Close()

	for _, sig := range []syscall.Signal{0, syscall.SIGTERM} {
		var stdout strings.Builder
		cmd := clitest.Command(nil, "crontab", "wrap", "--user", "root")
		cmd.Stdout, cmd.Stderr = &stdout, closed
		stdin, err := cmd.StdinPipe()
		if err != nil {
			t.Fatal(err)
		}
		process := testcluster.Run(t, cmd)
		_, err = io.WriteString(stdin, text)
		err = errors.Join(err, cmd.Process.Signal(sig), stdin.Close())
		code := process.Wait()
		if err != nil || stdout.String() != text {
			t.Errorf("signal %d: exit code %d, %d of %d bytes, %v", sig, code, stdout.Len(), len(text), err)
		}
	}
}

// The test waits for the next minute.
func TestADeclaredJobThatCronNeverStartsIsLate(t *testing.T) {
	t.Parallel()
	const token = "a-token-that-is-long-enough-for-the-server"
	h, s := newCronHome(t), clitest.StartServerWith(t, []string{"TICKETING_CLIENT_TOKENS=" + token}, "--data-dir", t.TempDir())
	top := h.variables() + fmt.Sprintf("TICKETING_ADDR=%s\nTICKETING_TOKEN_FILE=%s\n", s.Addr, h.write("token", token))
	line := func(key, command string) string {
		return fmt.Sprintf("* * * * * root ticketing run %s --watch-only --schedule '* * * * *' --late-after 1s -- %s\n", key, command)
	}
	percent := h.write("cron.d/percent", top+line("percent", "touch ran.$(date +%F)"))
	dotted := h.write("cron.d/backup.cron", top+line("dotted", "touch ran.dotted"))
	for file, want := range map[string]string{percent: "unescaped %", dotted: "Rename it"} {
		r := h.crontab("", "check", file, "--declare")
		if r.Code != exitcode.Error || !strings.Contains(r.Stdout, want) || !strings.Contains(r.Stdout, "declared 1 job") {
			t.Fatalf("%s: %v", file, r)
		}
	}
	h.runCron("")
	ran, _ := filepath.Glob(h.dir + "/ran.*")
	if len(ran) > 0 {
		t.Fatalf("cron has started %v", ran)
	}

	// A user's crontab is one file, from a pipe and from the spool. Only a crontab that was read replaces it.
	h.sh("mkdir -p spool/cron/crontabs")
	client := []string{"--addr", s.Addr, "--token-file", h.dir + "/token", "--declare"}
	wrapped := h.crontab("0 2 * * * ls\n0 3 * * * cat\n", append([]string{"wrap"}, client...)...)
	if wrapped.Code != exitcode.OK || wrapped.Stderr != "crontab of root: declared 2 jobs\n" {
		t.Fatalf("wrap: %v", wrapped)
	}
	for stdin, file := range map[string]string{"": "-", "no crontab for root\n": "-", "#\n": h.dir + "/spool/cron/crontabs/root"} {
		r := h.crontab(stdin, append([]string{"check", file}, client...)...)
		if r.Code != exitcode.Error || strings.Contains(r.Stdout, "withdrew") {
			t.Errorf("%q: %v", stdin, r)
		}
	}
	first, _, _ := strings.Cut(wrapped.Stdout, "\n")
	spooled := h.write("spool/cron/crontabs/root", strings.ReplaceAll(first, "0 2 *", "0 4 *")+"\n")
	r := h.crontab("", "check", spooled, "--declare")
	if r.Code != exitcode.OK || !strings.Contains(r.Stdout, "crontab of root: withdrew cat-") {
		t.Errorf("without its second line: %v", r)
	}
	changed := clitest.Run(t, s.OperatorEnv(), "jobs", strings.Fields(first)[7], "--json")
	if !strings.Contains(changed.Stdout, "0 4 * * *") {
		t.Errorf("with a changed first line: %v", changed)
	}

	testenv.AwaitNoError(t, time.Minute+testenv.Patience, func() error {
		late := clitest.Run(t, s.OperatorEnv(), "jobs", "--state", "late")
		if !strings.Contains(late.Stdout, "percent") || !strings.Contains(late.Stdout, "dotted") {
			return fmt.Errorf("not both are late: %v", late)
		}
		return nil
	})
}
