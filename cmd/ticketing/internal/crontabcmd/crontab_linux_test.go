package crontabcmd

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"testing/iotest"
	"testing/synctest"
	"time"

	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli/exitcode"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/clitest"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/crontabcmd/crontab"
)

// piped runs a command line with an input.
func piped(t *testing.T, stdin string, env []string, args ...string) clitest.Result {
	t.Helper()
	cmd := clitest.Command(env, args...)
	cmd.Stdin = strings.NewReader(stdin)
	return clitest.ResultOf(t, cmd)
}

// crontabMachine is a machine whose ticketing is /bin/sh, which exists and which each user can execute.
func crontabMachine() *crontab.Machine {
	return &crontab.Machine{
		Name: "web1", Zone: "Europe/Berlin", User: "root", Program: "/bin/sh", ParseRun: parseRunArguments,
		Now: time.Date(2026, 3, 1, 12, 0, 0, 0, time.UTC), Variables: map[string]string{"PATH": "/usr/bin:/bin"},
	}
}

// parsedCrontab reads root's crontab. In its text, RUN stands for the program and "run".
func parsedCrontab(t *testing.T, m *crontab.Machine, text string) *crontab.File {
	t.Helper()
	f, err := crontab.Parse(strings.ReplaceAll(text, "RUN ", "/bin/sh run "), crontab.Source{User: "root"}, m)
	if err != nil {
		t.Fatal(err)
	}
	return f
}

var keyHash = regexp.MustCompile(`-[0-9a-f]{8}\b`)

// wrappedText returns the result with RUN for the program and H for each hash. It also checks that wrapping again changes nothing.
func wrappedText(t *testing.T, m *crontab.Machine, text string, o crontab.Options) (wrapped, notes string, err error) {
	t.Helper()
	once, findings, err := parsedCrontab(t, m, text).Wrap(o)
	if err != nil {
		return "", "", err
	}
	for _, again := range []crontab.Options{o, {LeaveManaged: o.LeaveManaged}} {
		twice, _, err := once.Wrap(again)
		if err != nil || twice.String() != once.String() {
			t.Errorf("wrapping again: %v\nonce:  %stwice: %s", err, once, twice)
		}
	}
	return keyHash.ReplaceAllString(strings.ReplaceAll(once.String(), "/bin/sh run ", "RUN "), "-H"), findingsText(findings), nil
}

func findingsText(findings []crontab.Finding) string {
	var b strings.Builder
	for _, f := range findings {
		printFinding(&b, "", f)
	}
	return b.String()
}

func TestWrapPutsEachJobUnderRun(t *testing.T) {
	const daily = " --watch-only --schedule @daily "
	for text, want := range map[string]string{
		"# a\n\nA = b\n  0  2\t* * 1-5\t/opt/a 'b c' ~/d # e": "# a\n\nA = b\n  0  2\t* * 1-5\t" +
			"RUN a-H@web1 --watch-only --schedule '0 2 * * 1-5' -- /opt/a 'b c' ~/d # e",

		"@daily a \xff\xfe":             "@daily RUN a-H@web1" + daily + "-- a \xff\xfe",
		"@daily a >log 2>&1 # b":        "@daily RUN a-H@web1" + daily + `-- "${SHELL:-/bin/sh}" -c 'a >log 2>&1' # b`,
		"@daily a 'b' && c":             "@daily RUN a-H@web1" + daily + `-- "${SHELL:-/bin/sh}" -c 'a '\''b'\'' && c'`,
		"@daily a $B # 100% c":          "@daily RUN a-H@web1" + daily + `-- "${SHELL:-/bin/sh}" -c 'a $B' # 100% c`,
		`@daily a $(date +\%F)`:         "@daily RUN a-H@web1" + daily + `-- "${SHELL:-/bin/sh}" -c 'a $(date +\%F)'`,
		"@daily cat a%it's%b":           "@daily RUN cat-H@web1" + daily + "-- cat a%it's%b",
		"@daily echo a":                 "@daily RUN echo-H@web1" + daily + `-- "${SHELL:-/bin/sh}" -c 'echo a'`,
		"@daily flock /a b":             "@daily RUN b-H@web1" + daily + "-- flock /a b",
		"SHELL=/bin/zsh\n@daily a":      "SHELL=/bin/zsh\n@daily RUN a-H@web1" + daily + `-- "${SHELL:-/bin/sh}" -c 'a'`,
		"TZ=Asia/Tokyo\n@daily a":       "TZ=Asia/Tokyo\n@daily RUN a-H@web1" + daily + "--zone Europe/Berlin -- a",
		"CRON_TZ=UTC\n@daily a":         "CRON_TZ=UTC\n@daily RUN a-H@web1" + daily + "--zone Europe/Berlin -- a",
		"@daily nice RUN k --try -- a":  "@daily nice RUN k --try -- a",
		"T=ticketing\n@daily $T run -x": "T=ticketing\n@daily $T run -x",

		"@daily npm --prefix /srv/ticketing run a": "@daily RUN npm-H@web1" + daily + "-- npm --prefix /srv/ticketing run a",
		"@daily ticketing-sync run a":              "@daily RUN ticketing-sync-H@web1" + daily + "-- ticketing-sync run a",

		"@daily a\n@hourly a": "@daily RUN a-H@web1" + daily + "--schedule @hourly -- a\n@hourly RUN a-H@web1" + daily + "--schedule @hourly -- a",
		"@daily a\n@daily a":  "@daily RUN a-H@web1" + daily + "-- a\n@daily RUN a-H@web1" + daily + "-- a",
	} {
		got, notes, err := wrappedText(t, crontabMachine(), text+"\n", crontab.Options{})
		if got != want+"\n" || notes != "" || err != nil {
			t.Errorf("%s\ngot:  %swant: %s\n%s%v", text, got, want, notes, err)
		}
	}
}

