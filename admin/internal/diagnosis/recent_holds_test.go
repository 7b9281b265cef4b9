package diagnosis

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/ticketing-io/ticketing/admin/events"
	"github.com/ticketing-io/ticketing/admin/history"
	"github.com/ticketing-io/ticketing/core/lock"
	"github.com/ticketing-io/ticketing/internal/jobs"
	"github.com/ticketing-io/ticketing/internal/requests"
)

// atSecond returns the Unix time in ms of a second in the hour of newHour.
func atSecond(second int) int64 { return 1_800_000_000_000 + 1000*int64(second) }

func newHour() *Past {
	return &Past{
		From: atSecond(0), To: atSecond(3600), Now: atSecond(3600), Requests: new(requests.Report),
		IncidentsOf: func(string) []*jobs.Incident { return nil },
		EarlierRuns: func(*lock.Job) []lock.Run { return nil },
		SkipsOf:     func(string) ([]history.Event, bool) { return nil, false },
		TimelineOf:  func(history.Query) history.Timeline { return history.Timeline{} },
	}
}

// work adds a hold for each second of a range. change may be nil.
func (p *Past) work(client string, from, to int, change func(second int, h *history.Hold)) {
	for s := from; s < to; s++ {
		h := &history.Hold{Key: fmt.Sprint("order:", s), Client: client, From: atSecond(s), To: atSecond(s) + 200, Lease: 30_000}
		h.Token = uint64(len(p.Holds) + 1)
		if change != nil {
			change(s, h)
		}
		p.Holds = append(p.Holds, h)
	}
	slices.SortStableFunc(p.Holds, func(x, y *history.Hold) int { return cmp.Compare(x.To, y.To) })
}

// wantRows checks that each row begins with its text. A problem begins with "!".
func wantRows(t *testing.T, p *Past, want ...string) {
	t.Helper()
	var got []string
	report := ReviewOf(p)
	for _, r := range ProblemsOf(new(Attention), &report, &report) {
		line := r.Title + ": " + r.Summary + " " + r.Detail
		if !r.Neutral {
			line = "!" + line
		}
		got = append(got, line)
	}
	if !slices.EqualFunc(got, want, strings.HasPrefix) {
		t.Errorf("got:\n%s\nwant:\n%s", strings.Join(got, "\n"), strings.Join(want, "\n"))
	}
}

func TestARowSaysWhatANewVersionDidDifferently(t *testing.T) {
	for want, change := range map[string]func(int, *history.Hold){
		"Slots changed: The lock changed from exclusive to 20 slots.":             func(_ int, h *history.Hold) { h.Slots = 20 },
		"Lock became shared: The lock changed from exclusive to shared.":          func(_ int, h *history.Hold) { h.Slots = lock.Unlimited },
		"Lease changed: The lease changed from 30 s to 3 s.":                      func(_ int, h *history.Hold) { h.Lease = 3000 },
		"Key changed: New clients acquired eu/order:* instead of order:*.":        func(_ int, h *history.Hold) { h.Key = "eu/" + h.Key },
		"Some errors: The work under the lock failed in 10 of 1800":               func(s int, h *history.Hold) { h.Errored = s%20 == 0 },
		"Released by another program: ops sweep released":                         func(_ int, h *history.Hold) { h.ReleasedBy = "ops sweep" },
		"Used by another program: laptop fix acquired locks that only web-* shop": func(_ int, h *history.Hold) { h.Client = "laptop fix" },
		"!Holds ended in errors: The work under the lock failed in 200 of 200 holds. The same key, order:7,": func(_ int, h *history.Hold) {
			h.Key, h.Errored = "order:7", true
		},
	} {
		p := newHour()
		p.work("web-1 shop[1]", 0, 600, nil)
		p.work("web-2 shop[1]", 600, 800, change)
		p.work("web-3 shop[1]", 800, 1800, nil)
		wantRows(t, p, want)
	}
}

func TestMixedWorkWithADeployHasNoRowUnlessALockIsDropped(t *testing.T) {
	mixed := func(s int, h *history.Hold) {
		if s%100 != 99 {
			h.Slots = lock.Unlimited
		}
		if s%2 == 0 {
			h.Key = "cart:1"
		}
		if isBatch := s >= 500 && s < 530; isBatch {
			h.Key = "import:1"
		}
	}
	p := newHour()
	p.work("web-1 shop[1]", 0, 600, mixed)
	p.work("web-2 shop[1]", 590, 1800, mixed)
	wantRows(t, p)
	p.work("web-3 shop[1]", 1800, 1900, func(_ int, h *history.Hold) { mixed(0, h) })
	wantRows(t, p, "Not used by new clients: New clients never acquired order:*, although they still acquired cart:*.")
}

