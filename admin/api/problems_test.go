package api

import (
	"fmt"
	"net/http"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/ticketing-io/ticketing/admin/access"
	"github.com/ticketing-io/ticketing/core/lock"
	"github.com/ticketing-io/ticketing/core/service"
	"github.com/ticketing-io/ticketing/core/wire"
	"github.com/ticketing-io/ticketing/internal/base/units"
	"github.com/ticketing-io/ticketing/telemetry/recent"
)

func (r problemRow) line() string {
	state := "earlier"
	if r.Current {
		state = "now"
	}
	if r.Neutral {
		state = "neutral"
	}
	return fmt.Sprintf("%s | %s | %s | %s | %d | %s", state, r.Title, r.Where, r.Who, r.Count, r.Summary)
}

// wantRows checks that the line of each row begins with its text.
func (w *world) wantRows(query string, want ...string) (list problemList) {
	w.t.Helper()
	synctest.Wait() // for the detectors whose timers end at this instant
	w.get("/problems?"+query, &list)
	got := convertAll(list.Rows, problemRow.line)
	if !slices.EqualFunc(got, want, strings.HasPrefix) {
		w.t.Fatalf("%s: got:\n%s\nwant:\n%s", query, strings.Join(got, "\n"), strings.Join(want, "\n"))
	}
	return list
}

func (w *world) pod(name string) *service.Session {
	return w.service.Open(&sink{}, lock.Holder{Name: name})
}

func (w *world) release(c *service.Session, key string) {
	w.service.Release(c, key, w.service.Key(key).Token)
}

// work holds a new key of the pattern order:* once a second.
func (w *world) work(client string, hold, lasting time.Duration) {
	c := w.pod(client)
	for range lasting / time.Second {
		key := fmt.Sprint("order:", time.Now().Unix())
		w.acquire(c, key, time.Second)
		time.Sleep(hold)
		w.release(c, key)
		time.Sleep(time.Second - hold)
	}
}

func rangeOf(from, to time.Time) string {
	return fmt.Sprintf("from=%d&to=%d", from.UnixMilli(), to.UnixMilli())
}

const oldPod, newPod = "shop-7d9f8b6c5d-x2k9p app[1]", "shop-5c6b7d8f9d-q8n5z app[1]"

func TestAProblemOfManyPodsIsOneRowInEveryRangeThatHasIt(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w, start := newSituation(t), time.Now()
		time.Sleep(time.Minute)
		for i := range 20 {
			w.acquire(w.pod(fmt.Sprintf("web-%d shop[1]", i)), fmt.Sprint("order:", i), 0)
		}
		time.Sleep(2 * time.Hour)

		const row = "earlier | Locks lost | order:* | web-* shop | 20"
		got := w.wantRows("since=24h", row)
		incident := fmt.Sprintf("key?incident=%d-", start.Add(time.Minute).UnixMilli())
		if r := got.Rows[0]; r.Chart[0] == 0 || r.Chart[1] != 0 || !strings.HasPrefix(r.Links[0].Page, incident) {
			t.Errorf("got %+v, want a bar at the start, and a link to the hold", r)
		}
		w.wantRows(rangeOf(start, start.Add(3*time.Minute)), row)
		w.wantRows("since=24h&only=locks&pattern=order:*&program=web-3+shop", row)
		w.wantRows("since=24h&pattern=order:1", row)
		for _, filter := range []string{"mine=1", "only=server", "pattern=cart:*", "program=billing", "pattern=ord"} {
			w.wantRows("since=24h&" + filter)
		}
		w.wantRows("from=0&to=253402300799000", row)
		w.wantRows("since=1h")
		w.wantRows(rangeOf(start, start.Add(time.Minute-time.Second)))
		if before := w.wantRows(rangeOf(start.Add(-time.Hour), start.Add(-time.Minute))); len(before.Gaps) == 0 {
			t.Error("a time before the records has no gap")
		}
	})
}

func TestLaterExpiriesDoNotPushOutAPossibleOverlap(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newSituation(t)
		frozen, successor := w.pod("frozen"), w.pod("successor")
		w.acquire(frozen, "ledger", 0)
		token := w.service.Key("ledger").Token
		time.Sleep(65 * time.Second)
		w.acquire(successor, "ledger", 0)
		time.Sleep(5 * time.Second)
		w.service.Release(frozen, "ledger", token)
		w.release(successor, "ledger")
		for i := range 400 {
			w.acquire(w.pod("crashing"), fmt.Sprint("file:", i), 0)
			time.Sleep(10 * time.Second)
		}
		w.wantRows("since=24h&pattern=ledger", "earlier | Possible overlap | ledger | frozen | 1 | 1 lock may have had a second holder")
		w.wantRows("since=24h&mine=1")
	})
}

