package crontabcmd

import (
	"fmt"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/crontabcmd/crontab"
)

// These tests are about other owners of a crontab, other crons and other machines.

func TestAManagedLineGetsATemplateForItsTool(t *testing.T) {
	const job, own = "@daily a 'b' \\%\n", "@daily own\n"
	const start = "/bin/sh run a-H@$(uname -n) --watch-only --schedule @daily -- a "
	const inYAML, inRuby = "'" + start + `''b'' \%'`, "'" + start + `\'b\' \\%'`
	const salt = "# Lines below here are managed by Salt, do not edit\n"
	for text, want := range map[string]string{
		"#Ansible: a\n" + job + own: "job: " + inYAML,
		"#Ansible: off\n#" + own + own + "# BEGIN ANSIBLE MANAGED BLOCK\n" + job + "# END ANSIBLE MANAGED BLOCK\n": "job: " + inYAML,
		own + "# Ansible managed\n" + job:                                         "job: " + inYAML,
		"# HEADER: at 12:00 by puppet.\n" + own + "# Puppet Name: a\nA=b\n" + job: "command => " + inRuby + ",",
		"# This is not managed by Chef\n" + own + "# Chef Name: a\n" + job:        "command " + inRuby,
		own + salt + "# why SALT_CRON_IDENTIFIER:old one\n" + job:                 "- name: " + inYAML + "\n    - identifier: 'old one'",
		own + salt + job: "cron.absent",
		"# Begin Whenever generated tasks for: shop\n" + job + "\n# End Whenever generated tasks for: shop\n" +
			own: `\'b\' %', job_template: nil`,
	} {
		got, notes, _ := wrappedText(t, crontabMachine(), text, crontab.Options{})
		if strings.Count(got, "RUN ") != 2 || strings.Count(notes, "manages the entry") != 1 {
			t.Errorf("got\n%s%s", got, notes)
		}

		got, notes, _ = wrappedText(t, crontabMachine(), text, crontab.Options{LeaveManaged: true})
		if !strings.Contains(got, "\n"+job) || !strings.Contains(got, "RUN own-H") ||
			!strings.Contains(keyHash.ReplaceAllString(notes, "-H"), want) {
			t.Errorf("left alone: got\n%s%swant %s", got, notes, want)
		}

		_, _, err := wrappedText(t, crontabMachine(), text, crontab.Options{LeaveManaged: true, Lock: []string{"a"}})
		refusal := keyHash.ReplaceAllString(fmt.Sprint(err), "-H")
		if !strings.Contains(refusal, "without its lock") || !strings.Contains(refusal, "run a-H --schedule @daily --addr") {
			t.Errorf("locked:\n%sgot %v", text, err)
		}
	}

	const applied = "#Ansible: a\n@daily RUN ls-0123abcd@$(uname -n) --watch-only --schedule @daily -- ls\n"
	file, notes, err := parsedCrontab(t, crontabMachine(), applied).Wrap(crontab.Options{LeaveManaged: true})
	if err != nil || len(notes)+len(file.Check(crontab.CheckOptions{})) > 0 {
		t.Errorf("a line from the template: got %v, %v", notes, err)
	}
}

func TestALineWhoseMeaningDependsOnTheCronIsLeftAlone(t *testing.T) {
	for text, want := range map[string]string{
		"@daily cd / && curl a%20b\n":     "but BusyBox and supercronic don't",
		"@daily tar cf $(date +%F) 'a'\n": "but BusyBox and supercronic don't",
		"@daily cd / && sed s/%/x/ a\n":   "but BusyBox and supercronic don't",
		"@daily curl a#b >log\n":          "BusyBox ends the command at the #",
		"@daily cd / && a \\\n":           "BusyBox continues the line",
		"0 0 2 * * 1-5 a\n":               "sixth time field",
	} {
		got, notes, _ := wrappedText(t, crontabMachine(), text, crontab.Options{})
		if got != text || !strings.Contains(notes, want) {
			t.Errorf("got %s%s", got, notes)
		}
	}
}

func TestWrapFollowsTheRulesOfTheMachinesCron(t *testing.T) {
	const daily = "RUN ls-H@web1 --watch-only --schedule @daily "
	for _, c := range []struct {
		cron             crontab.Cron
		text, want, note string
	}{
		{crontab.Cronie, "MAILTO=\n@daily -n ls\n", "@daily -n " + daily + "-- ls", ""},
		{crontab.Cronie, "RANDOM_DELAY=30\n@daily ls\n", daily + "--late-after 35m -- ls", ""},
		{crontab.Cronie, "RANDOM_DELAY=30\n@daily RUN k --schedule @daily -- ls\n", "@daily -- ls", "--late-after 35m"},
		{crontab.Debian, "RANDOM_DELAY=30\n@daily ls\n", daily + "-- ls", ""},
		{crontab.BusyBox, "TICKETING_ADDR=127.0.0.1:2\n@daily ls\n", daily + "-- ls", "ignores the variable TICKETING_ADDR"},
		{crontab.BusyBox, "@daily ls $(date +%F)\n", "@daily ls", ""},
		{crontab.Supercronic, "CRON_TZ=UTC\n@daily ls\n", daily + "-- ls", ""},
	} {
		m := crontabMachine()
		m.Cron = c.cron
		got, _, _ := wrappedText(t, m, c.text, crontab.Options{})
		findings := findingsText(parsedCrontab(t, m, got).Check(crontab.CheckOptions{}))
		if !strings.Contains(got, c.want) || !strings.Contains(findings, c.note) || c.note == "" && findings != "" {
			t.Errorf("%+v: got\n%s%s", c, got, findings)
		}
	}
}

