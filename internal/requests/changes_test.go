package requests

import (
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/ticketing-io/ticketing/core/lock"
	"github.com/ticketing-io/ticketing/core/service"
)

func (l *leader) recent() []Change {
	return l.since(time.Now().Add(-15*time.Minute), "").Changes
}

// burstEvery returns one second of steady locks, with some failed tries at each multiple of a period.
func (l *leader) burstEvery(period time.Duration, failures int) func() {
	return func() {
		l.lock(podA, "k", ms)
		isDue := time.Since(time.Now().Truncate(period)) < time.Second
		for i := 0; isDue && i < failures; i++ {
			l.fail(podA, "k", "export")
		}
	}
}

func TestFailuresThatBeginToRecurAreOneChange(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		l := newLeader(t)
		during(10*time.Minute, l.burstEvery(time.Minute, 0))
		began := time.Now().UnixMilli()
		during(8*time.Minute, l.burstEvery(time.Minute, 10))
		if got := l.recent(); len(got) != 1 || got[0].From != began || got[0].Count != 80 || got[0].Holder != "export" {
			t.Errorf("got %+v", got)
		}
	})
}

func TestTriesThatFailOnAScheduleAreNoNews(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		l := newLeader(t)
		during(61*time.Minute, l.burstEvery(15*time.Minute, 10))
		if got := l.recent(); len(got) > 0 {
			t.Errorf("got %+v", got)
		}
		during(15*time.Minute, l.burstEvery(15*time.Minute, 30))
		if got := l.recent(); len(got) != 1 || got[0].Count != 30 {
			t.Errorf("with more failures than an hour ago: got %+v", got)
		}
	})
}

func TestLeasesThatAlwaysRunOutAreNoChange(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		l, start := newLeader(t), time.Now()
		during(2*time.Minute, func() { l.Expired(&service.LeaseEvent{Key: "k", End: service.End{Held: time.Second}}) })
		if r := l.since(start, ""); len(r.Changes) > 0 || r.Total.Expired != 120 {
			t.Errorf("got %d expiries and %+v", r.Total.Expired, r.Changes)
		}
	})
}

func TestAStepThatHasJustBegunIsNoChange(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		l := newLeader(t)
		batch := func() {
			for range 200 {
				l.fail(podA, "k", podB)
			}
		}
		during(2*time.Minute, batch)
		time.Sleep(300 * ms)
		batch()
		if got := l.recent(); len(got) > 0 {
			t.Errorf("just after a batch: got %+v", got)
		}
		time.Sleep(700 * ms)
		during(9*time.Second, batch)
		time.Sleep(450 * ms)
		if got := l.recent(); len(got) > 0 {
			t.Errorf("just before a batch: got %+v", got)
		}
	})
}

func TestAFewShortHoldsAreNoBaseline(t *testing.T) {
	const programs = 1000
	random, alarms := rand.New(rand.NewPCG(1, 2)), 0
	for range programs {
		holds := make([]ratio, 2*leadSteps)
		for i := range holds {
			holds[i] = ratio{1e6 * random.ExpFloat64(), 1}
		}
		for _, e := range episodesOf(holdFigure, holds) {
			if e.end > leadSteps && e.end-e.first >= 3 {
				alarms++
				break
			}
		}
	}
	if alarms > programs/100 {
		t.Errorf("%d of %d steady programs have a lasting change", alarms, programs)
	}
}

func TestSlowCommitsSayThatTheyIncludeWaiting(t *testing.T) {
	f := finding{figure: commitFigure, episode: episode{ratio: ratio{272e3, 1}, usual: 4e3}}
	want := "Committing a grant, including the wait for earlier commits, took 272 ms on average, up from 4 ms."
	if got := f.text(); got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}

// steady returns one second with some locks of one key.
func (l *leader) steady(locks int, held time.Duration) func() {
	return func() {
		for range locks {
			l.lock(podA, "k", held)
		}
	}
}

