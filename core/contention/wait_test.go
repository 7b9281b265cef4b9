package contention

import (
	"maps"
	"math/rand/v2"
	"slices"
	"testing"
	"time"
)

// slowWait is charged by visiting each holder at each moment.
type slowWait struct {
	place   Place
	mark    Mark
	began   time.Duration
	byGrant map[uint64]time.Duration
	parts   map[Reason]time.Duration
}

func (w *slowWait) charge(d time.Duration, holders map[uint64]bool, vacancy Cause) {
	for token := range holders {
		w.byGrant[token] += d / time.Duration(len(holders))
	}
	if len(holders) > 0 {
		vacancy = Held
	}
	w.parts[map[Cause]Reason{Held: Queue, HandOver: Queue, Cooldown: Cooled, Pause: Paused, Election: NoLeader}[vacancy]] += d
}

func (w *slowWait) verdict(waited time.Duration) Verdict {
	for token, part := range w.byGrant {
		if part > waited/2 {
			return Verdict{Reason: OneHolder, Part: part, Token: token}
		}
	}
	for reason, part := range w.parts {
		if part > waited/2 {
			return Verdict{Reason: reason, Part: part}
		}
	}
	return Verdict{Reason: Mixed}
}

func TestTheReasonOfAWaitIsWhatWasChargedMoreThanHalf(t *testing.T) {
	found := map[Reason]int{}
	for seed, slots := range []int{1, 2, 6} {
		rng := rand.New(rand.NewPCG(uint64(seed), 2))
		l := startLedger()
		a := l.Open(0, "k", "")
		holders, vacancy := map[uint64]bool{}, HandOver
		var waits []*slowWait
		var now time.Duration
		for step := range uint64(20_000) {
			switch choice := rng.IntN(6); {
			case choice == 0 && len(waits) < 20:
				w := &slowWait{place: a.Wait(now, "", program("w"), Limited), began: now}
				w.byGrant, w.parts = map[uint64]time.Duration{}, map[Reason]time.Duration{}
				w.mark, _ = a.Mark(now, Mark{})
				waits = append(waits, w)
			case choice == 1 && len(waits) > 0:
				i := rng.IntN(len(waits))
				w := waits[i]
				got, want := a.Explain(now, &w.mark, now-w.began, 0), w.verdict(now-w.began)
				got.Held, got.HandOver, got.Holders, got.behind = 0, 0, 0, debtorID{}
				if got != want {
					t.Fatalf("%d slots, step %d: got %+v, want %+v", slots, step, got, want)
				}
				found[got.Reason]++
				w.place.Leave(now, 0, GaveUp)
				waits = slices.Delete(waits, i, i+1)
			case choice <= 3 && len(holders) < slots:
				holders[step+1] = true
				a.Grant(now, &Grant{Token: step + 1, Program: program("h")})
			case len(holders) > 0:
				token := slices.Sorted(maps.Keys(holders))[rng.IntN(len(holders))]
				delete(holders, token)
				a.End(now, token, 0)
				if len(holders) == 0 {
					vacancy = Cooldown + Cause(rng.IntN(4))
					a.Vacate(now, vacancy)
				}
			}

			d := 60 * time.Microsecond << rng.IntN(14) // it can be divided by each number of holders
			for _, w := range waits {
				w.charge(d, holders, vacancy)
			}
			now += d
			if len(a.past) > 40 {
				t.Fatalf("%d past grants are kept", len(a.past))
			}
		}
	}
	for reason := OneHolder; reason <= Mixed; reason++ {
		if found[reason] < 20 {
			t.Errorf("the reason %d occurred only %d times", reason, found[reason])
		}
	}
}

func TestAKeptAccountIsClosedIfNobodyReturns(t *testing.T) {
	l := startLedger()
	for i := range maxMeters {
		l.Open(0, letters(i), "").Wait(0, "", program("w"), Limited)
	}
	a := l.Open(0, "kept-", "")
	place := a.Wait(0, "", program("w"), Limited)
	a.Keep(0)
	place.Leave(0, 0, GaveUp)
	if l.Find("kept-") != a {
		t.Fatal("the account was closed at once")
	}
	collectInto(table{}, l, keepTime)
	if l.Find("kept-") != nil {
		t.Error("the account is still open")
	}
}
