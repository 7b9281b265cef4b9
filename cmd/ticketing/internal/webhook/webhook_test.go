package webhook

import (
	"encoding/json"
	"errors"
	"fmt"
	"log/slog"
	"maps"
	"net/http"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/ticketing-io/ticketing/admin/api"
	"github.com/ticketing-io/ticketing/core/lock"
	"github.com/ticketing-io/ticketing/core/node"
)

// world is a node and a receiver. The test holds mu, except while time passes.
type world struct {
	t      *testing.T
	mu     sync.Mutex
	state  node.State
	health api.Health
	jobs   map[string]*lock.Job
	status int // 0: the receiver hangs
	posts  []message
	log    string
	counts Counts
}

func locked[T any](w *world, read func() T) func() T {
	return func() T {
		w.mu.Lock()
		defer w.mu.Unlock()
		return read()
	}
}

func (w *world) Write(p []byte) (int, error) {
	return locked(w, func() int { w.log += string(p); return len(p) })(), nil
}

func (w *world) RoundTrip(r *http.Request) (*http.Response, error) {
	var m message
	if err := json.NewDecoder(r.Body).Decode(&m); err != nil {
		w.t.Error(err)
	}
	status := locked(w, func() int { w.posts = append(w.posts, m); return w.status })()
	if status == 0 {
		<-r.Context().Done()
		return nil, errors.New("no answer from " + r.URL.Host)
	}
	return &http.Response{StatusCode: status, Header: http.Header{"Location": {"/login"}}, Body: http.NoBody}, nil
}

// withLeader runs a test after the first message of a leader.
func withLeader(t *testing.T, test func(*world)) {
	synctest.Test(t, func(t *testing.T) {
		w := &world{
			t: t, state: node.State{Clustered: true, ID: "a", Serving: true}, health: api.Health{State: api.StateHealthy},
			jobs: map[string]*lock.Job{}, status: http.StatusOK,
		}
		w.mu.Lock()
		defer w.mu.Unlock()
		go Run(t.Context(), Config{
			URL: func() string { return "https://secret.invalid/secret" }, Source: "a", Transport: w, Counts: &w.counts,
			State: locked(w, func() node.State { return w.state }), Health: locked(w, func() api.Health { return w.health }),
			Jobs:   locked(w, func() []*lock.Job { return slices.Collect(maps.Values(w.jobs)) }),
			Logger: slog.New(slog.NewTextHandler(w, nil)),
		})
		w.want(time.Minute, "health: healthy")
		test(w)
	})
}

func (w *world) during(d time.Duration) []message {
	w.posts = nil
	w.mu.Unlock()
	time.Sleep(d)
	synctest.Wait()
	w.mu.Lock()
	return w.posts
}

// want expects one post for each text.
func (w *world) want(d time.Duration, texts ...string) []message {
	w.t.Helper()
	got := w.during(d)
	if !slices.EqualFunc(got, texts, func(m message, text string) bool { return strings.Contains(m.Text, text) }) {
		w.t.Fatalf("got %+v, want %q", got, texts)
	}
	return got
}

func (w *world) run(key string, e lock.Ending) *lock.Job {
	now := time.Duration(time.Now().UnixNano())
	r := lock.Run{Report: lock.Report{Ending: e}, Token: 1, Holder: "db-1 report[7]", Start: now, End: now}
	j := &lock.Job{Key: key}
	if old := w.jobs[key]; old != nil {
		*j = *old
	}
	if j.Runs = []lock.Run{r}; e.Success() {
		j.LastSuccess = r
	} else if e != lock.Missed {
		j.LastFailure = r
	}
	w.jobs[key] = j
	return j
}

func TestEachProblemOfAJobIsPostedOnce(t *testing.T) {
	withLeader(t, func(w *world) {
		w.run("a", lock.Failed)
		w.want(time.Hour, `job "a": failed (on db-1`)
		w.run("a", lock.Lost)
		w.want(time.Hour)
		w.want(reminderPause, `job "a": lost`)
		w.run("a", lock.Succeeded).Overdue = time.Hour
		w.want(2*time.Hour, "has recovered: succeeded", "is overdue: no success for more than 1h")
		w.run("b", lock.Failed)
		w.run("b", lock.Succeeded)
		w.want(time.Minute, "it has recovered since")
		w.run("b", lock.Missed)
		w.want(time.Minute)
		w.want(jobPause, "missed: the key was held by db-1")
		w.run("```<!channel>", lock.Failed)
		w.want(time.Minute, `\x60\x60\x60\x3c!channel>`)
	})
}

// hourly gives a job a schedule, and a success for the current tick.
func (w *world) hourly(key string) *lock.Job {
	j, tick := w.run(key, lock.Succeeded), time.Duration(time.Now().Truncate(time.Hour).UnixNano())
	if j.Plan.ID != 0 && tick > j.Plan.Next {
		j.Unasked = j.Plan.Next
	}
	j.Plan = lock.Plan{
		ID: 1, Text: "@hourly", Zone: "UTC", Holder: "db-1 report[7]", LateAfter: 5 * time.Minute,
		Tick: tick, Next: tick + time.Hour, LateAt: tick + 65*time.Minute,
	}
	return j
}

