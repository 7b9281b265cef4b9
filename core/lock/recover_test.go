package lock

import (
	"testing"
	"time"

	"pgregory.net/rapid"
)

// TestNoTokenIsGrantedTwice restores random backups into old and new clusters, and recovers
// from them. Backups may be older than the last one restored, and may be used several
// times. The clock advances by at least one microsecond per grant and leader.
func TestNoTokenIsGrantedTwice(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		clock := uint64(1_700_000_000_000_000)
		granted := make(map[uint64]bool)
		machine := New()
		backups := [][]byte{encoded(t, machine)}
		someBackup := func(t *rapid.T) *Machine {
			return decoded(t, backups[rapid.IntRange(0, len(backups)-1).Draw(t, "file")])
		}
		var out Outcome
		lead := func() {
			clock++
			machine.Apply(&Entry{First: clock}, &out)
		}
		t.Repeat(map[string]func(*rapid.T){
			"grant": func(t *rapid.T) {
				if machine.NextToken() == 0 {
					lead()
				}
				for range rapid.IntRange(1, 5).Draw(t, "grants") {
					clock++
					e := Entry{Commands: []Command{{Kind: KindGrant, Key: "a", Lease: time.Second}}}
					if g, held := machine.Current("a"); held {
						e.Commands = []Command{{Kind: KindRelease, Key: "a", Token: g.Token}, e.Commands[0]}
					}
					machine.Apply(&e, &out)
					r := out.Results[len(out.Results)-1]
					if r.Status != Granted || granted[r.Token] {
						t.Fatalf("status %d, token %d", r.Status, r.Token)
					}
					granted[r.Token] = true
				}
			},
			"save":       func(t *rapid.T) { backups = append(backups, encoded(t, machine)) },
			"new leader": func(*rapid.T) { lead() },
			"new cluster": func(*rapid.T) {
				machine = New()
				lead()
			},
			"restore into a new cluster": func(t *rapid.T) {
				machine = New()
				lead()
				machine.Adopt(someBackup(t))
				machine.Recover(0)
			},
			"recover from what is left": func(t *rapid.T) {
				machine = someBackup(t)
				machine.Recover(0)
				lead()
			},
		})
	})
}

func TestRecoveryMakesUpForLostRecoveries(t *testing.T) {
	for _, before := range []int{0, 1, 2} {
		m := New()
		for range before {
			m.Recover(0)
		}
		r := Recovery{Grace: time.Minute, Jump: TailJump, Skipped: 2 * TokenJump}
		m.Apply(&Entry{First: 1000, Commands: []Command{{Kind: KindRecover, Recovery: &r}}}, &Outcome{})
		until, _ := m.GraceUntil()
		if m.NextToken() != 1000+2*TokenJump+TailJump || until != time.Minute || m.Level() != RecoveryLevel {
			t.Errorf("%d recoveries left: next token %d, grace period until %v, level %d", before, m.NextToken(), until, m.Level())
		}
	}
}

func TestTokensRiseIfTheSurvivorHasMissedARestore(t *testing.T) {
	restored, survivor := startedMachine(t, 1), startedMachine(t, 1)
	for range 3 { // two in the backup, and the restore
		restored.Recover(0)
	}
	survivor.Apply(&Entry{First: 2, Commands: []Command{{Kind: KindRecover, Recovery: &Recovery{Jump: TokenJump}}}}, &Outcome{})
	if survivor.NextToken() <= restored.NextToken() {
		t.Errorf("token %d follows %d", survivor.NextToken(), restored.NextToken())
	}
}

func TestRestoreIsAllOrNothing(t *testing.T) {
	grant := func(key string) Entry {
		return Entry{First: 1, Commands: []Command{{Kind: KindGrant, Key: key, Lease: time.Minute}}}
	}
	source := New()
	source.Apply(new(grant("a")), &Outcome{})
	file := string(encoded(t, source))
	head := Entry{Commands: []Command{{Kind: KindStage, Part: file[:50]}}}
	tail := Entry{Commands: []Command{{Kind: KindStage, Part: file[50:]}}}
	epoch := Entry{First: 2}
	restore := Entry{First: 3, Commands: []Command{{Kind: KindRestore, Recovery: &Recovery{Grace: time.Minute, Jump: TokenJump}}}}
	for name, c := range map[string]struct {
		log      []Entry
		restored bool
	}{
		"whole":                     {[]Entry{head, tail, restore}, true},
		"twice":                     {[]Entry{head, tail, restore, head, tail, restore}, true},
		"interrupted, and repeated": {[]Entry{head, epoch, head, tail, restore}, true},
		"followed by a late entry":  {[]Entry{epoch, head, tail, restore, {Epoch: 1, Elapsed: time.Hour}}, true},
		"interrupted":               {[]Entry{head, tail, epoch}, false},
		"another leader in between": {[]Entry{head, epoch, tail, restore}, false},
		"a part is missing":         {[]Entry{head, restore}, false},
		"after a grant":             {[]Entry{grant("b"), head, tail, restore}, false},
	} {
		m := New()
		for _, e := range c.log {
			m.Apply(&e, &Outcome{})
			if m.Hash() != decoded(t, encoded(t, m)).Hash() {
				t.Errorf("%s: a snapshot has another hash", name)
			}
		}
		_, held := m.Current("a")
		_, grace := m.GraceUntil()
		if held != c.restored || grace != c.restored || (m.Skipped() == TokenJump) != c.restored || m.Restoring() {
			t.Errorf("%s: held %t, grace period %t, skipped %d, restoring %t", name, held, grace, m.Skipped(), m.Restoring())
		}
	}
}
