package lock

import (
	"testing"
	"time"
)

// restoreInto applies a restore like a leader, and returns its status.
func restoreInto(m *Machine, file []byte, grace time.Duration) Status {
	var out Outcome
	restore := Command{Kind: KindRestore, Recovery: &Recovery{Grace: grace, Jump: TokenJump}}
	m.Apply(&Entry{First: 2, Commands: []Command{{Kind: KindStage, Part: string(file)}, restore}}, &out)
	return out.Results[1].Status
}

func atLevel(level uint32) *Machine { return startedAt(1, Command{Kind: KindLevel, Level: level}) }

func TestAnotherRestoreIsAcceptedUntilTheFirstGrant(t *testing.T) {
	wrong := encoded(t, startedAt(9*TokenJump, grantOfKey("wrong day")))
	right := encoded(t, startedAt(1, grantOfKey("right day")))
	for name, c := range map[string]struct {
		level                   uint32
		firstGrace, secondGrace time.Duration
		grantsBetween           bool
		want                    Status
	}{
		"during the grace period":       {CorrectionLevel, time.Minute, time.Second, false, Done},
		"after a waived grace period":   {CorrectionLevel, 0, 0, false, Done},
		"to end a running grace period": {CorrectionLevel, time.Minute, 0, false, Refused},
		"after a grant":                 {CorrectionLevel, 0, time.Minute, true, Refused},
		"before the upgrade is final":   {FleetLevel, time.Minute, time.Minute, false, Refused},
	} {
		m := atLevel(c.level)
		restoreInto(m, wrong, c.firstGrace)
		if c.grantsBetween {
			m.Apply(&Entry{Epoch: m.Epoch(), Commands: []Command{grantOfKey("later")}}, &Outcome{})
		}
		m = decoded(t, encoded(t, m)) // a node that starts from a snapshot decides alike
		next := m.NextToken()

		got := restoreInto(m, right, c.secondGrace)
		_, hasRightDay := m.Current("right day")
		if got != c.want || hasRightDay != (c.want == Done) {
			t.Errorf("%s: got %v, and has the second backup: %t", name, got, hasRightDay)
		}
		until, _ := m.GraceUntil()
		if until-m.Now() < c.firstGrace && c.firstGrace > 0 {
			t.Errorf("%s: the grace period has shrunk to %v", name, until-m.Now())
		}
		if m.NextToken() < next {
			t.Errorf("%s: the next token fell from %d to %d", name, next, m.NextToken())
		}
	}
}

func TestAnotherRestoreOfAnUnusedBackupDoesNotEndTheGracePeriod(t *testing.T) {
	unused := encoded(t, startedAt(1))
	m := atLevel(CorrectionLevel)
	restoreInto(m, unused, time.Minute)
	if got := restoreInto(m, unused, 0); got != Refused {
		t.Errorf("got %v", got)
	}
}

func TestHashShowsWhetherARestoreIsAccepted(t *testing.T) {
	m := atLevel(CorrectionLevel)
	before := m.Hash()
	m.restored = true
	if m.Hash() == before {
		t.Error("the hash is the same")
	}
}

// The survivor of a recovery may have missed the last restore, whose backup had skipped many tokens.
func TestRecoveryAllowsForEveryRestoreThatTheStateWouldAccept(t *testing.T) {
	restored := atLevel(CorrectionLevel)
	restoreInto(restored, encoded(t, startedAt(1, grantOfKey("saved"))), time.Minute)
	newest := Command{Kind: KindLevel, Level: CorrectionLevel}
	for name, c := range map[string]struct {
		m    *Machine
		want uint64
	}{
		"just restored":       {restored, UnknownSkipped + TokenJump},
		"a loss":              {startedAt(1, newest, reportedLoss, grantOfKey("k")), UnknownSkipped + TokenJump},
		"a loss, as in 0.5.0": {startedAt(1, reportedLoss, grantOfKey("k")), TokenJump},
		"in use":              {startedAt(1, newest, grantOfKey("k")), TokenJump},
	} {
		c.m.Apply(&Entry{First: 3, Commands: []Command{{Kind: KindRecover, Recovery: &Recovery{Jump: TokenJump}}}}, &Outcome{})
		if got := c.m.Skipped(); got != c.want {
			t.Errorf("%s: skipped %d tokens, want %d", name, got, c.want)
		}
	}
}
