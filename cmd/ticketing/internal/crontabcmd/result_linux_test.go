package crontabcmd

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/crontabcmd/crontab"
	"github.com/ticketing-io/ticketing/internal/test/need"
	"github.com/ticketing-io/ticketing/telemetry/jobs"
)

func dashMachine() *crontab.Machine {
	m := crontabMachine()
	m.ShIsDash = true
	return m
}

// correctedLine returns the line that a note about the exit code offers, or "".
func correctedLine(findings []crontab.Finding) string {
	for _, f := range findings {
		_, line, found := strings.Cut(f.Cure, "real exit code, write:\n    ")
		if found {
			return line + "\n"
		}
	}
	return ""
}

// stubs are programs for the lines. They leave their names in the file ran, and job exits with CODE.
const stubs = `cd "$0"
printf '#!/bin/sh\necho job >>ran; echo all done; exit $CODE\n' >job
printf '#!/bin/sh\necho other >>ran\n' >other
printf '#!/bin/sh\nwhile [ "$1" != -- ]; do shift; done; shift; exec "$@"\n' >ticketing
chmod +x job other ticketing`

// runLine runs a @daily line under dash while the file busy is locked. It returns the exit code and the programs that ran.
func runLine(t *testing.T, dir, line, code string) (exit int, ran string) {
	t.Helper()
	command := strings.NewReplacer("@daily ", "", "/bin/sh run ", "ticketing run ", `\%`, "%").Replace(line)
	cmd := exec.Command("flock", "-o", "busy", "dash", "-c", command)
	cmd.Dir, cmd.Env = dir, []string{"PATH=" + dir + ":/usr/bin:/bin", "CODE=" + code}
	out, _ := cmd.CombinedOutput()
	if strings.Contains(strings.ToLower(string(out)), "syntax") {
		t.Errorf("%s%s", line, out)
	}
	text, _ := os.ReadFile(filepath.Join(dir, "ran"))
	_ = os.Remove(filepath.Join(dir, "ran")) // no program may have run
	return cmd.ProcessState.ExitCode(), strings.Join(strings.Fields(string(text)), " ")
}

func TestACorrectedLineExitsWithTheCodeOfItsWork(t *testing.T) {
	t.Parallel()
	for _, tool := range []string{"dash", "bash", "flock"} {
		need.Tool(t, tool)
	}
	dir := t.TempDir()
	err := exec.Command("sh", "-ec", stubs, dir).Run()
	if err != nil {
		t.Fatal(err)
	}

	// ran has the programs that run if job fails.
	for _, c := range []struct{ command, caveat, ran string }{
		{`job 'a b' | gzip >db-$(date +\%F).gz # nightly`, jobs.CaveatPipe, "job"},
		{"cd . && (job | head -1) >log 2>&1", jobs.CaveatPipe, "job"},
		{`sh -c 'job "a" | cat'`, jobs.CaveatPipe, "job"},
		{"flock free -c 'job | cat'", jobs.CaveatPipe, "job"},
		{"job 2>&1 | grep -v 'all done' >>log", jobs.CaveatFilter, "job"},
		{"job | grep -v 'all done' | cat", jobs.CaveatPipe, "job"},
		{"job | grep -v 'all done' || true", jobs.CaveatFallback, "job"},
		{"job; other;", jobs.CaveatSequence, "job other"},
		{"{ job; echo end; } >log && other", jobs.CaveatSequence, "job"},
		{"job; exit 0", jobs.CaveatSequence, "job"},
		{"job || true", jobs.CaveatFallback, "job"},
		{"job && echo fine || other", jobs.CaveatFallback, "job other"},
		{"[ -d . ] && job || other", jobs.CaveatFallback, "job other"},
		{"job >/dev/null &", jobs.CaveatBackground, "job"},
		{"job & true & wait; other", jobs.CaveatBackground, "job other"},
		{"job &>/dev/null", jobs.CaveatBackground, "job"},
		{"test -d . && cd . && job | cat", jobs.CaveatCondition, "job"},
		{"test ! -d /etc && other && job", jobs.CaveatCondition, ""},
		{"command -v missing >/dev/null && job", jobs.CaveatCondition, ""},
		{"[ -d /missing ] || [ -f /missing ] && job", jobs.CaveatCondition, ""},
		{"command -v job && cd . && [ -d /missing ] && job", jobs.CaveatCondition, ""},
		{"[ -d . ] && type job && ! [ -d /missing ] && job", jobs.CaveatCondition, "job"},
		{"mountpoint -q . && job", jobs.CaveatCondition, ""},
		{"(flock -n 9 && job) 9>busy", jobs.CaveatCondition, ""},
		{"flock -n free job -n", jobs.CaveatOwnLock, "job"},
		{"flock -n busy job", jobs.CaveatOwnLock, ""},
		{"flock -w 0 busy job && other", jobs.CaveatOwnLock, ""},
	} {
		plain := parsedCrontab(t, dashMachine(), "@daily "+c.command+"\n")
		wrapped, notes, err := plain.Wrap(crontab.Options{})
		if err != nil {
			t.Fatal(err)
		}
		declared, _ := wrapped.Declared()
		line := correctedLine(notes)
		if len(declared) != 1 || declared[0].Caveat != c.caveat || line != correctedLine(wrapped.Check(crontab.CheckOptions{})) {
			t.Errorf("%s: declared %+v, with the notes\n%s", c.command, declared, findingsText(notes))
			continue
		}
		again, _ := parsedCrontab(t, dashMachine(), line).Declared()
		if len(again) != 1 || again[0].Key != declared[0].Key || again[0].Caveat != "" {
			t.Errorf("%s: the corrected line is declared as %+v\n%s", c.command, again, line)
		}

		onFailure := 0
		if c.ran != "" {
			onFailure = 3
		}
		for _, line := range []string{line, correctedLine(plain.Check(crontab.CheckOptions{}))} {
			good, _ := runLine(t, dir, line, "0")
			bad, ran := runLine(t, dir, line, "3")
			if good != 0 || bad != onFailure || ran != c.ran {
				t.Errorf("%s: exit codes %d and %d, and %q ran:\n%s", c.command, good, bad, ran, line)
			}
		}
	}
}

