package contention

import (
	"fmt"
	"maps"
	"math"
	"math/rand/v2"
	"runtime"
	"slices"
	"strconv"
	"testing"
	"time"

	"github.com/ticketing-io/ticketing/core/lock"
)

func program(name string) Program { return ProgramOf(lock.Holder{Name: name}) }

func startLedger() *Ledger {
	l := new(Ledger)
	l.Begin(0)
	return l
}

func collectInto(t table, l *Ledger, now time.Duration) {
	for more := true; more; {
		var b *Batch
		b, more = l.Collect(now)
		for _, r := range b.Rows {
			t.add(r.Labels, r.Counts)
		}
	}
}

func (t table) total() (sum Counts) {
	for _, c := range t {
		sum.Add(c)
	}
	return sum
}

// slowKey is a key whose waiting is charged by visiting each pair of a holder and a waiter.
type slowKey struct {
	name    string
	holders map[uint64]string
	waiters []slowWaiter
	vacancy Cause
}

type slowWaiter struct {
	name  string
	place Place
}

func (k *slowKey) charge(sums map[Labels]float64, d time.Duration) {
	for _, w := range k.waiters {
		if len(k.holders) == 0 {
			sums[Labels{Pattern: k.name, Waiter: w.name, Cause: k.vacancy}] += float64(d.Microseconds())
		}
		for _, h := range k.holders {
			sums[Labels{Pattern: k.name, Waiter: w.name, Holder: h}] += float64(d.Microseconds()) / float64(len(k.holders))
		}
	}
}

func (k *slowKey) change(l *Ledger, now time.Duration, token uint64, rng *rand.Rand) {
	name := string(rune('a' + rng.IntN(8)))
	a := l.Find(k.name)
	switch rng.IntN(5) {
	case 0:
		if a == nil {
			a = l.Open(now, k.name, "")
			a.Vacate(now, k.vacancy)
			for token, h := range k.holders {
				a.Hold(now, &Grant{Token: token, Program: program(h)})
			}
		}
		k.waiters = append(k.waiters, slowWaiter{name, a.Wait(now, "", program(name), Limited)})
	case 1:
		if len(k.waiters) > 0 {
			i := rng.IntN(len(k.waiters))
			k.waiters[i].place.Leave(now, 0, Ending(rng.IntN(4)))
			k.waiters = slices.Delete(k.waiters, i, i+1)
		}
	case 2:
		k.holders[token] = name
		if a != nil {
			a.Grant(now, &Grant{Token: token, Program: program(name)})
		}
	default:
		if len(k.holders) == 0 {
			return
		}
		token = slices.Sorted(maps.Keys(k.holders))[rng.IntN(len(k.holders))]
		delete(k.holders, token)
		k.vacancy = Cooldown + Cause(rng.IntN(4))
		if a != nil {
			a.End(now, token, 0)
		}
		if a != nil && len(k.holders) == 0 {
			a.Vacate(now, k.vacancy)
		}
	}
}

// More keys than meters, so that accounts are also closed and opened again.
func TestTheLedgerAgreesWithChargingEachPair(t *testing.T) {
	for seed, count := range []int{1, 3, 2 * maxMeters} {
		rng := rand.New(rand.NewPCG(uint64(seed), 1))
		keys := make([]*slowKey, count)
		for i := range keys {
			keys[i] = &slowKey{name: letters(i), holders: map[uint64]string{}, vacancy: HandOver}
		}
		l, got, want := startLedger(), table{}, map[Labels]float64{}
		var now time.Duration
		for step := range 20_000 {
			keys[rng.IntN(count)].change(l, now, uint64(step+1), rng)
			if rng.IntN(10) == 0 {
				d := time.Duration(rng.IntN(5000)) * time.Microsecond
				for _, k := range keys {
					k.charge(want, d)
				}
				now += d
			}
			if rng.IntN(1000) == 0 {
				collectInto(got, l, now)
			}
		}
		collectInto(got, l, now)
		for labels := range got {
			want[labels] += 0
		}
		for labels, wait := range want {
			if math.Abs(float64(got[labels].Wait)-wait) > 20 { // each collection rounds to a µs
				t.Fatalf("%d keys: %+v: got %d µs, want %.0f", count, labels, got[labels].Wait, wait)
			}
		}
	}
}

