package lock

import (
	"bytes"
	"reflect"
	"slices"
	"testing"
	"time"
)

func life(origin, id, generation uint64, continues ...uint64) Command {
	return Command{Kind: KindLife, Lineage: &Lineage{Identity{origin, id, generation}, continues}}
}

func startedAt(first uint64, commands ...Command) *Machine {
	m := New()
	m.Apply(&Entry{First: first, Commands: commands}, new(Outcome))
	return m
}

func grantNext(m *Machine, key string) uint64 {
	var out Outcome
	m.Apply(&Entry{Commands: []Command{{Kind: KindGrant, Key: key, Lease: time.Second}}}, &out)
	return out.Results[0].Token
}

func TestOnlyAHigherGenerationChangesTheIdentity(t *testing.T) {
	m := startedAt(100, life(1, 2, 5))
	statuses(m, life(3, 4, 5), life(3, 4, 4))
	if got, want := m.Identity(), (Identity{1, 2, 5}); got != want || m.Level() != IdentityLevel {
		t.Errorf("got %v at level %d, want %v", got, m.Level(), want)
	}
	before := m.Hash()
	statuses(m, life(3, 4, 6))
	if got, want := m.Summary().Identity, (Identity{3, 4, 6}); got != want || m.Hash() == before {
		t.Errorf("got %v, want %v and another hash", got, want)
	}
}

func TestFailedRestoreBeginsNoLife(t *testing.T) {
	m := startedAt(100, life(1, 2, 1))
	got := statuses(m, Command{Kind: KindRestore, Recovery: &Recovery{Jump: TokenJump}}, life(3, 4, 9))
	if !slices.Equal(got, []Status{Refused, Refused}) || m.Identity().Origin != 1 {
		t.Errorf("got %v and the identity %v", got, m.Identity())
	}
}

func TestEntriesAndSnapshotsKeepTheLineage(t *testing.T) {
	longest := life(1, 2, 3, slices.Repeat([]uint64{7}, MaxContinued)...)
	want := Entry{First: 100, Commands: []Command{longest, {Kind: KindClock, Token: 500}}}
	var got Entry
	if err := DecodeEntry(AppendEntry(nil, &want), &got); err != nil || !reflect.DeepEqual(got, want) {
		t.Errorf("got %+v, %v, want %+v", got, err, want)
	}
	m, err := Read(bytes.NewReader(encoded(t, startedAt(100, longest))))
	if err != nil || !reflect.DeepEqual(m.Lineage(), *longest.Lineage) {
		t.Errorf("got %+v, %v", m, err)
	}
}

func TestClockOnlyRaisesTokensAndStaysBelow53Bits(t *testing.T) {
	for _, c := range []struct{ first, clock, want uint64 }{
		{100, 500, 501},
		{100, 50, 100},
		{100, MaxToken, MaxClockToken + 1},
		{1 << 60, MaxToken, 1 << 60},
	} {
		m := startedAt(c.first, Command{Kind: KindClock, Token: c.clock})
		if got := grantNext(m, "a"); got != c.want {
			t.Errorf("%+v: got %d", c, got)
		}
	}
}

func TestLostTellsTokensThatWereNeverGranted(t *testing.T) {
	m := startedAt(100)
	ended := grantNext(m, "a")
	statuses(m, Command{Kind: KindRelease, Key: "a", Token: ended}, Command{Kind: KindClock, Token: 500})
	held := grantNext(m, "a")
	for token, want := range map[uint64]bool{99: true, ended: false, 101: true, 500: true, held: false, 502: true} {
		if got := m.Lost("a", token); got != want {
			t.Errorf("token %d: got %v", token, got)
		}
	}

	restored := startedAt(1000, Command{Kind: KindLevel, Level: Level})
	restore := Command{Kind: KindRestore, Recovery: &Recovery{Grace: time.Minute, Jump: TokenJump}}
	statuses(restored, Command{Kind: KindStage, Part: string(encoded(t, m))}, restore)
	for token, want := range map[uint64]bool{ended: false, held: true, 502: true} {
		if got := restored.Lost("a", token); got != want {
			t.Errorf("token %d after a restore: got %v", token, got)
		}
	}
}

func TestFormatsOfTheIdentityAreStable(t *testing.T) {
	commands := []Command{life(1, 2, 3, 4, 5), {Kind: KindClock, Token: 6}}
	entry := AppendEntry(nil, &Entry{First: 1, Commands: commands})
	for name, got := range map[string][]byte{"entry_v8.hex": entry, "snapshot_v8.hex": encoded(t, startedAt(1, commands...))} {
		if !bytes.Equal(got, golden(t, name)) {
			t.Errorf("%s: got %x", name, got)
		}
	}
}

func TestClockEntryEndsNoGrant(t *testing.T) {
	m := startedAt(100)
	grantNext(m, "a")
	var out Outcome
	m.Apply(&Entry{Epoch: m.Epoch(), Elapsed: time.Hour, Commands: []Command{{Kind: KindClock, Token: 500}}}, &out)
	if len(out.Ended)+len(out.Changes) > 0 {
		t.Errorf("got %+v", out)
	}
}
