package problems

import (
	"fmt"
	"reflect"
	"strings"
	"testing"
	"time"

	"github.com/ticketing-io/ticketing/core/lock"
	"github.com/ticketing-io/ticketing/internal/base/units"
	"github.com/ticketing-io/ticketing/telemetry/rollouts"
)

// as makes a call one of a program that has several clients.
func (c *Call) as(program string) { c.Program = program }

// work adds a hold of some length at each interval of a time, for each of a program's clients in turn. A key with %d
// is a new one each time.
func (s *scene) work(program string, clients []string, key string, from, to, interval, length float64) (holds []*Hold) {
	if s.FirstSeen == nil {
		s.FirstSeen = map[string]units.Millis{}
	}
	for i, at := 0, from; at < to; i, at = i+1, at+interval {
		h := s.hold(clients[i%len(clients)], strings.Replace(key, "%d", fmt.Sprint(100+len(s.Holds)), 1), at, at+length)
		h.as(program)
		if s.FirstSeen[h.Client] == 0 {
			s.FirstSeen[h.Client] = h.From
		}
		holds = append(holds, h)
	}
	return holds
}

// behind adds timeouts of a program, one a second, for which the server has named a hold as the cause.
func (s *scene) behind(h *Hold, program string, first float64, count int) (waits []*Harm) {
	for i := range count {
		w := s.harm(Timeout, program, h.Key, first+float64(i), first+float64(i)+1)
		w.Behind = Grant{Token: h.Token, Holder: lock.Holder{Name: h.Process}, Held: w.To - h.From}
		w.Known = &Cause{WaitLimit: second}
		waits = append(waits, w)
	}
	return waits
}

// episode judges the scene, and returns its only episode with a symptom.
func (s *scene) episode(t *testing.T, now int64, symptom Symptom) *Episode {
	t.Helper()
	s.Now = start + units.Millis(1000*now)
	found, _ := Judge(&s.Input)
	found = where(found, func(e *Episode) bool { return e.Symptom == symptom })
	if len(found) != 1 {
		t.Fatalf("got %d episodes of the symptom %q", len(found), symptom)
	}
	return found[0]
}

func (s *scene) wantCause(t *testing.T, now int64, want string) *Cause {
	t.Helper()
	e := s.episode(t, now, Timeout)
	if got := (Part{e}).Cause(); got != want {
		t.Errorf("got %q, want %q", got, want)
	}
	return &e.Cause
}

var oldPods, newPods = []string{"old-1", "old-2"}, []string{"new-1", "new-2"}

func TestACulpritSaysHowMuchItExplainsAndWhoCausedTheRest(t *testing.T) {
	var s scene
	s.behind(s.hold("export", "bin:17", 0, 30), "web", 1, 10)
	s.behind(s.hold("import", "bin:99", 20, 40), "web", 21, 5)
	c := s.wantCause(t, 100, "export kept one hold on bin:17 for 30 s. That explains 10 of 15.")
	want := []Share{{Culprit{Program: "import", Client: "import", Key: "bin:99"}, 5}}
	if !reflect.DeepEqual(c.Also, want) || c.Since != start {
		t.Errorf("got the others %+v, and a start after %d ms", c.Also, c.Since-start)
	}
}

func TestTheRecordedBlockerCountsEvenIfTheSampleHasAnother(t *testing.T) {
	var s scene
	s.hold("reader", "bin:1", 0, 60).Weight = 50
	unsampled := &Hold{Call: callOf("report", "bin:1", 5, 60)}
	unsampled.Token = 99
	s.behind(unsampled, "web", 20, 5)
	s.wantCause(t, 100, "report kept one hold on bin:1 for 20 s.")
}

func TestWaitsForTheServerAreNotChargedToAHolder(t *testing.T) {
	var s scene
	s.behind(s.hold("export", "bin:1", 0, 30), "web", 1, 10)
	for at := range 3 {
		s.harm(Timeout, "web", "bin:1", float64(12+at), float64(13+at)).Known = &Cause{Kind: Paused}
	}
	if c := s.wantCause(t, 100, "export kept one hold on bin:1 for 30 s. That explains 10 of 13."); c.Also != nil {
		t.Errorf("got the others %+v", c.Also)
	}
}