func TestACanarysOtherKeysAreListedEvenIfEachTenantHasItsOwnPattern(t *testing.T) {
	tenants := strings.Fields("york leeds hull bath cork gent graz oslo riga wien")
	withCanary := func(form string) *Past {
		p := newHour()
		p.work("web-1 shop[1]", 0, 900, func(s int, h *history.Hold) { h.Key = fmt.Sprintf("room:%s:%d", tenants[s%10], s) })
		p.work("web-2 shop[1]", 600, 634, func(s int, h *history.Hold) { h.Key = fmt.Sprintf(form, tenants[s%7], 5000+s) })
		return p
	}
	wantRows(t, withCanary("rooms/%s/%d"), "Key changed: New clients acquired rooms/*/* instead of room:*:*. Both were in use at once")
	wantRows(t, withCanary("room:%s:%d"))
}

func TestAProblemMentionsALockThatBecameExclusiveOnce(t *testing.T) {
	p := newHour()
	for _, program := range []string{"search", "shop"} {
		p.work(program+"-1 app[1]", 0, 600, func(_ int, h *history.Hold) { h.Key, h.Slots = "tariffs", lock.Unlimited })
		p.work(program+"-2 app[1]", 600, 700, func(_ int, h *history.Hold) { h.Key = "tariffs" })
	}
	span := requests.Span{From: atSecond(620), To: atSecond(700)}
	p.Requests.Changes = []requests.Change{{Span: span, Kind: "failed", Pattern: "tariffs", Text: "Some timed out.", Harmful: true}}
	const want = "Some timed out. At about that time, the lock changed from shared to exclusive."
	if got := RecentOf(ReviewOf(p)).Facts[0].Summary; got != want {
		t.Errorf("got %q", got)
	}
}

func TestARollbackToTheOldKeysIsNotAnotherChange(t *testing.T) {
	p := newHour()
	p.work("web-1 shop[1]", 0, 300, nil)
	p.work("web-2 shop[1]", 300, 1500, func(_ int, h *history.Hold) { h.Key = "eu/" + h.Key })
	p.work("web-3 shop[1]", 1500, 2400, nil)
	wantRows(t, p, "Key changed: New clients acquired eu/order:* instead of order:*.")
}

func TestErrorsOutsideDeadlocksAreCountedOnce(t *testing.T) {
	p := newHour()
	p.work("web shop[1]", 0, 100, func(s int, h *history.Hold) { h.Errored = s == 50 })
	wantRows(t, p, "Some errors: The work under the lock failed in 1 of 100 holds. These locks were acquired by")
}

func TestOccasionalErrorsOfManyTenantsAreOneRow(t *testing.T) {
	tenants := strings.Fields("york leeds hull bath cork")
	p := newHour()
	p.work("web shop[1]", 0, 1000, func(s int, h *history.Hold) {
		h.Key, h.Errored = fmt.Sprintf("pickup:%s:%d", tenants[s%5], s), s%301 == 0
	})
	wantRows(t, p, "Some errors: The work under the lock failed in 4 of 1000 holds.")
	p.work("web shop[1]", 1000, 1020, func(s int, h *history.Hold) { h.Key, h.Errored = fmt.Sprint("pickup:york:", s), true })
	wantRows(t, p, "!Holds ended in errors: The work under the lock failed in 20 of 20", "Some errors", "Some errors", "Some errors")
}

func TestRoutineErrorsOfABatchAreNoProblemTogether(t *testing.T) {
	kinds := strings.Fields("pay refund payout")
	p := newHour()
	p.work("web shop[1]", 0, 2000, func(s int, h *history.Hold) { h.Key = fmt.Sprint("shop:cart:", s) })
	p.work("web shop[1]", 2000, 2600, func(s int, h *history.Hold) {
		h.Key, h.Errored = fmt.Sprintf("shop:%s:%d", kinds[s%3], s), s%2 == 0
	})
	wantRows(t, p, "Some errors", "Some errors", "Some errors")
}

func TestANewHostIsNotComparedWithThoseOfOtherTenants(t *testing.T) {
	p := newHour()
	serve := func(client, tenant string, from int) {
		p.work(client, from, 900, func(s int, h *history.Hold) { h.Key = fmt.Sprintf("room:%s:%d", tenant, s) })
	}
	p.work("web-1 shop[1]", 0, 900, nil)
	serve("web-1 shop[1]", "york", 0)
	serve("web-2 shop[1]", "leeds", 0)
	serve("web-3 shop[1]", "hull", 0)
	serve("web-4 shop[1]", "leeds", 600)
	wantRows(t, p)
}