func TestAPassedFlagReachesTemplatesAndOutranksTheRandomDelay(t *testing.T) {
	m := crontabMachine()
	m.Cron = crontab.Cronie
	o := crontab.Options{LeaveManaged: true, Passed: []crontab.Flag{{Name: "--late-after", Value: "2h"}}}
	got, notes, _ := wrappedText(t, m, "RANDOM_DELAY=30\n@daily a\n#Ansible: b\n@daily b\n", o)
	if !strings.Contains(got, "@daily --late-after 2h -- a") || !strings.Contains(notes, "@daily --late-after 2h -- b") {
		t.Errorf("got %s%s", got, notes)
	}
}

func TestCheckFindsWhatDashAndInterpretersLack(t *testing.T) {
	for command, want := range map[string]string{
		"source /etc/profile && ls":                     "dash, which doesn't know source",
		`RUN k -- "$SHELL" -c '[[ -d / ]] && echo yes'`: "dash, which doesn't know [[",
		"cd / && nice sh ./missing.sh":                  "/missing.sh doesn't exist",
		"RUN k -- bash -c 'source /etc/profile && ls'":  "",
		"ls >/dev/null && sh /made/by/ls.sh":            "",
	} {
		got := findingsText(parsedCrontab(t, dashMachine(), "@daily "+command+"\n").Check(crontab.CheckOptions{}))
		if !strings.Contains(got, want) || want == "" && got != "" {
			t.Errorf("%s: got %s", command, got)
		}
	}
}

func TestLockingADispatcherWarnsAndWaitsForItsTasks(t *testing.T) {
	const laravel = "* * * * * cd /srv && php artisan schedule:run >>/dev/null 2>&1\n"
	got, notes, _ := wrappedText(t, crontabMachine(), laravel, crontab.Options{Lock: []string{"1"}})
	if !strings.Contains(got, "--wait-children") || !strings.Contains(notes, "locks a dispatcher") {
		t.Errorf("locked: got %s%s", got, notes)
	}
	_, notes, _ = wrappedText(t, crontabMachine(), laravel, crontab.Options{})
	if notes != "" {
		t.Errorf("watched: got %s", notes)
	}
	limited := strings.Replace(got, "--wait-children ", "--kill-after 5s ", 1)
	findings := findingsText(parsedCrontab(t, crontabMachine(), limited).Check(crontab.CheckOptions{}))
	if !strings.Contains(findings, "Add --wait-children") {
		t.Errorf("with --kill-after: got %s", findings)
	}
}

func TestARenamedMachineLearnsHowToForgetItsOldName(t *testing.T) {
	file := parsedCrontab(t, crontabMachine(), "@daily RUN ls-0123abcd@old --watch-only --schedule @daily -- ls\n")
	wrapped, notes, _ := file.Wrap(crontab.Options{})
	for _, got := range []string{findingsText(notes), findingsText(file.Check(crontab.CheckOptions{}))} {
		if !strings.Contains(got, "ticketing jobs forget --machine old\n") || !strings.Contains(got, "clone") ||
			wrapped.String() != file.String() {
			t.Errorf("got %s%s", wrapped, got)
		}
	}
}

func processorTime(b *testing.B) time.Duration {
	var usage syscall.Rusage
	err := syscall.Getrusage(syscall.RUSAGE_SELF, &usage)
	if err != nil {
		b.Fatal(err)
	}
	return time.Duration(usage.Utime.Nano() + usage.Stime.Nano())
}

// BenchmarkHugeCrontabs wraps, checks and declares crontabs of an eighth of the limits, and at the limits. Their cpu-ns/B should agree.
func BenchmarkHugeCrontabs(b *testing.B) {
	lines := func(n int, format string) string {
		var text strings.Builder
		for i := range n {
			fmt.Fprintf(&text, format+"\n", i, i%60, i/60%24, 1+i/1440)
		}
		return text.String()
	}
	const room = crontab.MaxSize / crontab.MaxLines / 2 // for each line, in bytes
	for name, shape := range map[string]func(n int) string{
		"jobs":      func(n int) string { return lines(n/2, "@daily a%[1]d | b") },
		"variables": func(n int) string { return lines(n/2, "V%[1]d=a") + lines(n/2, "@daily a%[1]d $V0") },
		"twins":     func(n int) string { return lines(n, "%[2]d %[3]d %[4]d * * a") },
		"one key":   func(n int) string { return lines(n, "%[2]d %[3]d %[4]d * * /bin/sh run k --schedule @daily -- a%[1]d") },
		"long value": func(n int) string {
			return "PATH=" + strings.Repeat("/a:", n*room/6) + "\n" + lines(n/4, "@daily a%[1]d $PATH $PATH")
		},
		"long line": func(n int) string { return "0 0 * a" + strings.Repeat(" ticketing run", n*room/7) + "\n" },
		"nested": func(n int) string {
			return lines(n/20, "@daily "+strings.Repeat("( ", 200)+"a%[1]d; b"+strings.Repeat(" )", 200))
		},
	} {
		for _, n := range []int{crontab.MaxLines / 8, crontab.MaxLines} {
			text := shape(n)
			b.Run(fmt.Sprint(name, "/", n), func(b *testing.B) {
				b.SetBytes(int64(len(text)))
				before := processorTime(b)
				for b.Loop() {
					file, err := crontab.Parse(text, crontab.Source{User: "root"}, dashMachine())
					if err == nil {
						file, _, err = file.Wrap(crontab.Options{})
					}
					if err != nil {
						b.Fatal(err)
					}
					file.Check(crontab.CheckOptions{})
					_, _ = file.Declared() // some shapes have too many times for one job
				}
				b.ReportMetric(float64(processorTime(b)-before)/float64(b.N*len(text)), "cpu-ns/B")
			})
		}
	}
}