func TestAnExpiryIsBlamedOnlyForTheWaitingAfterTheLastRenewal(t *testing.T) {
	for firstWait, want := range map[float64]string{
		10: "worker kept one hold on bin:1 for 1 min.",
		40: "worker kept one hold on bin:1 for 1 min.",
		45: "worker renewed 9 times, but then the renewals stopped and its lease of 15 s expired.",
	} {
		var s scene
		h := s.hold("worker", "bin:1", 0, 60)
		h.Ending, h.Lease, h.Renewals = Expired, 15*second, 9
		s.behind(h, "web", firstWait, int(59-firstWait))
		c := s.wantCause(t, 100, want)
		if c.Kind == NoRenewal && c.Since != start+45*second {
			t.Errorf("it was last heard after %d ms", c.Since-start)
		}
	}
}

func TestLeakedSlotsStayTheCauseAfterARestart(t *testing.T) {
	var s scene
	holds := s.work("api", oldPods, "bin:1", 0, 300, 1, 0.2)
	for _, h := range s.work("api", oldPods, "bin:1", 300, 306, 1, 120) {
		h.Ending, h.Lease, h.Renewals = Expired, 15*second, 20
		holds = append(holds, h)
	}
	for _, h := range holds {
		h.Slots = 6
	}
	for at := 310.0; at < 415; at += 5 {
		s.harm(Timeout, "old-1", "bin:1", at, at+2).as("api")
	}
	s.wantCause(t, 500, "All 6 slots were in use, and "+
		"api kept 6 holds on bin:1 for about 2 min instead of the usual 200 ms.")
}

func TestAWaiterThatHoldsItsOwnLockIsNamed(t *testing.T) {
	const own = "wallet waited for a lock, which the same process already held"
	for _, test := range []struct {
		waiter  string
		reports bool
		want    string
	}{
		{"wallet", true, own + "."},
		{"wallet", false, own + "; each hold ended just after a timeout, so the holder may be waiting for its waiter."},
		{"hooks", false, "wallet held the locks for about 2.1 s at a time; " +
			"each hold ended just after a timeout, so the holder may be waiting for its waiter."},
	} {
		var s scene
		for i, h := range s.work("wallet", []string{"wallet"}, "bin:%d", 0, 40, 10, 2.1) {
			w := s.behind(h, test.waiter, float64(10*i+1), 1)[0]
			if test.reports {
				w.Holding = []uint64{h.Token}
			}
		}
		s.wantCause(t, 100, test.want)
	}
}

func TestAChainFollowsTheLocksThatAWaiterSaysItHolds(t *testing.T) {
	const chain = "planner held the lock while it waited for bin:2, " +
		"and stocktake kept one hold on bin:2 for 1 min 40 s."
	const noChain = "planner kept one hold on bin:1 for 2 min 40 s."
	for _, test := range []struct {
		holding   []uint64
		waitBegan float64
		want      string
	}{
		{[]uint64{2}, 100, chain}, // it had worked for long before it had to wait
		{nil, 100, noChain},
		{[]uint64{7}, 1, noChain}, // the times coincide, but it was another thread
		{[]uint64{2}, 150, noChain},
	} {
		var s scene
		s.hold("stocktake", "bin:2", 60, 160)
		s.behind(s.hold("planner", "bin:1", 0, 160.3), "picker", 110, 5)
		s.harm(Wait, "planner", "bin:2", test.waitBegan, 160).Holding = test.holding
		s.wantCause(t, 200, test.want)
	}
}

// slowDown adds a minute of slow holds on a few keys, each of which causes a timeout.
func (s *scene) slowDown(clients []string, from, length float64) {
	for i, h := range s.work("shop", clients, "bin:1", from, from+60, 3, length) {
		s.behind(h, clients[0], from+float64(3*i), 1)[0].as("shop")
	}
}