func TestALateJobIsPostedOnceLikeAnOverdueOne(t *testing.T) {
	withLeader(t, func(w *world) {
		w.hourly("a")
		w.want(time.Hour)
		m := w.want(2*time.Hour, `job "a" is late: no machine asked for the tick of 2000-01-01 01:00 UTC`)[0]
		if e := m.Events[0]; e.Kind != kindOverdue || e.State != "late" {
			w.t.Errorf("got %+v", e)
		}
		w.hourly("a")
		w.want(time.Hour, "has recovered")
	})
}

func TestATickWithoutARequestIsPostedEvenIfTheJobWasNeverLate(t *testing.T) {
	withLeader(t, func(w *world) {
		j := w.hourly("a")
		j.Plan.LateAt += 2 * time.Hour
		w.want(2 * time.Hour)
		w.hourly("a")
		w.want(time.Hour, `job "a" was late: no machine asked for the tick of 2000-01-01 01:00 UTC`)
	})
}

func TestANewLeaderPostsTheTicksOfALongOutage(t *testing.T) {
	withLeader(t, func(w *world) {
		from := w.hourly("a").LastSuccess.End
		w.state.Serving, w.state.Leader.ID = false, "b"
		w.want(3 * time.Hour)
		j := w.hourly("a")
		j.Outages = []lock.Outage{{From: from, To: j.LastSuccess.End}}
		w.state.Serving, w.state.Leader.ID = true, "a"
		w.want(time.Hour, "was late: no request arrived for the tick of 2000-01-01 01:00 UTC: the server was unavailable")
	})
}

func TestAConflictAndAnImpossibleRecordArePosted(t *testing.T) {
	withLeader(t, func(w *world) {
		j := w.hourly("a")
		j.Replaced = []lock.Plan{{ID: 2, Text: "@daily", Zone: "UTC", Holder: "db-2 report[8]", LateAt: j.Plan.Next, Rival: true}}
		w.want(10*time.Minute, `job "a" is in conflict: db-1 has '@hourly' in UTC, but db-2 has '@daily' in UTC`)
		w.run("a", lock.Failed)
		w.run("a", lock.Succeeded)
		w.want(10*time.Minute, `job "a": failed`)
		w.run("b", lock.Succeeded).LastSuccess.End += 1000 * time.Hour
		w.want(10*time.Minute, `job "b" can't be trusted: its record has the time 2000-02-11`)
	})
}

func TestManyFailuresNeitherFloodNorDelayADeadlock(t *testing.T) {
	withLeader(t, func(w *world) {
		for i := range 500 {
			w.run(fmt.Sprint(i), lock.Failed)
		}
		w.want(time.Second, "further events: 480\njobs now: 500 failing")
		w.health = api.Health{State: api.StateDegraded, Problems: []api.Notice{{Message: "deadlock: a cycle", Hint: "Release it."}}}
		w.want(2*time.Second, "deadlock: a cycle. Release it.")
		w.health.Problems = []api.Notice{{Message: "the same with other figures", Hint: "Release it."}}
		w.want(time.Minute)
		posts := 0
		for i := range 100 {
			w.health.State = fmt.Sprint("state ", i)
			posts += len(w.during(3 * time.Second))
		}
		if w.want(time.Minute, "state 99"); posts > 15 {
			w.t.Errorf("%d posts in 5 minutes", posts)
		}
	})
}

func TestANewLeaderPostsWhatMayBeUnreported(t *testing.T) {
	withLeader(t, func(w *world) {
		w.state.Serving, w.health.State = false, api.StateUnavailable
		w.want(5 * time.Second)
		w.want(time.Minute, "health: unavailable") // it has no successor
		w.state.Leader.ID, w.health.State = "b", api.StateHealthy
		w.run("failing", lock.Failed)
		w.run("old", lock.Failed)
		w.run("old", lock.Succeeded)
		w.want(time.Hour)
		w.run("recent", lock.Failed)
		w.run("recent", lock.Succeeded)
		w.state.Serving, w.state.Leader.ID = true, "a"
		if m := w.want(time.Hour, `"failing"`)[0]; len(m.Events) != 3 || !strings.Contains(m.Text, `"recent"`) {
			w.t.Errorf("got %+v", m)
		}
	})
}

func TestRetriesEndAndKeepTheURLSecret(t *testing.T) {
	for _, status := range []int{0, http.StatusFound, http.StatusBadGateway} {
		withLeader(t, func(w *world) {
			w.status = status
			w.run("a", lock.Failed)
			got := w.want(time.Hour, slices.Repeat([]string{`"a"`}, maxAttempts)...)
			if got[0].ID != got[1].ID || w.counts.Dropped.Load() != 1 || !strings.Contains(w.log, "dropped") || strings.Contains(w.log, "secret") {
				w.t.Errorf("got %+v, and the log:\n%s", got, w.log)
			}
			if err := w.counts.LastError(); err == nil || strings.Contains(err.Error(), "secret") {
				w.t.Errorf("got the last error %v", err)
			}
			w.status = http.StatusNoContent
			w.run("b", lock.Failed)
			w.want(time.Minute, "could not be delivered: 1")
			w.want(3*resyncPause, `job "a": failed`)
			if err := w.counts.LastError(); err != nil {
				w.t.Errorf("after a delivery: %v", err)
			}
		})
	}
}

func TestAWarningIsPostedOnce(t *testing.T) {
	withLeader(t, func(w *world) {
		w.health.Warnings = []api.Notice{{Message: "a reload failed", Hint: "Correct it."}}
		w.want(time.Hour, "a reload failed. Correct it.")
	})
}