func TestChangesAreReportedInBothDirections(t *testing.T) {
	for _, test := range []struct {
		locks   int
		held    time.Duration
		want    string
		harmful bool
	}{
		{4, 2 * ms, "Holds took 2 ms on average, down from 900 ms.", true},
		{4, 60 * ms, "Holds took 60 ms on average, down from 900 ms.", false},
		{4, 3 * time.Second, "Holds took 3 s on average, up from 900 ms.", true},
		{0, 0, "Requests fell from 4 a second to none.", false},
		{12, 900 * ms, "Requests rose from 4 a second to 12 a second.", false},
		{3, 150 * ms, "", false},
	} {
		synctest.Test(t, func(t *testing.T) {
			l := newLeader(t)
			during(2*time.Minute, l.steady(4, 900*ms))
			during(time.Minute, l.steady(test.locks, test.held))
			got := l.recent()
			if test.want == "" && len(got) == 0 {
				return
			}
			if len(got) != 1 || got[0].Text != test.want || got[0].Harmful != test.harmful || got[0].Pattern != "k" {
				t.Errorf("got %+v, want %+v", got, test)
			}
		})
	}
}

func TestAReturnToNormalIsNoProblem(t *testing.T) {
	for _, held := range [][2]time.Duration{{200 * ms, 2 * ms}, {5 * ms, 500 * ms}} {
		for _, length := range []time.Duration{3 * time.Minute, 35 * time.Minute} {
			synctest.Test(t, func(t *testing.T) {
				l := newLeader(t)
				during(10*time.Minute, l.steady(1, held[0]))
				during(length, l.steady(1, held[1]))
				recovered := time.Now()
				for range 32 {
					during(time.Minute, l.steady(1, held[0]))
					for _, c := range l.recent() {
						mayBeListed := !c.Harmful && length > 10*time.Minute
						if c.From >= recovered.UnixMilli() && !mayBeListed {
							t.Fatalf("%v after %v with holds of %v: got %+v", time.Since(recovered), length, held[1], c)
						}
					}
				}
			})
		}
	}
}

func TestAFloodOfShortHoldsOnAQuietKeyIsNoBaseline(t *testing.T) {
	batches := func(steps int) []ratio { return slices.Repeat([]ratio{{700e3, 1}, {}}, steps) }
	flood := slices.Repeat([]ratio{{33 * 37e3, 33}, {}}, 7)
	for name, c := range map[string]struct {
		before []ratio
		holds  float64
		want   bool
	}{
		"batches again":     {slices.Concat(batches(4), flood, batches(8)), 7, true},
		"a slower flood":    {slices.Concat(batches(4), flood, batches(8)), 7 * 33, false},
		"no earlier flood":  {batches(12), 7, false},
		"too few batches":   {slices.Concat(batches(1), flood), 7, false},
		"batches were fast": {slices.Concat(slices.Repeat([]ratio{{37e3, 1}}, 12), flood), 7, false},
	} {
		e := episode{ratio: ratio{c.holds * 700e3, c.holds}, usual: 76e3, first: len(c.before), end: len(c.before) + 7}
		f := finding{figure: holdFigure, values: c.before, episode: e}
		if got := f.hasTypicalHolds(); got != c.want {
			t.Errorf("%s: got %v", name, got)
		}
	}
}

func TestFailuresThatStopAreNoChange(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		l := newLeader(t)
		during(3*time.Minute, l.burstEvery(time.Second, 5))
		during(3*time.Minute, l.steady(6, ms))
		if got := l.recent(); len(got) > 0 {
			t.Errorf("got %+v", got)
		}
	})
}

func TestANewBatchCountsOnlyForTheWaitsThatItCauses(t *testing.T) {
	for _, period := range []int{2, 60} {
		synctest.Test(t, func(t *testing.T) {
			l := newLeader(t)
			during(time.Duration(period+25)*time.Minute, func() {
				l.lock(podA, "k", ms)
				l.lock("export", "status", ms)
				if now := time.Now(); now.Minute() >= 10 && now.Minute()%period == 19%period && now.Second() < 40 {
					for range 5 {
						l.lock("export", "k", 200*ms)
					}
					l.waitFor(podA, "k", time.Second, service.AcquireGranted)
				} else {
					l.lock(podA, "k", ms)
				}
			})
			if got := l.recent(); len(got) != 1 || summaries(got) != "wait in checkout-* worker.py" {
				t.Errorf("every %d minutes: got %+v", period, got)
			}
		})
	}
}