func TestWrapGivesAWrappedLineTheScheduleOfANewTwin(t *testing.T) {
	first, _, _ := parsedCrontab(t, crontabMachine(), "0 2 * * * a\n").Wrap(crontab.Options{})
	got, _, err := wrappedText(t, crontabMachine(), first.String()+"0 14 * * * a\n", crontab.Options{})
	if strings.Count(got, "RUN a-H@web1 --watch-only --schedule '0 2 * * *' --schedule '0 14 * * *' -- a\n") != 2 {
		t.Errorf("got %s%v", got, err)
	}
}

func TestWrapWarnsOfWhatItCannotJudge(t *testing.T) {
	for text, want := range map[string]string{
		"SHELL=/bin/bash\nBASH_ENV=/a\n@daily b\n": "line 3: bash now reads BASH_ENV twice",
	} {
		got, notes, _ := wrappedText(t, crontabMachine(), text, crontab.Options{})
		if !strings.Contains(got, `-- "${SHELL:-/bin/sh}" -c`) || !strings.Contains(notes, want) {
			t.Errorf("got %s%s", got, notes)
		}
	}
}

func TestWrapFollowsCronTZWhereCronDoes(t *testing.T) {
	m := crontabMachine()
	m.Cron = crontab.Cronie
	got, _, _ := wrappedText(t, m, "TZ=UTC\n@daily a\nCRON_TZ=Asia/Tokyo\n@daily b\n", crontab.Options{})
	if !strings.Contains(got, "--zone Europe/Berlin -- a") || !strings.Contains(got, "@daily -- b") {
		t.Errorf("got %s", got)
	}
}

