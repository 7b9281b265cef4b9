package crontabcmd

import (
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"

	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/crontabcmd/crontab"
)

// randomCrontab returns lines that are made of what cron, the shell, wrap and unwrap treat specially. user is "" or a column.
func randomCrontab(seed uint64, lines int, user string) string {
	r := rand.New(rand.NewPCG(seed, 72))
	pick := func(choices ...string) string { return choices[r.IntN(len(choices))] }
	blank := func() string { return pick(" ", " ", " ", "\t", "  ") }
	var b strings.Builder
	for range lines {
		if r.IntN(8) == 0 {
			b.WriteString(pick("", "# it's 50%", "A = 'b c'", "SHELL=/bin/bash", "SHELL=/bin/sh", "TZ=Asia/Tokyo", "#@daily a") + "\n")
			continue
		}
		b.WriteString(pick("", "", " ", "\t") + pick("@daily", "@hourly", "0 2 * * *", "*/5  1-3\t* * mon", "@reboot") + blank() + user)
		b.WriteString(pick("/opt/a.sh", "php", "cd /srv &&", "nice -n 5 b", "A=1 c", "echo", "cat", "~/d", `"$SHELL" -c`,
			`"${SHELL:-/bin/sh}" -c`))
		for range r.IntN(6) {
			b.WriteString(pick(blank(), blank(), blank(), ""))
			b.WriteString(pick("a", "--", "--timeout", "--watch-only", "-c", "'b c'", `"d's"`, `'e'\''f'`, "''", "'", `"`, `\`, `\\`,
				`\'`, `\%`, "%", "%in'put",
				"$A", "${A:-x #y}", `$(date +\%F)`, "`id`", "*", "|", "&&", ";", "&", ">log", "2>&1", "(g)", "#",
				"# it's", "ü", "\xff", fmt.Sprint(r.IntN(1000))))
		}
		b.WriteString(pick("", "", "", "", "", "", " ", "\t", "\r") + "\n")
	}
	return strings.TrimSuffix(b.String(), pick("", "", "\n"))
}

var allPassed = []crontab.Flag{{Name: "--keep-output"}, {Name: "--late-after", Value: "15m"}, {Name: "--alert-after", Value: "2"}}

// wantRoundTrip wraps a crontab and unwraps it, and returns how many lines were wrapped.
func wantRoundTrip(t *testing.T, file *crontab.File, o crontab.Options, passed []crontab.Flag) int {
	t.Helper()
	wrapped, _, err := file.Wrap(o)
	if err == nil {
		wrapped, _, err = wrapped.Pass(passed, o)
	}
	if err != nil {
		t.Fatal(err)
	}
	unwrapped, notes, err := wrapped.Unwrap(nil)
	if err != nil || unwrapped.String() != file.String() {
		t.Fatalf("got %q\nfrom %q\nwant %q\n%s%v", unwrapped, wrapped, file, findingsText(notes), err)
	}
	_, count := wrapped.Count()
	return count
}

func TestUnwrapAfterWrapGivesTheSameBytes(t *testing.T) {
	m, wrapped := crontabMachine(), 0
	for seed := range uint64(120) {
		source, user := crontab.Source{User: "root"}, ""
		if seed%2 == 0 {
			source, user = crontab.Source{System: true}, "root \t"
		}
		file, err := crontab.Parse(randomCrontab(seed, 10, user), source, m)
		if err != nil {
			t.Fatal(err)
		}
		o := crontab.Options{Prefix: []string{"", "t/", "50%'"}[seed%3], Server: []string{"--addr", "127.0.0.1:1"}[:seed/2%2*2]}
		wrapped += wantRoundTrip(t, file, o, allPassed[:seed/4%4])
	}
	if wrapped < 500 {
		t.Errorf("only %d lines were wrapped", wrapped)
	}
}

func FuzzUnwrap(f *testing.F) {
	f.Add(randomCrontab(1, 5, ""))
	f.Add("@daily cd / && /bin/sh run a-0123abcd@web1 --watch-only 2>&1 -- \"$SHELL\" -c 'a'%b\n* * /bin/sh run k -- a\n")
	f.Fuzz(func(t *testing.T, text string) {
		file, err := crontab.Parse(text, crontab.Source{User: "root"}, crontabMachine())
		if err != nil {
			return
		}
		_, _, _ = file.Unwrap([]string{"1"}) // these must only not panic
		_, _, _ = file.Pass(allPassed, crontab.Options{})
		_, _, err = file.Wrap(crontab.Options{})
		_, wrapped := file.Count()
		if err == nil && wrapped == 0 {
			wantRoundTrip(t, file, crontab.Options{}, allPassed)
		}
	})
}

const watchedRun = "RUN a-0123abcd@web1 --watch-only --schedule @daily "

func TestUnwrapKeepsLaterEdits(t *testing.T) {
	for command, want := range map[string]string{
		watchedRun + "--note 'a -- b' -- a --new # why":       "a --new # why",
		watchedRun + `-- "$SHELL" -c 'a '\''b'\'' | new'%in`:  "a 'b' | new%in",
		watchedRun + "-- a >>log 2>&1":                        "a >>log 2>&1",
		watchedRun + `-- "$SHELL" -c 'a; b' >log`:             `"$SHELL" -c 'a; b' >log`,
		watchedRun + `-- "$SHELL" -c 'a '"'"'b'"'"`:           `"$SHELL" -c 'a '"'"'b'"'"`,
		watchedRun + `-- /bin/bash -c 'a; b'`:                 `/bin/bash -c 'a; b'`,
		"test -e x && " + watchedRun + `-- "$SHELL" -c 'a;b'`: `test -e x && "$SHELL" -c 'a;b'`,
		watchedRun + `-- "$SHELL" -c 'a | b'` + "\r":          "a | b\r",
	} {
		got, notes, err := parsedCrontab(t, crontabMachine(), "# new\n5 4 * * *\t"+command+"\n").Unwrap(nil)
		if err != nil || got.String() != "# new\n5 4 * * *\t"+want+"\n" || len(notes) > 0 {
			t.Errorf("%s\ngot %q, %v, %v", command, got, notes, err)
		}
	}
}

