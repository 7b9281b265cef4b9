package crontab

import (
	"strings"
	"testing"
	"time"

	"github.com/ticketing-io/ticketing/core/wire"
)

// The tests that need the flags of run are those of the command.

func testMachine() *Machine {
	return &Machine{
		Name: "web1", Zone: "UTC", User: "root", Program: "/usr/bin/ticketing", Now: time.Date(2026, 3, 1, 12, 0, 0, 0, time.UTC),
		ParseRun: func([]string, func(string) string) (Run, error) { return Run{}, nil },
	}
}

func jobOf(t *testing.T, m *Machine, user, line string) *job {
	t.Helper()
	f, err := Parse(line+"\n", Source{User: user}, m)
	if err != nil {
		t.Fatal(err)
	}
	return f.lines[len(f.lines)-1].job
}

func TestAKeyNamesTheProgramAndNeverAnArgument(t *testing.T) {
	for command, want := range map[string]string{
		"/opt/backup.sh secret":                         "backup.sh",
		"cd /secret && ./prog":                          "prog",
		"PASSWORD=secret A='b secret' prog":             "prog",
		"nice -n 5 ionice -c3 -n 7 prog secret":         "prog",
		"nice -19 prog":                                 "prog",
		"test -x /secret && prog":                       "prog",
		"[ -x /secret ] || { cd / && prog; }":           "prog",
		"[[ -f a && secret == b ]] && prog":             "prog",
		"(( a && secret )) || prog":                     "prog",
		"if [ -d /secret ]; then prog; fi":              "prog",
		"for x in secret; do prog $x; done":             "prog",
		"case $1 in a) :;; secret) prog;; esac":         "job",
		"command -v secret >/dev/null && prog":          "prog",
		">/secret 2>&1 <secret prog":                    "prog",
		"sleep 30; prog":                                "prog",
		". /secret; prog":                               "prog",
		"flock -w 5 /secret prog":                       "prog",
		"flock -n /secret -c 'prog secret'":             "flock",
		"flock --new-option /a /secret prog":            "flock",
		"timeout -s KILL 5m env A=secret prog":          "prog",
		"timeout $OPTIONS secret prog":                  "timeout",
		"env --split-string=prog secret":                "env",
		"sudo -u secret prog":                           "prog",
		"sudo -p secret prog":                           "sudo",
		"php /secret/artisan":                           "php",
		"sh -c 'secret'":                                "sh",
		"echo secret | mail secret":                     "mail",
		"echo secret":                                   "echo",
		"X=$(cat /secret; secret) prog":                 "prog",
		"X=(a secret); prog":                            "prog",
		"$(cat /secret)":                                "job",
		`"$HOME/bin/prog" secret`:                       "prog",
		"~/bin/prog":                                    "prog",
		"CMD=mysql -p/a/secret\n@daily $CMD":            "CMD",
		"'/opt/my prog' secret":                         "my_prog",
		"/opt/-\xff\xfe":                                "job",
		"/opt/" + strings.Repeat("long", 40) + " x%abc": strings.Repeat("long", 8),
	} {
		line := "@daily " + command
		if strings.Contains(command, "\n") {
			line = command
		}
		key := jobOf(t, testMachine(), "root", line).newKey("")
		if !madeKey().MatchString(key) || key[:len(key)-len("-12345678@web1")] != want {
			t.Errorf("%s: got the key %q, want the program %q", command, key, want)
		}
	}
}

// Machines with other versions have these keys in their crontabs.
func TestAKeyDependsOnlyOnTheUserTheCommandAndTheMachine(t *testing.T) {
	key := func(user, line string) string { return jobOf(t, testMachine(), user, line).newKey("") }
	const want = "backup.sh-4752f8d0@web1"
	for _, line := range []string{"0 2 * * * /opt/backup.sh --full", "# first\nA=b\n\t@daily\t/opt/backup.sh --full  # all of it"} {
		if got := key("root", line); got != want {
			t.Errorf("%q: got %s, want %s", line, got, want)
		}
	}
	if key("root", "@daily a $B") != key("root", "@daily a $B # on web1 ") {
		t.Error("a comment after an expansion changes the key")
	}
	for _, other := range [][2]string{{"daemon", "--full"}, {"root", "--quick"}, {"root", "--full >log"}, {"root", "--full%input"}} {
		if key(other[0], "0 2 * * * /opt/backup.sh "+other[1]) == want {
			t.Errorf("%q has the same key", other)
		}
	}
}