// letters returns a different word for each number, which no pattern collapses.
func letters(n int) string {
	word := []byte(strconv.Itoa(n))
	for i := range word {
		word[i] += 'k' - '0'
	}
	return string(word)
}

func TestManyProgramsOnOneKeyKeepTheTotalExact(t *testing.T) {
	const waiters = 2000
	l, got := startLedger(), table{}
	a := l.Open(0, "k", "")
	var places []Place
	for i := range waiters {
		places = append(places, a.Wait(0, "", program(letters(i)), Limited))
	}
	for i, p := range places {
		now := time.Duration(i) * time.Millisecond
		a.End(now, uint64(i+1), time.Millisecond)
		p.Leave(now, now, Granted)
		a.Grant(now, &Grant{Token: uint64(i + 2), Program: program(letters(i))})
		if len(a.lanes) > maxLanes+1 || len(a.debtors) > maxDebtors+1 {
			t.Fatalf("got %d lanes and %d debtors", len(a.lanes), len(a.debtors))
		}
	}
	collectInto(got, l, time.Hour)
	if sum := got.total(); sum.Wait != 1000*waiters*(waiters-1)/2 || sum.Waits != waiters || l.extraDebtors != 0 {
		t.Errorf("got %+v and %d further debtors", sum, l.extraDebtors)
	}
}

func TestAHotKeyGetsAMeterAmongManyColdOnes(t *testing.T) {
	l := startLedger()
	wait := func(now time.Duration, key string, d time.Duration) {
		a := l.Find(key)
		if a == nil {
			a = l.Open(now, key, "")
		}
		a.Wait(now, "", program("w"), Limited).Leave(now+d, d, Granted)
	}
	for round := range 5 {
		now := time.Duration(round) * time.Second
		for i := range 2 * maxMeters {
			wait(now, fmt.Sprint(round, "-", i), time.Millisecond)
			if round > 0 && i == 10 {
				wait(now, "hot", 100*time.Millisecond)
			}
		}
		collectInto(table{}, l, now+time.Second)
		if round > 0 && l.Find("hot") == nil || len(l.accounts) > maxMeters {
			t.Fatalf("round %d: got %d accounts, and %v for the hot key", round, len(l.accounts), l.Find("hot"))
		}
	}
	collectInto(table{}, l, KeySpan+time.Minute)
	if len(l.accounts) > 0 {
		t.Errorf("%d keys are still measured an hour after their last wait", len(l.accounts))
	}
}

func heapInUse() int {
	runtime.GC()
	var m runtime.MemStats
	runtime.ReadMemStats(&m)
	return int(m.HeapAlloc)
}

func TestPercentilesAreWithinABin(t *testing.T) {
	rng := rand.New(rand.NewPCG(1, 2))
	var h Histogram
	var all []int64
	for range 5000 {
		all = append(all, int64(math.Exp(25*rng.Float64())))
		h.observe(all[len(all)-1])
	}
	slices.Sort(all)
	for percent := 1; percent <= 100; percent++ {
		got, want := h.Quantile(float64(percent)/100-1e-9), all[percent*50-1]
		if math.Abs(float64(got-want)) > float64(want)/8 {
			t.Errorf("p%d: got %d, want %d", percent, got, want)
		}
	}
}

// A grant begins one commit before its holder's wait ends. That wait was not for this grant.
func TestAHoldCountsOnlyIfAnotherClientWaitedForIt(t *testing.T) {
	const commit = 5 * time.Millisecond
	l := startLedger()
	a := l.Open(time.Second, "stock", "")
	a.Measure(time.Second)
	a.Hold(time.Second, &Grant{Token: 1, Program: program("checkout")})
	place := a.Wait(time.Second, "", program("shop"), Limited)
	a.End(6*time.Second, 1, 6*time.Second)
	place.Leave(6*time.Second+commit, 5*time.Second, Granted)
	a.Grant(6*time.Second+commit, &Grant{Token: 2, Program: program("shop")})
	a.End(7*time.Second, 2, time.Second)

	rows := table{}
	collectInto(rows, l, 8*time.Second)
	if got := rows.total(); got.Holds != 1 || got.Hold != microseconds(6*time.Second) {
		t.Errorf("got %+v, want only the hold of checkout", got)
	}
}