func TestWrapLeavesWhatItCannotWrapWithANote(t *testing.T) {
	for text, want := range map[string]string{
		"@reboot a":      "@reboot has no schedule",
		"0 0 29 2 * a":   "more than a year",
		"0/5 * * * * a":  "write '0-59/5 * * * *'",
		"0 2 * * a":      "invalid day of week",
		"@daily a\r":     "CRLF",
		"\ufeff@daily a": "byte order mark",
		"@daily ticketing run k -- a $(date +%F)": "unescaped %",
		"@daily pgrep -f '[a]' || b":              "command lines of all processes",
		"@daily sh -c 'ticketing run k -- a'":     "inside quotes",
		"@daily a " + strings.Repeat("b", 950):    "limit of 998 bytes",
		"@daily a " + strings.Repeat("b", 3000):   "more than 998 bytes",
		"SHELL=/usr/bin/fish\n@daily a":           "SHELL is /usr/bin/fish",
		"TICKETING_CA=/missing\n@daily a":         "/missing doesn't exist",
	} {
		got, notes, err := wrappedText(t, crontabMachine(), text+"\n", crontab.Options{})
		number := fmt.Sprintf("line %d: left as it is", strings.Count(text, "\n")+1)
		if got != text+"\n" || !strings.HasPrefix(notes, number) || !strings.Contains(notes, want) {
			t.Errorf("%.40q: got %q, want the note %q in\n%s%v", text, got, want, notes, err)
		}
	}

	var twins string
	for minute := range 30 {
		twins += fmt.Sprintf("%d * * * * a\n", minute)
	}
	got, notes, _ := wrappedText(t, crontabMachine(), twins, crontab.Options{})
	if got != twins || !strings.Contains(notes, "line 30: left as it is: so many entries share this key") {
		t.Errorf("30 lines with one command: got %s%s", got, notes)
	}

	m := crontabMachine()
	m.Program = "/missing/ticketing"
	got, notes, _ = wrappedText(t, m, "@daily a\n", crontab.Options{})
	if got != "@daily a\n" || !strings.Contains(notes, "Install ticketing") {
		t.Errorf("without the program: got %s%s", got, notes)
	}
	got, notes, _ = wrappedText(t, crontabMachine(), "@daily a", crontab.Options{})
	if !strings.HasSuffix(got, "-- a") || !strings.Contains(notes, "no newline") {
		t.Errorf("without the last newline: got %s\n%s", got, notes)
	}
}

func TestCheckNamesTheLineAndTheCure(t *testing.T) {
	broken := clitest.WriteFile(t, "client.json", "{")
	const run = "@daily RUN k --schedule @daily "
	for text, want := range map[string][2]string{
		"* * * * * RUN k --schedule '*/5 * * * *' -- true":                     {"line 1: cron starts the entry at '* * * * *'", "--schedule '* * * * *'"},
		"0 1 * * * RUN k --schedule '0 2 * * *' --late-after 1h -- true":       {"line 1: cron starts", "--schedule '0 1 * * *'"},
		run + "-- true\n0 5 * * * RUN k --schedule '0 5 * * *' -- true":        {"line 2: another entry", "@daily --schedule '0 5 * * *', or use --declare"},
		run + "-- true\n@daily sleep 30; RUN k --schedule @daily -- true":      {"line 2: line 1 has the same key", "a key of its own"},
		"@daily cd /$(date +%F) && RUN k --schedule @daily -- true":            {"line 1: cron ends the command", `\%`},
		"@daily RUN a-0123abcd@web2 --schedule @daily -- true":                 {"line 1: the entry uses a lock", "--lock 1"},
		"@daily RUN a/$(hostname) --schedule @daily -- true":                   {"line 1: the entry uses a lock", "--watch-only"},
		"@daily RUN a-0123abcd@web2 --watch-only --schedule @daily -- true":    {"line 1: note: the key", "a-0123abcd@web1"},
		"TICKETING_CLIENT_FILE=/missing.json\n" + run + "--watch-only -- true": {"line 2: run can't reach its server: /missing.json", "--user root"},

		run + "--schedule @hourly -- true":            {"line 1: its --schedule is", "Write --schedule @daily."},
		run + "--zone UTC -- true":                    {"line 1: cron reads the times in Europe/Berlin", "--zone Europe/Berlin"},
		"CRON_TZ=Asia/Tokyo\n" + run + "-- true":      {"line 2: cron reads", "--zone Europe/Berlin"},
		run + "--client-file " + broken + " -- ls":    {"line 1: run can't reach its server", "again"},
		run + "--lese 5s -- true":                     {"line 1: invalid arguments of run: unknown flag: --lese", "--help"},
		run + "--try --wait 1s -- true":               {"line 1: invalid arguments of run: --try and --wait", "--help"},
		run + "true":                                  {"line 1: invalid arguments of run: expected KEY", "--help"},
		run + "-- /missing":                           {"line 1: the program can't start: /missing doesn't exist", "Install it"},
		run + `-- "$SHELL" -c 'cd / && ./missing'`:    {"line 1: the program can't start: /missing", "Install it"},
		run + `--kill-after 5s -- sh -c 'ls &'`:       {"line 1: the command puts a program into the background", "--wait-children"},
		run + `-- "${SHELL:-/bin/sh}" -c 'ls 50'% >a`: {"line 1: cron ends the command", "move the quote"},
		"@daily RUN k --schedule '0 25' -- true":      {"line 1: invalid schedule", "--schedule @daily"},
		"@daily /missing/ticketing run k -- true":     {"line 1: the program can't start: /missing/ticketing", "Install it"},
		"@daily nice no-such-program":                 {"line 1: the program can't start: no-such-program is not in the job's PATH", "PATH"},
		"@daily ls >>/missing/log":                    {"line 1: the shell can't redirect the output: /missing", "Create"},
		`@daily sh -c 'ls $(date +'\%F)`:              {"line 1: the command is incomplete", "Complete"},
		"@daily cd /missing && ls":                    {"line 1: cd fails", "Correct"},
		"@daily ls 'a":                                {"line 1: the command is incomplete", "Complete"},
		"@daily echo 50% done":                        {"line 1: cron ends the command", `\%`},
		"@daily ls\r":                                 {"line 1: the line has a Windows line ending", "sed"},
		"SHELL=/missing\n@daily ls":                   {"line 2: cron can't start SHELL", "full path"},
		"#\nMAILTO=":                                  {"line 2: invalid variable, so cron ignores the whole file", `NAME=""`},
	} {
		got := findingsText(parsedCrontab(t, crontabMachine(), text+"\n").Check(crontab.CheckOptions{}))
		_, cure, _ := strings.Cut(got[max(0, strings.Index(got, want[0])):], "\n")
		if !strings.Contains(got, want[0]) || !strings.Contains(cure, want[1]) {
			t.Errorf("%s\ngot:\n%swant %q", text, got, want)
		}
	}
}