func TestACorrectedLineNeverTurnsAnErrorIntoASuccess(t *testing.T) {
	t.Parallel()
	for _, tool := range []string{"dash", "bash", "flock"} {
		need.Tool(t, tool)
	}
	dir := t.TempDir()
	if err := exec.Command("sh", "-ec", stubs, dir).Run(); err != nil {
		t.Fatal(err)
	}

	// The job exits with EX_TEMPFAIL.
	for _, command := range []string{
		"[ a -eq 1 ] && other", "[ $UNSET = 1 ] && other", "[ -d /] && other", "test -d . && test a b && other",
		"grep -q a missing && other", "PATH=. pgrep a && other", "[ -d . ] && mkdir . && [ -d . ] && other",
		"command -v other && [ a -eq 1 ] && other", "[ -d . ] || cd . && mkdir . && [ -d . ] && other",
		"([ a -eq 1 ] && other | cat)", "other; mkdir .", "other; echo done >missing/log", "other & cd missing",
		"flock -n free job && other", "other | grep -f missing",
		watchedRun + "--success-codes 1 -- sh -c 'other | grep -f missing'",
	} {
		entry := "@daily " + command + "\n"
		line := correctedLine(parsedCrontab(t, dashMachine(), entry).Check(crontab.CheckOptions{}))
		if line == "" {
			t.Errorf("%s isn't corrected", command)
			continue
		}
		exit, _ := runLine(t, dir, line, "75")
		isAccepted := exit == 1 && strings.Contains(command, "--success-codes 1")
		if exit == 0 || isAccepted {
			t.Errorf("%s fails, but this succeeds: %s", command, line)
		}
	}
}

func TestACorrectedLineStillWaitsForItsPreparation(t *testing.T) {
	file := parsedCrontab(t, dashMachine(), "@daily sleep 60 & wait; job; other\n")
	if line := correctedLine(file.Check(crontab.CheckOptions{})); !strings.Contains(line, "wait; job") {
		t.Errorf("got %q", line)
	}
}

func TestALineWhoseExitCodeIsRightGetsNoNote(t *testing.T) {
	for _, command := range []string{
		"cd /srv && job >>log 2>&1", "sleep 30; cd /srv; job;", "a && b", "echo text | mail root", "job || exit 1", "job || job",
		"job || { echo failed; false; }", "test -x /usr/sbin/anacron || { cd / && run-parts /etc/cron.daily; }", "pgrep app || app",
		"if [ -x job ]; then job; fi", "job && test -s out", "curl url | grep -q OK", "ping -c1 host || ifup eth0", "flock file job -n",
		"flock -n -E 0 file job", "set -e; a; b", "job; rc=$?; rm file; exit $rc", "bash -o pipefail -c 'a | b'", "a || exit; b",
		"SHELL=/bin/bash\n@daily set -o pipefail; a | b &>log", "RUN k --success-codes 1 -- flock -n file job", "RUN k -- job | logger",
		"case a in a) job;; esac", "ssh host -c 'a | b'", "yes | job", "job >log; grep -q OK log", "job && exit 0; exit 1",
	} {
		if !strings.Contains(command, "@daily") {
			command = "@daily " + command
		}
		file := parsedCrontab(t, dashMachine(), command+"\n")
		_, notes, _ := file.Wrap(crontab.Options{})
		got := correctedLine(append(notes, file.Check(crontab.CheckOptions{})...))
		if got != "" {
			t.Errorf("%s: got %s", command, got)
		}
	}
}

func TestOnlyTheSuccessCodeOneExcusesAnExitWithOne(t *testing.T) {
	for codes, want := range map[string]string{"24": jobs.CaveatOwnLock, "1,24": ""} {
		text := "@daily " + watchedRun + "--success-codes " + codes + " -- flock -n file job\n"
		declared, err := parsedCrontab(t, dashMachine(), text).Declared()
		if err != nil || len(declared) != 1 || declared[0].Caveat != want {
			t.Errorf("%s: got %+v, %v", codes, declared, err)
		}
	}
}