func TestCurrentProblemsStayOnTopWhateverTheRange(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w, start := newSituation(t), time.Now()
		w.acquire(w.pod("crashed"), "import", 0)
		time.Sleep(10 * time.Minute)
		w.service.Acquire(w.pod("reindex"), service.Acquire{Key: "stock", Lease: time.Hour})
		w.acquire(w.pod("web"), "stock", 20*time.Second)
		w.acquire(w.pod("web"), "stock", 4*time.Minute)
		time.Sleep(time.Minute)

		const expired = "earlier | Locks lost | import"
		w.wantRows("since=1h", "now | Timeouts | stock | web | 1 | 1 of 2 requests timed out. reindex kept", expired)
		w.wantRows(rangeOf(start, start.Add(2*time.Minute)), "now | Timeouts | stock", expired)
	})
}

func TestTimeoutsThatGoOnAreCurrentInAnEarlierRange(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w, start := newSituation(t), time.Now()
		w.work(oldPod, 0, 5*time.Minute)
		w.service.Acquire(w.pod("reindex"), service.Acquire{Key: "order:1", Lease: time.Hour})
		for range 120 {
			w.acquire(w.pod(oldPod), "order:1", 5*time.Second)
			time.Sleep(time.Second)
		}
		got := w.wantRows(rangeOf(start, start.Add(time.Minute)), "now | Stuck lock | order:1")
		if r := got.Rows[0]; !strings.Contains(r.Summary, "reindex") {
			t.Errorf("got %q, want the holder", r.Summary)
		}
	})
}

func TestAHealthyHalfHourWithADeployHasNoRow(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newSituation(t)
		w.work(oldPod, 180*time.Millisecond, 15*time.Minute)
		w.work(newPod, 200*time.Millisecond, 15*time.Minute)
		w.wantRows("since=1h")
	})
}

func TestABadDeployIsListedHalfAnHourLaterButItsRecoveryIsNot(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newSituation(t)
		w.work(oldPod, 180*time.Millisecond, 15*time.Minute)
		w.work(newPod, time.Millisecond, 3*time.Minute)
		w.work(oldPod, 180*time.Millisecond, 30*time.Minute)
		const row = "earlier | Work not protected | order:*"
		w.wantRows("since=1h", row)
		w.wantRows("since=24h", row)

		time.Sleep(3 * time.Minute)
		w.wantRows("since=1h", row, "neutral | Fewer requests | order:*")
	})
}

func TestOnlyAJobCanFailAndACancelledHoldIsNoError(t *testing.T) {
	for outcome, rows := range map[uint64][]string{
		wire.OutcomeFailed: {"earlier | Errors | cart"}, wire.OutcomeInterrupted: nil,
	} {
		synctest.Test(t, func(t *testing.T) {
			w := newSituation(t)
			shop := w.pod("shop")
			for range 20 {
				w.acquire(shop, "cart", 0)
				end := wire.Fields{Errored: true}
				end.Outcome = outcome
				w.service.ReleaseWith(shop, 1, "cart", w.service.Key("cart").Token, &end)
				time.Sleep(time.Second)
			}
			time.Sleep(5 * time.Minute)
			w.wantRows("since=1h", rows...)
		})
	}
}

func TestProblemsRejectsInvalidParameters(t *testing.T) {
	w := newWorld(t)
	for _, query := range []string{"since=1y", "from=2&to=1", "only=keys", "requests=yes", "program=" + strings.Repeat("x", 2000)} {
		if got := w.as(access.Viewer, http.MethodGet, "/problems?"+query, ""); got.Code != http.StatusBadRequest {
			t.Errorf("%s: got %d %s", query, got.Code, got.Body)
		}
	}
}

func TestConsolesShareAReviewUntilItIsTooOld(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var c reviewCache
		get := func(length time.Duration) *review {
			return must(c.get(t.Context(), reviewQuery{length: length}, func(reviewQuery) *review {
				time.Sleep(time.Second)
				return new(review)
			}))
		}
		hour, day := get(time.Hour), get(24*time.Hour)
		if hour == day || get(time.Hour) != hour {
			t.Error("each range must have one review")
		}
		time.Sleep(maxReviewAge)
		if get(time.Hour) == hour || get(24*time.Hour) != day {
			t.Error("only the review of the last hour must be new")
		}
		for i := range 2 * maxReviews {
			get(time.Duration(i+2) * time.Hour)
		}
		if len(c.kept) > maxReviews {
			t.Errorf("%d reviews are kept", len(c.kept))
		}
	})
}