func TestCheckIsSilentAboutLinesThatWork(t *testing.T) {
	const both = " * * * RUN both --schedule '0 2 * * *' --schedule '0 14 * * *' -- true\n"
	file := parsedCrontab(t, crontabMachine(), `HOME=/
@reboot RUN boot -- ls
@daily RUN a --schedule '0 0 * * *' --zone Europe/Berlin -- ls
@daily RUN b/web1 --watch-only --schedule @daily -- ls
*/10 * * * * RUN retry --schedule '0 2 * * *' --late-after 6h -- ls
@daily test ! -x /missing || /missing
@daily if command -v missing >/dev/null; then missing; fi
@daily . /profile; missing
@daily cd /bin && ./ls "$(date +\%F)" >/dev/null 2>&1 # 100% sure
@daily mkdir /missing && cd /missing && ls >log
@daily PATH=/missing /bin/ls
@daily cat%Hello,%you%
0 2 * * * RUN list --schedule '0 2,14 * * *' -- ls
0 14 * * * RUN list --schedule '0 2,14 * * *' -- ls
TZ=Asia/Tokyo
@daily TZ=Europe/Berlin RUN c --schedule @daily -- ls
TZ=""
0 2`+both+"0 14"+both+"# the end")
	wrapped, _, err := file.Wrap(crontab.Options{})
	if err != nil {
		t.Fatal(err)
	}
	findings := slices.Concat(file.Check(crontab.CheckOptions{}), wrapped.Check(crontab.CheckOptions{}))
	isAboutLabels := func(f crontab.Finding) bool { return strings.Contains(f.Problem, "the same label") }
	got := findingsText(slices.DeleteFunc(findings, isAboutLabels))
	if got != "" {
		t.Errorf("got:\n%s", got)
	}

	own := parsedCrontab(t, crontabMachine(), "@daily RUN k --schedule @daily -- ls\n0 5 * * * RUN k --schedule '0 5 * * *' -- ls\n")
	got = findingsText(own.Check(crontab.CheckOptions{Declared: true}))
	if got != "" {
		t.Errorf("two declared lines: got:\n%s", got)
	}
	got = findingsText(own.Check(crontab.CheckOptions{Declared: true, HasServer: true}))
	if !strings.Contains(got, "line 1: the entry has no connection flags") {
		t.Errorf("with another server: got:\n%s", got)
	}
}