func TestUnwrapLeavesWhatRunChangesUnlessItIsNamed(t *testing.T) {
	for _, c := range []struct{ command, note, named string }{
		{"RUN a-0123abcd --schedule @daily -- a", "it uses a lock", "@daily a\n"},
		{watchedRun + "--timeout=1h -- a", "it has --timeout", "@daily a\n"},
		{"RUN mine --watch-only -- a", "by hand", "@daily a\n"},
		{"RUN a-0123abcd@$(uname -n) --watch-only -- a", "by hand", "@daily a\n"},
		{watchedRun + "$FLAGS -- a", "unusual form", "cannot unwrap line 1"},
		{watchedRun + "2>log -- a", "unusual form", "cannot unwrap line 1"},
		{"sh -c 'ticketing run k -- a'", "unusual form", "no wrapped entry"},
	} {
		file := parsedCrontab(t, crontabMachine(), "@daily "+c.command+"\n")
		got, notes, err := file.Unwrap(nil)
		if err != nil || got.String() != file.String() || !strings.Contains(findingsText(notes), c.note) {
			t.Errorf("%+v: got %q, %v, %v", c, got, notes, err)
		}
		got, _, err = file.Unwrap([]string{"1"})
		if err == nil && got.String() != c.named || err != nil && !strings.Contains(err.Error(), c.named) {
			t.Errorf("%+v, named: got %q, %v", c, got, err)
		}
	}
}

func TestUnwrapWithNamesChangesOnlyTheirJobs(t *testing.T) {
	file := parsedCrontab(t, crontabMachine(),
		"@daily RUN k -- php a\n@hourly RUN k -- php a\n@daily RUN l -- php b\n@daily "+watchedRun+"-- c\n")
	for names, want := range map[string]string{
		"1": "2 left", "k": "2 left", "c": "3 left", "k,3": "1 left", "php": "one of the keys k, l", "9": "no wrapped entry",
	} {
		got, _, err := file.Unwrap(cli.SplitList(names))
		result := fmt.Sprint(err)
		if err == nil {
			_, left := got.Count()
			result = fmt.Sprint(left, " left")
		}
		if !strings.Contains(result, want) {
			t.Errorf("%s: got %s, want %s", names, result, want)
		}
	}
}

func TestUnwrapKeepsTheLockOfAnotherCommandWithTheSameKey(t *testing.T) {
	file := parsedCrontab(t, crontabMachine(), "@daily RUN db -- dump\n@hourly RUN db -- dump\n@weekly RUN db -- vacuum\n")
	for name, want := range map[string]int{"1": 1, "dump": 1, "3": 2, "db": 0} {
		got, _, err := file.Unwrap([]string{name})
		if err != nil {
			t.Fatal(err)
		}
		_, left := got.Count()
		if left != want {
			t.Errorf("%s: want %d lines under run, got\n%s", name, want, got)
		}
	}
}

func TestPassedFlagsReachEachLineButReplaceNoValue(t *testing.T) {
	const all = "--keep-output --late-after 15m --alert-after 2 "
	long := strings.Repeat("x", 920)
	for _, c := range []struct{ text, want, note string }{
		{text: "@daily " + watchedRun + "-- a --keep-output", want: "@daily " + watchedRun + all + "-- a --keep-output"},
		{text: "@daily RUN k --schedule @daily -- a", want: "@daily RUN k --schedule @daily " + all + "-- a"},
		{text: "@reboot RUN k -- a", want: "@reboot RUN k --keep-output --alert-after 2 -- a"},
		{text: "@daily " + watchedRun + "--keep-output=false --late-after=1h --alert-after 1 -- a"},
		{text: "@daily " + watchedRun + "-- " + long, note: "limit of 998 bytes"},
		{text: "@daily RUN k --slots 2 -- a", note: "require an exclusive lock"},
		{text: "@daily RUN k --note $NOTE -- a", note: "only known when it runs"},
		{text: "#Ansible: a\n@daily " + watchedRun + "-- a", note: "left as it is: Ansible manages"},
	} {
		file := parsedCrontab(t, crontabMachine(), c.text+"\n")
		want := file
		if c.want != "" {
			want = parsedCrontab(t, crontabMachine(), c.want+"\n")
		}
		got, findings, err := file.Pass(allPassed, crontab.Options{LeaveManaged: true})
		notes := findingsText(findings)
		if err != nil || got.String() != want.String() || !strings.Contains(notes, c.note) || c.note == "" && notes != "" {
			t.Errorf("%.100s\ngot %.200q, %v\n%s", c.text, got, err, notes)
		}
	}

	const text = "@daily ls\n"
	r := piped(t, text, nil, "crontab", "wrap", "--keep-output", "--late-after=15m", "--warn-after", "1h", "--alert-after", "2")
	if !strings.HasSuffix(r.Stdout, " --keep-output --late-after 15m --warn-after 1h --alert-after 2 -- ls\n") {
		t.Errorf("the command: %v", r)
	}
	for _, flag := range []string{"--late-after=soon", "--warn-after=", "--alert-after=0"} {
		r = piped(t, text, nil, "crontab", "wrap", flag)
		name, _, _ := strings.Cut(flag, "=")
		if r.Stdout != text || !strings.Contains(r.Stderr, name) {
			t.Errorf("%s: %v", flag, r)
		}
	}
}