func TestTwoSpellingsAreAProblemOnlyIfTheyMeanOneKey(t *testing.T) {
	for keys, want := range map[[2]string][]string{
		{"order:7", "Order/007"}:     {"!One key, two spellings: Two clients held order:7 and Order/007"},
		{"move:1:2", "move:2:1"}:     nil,
		{"york:leeds", "leeds:york"}: nil,
	} {
		p := newHour()
		p.work("web shop[1]", 0, 1, func(_ int, h *history.Hold) { h.Key = keys[0] })
		p.work("db sync[1]", 0, 1, func(_ int, h *history.Hold) { h.Key = keys[1] })
		wantRows(t, p, want...)
	}
}

// hourOfJob returns the past of a job that takes 4 seconds each minute. lengths has the exceptions in ms by minute, with -1 for no run.
func hourOfJob(lengths map[int]int64) *Past {
	p, j := newHour(), &lock.Job{Key: "sync", Plan: lock.Plan{ID: 1, Text: "* * * * *", Zone: "UTC"}}
	for minute := range 60 {
		if lengths[minute] < 0 {
			continue
		}
		p.work("db sync.sh[1]", 60*minute, 60*minute+1, func(_ int, h *history.Hold) {
			h.Key, h.To, h.Outcome = j.Key, h.From+cmp.Or(lengths[minute], 4000), lock.Succeeded.String()
			r := lock.Run{Token: h.Token, Holder: h.Client, Report: lock.Report{Ending: lock.Succeeded}}
			r.Start, r.End = time.Duration(h.From)*time.Millisecond, time.Duration(h.To)*time.Millisecond
			j.Runs, j.LastSuccess = append(j.Runs, r), r
		})
	}
	j.Runs = j.Runs[len(j.Runs)-lock.MaxRuns:]
	p.Jobs = map[string]*jobs.Status{j.Key: {Job: j, Heard: j.LastSuccess.End}}
	return p
}

func TestUnusualRunsAreListedAfterTheyHaveLeftTheJobsRecord(t *testing.T) {
	wantRows(t, hourOfJob(nil))
	wantRows(t, hourOfJob(map[int]int64{5: 1000}), "Shorter run")
	wantRows(t, hourOfJob(map[int]int64{5: 30_000}), "Longer run: One run took 30 s instead of 4 s.")
	wantRows(t, hourOfJob(map[int]int64{5: 20}), "Shorter run: The job reported success after only 20 ms instead of 4 s.")
	wantRows(t, hourOfJob(map[int]int64{5: -1, 6: -1}), "Runs missing: No run is recorded for 2 scheduled times.")

	zoomed := hourOfJob(nil)
	zoomed.To, zoomed.Holds = atSecond(590), zoomed.Holds[:10]
	wantRows(t, zoomed)

	const slow = "!Job slow: One run took 3 min 20 s instead of 4 s, so 3 runs were skipped."
	p := hourOfJob(map[int]int64{5: 200_000, 6: -1, 7: -1, 8: -1})
	wantRows(t, p, slow)
	began := time.Duration(atSecond(360)) * time.Millisecond
	p.IncidentsOf = func(string) []*jobs.Incident {
		return []*jobs.Incident{{Cause: jobs.Slow, Since: began, Start: began, End: began + 140*time.Second}}
	}
	wantRows(t, p, slow)
}

func TestAPastPauseExplainsItsSkippedRuns(t *testing.T) {
	p := hourOfJob(map[int]int64{5: -1, 6: -1})
	p.Others.Events = []history.Event{
		{At: 1000 * atSecond(390), Kind: events.Action, Key: "sync", Text: "resume-job, done: "},
		{
			At: 1000 * atSecond(270), Kind: events.Action, Key: "sync", Text: "pause-job, done: resize",
			Operator: &events.Operator{Target: "for_ms 3600000"},
		},
	}
	wantRows(t, p, `Job paused: An admin paused sync for 2 min, so 2 runs were skipped. The reason was "resize".`)
}