func TestTheDeclaredJobsHaveTheTimesOfTheirLines(t *testing.T) {
	got, err := parsedCrontab(t, crontabMachine(), `CRON_TZ=UTC
@daily not-wrapped
@daily RUN no-schedule -- a
@reboot RUN boot --schedule @daily -- a
0 1 * * * RUN drifted --schedule @hourly --late-after 1m -- a
0 2 * * * RUN twice/$(hostname) --watch-only --schedule '0 2 * * *' -- a
0 3 * * * RUN twice/web1 --watch-only --schedule '0 3 * * *' -- a
0 4 * * * cd $(date +%F) && RUN cut --schedule '0 4 * * *' -- a
0 5 * * * RUN bad-flag --x --watch-only --schedule '0 5 * * *' -- a
0 6 * * RUN bad-times --schedule '0 6 * * *' -- a
*/10 * * * * RUN retry --schedule '0 7 * * *' --late-after 6h -- a`).Declared()
	want := []crontab.Declared{
		{Key: "drifted", Schedule: "0 1 * * *", Zone: "Europe/Berlin", LateAfter: time.Minute},
		{Key: "twice/web1", Schedule: "0 2 * * *; 0 3 * * *", Zone: "Europe/Berlin", Watched: true},
		{Key: "cut", Schedule: "0 4 * * *", Zone: "Europe/Berlin"},
		{Key: "bad-flag", Schedule: "0 5 * * *", Zone: "Europe/Berlin", Watched: true},
		{Key: "bad-times", Schedule: "0 6 * * *", Zone: "UTC"},
		{Key: "retry", Schedule: "0 7 * * *", Zone: "UTC", LateAfter: 6 * time.Hour},
	}
	if !slices.Equal(got, want) {
		t.Errorf("got  %v, %v\nwant %v", got, err, want)
	}

	for _, text := range []string{"no crontab for root\n", "@daily RUN --x k -- a\n", "0 25 * * * RUN k --schedule '0 25 * * *' -- a\n"} {
		got, err = parsedCrontab(t, crontabMachine(), text).Declared()
		if err == nil {
			t.Errorf("%q declares %v, and withdraws the rest", text, got)
		}
	}
}

// crontabAt writes a crontab at a path below a temporary directory.
func crontabAt(t *testing.T, name, text string) string {
	t.Helper()
	file := filepath.Join(t.TempDir(), name)
	err := errors.Join(os.MkdirAll(filepath.Dir(file), 0o755), os.WriteFile(file, []byte(text), 0o644))
	if err != nil {
		t.Fatal(err)
	}
	return file
}

func TestTheFormatOfACrontabIsNeverGuessedInSilence(t *testing.T) {
	m, err := crontab.Local(parseRunArguments)
	if err != nil {
		t.Fatal(err)
	}
	const asUser, asSystem = "@daily PROGRAM run ", "@daily root PROGRAM run "
	namedLikeAUser := "PATH=" + filepath.Dir(clitest.WriteFile(t, "daemon", "")) + "\n@daily daemon start\n"
	for _, c := range []struct{ text, path, flag, stdout, stderr string }{
		{text: "@daily /bin/ls a\n", stdout: asUser},
		{text: "@daily unknown-word a\n@daily ls -l\n", stdout: asUser},
		{text: "@daily root ls\n", stdout: asSystem, stderr: "the entries seem to have a user field"},
		{text: "@daily root ls\n", flag: "--system", stdout: asSystem},
		{text: "@daily root ls\n", flag: "--user=root", stdout: asUser + "root-"},
		{text: "@daily root ls\n", path: "etc/crontab", stdout: asSystem},
		{text: "@daily root ls\n", path: "cron.d/a", stdout: asSystem},
		{text: "@daily root ls\n", path: "cron.d/a.cron", stdout: asSystem, stderr: "Rename it, for example to a-cron"},
		{text: "@daily root ls\n", path: "spool/cron/crontabs/root", stdout: asUser + "root-"},
		{text: "@daily /bin/ls -l\n", path: "cron.d/a", stdout: "@daily /bin/ls -l\n", stderr: "lacks its user"},
		{text: "@daily unknown-word ls\n", stdout: "@daily unknown-word ls\n", stderr: "can be a user or a program"},
		{text: "@daily ticketing run k -- ls\n", stdout: "@daily ticketing run k -- ls\n"},
		{text: namedLikeAUser, stdout: namedLikeAUser, stderr: "can be a user or a program"},
		{text: "# no job\n", path: "cron.d/.placeholder", stdout: "# no job\n"},
		{text: "@daily root ls\n@daily /bin/ls\n", stdout: "@daily root ls\n", stderr: "line 1 seems to, and line 2 doesn't"},
	} {
		if m.Cron == crontab.Cronie && strings.Contains(c.path, ".cron") {
			continue
		}
		args := strings.Fields("crontab wrap " + c.flag)
		if c.path != "" {
			args = append(args, crontabAt(t, c.path, c.text))
		}
		r := piped(t, c.text, nil, args...)
		stdout := strings.ReplaceAll(r.Stdout, clitest.Binary, "PROGRAM")
		if !strings.HasPrefix(stdout, c.stdout) || !strings.Contains(r.Stderr, c.stderr) || c.stderr == "" && r.Stderr != "" {
			t.Errorf("%+v: %v", c, r)
		}
		if c.path != "" && clitest.ReadFile(t, args[len(args)-1]) != c.text {
			t.Errorf("%+v: the file has changed", c)
		}
	}

	const text = "@daily ls\n"
	spooled := crontabAt(t, "spool/cron/crontabs/"+m.User, text)
	for _, command := range []string{"wrap", "check"} {
		fromPipe, fromFile := piped(t, text, nil, "crontab", command), piped(t, "", nil, "crontab", command, spooled)
		if fromPipe.Stdout != strings.ReplaceAll(fromFile.Stdout, spooled, "crontab of "+m.User) {
			t.Errorf("%s from a pipe: %v\nfrom the spool: %v", command, fromPipe, fromFile)
		}
	}
}

