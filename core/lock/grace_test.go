package lock

import (
	"testing"
	"time"
)

func TestGraceCausesFollowTheRecoveries(t *testing.T) {
	crash, waiver := CrashRecovery(time.Minute), CrashRecovery(0)
	torn := Recovery{Grace: time.Hour, Jump: TailJump}
	carried := Recovery{Grace: time.Minute, Jump: TailJump}
	restore := Recovery{Grace: time.Hour, Jump: TokenJump}
	for name, c := range map[string]struct {
		recoveries []Recovery
		want       GraceCause
	}{
		"crash":                      {[]Recovery{crash}, AfterCrash},
		"crash, then a harmless cut": {[]Recovery{crash, carried}, AfterCrash},
		"crash, then a torn log":     {[]Recovery{crash, torn}, AfterCrash | AfterLoss},
		"torn log, then a crash":     {[]Recovery{torn, crash}, AfterCrash | AfterLoss},
		"crash, then a restore":      {[]Recovery{crash, restore}, AfterLoss},
		"waived":                     {[]Recovery{crash, waiver}, 0},
		"waived, then a torn log":    {[]Recovery{crash, waiver, torn}, AfterLoss},
	} {
		m := New()
		m.Apply(&Entry{First: 1}, new(Outcome))
		for _, r := range c.recoveries {
			m.Apply(&Entry{First: 1, Commands: []Command{{Kind: KindRecover, Recovery: &r}}}, new(Outcome))
		}
		if got := m.GraceCauses(); got != c.want {
			t.Errorf("%s: got %b, want %b", name, got, c.want)
		}
	}
}

func TestWaitOfTheFoundersIsNotAfterACrash(t *testing.T) {
	m := New()
	m.Apply(&Entry{First: 1, Commands: []Command{{Kind: KindRecover, Recovery: &Recovery{Grace: time.Minute}}}}, new(Outcome))
	if got := m.GraceCauses(); got != AfterLoss {
		t.Errorf("got %b", got)
	}
}
