package lock

import (
	"bytes"
	"errors"
	"testing"
)

// Released programs rely on this frame when they save the backups of later versions.
func TestNewestSnapshotCanBeVerifiedWithoutItsLayout(t *testing.T) {
	m := New()
	m.Apply(&Entry{Commands: []Command{{Kind: KindLevel, Level: Level}}}, new(Outcome))
	var snapshot bytes.Buffer
	if _, err := m.Snapshot().WriteTo(&snapshot); err != nil {
		t.Fatal(err)
	}
	whole := snapshot.Bytes()
	if format, err := VerifyBackup(whole); format != Level || err != nil {
		t.Fatalf("got the format %d and %v, want %d", format, err, Level)
	}

	for i := range whole {
		flipped := bytes.Clone(whole)
		flipped[i] ^= 1
		for _, damaged := range [][]byte{flipped, whole[:i]} {
			if _, err := VerifyBackup(damaged); !errors.Is(err, ErrCorrupt) {
				t.Errorf("damage at byte %d: got %v", i, err)
			}
		}
	}
}