// After "crontab -u daemon -l", a forgotten --user must not withdraw the caller's jobs, or make keys for the caller.
func TestTheCrontabOfAnotherUserDoesNotCountAsTheCallers(t *testing.T) {
	wrapped, err := crontab.Parse("@daily cd / && ls 'a'\n", crontab.Source{User: "daemon"}, crontabMachine())
	if err == nil {
		wrapped, _, err = wrapped.Wrap(crontab.Options{})
	}
	if err != nil {
		t.Fatal(err)
	}
	text := strings.ReplaceAll(wrapped.String(), "/bin/sh run", "ticketing run")
	const more = "@daily /bin/ls\n"
	for _, c := range []struct {
		text, line string
		refuses    bool
	}{
		{text, "check --declare --addr 127.0.0.1:1", true},
		{text, "wrap --declare --addr 127.0.0.1:1", true},
		{text + more, "wrap", true},
		{text + more, "wrap --user root", false},
		{text, "wrap", false},
	} {
		r := piped(t, c.text, nil, strings.Fields("crontab "+c.line)...)
		if strings.Contains(r.Stderr, "made for the user daemon") != c.refuses || (r.Code == exitcode.OK) == c.refuses {
			t.Errorf("%+v: %v", c, r)
		}
	}
}

func TestWrappedLinesFindTheServerWithoutAToken(t *testing.T) {
	token := clitest.WriteFile(t, "50% token", "secret-of-mine")
	t.Chdir(filepath.Dir(token))
	asWritten := "'" + strings.ReplaceAll(token, "%", `'\%'`) + "'"
	for _, c := range []struct {
		text string
		env  []string
		args []string
		want string
	}{
		{want: "@daily -- ls"},
		{args: []string{"--addr=127.0.0.1:1", "--token-file=50% token"}, want: "--addr 127.0.0.1:1 --token-file " + asWritten + " -- ls"},
		{env: []string{"TICKETING_ADDR=127.0.0.1:1,127.0.0.1:2"}, want: "--addr 127.0.0.1:1,127.0.0.1:2 -- ls"},
		{text: "TICKETING_ADDR=127.0.0.1:2\n", env: []string{"TICKETING_ADDR=127.0.0.1:1", "TICKETING_TOKEN=secret-of-mine"}, want: "@daily -- ls"},
		{env: []string{"TICKETING_TOKEN=secret-of-mine"}, want: "put it into a file"},
		{args: []string{"--token=secret-of-mine"}, want: "put it into a file"},
	} {
		r := piped(t, c.text+"@daily ls\n", c.env, append([]string{"crontab", "wrap"}, c.args...)...)
		if !strings.Contains(r.String(), c.want) || strings.Contains(r.String(), "secret-of-mine") {
			t.Errorf("%+v: %v", c, r)
		}
	}
}

