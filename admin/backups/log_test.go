package backups

import (
	"encoding/json"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"testing/synctest"
	"time"
)

const day = 24 * time.Hour

func openLog(dir string) *Log { return OpenLog(dir, slog.New(slog.DiscardHandler)) }

// play acts out one letter for each day: s stores a backup, f fails to store one, e ends the backups, and anything else does nothing.
// It ends a day after the last letter.
func play(l *Log, days string) {
	for _, letter := range days {
		switch letter {
		case 's':
			l.Sent()
			l.Stored(false)
		case 'e':
			l.StopExpecting()
		case 'f':
			l.Sent()
		}
		time.Sleep(day)
	}
}

func copyLog(t *testing.T, from, to *Log) {
	t.Helper()
	rows, _, _ := from.Changes(0)
	data, _ := json.Marshal(rows)
	if err := to.Merge(data); err != nil {
		t.Fatal(err)
	}
}

func TestWhenBackupsCountAsStopped(t *testing.T) {
	for days, want := range map[string]bool{
		"ffff":                            false, // they never ran
		"ss...":                           false,
		"s......s......s......":           false,
		"sss":                             false,
		"sss.":                            true,
		"sssf":                            true,
		"sss....................":         true,
		"sss..s":                          false,
		"sss..s........":                  true, // a backup by hand, while the timer is dead
		"sss..s..s..s..":                  true,
		"sssffsff":                        true, // a backup by hand, while the timer keeps failing
		"sss..ss.":                        true,
		"sss" + strings.Repeat(".", 1000): true,

		"ssse...":        false,
		"sss..e":         false,
		"sss..s..e":      false,
		"sss..es..sff":   false,
		"sss..esss.":     true,
		"sss..esss..s..": true,
		"sss..esss..e":   false,
	} {
		synctest.Test(t, func(t *testing.T) {
			var l Log
			play(&l, days)
			if got := l.Status(); got.Stopped != want {
				t.Errorf("%s: got %+v", days, got)
			}
		})
	}
}

func TestLogOutlastsARestartAndTheLossOfTheLeader(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		dir := t.TempDir()
		leader := openLog(t.TempDir())
		play(leader, "sssf")
		copyLog(t, leader, openLog(dir))
		if got, want := openLog(dir).Status(), leader.Status(); got != want || !got.Stopped || got.UnconfirmedAt.IsZero() {
			t.Errorf("got %+v, want %+v", got, want)
		}
	})
}

func TestNewLeaderJoinsItsBackupToTheEarlierOnes(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var old, next Log
		play(&old, "ss")
		play(&next, "s.")
		copyLog(t, &old, &next)
		copyLog(t, &next, &old)
		if !next.Status().Stopped || old.Status() != next.Status() {
			t.Errorf("got %+v and %+v", old.Status(), next.Status())
		}
	})
}

func TestNodesAgreeWhetherBackupsAreExpected(t *testing.T) {
	for _, c := range []struct {
		old, next string // what two leaders have seen, one after the other
		want      bool
	}{
		{"sss..s", "s.", true},
		{"sss..", "s..", true},
		{"sss..s..", "e", false},
		{"sss", "es..", false},
		{"sss..e", "s..", false},
		{"sss..e", "sss.", true},
	} {
		synctest.Test(t, func(t *testing.T) {
			var old, next Log
			play(&old, c.old)
			play(&next, c.next)
			for _, order := range [][]*Log{{&old, &next}, {&next, &old}} {
				dir := t.TempDir()
				for _, from := range order {
					copyLog(t, from, openLog(dir))
				}
				if got := openLog(dir).Status(); got.Stopped != c.want {
					t.Errorf("%+v: got %+v", c, got)
				}
			}
		})
	}
}

func TestBackupsThatContinueAfterTheirEndAreExpectedAgain(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var l Log
		play(&l, "sss")
		l.StopExpecting()
		play(&l, "sss.")
		if got := l.Status(); !got.Stopped {
			t.Errorf("got %+v", got)
		}
	})
}

func TestEndKeepsFormat1(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		dir := t.TempDir()
		play(openLog(dir), "ssse")
		got, err := os.ReadFile(filepath.Join(dir, logFile))
		if string(got) != `{"format":1,"backups":{"first":946684800000,"last":946857600000}}` {
			t.Errorf("got %s, %v", got, err)
		}
	})
}

func TestTimeFromAFastClockHidesNoStop(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var l Log
		play(&l, "sss.")
		if err := l.Merge(fmt.Appendf(nil, `{"last":%d,"ended":%[1]d}`, time.Now().Add(300*day).UnixMilli())); err != nil || !l.Status().Stopped {
			t.Errorf("got %+v, %v", l.Status(), err)
		}
	})
}

func TestDamagedLogIsReplacedAndANewerOneIsKept(t *testing.T) {
	for content, isKept := range map[string]bool{`{"form`: false, `{"format":2,"backups":{}}`: true} {
		dir := t.TempDir()
		name := filepath.Join(dir, logFile)
		if err := os.WriteFile(name, []byte(content), 0o600); err != nil {
			t.Fatal(err)
		}
		l := openLog(dir)
		l.Stored(true)
		now, _ := os.ReadFile(name)
		if (string(now) == content) != isKept || !l.Status().RecordsLost {
			t.Errorf("%s: got %s and %+v", content, now, l.Status())
		}
	}
}

func TestFormat1StaysReadable(t *testing.T) {
	dir := t.TempDir()
	const content = `{"format":1,"backups":{"first":1000,"last":2000,"unconfirmed":3000,"records_lost":true,"follows_daily":true}}`
	if err := os.WriteFile(filepath.Join(dir, logFile), []byte(content), 0o600); err != nil {
		t.Fatal(err)
	}
	if got := openLog(dir).series; got != (series{1000, 2000, 3000, true, true, 0}) {
		t.Errorf("got %+v", got)
	}
}

func TestDailyBackupsStayExpectedWhenAFastClockIsCorrected(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var l Log
		play(&l, "sss")
		l.series = l.series.withBackup(time.Now().Add(300*day), false)
		play(&l, "s.")
		if got := l.Status(); !got.Stopped {
			t.Errorf("got %+v", got)
		}
	})
}
