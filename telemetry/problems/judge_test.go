package problems

import (
	"fmt"
	"reflect"
	"slices"
	"testing"

	"github.com/ticketing-io/ticketing/core/lock"
	"github.com/ticketing-io/ticketing/internal/base/units"
)

// scene builds an Input. Its times are seconds after start, and a client's name is also that of its program.
type scene struct{ Input }

func callOf(client, key string, from, to float64) Call {
	span := units.Span{From: start + units.Millis(1000*from), To: start + units.Millis(1000*to)}
	return Call{Span: span, Key: key, Pattern: "bin:*", Process: client, Client: client, Program: client, Weight: 1}
}

func (s *scene) hold(client, key string, from, to float64) *Hold {
	s.Holds = append(s.Holds, &Hold{Call: callOf(client, key, from, to)})
	lastOf(s.Holds).Token = uint64(len(s.Holds))
	return lastOf(s.Holds)
}

func (s *scene) harm(symptom Symptom, client, key string, from, to float64) *Harm {
	s.Harms = append(s.Harms, &Harm{Call: callOf(client, key, from, to), Symptom: symptom})
	return lastOf(s.Harms)
}

func (s *scene) wantRows(t *testing.T, now int64, want ...string) {
	t.Helper()
	s.Now = start + units.Millis(1000*now)
	found, _ := Judge(&s.Input)
	var got []string
	for _, p := range Group(found) {
		got = append(got, p.Row(always, s.Now).Summary)
	}
	if !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestAChainIsFollowedOnlyIfTheHoldersWaitCoincidesWithItsHold(t *testing.T) {
	const chain = "3 of 3 requests timed out. planner held the lock while it waited for bin:2, " +
		"and stocktake kept one hold on bin:2 for 1 min 40 s."
	for waitBegan, want := range map[float64][]string{
		100.01: {chain},
		99.95:  {chain}, // it asked for both keys in one call
		50: { // another thread was already waiting, so these are two problems
			"3 of 3 requests timed out. planner kept one hold on bin:1 for 1 min.",
			"A request waited for 1 min 50 s. stocktake kept one hold on bin:2 for 1 min 40 s.",
		},
	} {
		var s scene
		s.hold("stocktake", "bin:2", 60, 160)
		s.hold("planner", "bin:1", 100, 160.3)
		s.harm(Wait, "planner", "bin:2", waitBegan, 160)
		for at := 110.0; at < 140; at += 10 {
			s.harm(Timeout, "picker", "bin:1", at, at+5)
		}
		s.wantRows(t, 200, want...)
	}
}

func TestOnlyRepeatedOrLongTimeoutsCount(t *testing.T) {
	for _, test := range []struct {
		count  int
		waited float64
		want   []string
	}{
		{2, 9, nil},
		{3, 1, []string{"3 requests timed out. The records don't show why."}},
		{1, 10, []string{"1 request timed out. The records don't show why."}},
	} {
		var s scene
		for i := range test.count {
			s.harm(Timeout, "web", "bin:1", float64(20*i), float64(20*i)+test.waited)
		}
		s.wantRows(t, 100, test.want...)
	}
}

func TestTimeoutsThatReturnCountFromTheFirst(t *testing.T) {
	for at, want := range map[float64]bool{145: true, 600: true, 1000: false} {
		var s scene
		for _, from := range []float64{0, 20, 40, at} {
			s.harm(Timeout, "web", "bin:1", from, from+2)
		}
		s.Now = start + units.Millis(1000*at) + minute
		found, _ := Judge(&s.Input)
		if got := slices.ContainsFunc(found, func(e *Episode) bool { return e.IsCurrent(s.Now) }); got != want {
			t.Errorf("after a timeout at %v s, the problem is current: %v", at, got)
		}
	}
}

func TestASuccessEndsOnlyTheWaitsOfItsJob(t *testing.T) {
	type wait struct {
		client string
		token  uint64
	}
	for w, want := range map[wait]bool{{"backup", 7}: false, {"backup", 8}: true, {"web", 6}: true} {
		var s scene
		s.harm(Wait, w.client, "bin:1", 0, 40).Token = w.token
		s.Now = start + minute
		s.Succeeded = map[string]*lock.Run{"bin:1": {Token: 7, Holder: "backup", End: (start + 40*second).Duration()}}
		found, _ := Judge(&s.Input)
		if got := found[0].IsCurrent(s.Now); got != want {
			t.Errorf("the wait of %v is current: %v", w, got)
		}
	}
}

func TestTwoCausesOnOnePatternAreTwoRows(t *testing.T) {
	var s scene
	s.hold("batch", "bin:1", 0, 60)
	for at := 10.0; at < 40; at += 10 {
		s.harm(Timeout, "web", "bin:1", at, at+5)
	}
	lost := s.hold("web", "bin:2", 15, 30)
	lost.Ending, lost.Lease = Expired, 15*second
	s.wantRows(t, 100,
		"1 lock ended without a release in time. web didn't renew in time, so its lease of 15 s expired.",
		"3 of 3 requests timed out. batch kept one hold on bin:1 for 1 min.")
}

func TestACountIsALowerBoundIfItMayLackHarms(t *testing.T) {
	for name, change := range map[string]func(*scene){
		"records are missing": func(s *scene) { s.Incomplete = []units.Span{{From: start + 20*second, To: start + 21*second}} },
		"its pattern also matches other harmed keys": func(s *scene) {
			s.harm(Timeout, "web", "bin:1:item", 20, 21).Pattern = "bin:*:item"
		},
	} {
		t.Run(name, func(t *testing.T) {
			var s scene
			for i := range 3 {
				s.harm(Timeout, "web", fmt.Sprint("bin:", i), float64(20*i), float64(20*i+2))
			}
			change(&s)
			s.wantRows(t, 100, "At least 3 requests timed out. The records don't show why.")
		})
	}
}

func TestAFullQueueNamesWhoseWaitersFilledIt(t *testing.T) {
	var s scene
	for range 30 {
		s.harm(Wait, "sale", "bin:1", 10, 14).MayBeRoutine = true
	}
	s.harm(Rejected, "payments", "bin:2", 12, 12).Known = RefusalOf("waiters")
	s.wantRows(t, 100,
		"Counting retries, the server rejected 1 attempt. The server had too many waiters, mostly from sale waiting for bin:1.")
}

func TestALossDuringAnOutageIsNotBlamedOnItsHolder(t *testing.T) {
	var s scene
	lost := s.hold("web", "bin:2", 15, 30)
	lost.Ending, lost.Lease = Expired, 15*second
	s.Faults = []Fault{{Span: units.Span{From: start + 16*second, To: start + 28*second}, Kind: Outage}}
	s.wantRows(t, 100,
		"1 lock ended without a release in time. "+
			"The server granted no locks at that time, because of an outage or a failover.")
}

func TestTheOrderOfTheInputDoesNotMatter(t *testing.T) {
	var s scene
	s.work("shop", oldPods, "bin:1", 0, 600, 3, 0.1)
	s.slowDown(oldPods, 600, 2)
	s.Now = start + 700*second
	want, _ := Judge(&s.Input)
	slices.Reverse(s.Holds)
	slices.Reverse(s.Harms)
	if got, _ := Judge(&s.Input); len(want) == 0 || !reflect.DeepEqual(got, want) {
		t.Errorf("got %d episodes that differ from the %d of the sorted input", len(got), len(want))
	}
}

// count judges the scene, and returns how many harms its episodes with a symptom have.
func (s *scene) count(now int64, symptom Symptom) (n int64) {
	s.Now = start + units.Millis(1000*now)
	found, _ := Judge(&s.Input)
	for _, e := range where(found, func(e *Episode) bool { return e.Symptom == symptom }) {
		n += e.size()
	}
	return n
}

func TestARiseTakesThreeFailedTries(t *testing.T) {
	for tries, want := range map[int]int64{2: 0, 3: 3} {
		var s scene
		s.work("shop", []string{"shop"}, "bin:1", 0, 600, 2, 0.1)
		for i := range tries {
			s.harm(FailedTry, "shop", "bin:1", float64(601+i), float64(601+i)).MayBeRoutine = true
		}
		if got := s.count(630, FailedTry); got != want {
			t.Errorf("of %d failed tries, %d are listed", tries, got)
		}
	}
}

func TestARiseTakesSixErrors(t *testing.T) {
	for errors, want := range map[int]int64{5: 0, 6: 6} {
		var s scene
		for _, h := range s.work("shop", oldPods, "bin:1", 0, 610, 1, 0.1)[600:][:errors] {
			h.Ending = Errored
		}
		if got := s.count(630, Errors); got != want {
			t.Errorf("of %d errors, %d are listed", errors, got)
		}
	}
}

func TestErrorsCountEvenIfHalfOfTheHoldsAlwaysFailed(t *testing.T) {
	var s scene
	for i, h := range s.work("shop", []string{"shop"}, "bin:1", 0, 900, 1, 0.1) {
		if i%2 == 0 || i >= 600 && i%6 != 1 {
			h.Ending = Errored
		}
	}
	if got := s.count(900, Errors); got < 240 {
		t.Errorf("%d of the last 250 errors are listed", got)
	}
}

func TestAShareMustRiseByFivePercentagePoints(t *testing.T) {
	for pause, want := range map[float64]int64{4: 0, 1: 200} {
		var s scene
		for _, h := range s.work("shop", []string{"shop"}, "bin:1", 0, 800, 1, 0.1) {
			h.Weight = 10
		}
		for at := 600.0; at < 800; at += pause {
			s.harm(FailedTry, "shop", "bin:1", at, at).MayBeRoutine = true
		}
		if got := s.count(800, FailedTry); got != want {
			t.Errorf("with a failed try every %v s, %d are listed", pause, got)
		}
	}
}

func TestAClientIsNotBlamedForBeingBusy(t *testing.T) {
	for busyPause, want := range map[float64]string{1: "", 4: "old-1"} {
		var s scene
		blamed := s.work("shop", oldPods[:1], "bin:1", 0, 100, busyPause, 0.1)[:8]
		blamed = append(blamed, s.work("shop", oldPods[1:], "bin:1", 0, 100, 4, 0.1)[:2]...)
		c := comparison{judgment: newJudgment(&s.Input), Span: units.Span{From: start, To: start + 100*second}}
		if got := c.culpritOf(callsOf(blamed)); got.Client != want || got.Program != "shop" {
			t.Errorf("with a hold every %v s: got %+v", busyPause, got)
		}
	}
}
