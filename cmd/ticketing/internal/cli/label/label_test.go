package label

import (
	"strings"
	"testing"
	"unicode/utf8"

	"github.com/ticketing-io/ticketing/core/wire"
)

// unusual has scripts whose secrets are close to the place of a program or a subcommand. The tests of crontabcmd have the usual ones.
var unusual = map[string]string{
	`[[ -n $A && hush ]] && job`:               "job",
	`case $A in hush) job;; esac`:              "",
	`for t in hush hush; do job $t; done`:      "job",
	`A=$(echo ")"; hush) job`:                  "job",
	"A=`echo a; hush` job":                     "job",
	`A=(a hush) job <(hush) <<< hush`:          "job",
	`A=$'a\' hush' job`:                        "",
	`A=a;hush`:                                 "",
	`A="a hush`:                                "",
	`>hush 2> hush job # && hush.sh`:           "job",
	"cat <<END\nhush.sh\nEND":                  "cat",
	`cd /srv;./job`:                            "job",
	`$PHP_BIN artisan up`:                      "artisan up",
	`$hush hush`:                               "",
	`sudo -p hush job`:                         "sudo",
	`env db.password=a/hush job`:               "env",
	`env -S hush job`:                          "env",
	`timeout --new hush 5 job`:                 "timeout",
	`python --new hush.py job.py`:              "python",
	`python hush`:                              "python",
	`bash -s hush`:                             "bash",
	`su hush -c job`:                           "job",
	`docker run nginx -- hush`:                 "docker run",
	`artisan -p hush up`:                       "artisan",
	`artisan Hush4hush`:                        "artisan",
	`restic --password backup check`:           "restic check",
	`make run hush`:                            "make run",
	`curl https://hush:hush`:                   "curl",
	`curl https://hush#hush@example.com`:       "curl",
	`curl https://a:hush@hush@example.com/a`:   "curl example.com",
	`curl hush://hush https://$hush.example/a`: "curl",
}

func TestALabelEndsWhereAWordCouldBeASecret(t *testing.T) {
	for script, want := range unusual {
		got := Of([]string{"/bin/sh", "-c", script})
		if want == "" {
			want = "sh"
		}
		if got != want {
			t.Errorf("%s: got %q, want %q", script, got, want)
		}
	}
}

func TestANoteReplacesTheLabelAndAChosenKeyNeedsNone(t *testing.T) {
	for _, c := range []struct{ key, note, want string }{
		{"php-8e4d4cb4@web1", "", "job.php"},
		{"shop/php-8e4d4cb4", "", "job.php"},
		{"php-8e4d4cb4@web1", " Send\ninvoices ", "Send invoices"},
		{"invoices", "", ""},
		{"invoices", strings.Repeat("é", 100), strings.Repeat("é", 46) + "…"},
	} {
		got := ForRun(c.key, c.note, []string{"php", "job.php"})
		if got != c.want {
			t.Errorf("%+v: got %q", c, got)
		}
	}
}

func TestAScriptIsNamedInsteadOfWhatStartsIt(t *testing.T) {
	for command, want := range map[string]string{
		"python3|report.py|--password|hush":       "report.py",
		"/usr/bin/python3.12|-u|/srv/order.py":    "order.py",
		"python3|-m|shop.report|hush":             "shop.report",
		"python3|manage.py|migrate":               "manage.py",
		"bash|nightly.sh":                         "nightly.sh",
		"sh|-c|cd /srv && ./export.sh; ./mail.sh": "export.sh",
		"sh|-c|A=hush pg_dump shop >out":          "pg_dump",
		"env|A=hush|nice|node|worker.js":          "worker.js",
		"java|-jar|billing.jar":                   "billing.jar",

		"python3|-c|hush":            "",
		"python3|--new|hush.py|a.py": "",
		"sh|-c|$hush":                "",
		"curl|https://example.com":   "",
		"./report.py|hush.py":        "",
	} {
		if got := Script(strings.Split(command, "|")); got != want {
			t.Errorf("%s: got %q, want %q", command, got, want)
		}
	}
}

// A label that the protocol rejects would fail the acquire, and the job with it.
func FuzzEachLabelCanBeSent(f *testing.F) {
	for script := range unusual {
		f.Add(script, "")
	}
	f.Add(strings.Repeat("nice $(", 200), "\xff")
	f.Fuzz(func(t *testing.T, script, note string) {
		for _, command := range [][]string{{"sh", "-c", script}, strings.Split(script, " ")} {
			got := ForRun("sh-00000000", note, command)
			if len(got) > wire.MaxLabel || !utf8.ValidString(got) {
				t.Errorf("got %q", got)
			}
		}
	})
}