func TestOnlyOperatorsSeeAnAdminsNameAndARunsOutput(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newSituation(t)
		w.failWith("backup", "host key changed")
		w.acquire(w.pod("planner"), "plan", 0)
		time.Sleep(20 * time.Second)
		w.act("force-release?now=1", fmt.Sprintf(`{"key":"plan","token":"%d","reason":"looked stale"}`, w.service.Key("plan").Token))
		time.Sleep(time.Minute)
		for _, role := range []access.Role{access.Operator, access.Viewer} {
			got := w.as(role, http.MethodGet, "/problems", "").Body.String()
			maySee := role == access.Operator
			for text, want := range map[string]bool{"looked stale": maySee, "The admin ": maySee, "output_of": maySee} {
				if strings.Contains(got, text) != want {
					t.Errorf("%v sees %q: want %v, got %s", role, text, want, got)
				}
			}
		}
	})
}

func TestAShorterLeaseIsListedWithTheExpiryThatItCaused(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newSituation(t)
		w.work(oldPod, 0, 2*time.Minute)
		w.service.Acquire(w.pod(newPod), service.Acquire{Key: "order:1", Lease: 15 * time.Second})
		w.work(oldPod, 0, time.Minute)
		r := w.wantRows("pattern=order:1", "now | Locks lost").Rows[0]
		if !strings.Contains(r.Summary, "lease of 15 s (instead of 1 min)") {
			t.Errorf("got %+v", r)
		}
		w.wantRows("mine=1")
	})
}

func TestTheBusiestPodIsBlamedOnlyIfTheOthersDidNotSlowDown(t *testing.T) {
	for quietHold, who := range map[time.Duration]string{900 * time.Millisecond: "web-* shop", 40 * time.Millisecond: "web-1 shop"} {
		synctest.Test(t, func(t *testing.T) {
			w := newSituation(t)
			w.work("web-1 shop[1]", 40*time.Millisecond, 5*time.Minute)
			for range 12 {
				w.work("web-1 shop[1]", 900*time.Millisecond, 9*time.Second)
				w.work("web-2 shop[1]", quietHold, time.Second)
			}
			r := w.wantRows("", "neutral | Longer holds | order:*").Rows[0]
			if !strings.Contains(r.Summary, "The holds of "+who+" took") {
				t.Errorf("got %q", r.Summary)
			}
		})
	}
}

func TestAProgramSaysWhichOfItsPatternsAreJobs(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newSituation(t)
		w.runJob("publish", lock.Succeeded)
		w.work(oldPod, 0, time.Minute)
		var got []string
		for _, row := range w.wantRows("since=5m&requests=1").Requests.Programs {
			got = append(got, row.Jobs...)
		}
		if !slices.Equal(got, []string{"publish"}) {
			t.Errorf("got %q", got)
		}
	})
}

func TestAProgramListsOnlyThePatternsThatItUsedInTheRange(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newSituation(t)
		w.acquire(w.pod(oldPod), "migration", 0)
		w.work(oldPod, 0, 8*time.Minute)
		if got := w.wantRows("since=5m&requests=1").Requests.Programs[0].Patterns; len(got) != 1 {
			t.Errorf("got %q", got)
		}
	})
}

func TestAStallStaysInAFixedRangeAfterItsMeasurementsAreGone(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w, start := newSituation(t), time.Now()
		time.Sleep(time.Minute)
		now, fixed := units.UnixMillis(time.Now()), rangeOf(start, time.Now())
		w.vitals.Add(recent.Slot{Node: "a", From: units.UnixMillis(start), To: now, Stall: 3 * time.Second, Resumed: now})
		time.Sleep(recent.Kept / 2)
		w.wantRows(fixed, "earlier | Server stood still | a |  | 1")

		time.Sleep(recent.Kept)
		w.wantRows(fixed, "earlier | Server stood still | a |  | 1")
	})
}

// convertAll converts each element of a list.
func convertAll[From, To any](list []From, convert func(From) To) []To {
	var converted []To
	for _, element := range list {
		converted = append(converted, convert(element))
	}
	return converted
}