func TestSustainedTimeoutsNeedNoEarlierPeriod(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		l := newLeader(t)
		during(2*time.Minute, func() {
			l.waitFor(podA, "k", time.Second, service.AcquireTimedOut)
			l.waitFor("handler", "k", 200*ms, service.AcquireTimedOut)
			l.fail("poller", "k", podB)
			l.Acquired(&service.AcquireEvent{Key: "k", Result: service.AcquireTimedOut, Wait: time.Minute, Waited: time.Minute, StoodBy: true})
			if time.Now().Second()%30 == 0 {
				l.waitFor("rare", "k", time.Second, service.AcquireTimedOut)
			}
		})
		for _, age := range []time.Duration{time.Minute, time.Hour, 24 * time.Hour} {
			got := l.since(time.Now().Add(-age), "").Changes
			want := min(120, int64(age.Seconds()))
			if len(got) != 1 || !got[0].Sustained || !got[0].Harmful || got[0].Count != want || got[0].Holder != "export" {
				t.Errorf("the last %v: got %+v", age, got)
			}
		}
	})
}

func TestFailuresSpreadOverNamedKeysAreOneChange(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		l, random := newLeader(t), rand.New(rand.NewPCG(1, 2))
		key := func() string {
			return "queue:" + []string{"mail", "sms", "push", "print", "post", "voice"}[random.IntN(6)]
		}
		during(2*time.Minute, func() { l.lock(podA, key(), ms) })
		during(time.Minute, func() { l.fail(podA, key(), podB) })
		if got := l.recent(); len(got) != 1 || got[0].Pattern != "queue:*" || got[0].Count != 60 || got[0].Holder != podB {
			t.Errorf("got %+v", got)
		}
	})
}

func TestMergedRowsAreNoChange(t *testing.T) {
	own := labels{patternLabel: "crm/acme", programLabel: "crm"}
	for _, merged := range []labels{{}, {programLabel: "crm"}, {patternLabel: "crm/acme"}, {patternLabel: "crm/*", programLabel: "crm"}} {
		synctest.Test(t, func(t *testing.T) {
			l := &leader{Store: New()}
			writer := newLeadership(&l.bucketStore, time.Now().UnixMilli())
			for _, row := range []labels{own, merged, own} {
				during(2*time.Minute, func() {
					writer.advance(time.Now().UnixMilli())
					writer.open[0].counted[clientsTable].add(row, &sums{counts{Outcomes: Outcomes{Requests: 9, FailedTries: 9}}, new(timings)})
				})
			}
			if r := l.since(time.Now().Add(-time.Hour), ""); len(r.Changes) > 0 || r.Total.Requests == 0 {
				t.Errorf("merged into %q: got %+v", merged, r.Changes)
			}
		})
	}
}

func TestAKeyIsNamedOnlyIfItExplainsTheProgramsWaits(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		l := newLeader(t)
		for _, wait := range []time.Duration{0, time.Second} {
			during(2*time.Minute, func() {
				l.waitFor("other", "order:0", 5*time.Second, service.AcquireGranted)
				l.waitFor(podA, time.Now().Format("order:105"), wait, service.AcquireGranted)
			})
		}
		if got := l.recent(); len(got) != 1 || got[0].Key != "" {
			t.Errorf("got %+v", got)
		}
	})
}

func TestEarlierFailedTriesExcuseOnlyFailures(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		l := newLeader(t)
		during(time.Hour, l.burstEvery(time.Hour, 1))
		l.Expired(&service.LeaseEvent{Key: "k", End: service.End{Holder: lock.Holder{Name: podA}}})
		during(time.Minute, l.steady(1, ms))
		if got := summaries(l.recent()); got != "expired in checkout-* worker.py" {
			t.Errorf("got %q", got)
		}
	})
}

func TestAWorkerWhoseLongWaitsAllTimeOutIsAProblem(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		l := newLeader(t)
		for range 6 {
			l.waitFor(podA, "k", time.Minute, service.AcquireTimedOut)
			time.Sleep(time.Minute)
		}
		if got := l.recent(); len(got) != 1 || !got[0].Sustained || got[0].Count != 6 {
			t.Errorf("got %+v", got)
		}
	})
}

func TestSteadyFailedTriesExcuseNoBurst(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		l := newLeader(t)
		during(70*time.Minute, l.burstEvery(time.Second, 1))
		during(time.Minute, l.burstEvery(time.Second, 4))
		during(time.Minute, l.burstEvery(time.Second, 1))
		if got := summaries(l.since(time.Now().Add(-5*time.Hour), "").Changes); !strings.Contains(got, "failed in checkout") {
			t.Errorf("got %q", got)
		}
	})
}