func TestWrapPrintsItsWholeInputAfterAnyError(t *testing.T) {
	const text = "# \xff\r\n@daily ls\n@daily cat"
	file, token := clitest.WriteFile(t, "crontab", text), clitest.WriteFile(t, "token", "secret-of-mine")
	for _, line := range []string{
		"crontab wrap --lok 2", "crontab wrap --lock", "crontab wrap --lock 9", "crontab wrap --lock=", "crontab wrap --lock nothing",
		"crontab wrap --user a --system", "crontab wrap --prefix=-", "crontab wrap --client-file " + token, "crontab wrap --client-file /missing",
		"crontab wrap --tokenfile " + token, "crontab warp --lock 2", "crontab warp", "crontab", "crontb wrap",
	} {
		fromPipe := piped(t, text, nil, strings.Fields(line)...)
		if fromPipe.Code == exitcode.OK || fromPipe.Stdout != text || fromPipe.Stderr == "" {
			t.Errorf("%s: %v", line, fromPipe)
		}
		fromFile := piped(t, "", nil, append(strings.Fields(line), file)...)
		if line != "crontab" && !strings.HasSuffix(line, "--lock") && (fromFile.Code == exitcode.OK || fromFile.Stdout != text) {
			t.Errorf("%s FILE: %v", line, fromFile)
		}
	}
	for _, line := range []string{"crontab wrap --lock 2 3", "crontab wrap a b", "crontab wrap --help", "crontab -h"} {
		r := piped(t, text, nil, strings.Fields(line)...)
		if r.Stdout != text || r.Stderr == "" {
			t.Errorf("%s: %v", line, r)
		}
	}
	for _, input := range []string{strings.Repeat("#", 2*crontab.MaxSize), strings.Repeat("\n", crontab.MaxLines+1), "\xff\xfe#\x00\n\x00"} {
		r := piped(t, input, nil, "crontab", "wrap")
		if r.Code != exitcode.Error || r.Stdout != input || !strings.Contains(r.Stderr, "unchanged") {
			t.Errorf("%.10q: exit code %d, %d bytes, %s", input, r.Code, len(r.Stdout), r.Stderr)
		}
	}

	var stdout bytes.Buffer
	in := &crontabInput{text: []byte(text), rest: strings.NewReader("")}
	err := printOrKeep((&cli.Program{Stdout: &stdout}), in, func() (string, error) { panic("a bug") })
	if stdout.String() != text || !strings.Contains(fmt.Sprint(err), "a bug") {
		t.Errorf("after a panic: got %q, %v", &stdout, err)
	}

	r := piped(t, "", nil, "crontab", "wrap")
	if r.Code != exitcode.OK || r.Stdout != "" || !strings.Contains(r.Stderr, "empty") {
		t.Errorf("an empty input: %v", r)
	}
}

// An empty or a partial output would make "crontab -" delete jobs.
func TestWrapWithoutItsInputPrintsALineThatCronRejects(t *testing.T) {
	rejects := func(t *testing.T, stdin io.Reader, arg string) {
		var stdout bytes.Buffer
		p, args := &cli.Program{Stdin: stdin, Stdout: &stdout, Stderr: io.Discard}, []string{"crontab", "wrap", arg}
		root := cli.NewRoot(p, Commands(p)...)
		root.SetArgs(args)
		cmd, err := root.ExecuteContextC(t.Context())
		if err == nil {
			t.Fatalf("%s: no error, and the output %q", arg, &stdout)
		}
		KeepCrontab(p, cmd, args, err)
		findings := findingsText(parsedCrontab(t, crontabMachine(), stdout.String()).Check(crontab.CheckOptions{}))
		if !strings.Contains(findings, "cron ignores the whole file") {
			t.Errorf("%s: %v, %q", arg, err, &stdout)
		}
	}
	rejects(t, strings.NewReader(""), "/missing")
	rejects(t, strings.NewReader(""), "/")
	rejects(t, io.MultiReader(strings.NewReader("@daily ls"), iotest.ErrReader(io.ErrUnexpectedEOF)), "-")

	synctest.Test(t, func(t *testing.T) {
		silent, writer := io.Pipe()
		defer writer.Close()
		rejects(t, silent, "--no-such-flag")

		var stdout bytes.Buffer
		interrupted, cancel := context.WithCancel(t.Context())
		cancel()
		_, err := awaitCrontab(interrupted, &cli.Program{Stdin: silent, Stdout: &stdout}, newCrontabWrap(new(cli.Program)), nil)
		if err == nil || stdout.String() != noCrontab+"\n" {
			t.Errorf("after a signal: %v, %q", err, &stdout)
		}
	})
}

