package crontabcmd

import (
	"fmt"
	"strings"
	"testing"

	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/crontabcmd/crontab"
)

func TestLockChangesOnlyTheNamedLines(t *testing.T) {
	const text = "0 2 * * * /opt/report.sh\n0 3 * * * logrotate\n0 14 * * * /opt/report.sh\n"
	const flags = " * * * RUN t/report.sh-H --schedule '0 2 * * *' --schedule '0 14 * * *' --addr 127.0.0.1:5225 -- /opt/report.sh\n"
	const want = "0 2" + flags + "0 3 * * * RUN t/logrotate-H@web1 --watch-only --schedule '0 3 * * *' -- logrotate\n0 14" + flags
	other := crontabMachine()
	other.Name = "web2"
	watched, _, _ := parsedCrontab(t, crontabMachine(), text).Wrap(crontab.Options{Prefix: "t/"})
	elsewhere, _, _ := parsedCrontab(t, other, "# moved\n"+text).Wrap(crontab.Options{Prefix: "t/", Lock: []string{"2"}})
	key := strings.Fields(elsewhere.String())[9]

	for _, before := range []string{text, watched.String()} {
		for _, name := range []string{"1", "3", "report.sh", key} {
			got, notes, err := wrappedText(t, crontabMachine(), before, crontab.Options{Prefix: "t/", Lock: []string{name}})
			if got != want || notes != "" {
				t.Errorf("--lock %s of\n%sgot:\n%s%s%v", name, before, got, notes, err)
			}
		}
	}
}

func TestLockEditsOrRefusesALine(t *testing.T) {
	for text, want := range map[string]string{
		"@daily RUN backup/web1 --schedule @daily --watch-only -- a \\% b": "@daily RUN backup --schedule @daily --addr 127.0.0.1:5225 -- a \\% b\n",
		"@daily cd / && RUN --watch-only=true $(hostname)-a -- a":          "@daily cd / && RUN a --schedule @daily --addr 127.0.0.1:5225 -- a\n",
		"@daily RUN k --watch-only --schedule @daily --zone UTC -- a":      "cannot lock line 1: cron reads the times in Europe/Berlin",
		"@daily RUN k --watch-only --once-per day -- a":                    "@daily RUN k --once-per day --addr 127.0.0.1:5225 -- a\n",

		"@daily a &":                            `@daily RUN a-H --schedule @daily --addr 127.0.0.1:5225 -- "${SHELL:-/bin/sh}" -c 'a &'` + "\n",
		"@daily a\n@daily a":                    "cannot lock line 2: line 1 has the same key, and both start on Mon 2 Mar at 00:00",
		"@daily a\n*/5 * * * * a":               "only one of them runs",
		"@daily date +%F >a":                    "cannot lock line 1: Debian's cron ends the command",
		"@reboot a":                             "cannot lock line 1: @reboot",
		"# a":                                   "that line has no job",
		"@daily RUN web1 --watch-only -- a":     "no valid key is left",
		"@daily RUN $(id -u) --watch-only -- a": "only known when it runs",
		"@daily RUN k --watch-only --x -- a":    "unknown flag: --x",
		"@daily RUN k --client-file /no -- a":   "/no doesn't exist",
	} {
		got, _, err := wrappedText(t, crontabMachine(), text+"\n", crontab.Options{Lock: []string{"1"}})
		if got != want && !strings.Contains(fmt.Sprint(err), want) {
			t.Errorf("%s\ngot %q, %v\nwant %q", text, got, err, want)
		}
	}
	_, _, err := wrappedText(t, crontabMachine(), "@daily php a\n@daily php b\n", crontab.Options{Lock: []string{"php"}})
	if !strings.Contains(fmt.Sprint(err), "in the lines 1, 2") {
		t.Errorf("a program of two jobs: got %v", err)
	}
}

func TestLockKeepsDifferentCommandsApart(t *testing.T) {
	const copied = "@daily RUN a-0123abcd@web1 --watch-only --schedule @daily -- ls x\n" +
		"0 5 * * * RUN a-0123abcd@web1 --watch-only --schedule '0 5 * * *' -- ls y\n"
	for _, c := range []struct{ text, lock, want string }{
		{copied, "1", "line 2 has another command"},
		{copied, "ls", "fits different jobs"},
		{copied, "1,2", "<nil>"},
		{copied, "a-0123abcd", "<nil>"},
		{"@daily RUN k/web1 --watch-only -- a\n0 5 * * * RUN k -- b\n", "1", "would share the key k"},
	} {
		_, _, err := wrappedText(t, crontabMachine(), c.text, crontab.Options{Lock: cli.SplitList(c.lock)})
		if !strings.Contains(fmt.Sprint(err), c.want) {
			t.Errorf("%+v: got %v", c, err)
		}
	}
	got := findingsText(parsedCrontab(t, crontabMachine(), copied).Check(crontab.CheckOptions{Declared: true}))
	if !strings.HasPrefix(got, "line 2: note: line 1 has the same key for another command") {
		t.Errorf("check: got %s", got)
	}

	for _, command := range []string{"a ~/b # c", `a 'b' \\ \% | c $D # e`, "cat a%it's"} {
		first, _, _ := parsedCrontab(t, crontabMachine(), "@daily "+command+"\n").Wrap(crontab.Options{})
		got, _, err := wrappedText(t, crontabMachine(), first.String()+"0 5 * * * "+command+"\n", crontab.Options{Lock: []string{"2"}})
		if err != nil || strings.Contains(got, "--watch-only") {
			t.Errorf("%s, wrapped and new: got %s%v", command, got, err)
		}
	}
}

func TestAWrappedLineIsLockedOnlyOnTheServerOfTheCommand(t *testing.T) {
	const watched = "@daily RUN %s --watch-only --schedule @daily %s-- a\n"
	text := fmt.Sprintf(watched, "k", "") + fmt.Sprintf(watched, "l", "--addr 127.0.0.1:2 ")
	o := crontab.Options{Server: []string{"--addr", "127.0.0.1:1"}, Lock: []string{"k"}}
	got, notes, err := wrappedText(t, crontabMachine(), text, o)
	want := "@daily RUN k --schedule @daily --addr 127.0.0.1:1 -- a\n" + fmt.Sprintf(watched, "l", "--addr 127.0.0.1:2 ")
	if got != want || !strings.HasPrefix(notes, "line 2: left as it is: its client flags differ") {
		t.Errorf("got %s%s%v", got, notes, err)
	}

	o.Lock = []string{"l"}
	_, _, err = wrappedText(t, crontabMachine(), text, o)
	if !strings.Contains(fmt.Sprint(err), "cannot lock line 2: its client flags differ") {
		t.Errorf("with another server: got %v", err)
	}
}