func TestAReportSaysWhenItLeavesOutProblems(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		l, start := newLeader(t), time.Now()
		during(2*time.Minute, l.steady(1, ms))
		for range maxChanges + 1 {
			l.Expired(&service.LeaseEvent{Key: "k"})
			time.Sleep(50 * time.Second)
		}
		if r := l.since(start, ""); len(r.Changes) != maxChanges || r.Unlisted.From != start.Add(2*time.Minute).UnixMilli() {
			t.Errorf("got %d changes, and more in %+v", len(r.Changes), r.Unlisted)
		}
	})
}

func TestOneUnusuallyLongHoldIsNotHarmful(t *testing.T) {
	for longest, harmful := range map[time.Duration]bool{200 * ms: true, time.Minute: false} {
		synctest.Test(t, func(t *testing.T) {
			l := newLeader(t)
			during(2*time.Minute, l.steady(1, 40*ms))
			during(20*time.Second, l.steady(1, 200*ms)) // these make the change a lasting one
			l.lock(podA, "k", longest)
			during(20*time.Second, l.steady(1, 200*ms))
			if got := l.recent(); len(got) != 1 || got[0].Kind != "hold" || got[0].Harmful != harmful {
				t.Errorf("with a hold of %v: got %+v", longest, got)
			}
		})
	}
}

func TestHarmlessChangesDoNotPushOutAProblem(t *testing.T) {
	problem, newer := &finding{figure: failedFigure, Span: Span{1, 2}}, &finding{figure: rateFigure, Span: Span{3, 4}}
	if got := new(Report).mostImportant([]*finding{newer, problem}, 1, (*finding).isHarmful); got[0] != problem {
		t.Errorf("kept %+v", got[0])
	}
}

func TestSlowCommitsDoNotExcuseALaterChange(t *testing.T) {
	commits := &finding{figure: commitFigure, Span: Span{0, minute}}
	for from, want := range map[int64]bool{50 * second: true, 70 * second: false} {
		f := finding{figure: waitFigure, Span: Span{from, from + 20*second}}
		f.noteDisruptions(nil, []*finding{commits}, 10*second)
		if f.duringSlowCommits != want {
			t.Errorf("waits from %d ms: excused is %v", from, f.duringSlowCommits)
		}
	}
}

func TestAMergedRowHidesOnlyChangesUnderItsPrefix(t *testing.T) {
	merged := labels{patternLabel: "files/**", programLabel: "crm"}
	for pattern, want := range map[string]bool{"files/a": true, "order:*": false} {
		if got := merged.mayHold(labels{patternLabel: pattern, programLabel: "crm"}); got != want {
			t.Errorf("%s: got %v", pattern, got)
		}
	}
}

func TestRegularBurstsAreComparedWithEarlierOnes(t *testing.T) {
	for period, length := range map[time.Duration]time.Duration{40 * time.Second: 10 * time.Second, 13 * time.Minute: 40 * time.Second} {
		synctest.Test(t, func(t *testing.T) {
			l, start, wait := newLeader(t), time.Now(), time.Second
			time.Sleep(250 * ms) // away from the edges of the steps
			work := func() {
				l.lock(podA, "k", ms)
				if time.Since(start)%period >= period-length {
					l.waitFor(podA, "k", wait, service.AcquireGranted)
					l.lock(podA, "k", time.Second)
					l.fail(podA, "k", podB)
				}
			}
			during(52*time.Minute, work)
			if got := l.recent(); len(got) > 0 {
				t.Errorf("every %v: got %+v", period, got)
			}
			wait *= 16
			during(13*time.Minute, work)
			if got := l.recent(); summaries(got) != "wait in checkout-* worker.py" {
				t.Errorf("every %v, with longer waits: got %+v", period, got)
			}
		})
	}
}

func TestASurgeHasOneUnitAndMentionsNormalHolds(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		l := newLeader(t)
		time.Sleep(250 * ms) // away from the edges of the steps
		for range 30 {
			l.lock(podA, "k", 200*ms)
			time.Sleep(10 * time.Second)
		}
		during(time.Minute, l.steady(2, 200*ms))
		const want = "Requests rose from 6 a minute to 120 a minute. Holds were normal (200 ms on average)."
		if got := l.recent(); len(got) != 1 || got[0].Text+" "+got[0].Holds != want {
			t.Errorf("got %+v", got)
		}
	})
}