func TestCheckExitsWithOneForAProblem(t *testing.T) {
	for text, want := range map[string]clitest.Result{
		"@daily ls\n0 0 30 2 * ls\n": {Code: exitcode.OK, Stdout: "crontab of root: 2 jobs, 0 under run, 0 problems\n", Stderr: ""},
		"@daily ls":                  {Code: exitcode.Error, Stdout: "line 1: the last line has no newline at its end, so cron ignores the whole file\n  Add one.\n", Stderr: ""},
		"\n":                         {Code: exitcode.Error, Stdout: "", Stderr: "the input is empty"},
	} {
		r := piped(t, text, nil, "crontab", "check", "--user", "root")
		if r.Code != want.Code || !strings.Contains(r.Stdout, want.Stdout) || !strings.Contains(r.Stderr, want.Stderr) {
			t.Errorf("%q: %v", text, r)
		}
	}
}

func TestTheZoneOfCronIsNotThatOfTheCaller(t *testing.T) {
	date := exec.Command("date", "+%z")
	date.Env = []string{}
	want, err := date.Output()
	if err != nil {
		t.Fatal(err)
	}
	const text = "CRON_TZ=Pacific/Chatham\n@daily ls\n"
	r := clitest.Run(t, []string{"TZ=Pacific/Chatham", "CRON_TZ=Pacific/Chatham"}, "crontab", "wrap", clitest.WriteFile(t, "mine", text))
	m, _ := crontab.Local(parseRunArguments)
	zone, err := time.LoadLocation(m.Zone)
	if err != nil || time.Now().In(zone).Format("-0700\n") != string(want) ||
		m.Cron != crontab.Cronie && !strings.Contains(r.Stdout, "--zone "+m.Zone) {
		t.Errorf("got %s, %v, want the offset %s%v", m.Zone, err, want, r)
	}
}

func TestTheGuideShowsWhatWrapPrints(t *testing.T) {
	guide := clitest.Document(t, "docs/jobs/crontab.md")
	var before, after string
	for _, line := range regexp.MustCompile(`(?m)^    ((0 2|@hourly) .*\n)`).FindAllStringSubmatch(guide, -1) {
		if strings.Contains(line[1], " run ") {
			after += strings.ReplaceAll(line[1], "/usr/bin/ticketing", "/bin/sh")
		} else {
			before += line[1]
		}
	}
	got, _, err := parsedCrontab(t, crontabMachine(), before).Wrap(crontab.Options{})
	if err != nil || after == "" || got.String() != after {
		t.Errorf("got %v, %v, but the guide has\n%s", got, err, after)
	}
}

// Wrap keeps the lines, makes cron reject none, and changes nothing the second time. Check and Declared take any input.
func FuzzWrap(f *testing.F) {
	f.Add("A=b\n0 2 * * * cd /a && b 'c' \\% # d%e\n@daily a &\n@hourly a &\n", "2")
	f.Add("@daily ticketing run k/web1 --watch-only --schedule @daily -- sh -c 'a'%b\n* * *\n", "k")
	f.Add("#Ansible: a\n@daily [ a ] && { flock -n f sh -c 'b | grep -v c'; d &>e; } || (f & wait) | head\n", "")
	f.Fuzz(func(t *testing.T, text, lock string) {
		file, err := crontab.Parse(text, crontab.Source{User: "root"}, dashMachine())
		if err != nil {
			return
		}
		rejections := func(f *crontab.File) int {
			_, _ = f.Declared()
			return strings.Count(findingsText(f.Check(crontab.CheckOptions{})), "cron ignores the whole file")
		}
		once, _, err := file.Wrap(crontab.Options{Lock: cli.SplitList(lock)})
		if err != nil {
			return
		}
		twice, _, err := once.Wrap(crontab.Options{})
		if err != nil || twice.String() != once.String() {
			t.Fatalf("once:\n%s\ntwice:\n%s\n%v", once, twice, err)
		}
		if strings.Count(once.String(), "\n") != strings.Count(text, "\n") || rejections(once) != rejections(file) {
			t.Fatalf("got:\n%s", once)
		}
	})
}