func TestHoldTimesAreComparedLikeWithLike(t *testing.T) {
	t.Run("all holds", func(t *testing.T) {
		var s scene
		s.work("shop", oldPods, "bin:1", 0, 600, 3, 0.1)
		s.work("shop", oldPods, "bin:%d", 0, 660, 100, 30) // they would make a mean ten times as high
		s.slowDown(oldPods, 600, 2)
		s.wantCause(t, 700, "The holds of shop took 2 s instead of 100 ms.")
	})
	t.Run("some holds among quick ones", func(t *testing.T) {
		var s scene
		s.work("shop", oldPods, "bin:1", 0, 600, 3, 0.3)
		s.work("shop", oldPods, "bin:%d", 0, 660, 0.5, 0.02)
		s.slowDown(oldPods, 600, 2)
		s.wantCause(t, 700, "20 holds of shop took about 2 s instead of the usual 300 ms.")
	})
	t.Run("a burst on a key whose holds were always slower", func(t *testing.T) {
		var s scene
		s.work("shop", oldPods, "bin:1", 0, 600, 60, 2)
		s.work("shop", oldPods, "bin:%d", 0, 660, 10, 0.02)
		s.slowDown(oldPods, 600, 2)
		s.wantCause(t, 700, "Requests rose from 1 a minute to 40 a minute for bin:1.")
	})
}

func TestRetriesAreNoRiseOfRequests(t *testing.T) {
	var s scene
	s.work("shop", oldPods, "bin:1", 0, 720, 10, 9)
	for at := 601.0; at < 720; at += 2 {
		s.harm(FailedTry, "old-1", "bin:1", at, at).as("shop")
	}
	if c := s.episode(t, 730, FailedTry).Cause; c.Kind != "" {
		t.Errorf("got %+v", c)
	}
}

func TestStragglersChangeNeitherTheCauseNorItsFigures(t *testing.T) {
	var s scene
	s.work("shop", oldPods, "bin:1", 0, 600, 3, 0.1)
	s.slowDown(oldPods, 600, 2)
	s.work("shop", oldPods, "bin:1", 660, 800, 1, 0.1)
	s.behind(s.hold("backup", "bin:2", 730, 740), "web", 731, 4)
	s.wantCause(t, 800, "The holds of shop took 2 s instead of 100 ms. That explains 20 of 24.")
}

func TestSlowCommitsAreNotBlamedOnTheProgram(t *testing.T) {
	const ofProgram = "The holds of shop took 1.3 s instead of 40 ms."
	for longest, want := range map[[3]units.Millis]string{ // long before, just before, and meanwhile
		{5, 5, 600}:     "The server's commits were slow at that time.",
		{5, 5, 200}:     ofProgram,
		{5, 600, 5}:     ofProgram,
		{600, 600, 600}: ofProgram,
	} {
		var s scene
		s.work("shop", oldPods, "bin:1", 0, 600, 3, 0.04)
		s.slowDown(oldPods, 600, 1.3)
		for i, from := range []units.Millis{start, start + 500*second, start + 600*second} {
			s.Commits = append(s.Commits, Commit{units.Span{From: from, To: from + minute}, longest[i]})
		}
		s.wantCause(t, 700, want)
		found, _ := Judge(&s.Input)
		isChange := len(where(found, func(e *Episode) bool { return e.Symptom == HoldsChanged })) > 0
		if isChange != (want == ofProgram) {
			t.Errorf("with commits of %v ms, longer holds are listed: %v", longest, isChange)
		}
	}
}

func TestARolloutIsNamedOnlyIfItsClientsDifferFromTheStart(t *testing.T) {
	deployed := func(at float64) *scene {
		s := &scene{Input{Rollouts: []rollouts.Rollout{{At: start + units.Millis(1000*at), Program: "shop"}}}}
		s.work("shop", oldPods, "bin:1", 0, at, 3, 0.1)
		s.work("shop", newPods, "bin:1", at, 600, 3, 0.1)
		return s
	}
	const slower = "The holds of shop took 2 s instead of 100 ms."
	for at, want := range map[float64]string{600: slower + " It began with a rollout.", 480: slower} {
		s := deployed(at)
		s.slowDown(newPods, 600, 2)
		s.wantCause(t, 700, want)
	}

	t.Run("only one of the new clients", func(t *testing.T) {
		s := deployed(597)
		s.work("shop", []string{"new-3"}, "bin:%d", 597, 660, 1, 0.1)
		s.slowDown(newPods[:1], 600, 2)
		s.wantCause(t, 700, "The holds of new-1 took 2 s instead of 100 ms.")
	})
	t.Run("two slow holds", func(t *testing.T) {
		s := deployed(600)
		s.work("shop", oldPods, "bin:%d", 0, 600, 1, 0.1)
		s.work("shop", newPods, "bin:%d", 600, 660, 1, 0.1)
		for i, h := range s.work("shop", newPods, "bin:%d", 602, 622, 10, 6.8) {
			for _, w := range s.behind(h, "new-1", float64(603+10*i), 2) {
				w.as("shop")
			}
		}
		s.wantCause(t, 700, "2 holds of shop took about 6.8 s instead of the usual 100 ms.")
	})
	t.Run("the old clients did the same", func(t *testing.T) {
		s := &scene{Input{Rollouts: []rollouts.Rollout{{At: start + 600*second, Program: "batch"}}}}
		s.work("batch", oldPods, "bin:1", 0, 600, 3, 2)
		for i, h := range s.work("batch", newPods, "bin:1", 600, 660, 3, 2) {
			s.behind(h, "web", float64(600+3*i), 1)
		}
		if c := s.episode(t, 700, Timeout).Cause; c.Rollout != 0 {
			t.Errorf("got %+v", c)
		}
	})
}