func TestADeadlockIsOneRowWithItsSideEffects(t *testing.T) {
	const one, other = `web shop[1] holds "van:1" and waits for "round:1"`, `db sync[1] holds "round:1" and waits for "van:1"`
	p := newHour()
	p.Others.Events = []history.Event{
		{At: 1000 * atSecond(90), Kind: events.Deadlock, Key: "van:1", Held: 9000, Text: "deadlock: " + one + ", while " + other},
		{At: 1000 * atSecond(60), Kind: events.Deadlock, Key: "round:1", Held: 9000, Text: "deadlock: " + other + ", while " + one},
	}
	p.Others.Events = append(p.Others.Events, history.Event{At: 1000 * atSecond(69), Kind: events.Timeout, Key: "van:1", Waited: 10_000})
	p.work("web shop[1]", 68, 69, func(_ int, h *history.Hold) { h.Key, h.Errored = "van:1", true })
	for _, pattern := range []string{"van:*", "round:*", "cart:*"} {
		span := requests.Span{From: atSecond(60), To: atSecond(90)}
		c := requests.Change{Span: span, Kind: "wait", Pattern: pattern, Text: pattern, Harmful: true}
		p.Requests.Changes = append(p.Requests.Changes, c)
	}
	wantRows(t, p, "!Deadlock", "!Long waits: cart:*")

	p.work("web shop[1]", 500, 501, func(_ int, h *history.Hold) { h.Key, h.Errored = "van:1", true })
	wantRows(t, p, "!Deadlock", "!Long waits", "Some errors: The work under the lock failed in 1 of 2 holds. 1 more failed in a deadlock")
}

func TestARowExplainsACountThatDiffersFromItsSentence(t *testing.T) {
	f := changeFacts([]requests.Change{{
		Span: requests.Span{From: 1000, To: 3000}, Kind: "failed", Program: "shop",
		Text: "19 failed.", Count: 19, Steps: []int64{5, 14}, Step: 1000,
	}})[0]
	for to, want := range map[int64]string{3000: "19 failed.", 1500: "19 failed (5 of them in this range)."} {
		if r := f.Row(0, to); r.Summary != want || r.Detail != "" {
			t.Errorf("got %q and %q, want only %q", r.Summary, r.Detail, want)
		}
	}
}

func TestOneSlowdownExplainsEachBurstOfFailures(t *testing.T) {
	facts := changeFacts([]requests.Change{
		{Span: requests.Span{From: 1e5, To: 9e5}, Kind: "hold", Program: "web-* shop", Text: "Holds rose.", Harmful: true},
		{Span: requests.Span{From: 2e5, To: 3e5}, Kind: "failed", Program: "web-* shop", Holder: "web-1 shop", Harmful: true},
	})
	if got := facts[0].Summary; !strings.HasSuffix(got, "mostly web-* shop. Holds rose.") {
		t.Errorf("got %q", got)
	}
}

func TestAnUnusualHoldOfAQuietKeyIsANeutralRow(t *testing.T) {
	p := hourOfJob(nil)
	p.Holds[5].Waited = 40_000
	p.work("ops migrate[1]", 10, 11, func(_ int, h *history.Hold) { h.To, h.Renewals, h.Source = h.From+180_000, 9, "up.py:3" })
	wantRows(t, p, "Run delayed: The job waited up to 40 s",
		"Long hold: ops migrate held order:10 for 3 min, and renewed it 9 times. It was acquired in up.py:3.")
}

func TestChangesToAJobsScheduleOrKeyAreListed(t *testing.T) {
	p := hourOfJob(nil)
	j, at := p.Jobs["sync"], time.Duration(atSecond(600))*time.Millisecond
	j.Plan.Since, j.Replaced = at, []lock.Plan{{ID: 2, Text: "0 * * * *", Zone: "UTC", Holder: "db sync.sh"}}
	p.Jobs["sync-v2"] = &jobs.Status{Job: &lock.Job{Key: "sync-v2", Created: at, Runs: j.Runs[:1]}, Heard: at}
	wantRows(t, p, "New job key: sync.sh began to run under this key. Its latest runs before that used sync.",
		`Schedule changed: The schedule changed from "0 * * * *" (UTC) to "* * * * *"`)
}

func BenchmarkReviewOfHolds(b *testing.B) {
	const pods = 20
	p := newHour()
	for pod := range pods {
		p.work(fmt.Sprintf("web-%d shop[1]", pod), 0, MaxReviewedHolds/pods, func(_ int, h *history.Hold) {
			h.Key = "order:" + decimal(h.Token)
		})
	}
	for b.Loop() {
		ReviewOf(p)
	}
}

