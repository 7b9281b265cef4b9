package lock

import (
	"bytes"
	"testing"
	"time"
)

func grantOfKey(key string) Command { return Command{Kind: KindGrant, Key: key, Lease: time.Minute} }

var reportedLoss = Command{Kind: KindLoss, Wall: time.Hour}

func TestRestoreReplacesGrantsOnlyToUndoALoss(t *testing.T) {
	file := string(encoded(t, startedAt(1, grantOfKey("saved"))))
	for name, c := range map[string]struct {
		before   []Command
		grace    time.Duration
		restored bool
	}{
		"a loss":           {[]Command{reportedLoss}, time.Minute, true},
		"no grace period":  {[]Command{reportedLoss}, 0, false},
		"no loss":          {[]Command{{Kind: KindLevel, Level: Level}}, time.Minute, false},
		"an accepted loss": {[]Command{reportedLoss, {Kind: KindLoss}}, time.Minute, false},
	} {
		m := startedAt(5*TokenJump, append(c.before, grantOfKey("later"))...)
		next := m.NextToken()
		restore := Command{Kind: KindRestore, Recovery: &Recovery{Grace: c.grace, Jump: TokenJump}}
		m.Apply(&Entry{First: 2, Commands: []Command{{Kind: KindStage, Part: file}, restore}}, &Outcome{})

		_, hasSaved := m.Current("saved")
		_, hasLater := m.Current("later")
		if hasSaved != c.restored || hasLater == c.restored {
			t.Errorf("%s: has the saved lock: %t, and the later one: %t", name, hasSaved, hasLater)
		}
		if c.restored && (m.LostAt() != 0 || m.NextToken() < next+TokenJump) {
			t.Errorf("%s: lost at %v, token %d after %d", name, m.LostAt(), m.NextToken(), next)
		}
	}
}

func TestLossIsPartOfTheStateAndOfItsBackups(t *testing.T) {
	var e Entry
	if err := DecodeEntry(AppendEntry(nil, &Entry{Commands: []Command{life(7, 2, 3), reportedLoss}}), &e); err != nil {
		t.Fatal(err)
	}
	lost, accepted := startedAt(1, e.Commands...), startedAt(1, life(7, 2, 3), Command{Kind: KindLoss})
	if lost.Hash() == accepted.Hash() {
		t.Error("the hash ignores the loss")
	}
	file := encoded(t, lost)
	accepted.Adopt(decoded(t, file))
	if accepted.LostAt() != time.Hour {
		t.Errorf("after a restore: lost at %v", accepted.LostAt())
	}

	for _, format := range []byte{Level, Level + 1} {
		file[len(snapshotMagic)] = format
		if head, err := ReadBackupHead(bytes.NewReader(file)); head.Origin != 7 || !head.Lost {
			t.Errorf("format %d: got %+v, %v", format, head, err)
		}
	}
}