func TestFirstRequestsAreAChangeOnlyAfterALongSilence(t *testing.T) {
	for silence, want := range map[time.Duration]int{80 * time.Second: 0, 5 * time.Minute: 1} {
		synctest.Test(t, func(t *testing.T) {
			l := newLeader(t)
			during(silence, func() { l.lock(podA, "k", ms) })
			during(8*time.Minute, func() {
				l.lock(podA, "k", ms)
				l.lock("export", "report", ms)
			})
			if got := l.recent(); len(got) != want {
				t.Errorf("after %v: got %+v", silence, got)
			}
		})
	}
}

func TestASurgeAfterAQuietMinuteKeepsItsOwnTimes(t *testing.T) {
	level := func(steps int, requests float64) []ratio {
		return slices.Repeat([]ratio{{requests, 10 * second}}, steps)
	}
	for _, before := range []int{0, 40} {
		for after, wantSteps := range map[float64]int{3: 18, 20: 168} {
			got := episodesOf(rateFigure, slices.Concat(level(6, 1), level(before, 3), level(18, 80), level(150, after)))
			if len(got) != 1 || got[0].first != 6+before || got[0].end-got[0].first != wantSteps {
				t.Errorf("with %d steps before, and %v requests after: got %+v", before, after, got)
			}
		}
	}
}

func TestRareTriesAreAProblemIfTheyAllFailForMinutes(t *testing.T) {
	for successes, want := range []int{1, 0} {
		synctest.Test(t, func(t *testing.T) {
			l := newLeader(t)
			for i := range 50 {
				if i < 40 {
					l.lock(podA, "k", ms)
				} else {
					l.fail(podA, "k", "indexer")
				}
				l.steady(successes, ms)()
				time.Sleep(15 * time.Second)
			}
			if got := l.recent(); len(got) != want {
				t.Errorf("with %d successes for each failure: got %+v", successes, got)
			}
		})
	}
}

func TestAnIncidentIncludesItsSparseFirstAndLastFailures(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		l := newLeader(t)
		during(10*time.Minute, l.burstEvery(time.Minute, 0))
		began := time.Now().UnixMilli()
		for _, failures := range []int{2, 15, 1, 0, 0, 1} {
			for range failures {
				l.fail(podA, "k", "export")
			}
			during(50*time.Second, l.burstEvery(time.Minute, 0))
		}
		if got := l.recent(); len(got) != 1 || got[0].From != began || got[0].Count != 18 {
			t.Errorf("got %+v", got)
		}
	})
}

func TestALongDurationReadsAsInOtherRows(t *testing.T) {
	if got := durationText(167e6); got != "2 min 47 s" {
		t.Errorf("got %q", got)
	}
}

func TestMildlySlowCommitsAreListedIfTheyLast(t *testing.T) {
	for name, c := range map[string]struct {
		commit, hold, lasting time.Duration
		want                  []string // a harmful change begins with "!"
	}{
		"a hiccup":               {40 * ms, 40 * ms, 20 * time.Second, nil},
		"a busy machine":         {9 * ms, 40 * ms, time.Minute, nil},
		"starved followers":      {40 * ms, 40 * ms, time.Minute, []string{"commit"}},
		"nested locks":           {40 * ms, 400 * ms, time.Minute, []string{"commit", "hold"}},
		"an unrelated long hold": {40 * ms, 3000 * ms, time.Minute, []string{"commit", "!hold"}},
		"a severe slowdown":      {400 * ms, 40 * ms, time.Minute, []string{"!commit"}},
	} {
		synctest.Test(t, func(t *testing.T) {
			l := newLeader(t)
			during(5*time.Minute, func() { l.lock(podA, "k", 40*ms) })
			l.commit = c.commit
			during(c.lasting, func() { l.lock(podA, "k", c.hold) })
			var got []string
			for _, change := range l.recent() {
				if change.Harmful {
					change.Kind = "!" + change.Kind
				}
				got = append(got, change.Kind)
			}
			if !slices.Equal(got, c.want) {
				t.Errorf("%s: got %q, want %q", name, got, c.want)
			}
		})
	}
}