func TestTimeoutsAfterARolloutHintAtALowerWaitLimit(t *testing.T) {
	for _, c := range []struct {
		waited, rollout int64
		want            bool
	}{{900, atSecond(60), true}, {100, atSecond(60), false}, {900, 0, false}} {
		p := newHour()
		p.work("web shop[1]", 0, 10, func(_ int, h *history.Hold) { h.Waited = c.waited })
		p.Others.Events = []history.Event{{
			At: 1000 * atSecond(70), Kind: events.Timeout, Key: "order:1", Client: "web shop[2]", Details: &events.Details{WaitLimit: 100},
		}}
		span := requests.Span{From: atSecond(60), To: atSecond(90)}
		p.Requests.Changes = []requests.Change{{Span: span, Kind: "failed", Program: "web shop", Pattern: "order:*", Rollout: c.rollout}}
		if got := ReviewOf(p).Facts[0].Detail; strings.Contains(got, "the wait limit may have been lowered") != c.want {
			t.Errorf("%+v: got %q", c, got)
		}
	}
}

func TestABriefBurstOfErrorsNamesItsClientKeyAndRollout(t *testing.T) {
	p := newHour()
	p.work("web-1 shop[1]", 0, 900, nil)
	p.work("web-2 shop[1]", 600, 600+manyErrors, func(_ int, h *history.Hold) { h.Key, h.Errored = "order:7", true })
	p.Requests.Rollouts = []requests.Rollout{{Program: "web-* shop", At: atSecond(590)}}
	f := ReviewOf(p).Facts[0]
	if f.Neutral || f.Who != "web-2 shop" || f.Where != "order:7" || !strings.HasSuffix(f.Summary, "It began after a rollout.") {
		t.Errorf("got %+v", f)
	}
}

func TestAnExpirySaysWhetherItsProcessWentOn(t *testing.T) {
	for later, want := range map[string]string{
		"web-1 shop[1]": "the same name and ID", "web-1 shop[2]": "another process on its host", "web-2 shop[1]": "no later hold",
	} {
		p := newHour()
		p.Lost.Events = []history.Event{{At: 1000 * atSecond(60), Kind: events.Expired, Key: "order:1", Client: "web-1 shop[1]"}}
		p.work(later, 70, 80, nil)
		if got := ReviewOf(p).Facts[0].Detail; !strings.Contains(got, want) {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}

func TestLongWaitsOfTwoPodsComeFirstAndNameTheirProgram(t *testing.T) {
	p := newHour()
	p.Others.Events = []history.Event{{At: 1000 * atSecond(3000), Kind: events.Action, Text: "drain, done: "}}
	for client, second := range map[string]int{"web-1 shop": 60, "web-2 shop": 2000} {
		span := requests.Span{From: atSecond(second), To: atSecond(second + 30)}
		c := requests.Change{Span: span, Kind: "wait", Program: "web-* shop", Client: client, Pattern: "order:*", Harmful: true}
		p.Requests.Changes = append(p.Requests.Changes, c)
	}
	wantRows(t, p, "!Long waits", "Node drained")
	if who := changeFacts(p.Requests.Changes)[0].Who; who != "web-* shop" {
		t.Errorf("the row blames %q", who)
	}
}

func TestALongerCooldownIsAProblemOnlyIfItBeginsToTurnRequestsAway(t *testing.T) {
	const row = "Cooldown changed: The cooldown changed from 3 s to 50 s. At least 8 requests"
	for since, want := range map[int]string{0: row, 601: "!" + row} {
		p := newHour()
		p.TurnedAway = func(_ string, _, to int64) int {
			if to < atSecond(since) {
				return 0
			}
			return 8
		}
		p.work("web-1 shop[1]", 0, 600, func(s int, h *history.Hold) { h.Cooldown = 3000 - int64(s) })
		wantRows(t, p)
		p.work("web-2 shop[1]", 600, 601, func(_ int, h *history.Hold) { h.Cooldown = 50_000 })
		wantRows(t, p, want)
	}
}

func TestOneChangeToSeveralKeysIsOneRow(t *testing.T) {
	p := newHour()
	p.Requests.Rollouts = []requests.Rollout{{At: atSecond(600), Program: "web-* shop"}}
	for _, key := range []string{"plan/graz", "plan/lyon", "plan/porto"} {
		p.work("web-1 shop[1]", 0, 600, func(_ int, h *history.Hold) { h.Key = key })
		p.work("web-2 shop[1]", 600, 800, func(_ int, h *history.Hold) { h.Key, h.Slots = key, lock.Unlimited })
	}
	wantRows(t, p, "Lock became shared: The lock changed from exclusive to shared. It began after a rollout.")
	if got := ReviewOf(p).Facts[0].Where; got != "plan/*" {
		t.Errorf("got %q", got)
	}
}
