package crontabcmd

import (
	"fmt"
	"strings"
	"testing"

	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/crontabcmd/crontab"
)

func lockedEntry(t *testing.T, command string) crontab.LockedEntry {
	t.Helper()
	file := parsedCrontab(t, crontabMachine(), "@daily "+command+"\n")
	locked, _, err := file.Wrap(crontab.Options{Lock: []string{"1"}})
	if err != nil {
		t.Fatal(err)
	}
	return locked.LockedEntries()[0]
}

func TestCommandsThatDifferOnlyInWhiteSpaceAreRecognized(t *testing.T) {
	const long = "cd /srv/shop && nice -n 10 ./sync --all --from a --to b >> /var/log/sync.log 2>&1"
	for _, c := range []struct {
		a, b   string
		isSame bool
	}{
		{"backup --full", "backup  --full", true},
		{"backup --full /a /b", "backup\t--full   /a  /b", true},
		{"cd /srv && ./sync > log", "cd /srv&&./sync >log", true},
		{"mail  admin%Hello  you", "mail admin%Hello  you", true},
		{long, strings.NewReplacer(">> ", ">>", " --to", "  --to").Replace(long), true},

		{"backup --full", "backup --fast", false},
		{"backup a b", "backup ab", false},
		{"backup 'a b'", "backup 'a  b'", false},
		{"backup 2>log", "backup 2 >log", false},
		{"mail admin%Hello you", "mail admin%Hello  you", false},
	} {
		a, b := lockedEntry(t, c.a), lockedEntry(t, c.b)
		if a.Key == b.Key {
			t.Fatalf("%q and %q have the same key", c.a, c.b)
		}
		findsB := a.SameCommandAmong([]string{"backup-00000000", b.Key}) == b.Key
		findsA := b.SameCommandAmong([]string{a.Key}) == a.Key
		if findsB != c.isSame || findsA != c.isSame {
			t.Errorf("%q and %q: got %t and %t", c.a, c.b, findsB, findsA)
		}
	}
}

func TestLockTakesAChosenKey(t *testing.T) {
	const text = "0 2 * * * backup\n0 14 * * * backup\n"
	for value, want := range map[string]string{
		"2=nightly": "0 2 * * * RUN nightly --schedule '0 2 * * *' --schedule '0 14 * * *'",
		"1=-x":      `"-x" can't be its key`,
		"1=a b":     `"a b" can't be its key`,
		"3=nightly": "that line has no job",
		"backup=k":  "no job has that key",
	} {
		got, _, err := wrappedText(t, crontabMachine(), text, crontab.Options{Lock: []string{value}})
		if !strings.Contains(got+fmt.Sprint(err), want) {
			t.Errorf("--lock %s: got %q, %v", value, got, err)
		}
	}
}