func TestAShortWaitLimitIsFoundAmongManyFreeKeys(t *testing.T) {
	var s scene
	s.work("shop", oldPods, "bin:%d", 0, 720, 0.1, 0.002)
	for _, h := range s.work("shop", oldPods, "bin:1", 0, 600, 2, 0.15) {
		h.Waited = 120
	}
	for _, h := range s.work("shop", oldPods, "bin:1", 600, 720, 4, 0.15) {
		w := s.behind(h, "old-1", 0, 1)[0]
		w.Span, w.MayBeRoutine, w.Known.WaitLimit, w.Client = units.Span{From: h.From + 30, To: h.From + 35}, true, 5, h.Client
		w.as("shop")
	}
	s.wantCause(t, 730, "shop had a wait limit of only 5 ms, and a hold takes 150 ms.")
}

func TestTimeoutsAreCountedAmongTheRequestsForTheirPlace(t *testing.T) {
	var s scene
	quick := s.work("shop", oldPods, "bin:%d", 0, 200, 1, 0.1)
	s.behind(s.hold("export", "bin:1", 40, 50), "web", 45.5, 3)
	s.behind(s.hold("export", "bin:1", 120.2, 130), "web", 125.5, 2)
	wantHarm := func(want string) {
		t.Helper()
		if got := (Part{s.episode(t, 200, Timeout)}).Harm(); got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
	wantHarm("5 of 6 requests timed out.")
	s.behind(s.hold("export", "bin:2", 40, 50), "web", 46, 1)
	wantHarm("6 of 89 requests timed out.")
	quick[80].Weight = 11
	wantHarm("6 of about 99 requests timed out.")

	stored := s.episode(t, 200, Timeout)
	stored.Counts[0].Of = 0 // a stored count may lack its total
	if got := (Part{stored}).Harm(); got != "6 requests timed out." {
		t.Errorf("got %q", got)
	}
}

func TestARejectionsAdviceNamesItsLimit(t *testing.T) {
	for reason, want := range map[string]string{
		"waiters": `"Waiters in total"`, "key_waiters": `"Waiters per key"`, "lock_quota": "lock quota",
	} {
		var s scene
		s.harm(Rejected, "web", "bin:1", 12, 12).Known = RefusalOf(reason)
		if got := Group([]*Episode{s.episode(t, 100, Rejected)})[0].Advice(); !strings.Contains(got, want) {
			t.Errorf("%s: got %q", reason, got)
		}
	}
}

func TestRequestsForALeadersKeyDoNotExplainItsWaits(t *testing.T) {
	var s scene
	s.work("shop", oldPods, "bin:1", 0, 1, 1, 900)
	s.slowDown(oldPods, 900, 0.5)
	if c := s.episode(t, 1000, Timeout).Cause; c.Measure == Rate {
		t.Errorf("got %+v", c)
	}
}

func TestANewLeaderImprovesACauseOnlyWhileItCanCompare(t *testing.T) {
	now := units.UnixMillis(time.Now())
	for _, test := range []struct {
		age        units.Millis
		was        float64
		isImproved bool
	}{{5 * minute, 80, true}, {5 * minute, 0, false}, {20 * minute, 80, false}} {
		during := units.Span{From: now - test.age, To: now - minute}
		old := &Episode{ID: "a", Symptom: Timeout, Span: during, Noticed: during.From}
		old.Cause = Cause{Kind: Shift, Was: 80}
		found := *old
		found.To, found.Cause = now, Cause{Kind: Shift, Was: test.was, Culprit: Culprit{Rollout: during.From}}
		s := NewStore(10)
		s.episodes[old.ID] = storedEpisode{Episode: old}
		s.Record(&Verdict{Episodes: []*Episode{&found}, Final: units.Span{From: now - Revisable, To: now}})
		if got := s.Episodes()[0].Cause; (got.Rollout != 0) != test.isImproved {
			t.Errorf("%+v: got %+v", test, got)
		}
	}
}

func TestARolloutIsNotNamedIfItsLaterClientsBeganWell(t *testing.T) {
	for firstLength, want := range map[float64]bool{2: true, 0.1: false} {
		s := &scene{Input{Rollouts: []rollouts.Rollout{{At: start + 600*second, Program: "shop"}}}}
		s.work("shop", oldPods, "bin:1", 0, 600, 3, 0.1)
		s.work("shop", newPods[1:], "bin:%d", 605, 650, 0.5, firstLength)
		s.work("shop", newPods[1:], "bin:%d", 650, 660, 0.5, 2)
		s.slowDown(newPods[:1], 600, 2)
		if c := s.episode(t, 700, Timeout).Cause; (c.Rollout != 0) != want {
			t.Errorf("its first holds took %v s: got %+v", firstLength, c)
		}
	}
}

func TestHoldsAreCalledSlowOnlyIfTheSampleHasTheirLength(t *testing.T) {
	var s scene
	s.work("shop", []string{"shop"}, "bin:1", 0, 660, 3, 0.1)
	for at := 600.0; at < 660; at += 15 {
		unsampled := &Hold{Call: callOf("shop", "bin:1", at, at+2)}
		unsampled.Token = uint64(at)
		s.behind(unsampled, "shop", at+0.5, 1)
	}
	s.wantCause(t, 700, "Nothing stands out, and a typical hold took 100 ms.")
}

func TestTimeoutsAfterAReleaseAreExplainedByItsCooldown(t *testing.T) {
	var s scene
	s.hold("mailer", "bin:1", 0, 1).Cooldown = minute
	for at := 10.0; at < 40; at += 10 {
		s.harm(Timeout, "web", "bin:1", at, at+2)
	}
	s.wantCause(t, 100, "mailer left a cooldown of 1 min.")
}

func TestASingleRequestHasNoTotal(t *testing.T) {
	var s scene
	s.hold("export", "bin:1", 0, 30)
	s.harm(Timeout, "web", "bin:1", 5, 20)
	s.wantRows(t, 100, "1 request timed out. export kept one hold on bin:1 for 30 s.")
}

func TestAHoldsBlameIsOnlyTheWaitingThatItCaused(t *testing.T) {
	var s scene
	h := s.hold("export", "bin:1", 0, 30)
	h.Weight, s.Now = 50, start+minute
	waits := s.behind(h, "web", 1, 2)
	if got := weightOf(newJudgment(&s.Input).blockersOf(waits...)); got != float64(2*second) {
		t.Errorf("got %v ms", got)
	}
}

func TestAQueuedWriterIsNamedIfItKeptMostReadersOut(t *testing.T) {
	const held = "export kept one hold on bin:1 for 30 s"
	for count, want := range map[int]string{
		1: held + ".",
		4: held + ", and the queued writer import kept other readers out.",
	} {
		var s scene
		for _, w := range s.behind(s.hold("export", "bin:1", 0, 30), "web", 1, 5)[:count] {
			w.Known.Writer = "import"
		}
		s.wantCause(t, 100, want)
	}
}

func TestTheWaitLimitIsNotBlamedIfHoldsEndWithTheirWaiters(t *testing.T) {
	for length, want := range map[float64]bool{2.1: false, 4: true} {
		var s scene
		for i, h := range s.work("wallet", oldPods[:1], "bin:%d", 0, 40, 10, length) {
			s.behind(h, oldPods[1], float64(10*i+1), 1)[0].as("wallet")
		}
		if c := s.episode(t, 100, Timeout).Cause; (c.Kind == ShortLimit) != want {
			t.Errorf("holds of %v s: got %+v", length, c)
		}
	}
}

func TestWithoutABaselineNoHoldIsSlowerThanUsual(t *testing.T) {
	var s scene
	s.slowDown(oldPods, 0, 0.5)
	s.wantCause(t, 100, "Nothing stands out, and a typical hold took 500 ms.")
}