func TestKeysAreValidAndDifferForAnyMachine(t *testing.T) {
	seen := map[string]bool{}
	long := strings.Repeat("n", 60)
	for _, name := range []string{"", "web1", "web1.eu", "web1.us", "a b", "a_b", "a%b", "\xff", "büro", long + "1", long + "2"} {
		m := testMachine()
		m.Name = name
		key := jobOf(t, m, "root", "@daily /"+long).newKey(strings.Repeat("p", MaxPrefix))
		if !wire.ValidKey(key) || seen[key] || strings.Contains(m.withoutMachine(key), "@") {
			t.Errorf("%q: got %q", name, key)
		}
		seen[key] = true
	}
}

func TestTheMachineIsDroppedFromAKey(t *testing.T) {
	m := testMachine()
	m.Name = "db-1.example.com"
	for key, want := range map[string]string{
		"backup/db-1": "backup", "db-1/backup": "backup", "a/DB-1.example.com/b": "a/b", "backup/db-10": "backup/db-10",
		"t/prog-0123abcd@other": "t/prog-0123abcd", "db-1-0123abcd": "db-1-0123abcd", "db-1": "",
	} {
		if got := m.withoutMachine(key); got != want {
			t.Errorf("%s: got %q, want %q", key, got, want)
		}
	}
}

func TestCommonTick(t *testing.T) {
	m := testMachine()
	for pair, want := range map[[2]string]string{
		{"@daily", "0 0 * * *"}:           "2026-03-02 00:00",
		{"*/2 * * * *", "1-59/2 * * * *"}: "0001-01-01 00:00",
		{"* * * * 1-5", "* * * * 6,0"}:    "0001-01-01 00:00",
		{"* * 13 * *", "59 23 * * 5"}:     "2026-03-13 23:59",
		{"* * * * *", "@yearly"}:          "2027-01-01 00:00",
	} {
		a, _ := m.ticks(pair[0], "UTC")
		b, _ := m.ticks(pair[1], "UTC")
		if got := commonTick(a, b, m.Now).Format("2006-01-02 15:04"); got != want {
			t.Errorf("%q: got %s, want %s", pair, got, want)
		}
	}
}

func TestALabelFitsTheWire(t *testing.T) {
	long := "/etc/cron.d/" + strings.Repeat("ü", 100)
	seen := map[string]bool{}
	for _, file := range []string{long + "a", long + "b", "/a\xff", "/a\xfe", "/a\n"} {
		label := Source{Path: file, System: true}.Label()
		if !wire.ValidName(label) || len(label) > wire.MaxFile || seen[label] {
			t.Errorf("%q: got %q", file, label)
		}
		seen[label] = true
	}
}

// Read as one comment, such a file would have no problem, and withdraw all jobs.
func TestLinesThatEndWithCRAreRejected(t *testing.T) {
	_, err := Parse("# jobs\r@daily a\r", Source{User: "root"}, testMachine())
	if err == nil || !strings.Contains(err.Error(), "end with CR") {
		t.Errorf("got %v", err)
	}
}

// Parse keeps each byte, and each word and key of a job can be used.
func FuzzParse(f *testing.F) {
	f.Add("A = 'b'\n# c\n*/5 1-3 * jan mon root cd \"$(a `b` ${c})\" && d\\%e 2>&1 # f%g\n@daily x y", true)
	f.Add("\ufeff@daily ticketing run k -- sh -c 'a $'\\''b'\r\n* * *\n* * * * * ((a)) ~x \\", false)
	f.Fuzz(func(t *testing.T, text string, system bool) {
		source := Source{User: "root"}
		if system {
			source = Source{System: true}
		}
		file, err := Parse(text, source, testMachine())
		if err != nil {
			return
		}
		if file.String() != text {
			t.Fatalf("got %q", file)
		}
		for _, l := range file.jobs() {
			j := l.job
			if !strings.HasPrefix(l.text[j.start:], j.command) || !wire.ValidKey(j.newKey("")) {
				t.Fatalf("line %d: command %q, key %q", l.number, j.command, j.newKey(""))
			}
			for _, c := range j.script.commands {
				for _, w := range c.words {
					raw, _ := unescaped(j.command[w.start:w.end])
					if raw != w.raw {
						t.Fatalf("line %d: the word %q is at %q", l.number, w.raw, raw)
					}
				}
			}
		}
	})
}
