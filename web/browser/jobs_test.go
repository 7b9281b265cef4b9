package browser

import (
	"bytes"
	"context"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/chromedp/chromedp"

	"github.com/ticketing-io/ticketing/client"
	"github.com/ticketing-io/ticketing/core/calendar/schedule"
	"github.com/ticketing-io/ticketing/core/lock"
	"github.com/ticketing-io/ticketing/internal/test/testcluster"
	"github.com/ticketing-io/ticketing/internal/test/testenv"
)

// pastJob is a job with one character for each period, up to the current one.
type pastJob struct {
	key, hosts            string
	period, took, overdue time.Duration
	runs                  string
	schedule              string // instead of a period, in UTC
}

var pastEndings = map[rune]lock.Report{
	'+': {Ending: lock.Succeeded}, 'x': {Ending: lock.Failed, Code: 2}, 't': {Ending: lock.TimedOut}, '!': {Ending: lock.CutShort},
	'i': {Ending: lock.Interrupted, Code: 15},
}

var exampleJobs = []pastJob{
	{"nightly-report", "batch", 0, 7 * time.Minute, 0, "++++++x+++++i+++++++", "0 2 * * 1-5"},
	{"backup/postgres", "db", client.Day, 24 * time.Minute, 26 * time.Hour, "+++++++++++++++++++....", ""},
	{"billing/send-invoices", "web", time.Hour, 41 * time.Second, 0, "++++++++++++x++++xxx", ""},
	{"billing/exchange-rates", "web", 0, 2 * time.Second, 0, "++++++++++++++++++++", "@hourly"},
	{"search/reindex", "batch", 6 * time.Hour, 95 * time.Second, 0, "++++t+++++++++t++++!", ""},
	{"warehouse/export", "batch", 0, 3 * time.Minute, 0, "+++++++++.+++++++..", "30 4 * * *"},
	{"renew-certificates", "web", 0, 5 * time.Second, 0, "+++++++++", "15 3 1 * *"},
	{"purge-sessions", "web", time.Hour, 800 * time.Millisecond, 0, "+++++++++.++++++++++", ""},
}

// duration returns how long a run lasts: later runs are longer, up to took, and a failure comes early.
func (j *pastJob) duration(run int) time.Duration {
	if j.runs[run] == 'x' {
		return j.took / 4
	}
	percent := 100 - 2*(len(j.runs)-1-run) - run*7%11
	return j.took * time.Duration(percent) / 100
}

// requests returns what the job's machines have sent in each period. The last one is the period of now.
func (j *pastJob) requests(t testing.TB, now time.Duration) []lock.Schedule {
	list := make([]lock.Schedule, len(j.runs))
	if j.schedule == "" {
		for i := range list {
			start := now.Truncate(j.period) - time.Duration(len(list)-1-i)*j.period
			list[i] = lock.Schedule{Period: j.period, Start: start, End: start + j.period, Zone: "UTC +00:00/+00:00", Overdue: j.overdue}
		}
		return list
	}
	ticks, err := schedule.Parse(j.schedule, "UTC")
	if err != nil {
		t.Fatal(err)
	}
	unix := func(at time.Time) time.Duration { return time.Duration(at.UnixNano()) }
	at := time.Unix(0, int64(now))
	for i := range slices.Backward(list) {
		tick, next := unix(ticks.Latest(at)), unix(ticks.Next(at))
		plan := lock.Plan{ID: ticks.ID(), Text: j.schedule, Zone: "UTC", LateAfter: 15 * time.Minute, Since: tick, Tick: tick, Next: next, LateAt: next + 15*time.Minute}
		list[i] = lock.Schedule{Plan: plan, Start: tick, Tick: tick, Earliest: tick, End: next}
		at = time.Unix(0, int64(tick-time.Second))
	}
	return list
}

// restoreJobs gives a new server a past of many days, through a backup.
func restoreJobs(t testing.TB, s *testcluster.Node, admin string, list []pastJob) {
	t.Helper()
	restoreJobsOf(t, s, admin, list, time.Now())
}

// restoreJobsOf restores a backup that was made when a clock showed the given time.
func restoreJobsOf(t testing.TB, s *testcluster.Node, admin string, list []pastJob, clock time.Time) {
	t.Helper()
	m, now := lock.New(), time.Duration(clock.UnixNano())
	m.Apply(&lock.Entry{First: 1, Commands: []lock.Command{{Kind: lock.KindLevel, Level: lock.Level}}}, &lock.Outcome{})
	apply := func(c lock.Command) uint64 {
		var out lock.Outcome
		m.Apply(&lock.Entry{Epoch: 1, Commands: []lock.Command{c}}, &out)
		return out.Results[0].Token
	}
	for n, j := range list {
		requests := j.requests(t, now-j.took)
		for i, mark := range j.runs {
			if mark == '.' {
				continue
			}
			request, start := requests[i], requests[i].Start
			holder := lock.Holder{Name: fmt.Sprintf("%s-%d job.sh[%d]", j.hosts, 1+(n+i)%3, 900+37*i)}
			if j.schedule != "" {
				request.Plan.Holder = holder.Name
			}
			token := apply(lock.Command{Kind: lock.KindRun, Key: j.key, Lease: time.Second, Wall: start, Holder: holder, Options: &lock.Options{Job: true, Schedule: request}})
			apply(lock.Command{Kind: lock.KindFinish, Key: j.key, Token: token, Report: pastEndings[mark], Wall: start + j.duration(i)})
		}
	}
	restoreTable(t, s, admin, m)
}

// restoreTable gives a server the content of a lock table.
func restoreTable(t testing.TB, s *testcluster.Node, admin string, m *lock.Machine) {
	t.Helper()
	var backup bytes.Buffer
	if _, err := m.Snapshot().WriteTo(&backup); err != nil {
		t.Fatal(err)
	}
	cmd := manage(t, s, admin, "snapshot", "restore", "-", "--without-grace-period", "no-lease-is-live")
	cmd.Stdin = &backup
	if out, err := cmd.CombinedOutput(); err != nil {
		t.Fatalf("%v: %s", err, out)
	}
}

func TestJobsAreOneClickAwayAfterARestartOfAllNodes(t *testing.T) {
	t.Parallel()
	c := startCluster(t)
	leads := c.Leader()
	restoreJobs(t, leads, c.tokens["admin"], exampleJobs)
	once, runs := client.HoldOptions{OncePer: client.Day, ScheduledAt: time.Now(), Location: time.UTC}, 0
	run := func() {
		t.Helper()
		err := connectAs(t, "reports", c.clients()...).Hold(t.Context(), []string{"daily-digest"}, once, func(context.Context, []*client.Ticket) error { runs++; return nil })
		if err != nil {
			t.Fatal(err)
		}
	}
	run()
	c.Kill()
	c.Start()
	follows := c.Follower()
	testenv.Await(t, "the cluster is healthy", func() bool { return manage(t, follows, c.tokens["viewer"], "status").Run() == nil })
	w, axe := openTab(t), loadAxe(t)
	w.signIn(follows, c.tokens["admin"])
	w.awaitText("1 overdue")
	w.clickMoving(".job-states .more")
	w.await(`/succeeded.*ago.*batch-1/s.test(document.querySelector('[data-job="daily-digest"]')?.innerText)`)
	if keys := eval[[]string](w, "[...document.querySelectorAll('[data-job]')].map((r) => r.dataset.job)"); !slices.Equal(keys[:3], []string{"backup/postgres", "warehouse/export", "billing/send-invoices"}) {
		t.Errorf("overdue, late and failing jobs must come first: %v", keys)
	}
	w.await(`/at 02:00 on Monday to Friday, in UTC.*\bin \d/s.test(document.querySelector('[data-job="nightly-report"]').innerText)`)
	w.await(`/no (host started|request arrived for) the.*late/s.test(document.querySelector('[data-job="warehouse/export"]').innerText)`)
	w.inspect("jobs", axe)
	w.button("1 overdue")
	w.await("document.querySelectorAll('[data-job]').length === 1")
	w.click("[data-job] a")
	w.await("/no host started it|overlaps the outage/.test(document.body.innerText)") // a slow restart is named instead
	w.inspect("job", axe)

	act := func(action, done string) {
		w.button(action + "…")
		w.fill(`dialog input[name="reason"]`, "a test")
		w.button(action + " job")
		w.awaitText(done)
	}
	w.expects("/api/v1/job?key=backup") // a poll can follow the removal
	act("Forget", "Job forgotten.")
	w.await(`document.querySelector('[data-job]')?.dataset.job === 'warehouse/export'`)
	w.click(`[data-job="daily-digest"] a`)
	act("Reset", "Job reset.")
	if run(); runs != 2 {
		t.Errorf("got %d runs, want one before and one after the reset", runs)
	}
}

// The console, status, the metrics and the webhook show a deadlock, and the advice ends it.
func TestADeadlockIsShownEverywhere(t *testing.T) {
	t.Parallel()
	var posts received
	receiver := httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) { io.Copy(&posts, r.Body) }))
	t.Cleanup(receiver.Close)
	file := filepath.Join(t.TempDir(), "url")
	save(t, file, []byte(receiver.URL))
	s, tokens := startSingle(t, "--webhook-url-file", file)
	var holding, ended sync.WaitGroup
	holding.Add(2)
	for name, keys := range map[string][]string{"billing": {"orders", "stock"}, "warehouse": {"stock", "orders"}} {
		b, o := connectWith(t, client.Config{Addrs: []string{s.Addr}, Name: clientNames[name]}), client.HoldOptions{Lease: time.Minute, Overdue: time.Hour}
		ended.Go(func() {
			b.Hold(t.Context(), keys[:1], o, func(ctx context.Context, _ []*client.Ticket) error {
				holding.Done()
				holding.Wait()
				return b.Hold(ctx, keys[1:], client.HoldOptions{}, func(context.Context, []*client.Ticket) error { return nil })
			})
		})
	}
	t.Cleanup(ended.Wait)
	const sentence = `web-3 billing[4121] holds "orders" and waits for "stock"`
	w := openTab(t)
	w.signIn(s, tokens["viewer"])
	w.awaitText(sentence)
	w.awaitText("needs attention")
	w.to("/jobs")
	w.await(says(".problems summary", "Deadlock"))
	w.to("/keys")
	w.await("document.querySelector('.keys table') && document.querySelector('.problems').offsetHeight < 48") // it is one line
	testenv.Await(t, "the webhook has the cycle", func() bool { return strings.Contains(posts.String(), strings.ReplaceAll(sentence, `"`, `\"`)) })
	if awaitPromise(w, `fetch('metrics').then((r) => r.text()).then((text) => Number(/^ticketing_deadlocks (.*)/m.exec(text)[1]))`) != 1 {
		t.Error("the metrics have no deadlock")
	}
	out, err := manage(t, s, tokens["viewer"], "status").Output()
	status := string(out)
	if err != nil || !s.Ready() || !strings.HasPrefix(status, "DEADLOCK") || !strings.Contains(status, sentence) {
		t.Fatalf("%v: %s", err, status)
	}
	_, advice, _ := strings.Cut(status, "its lock: ticketing ")
	advice, _, _ = strings.Cut(advice, "\n")
	if out, err := manage(t, s, tokens["admin"], strings.Fields(advice)...).CombinedOutput(); err != nil {
		t.Fatalf("%s: %v: %s", advice, err, out)
	}
	w.awaitText("healthy")
	// The messages about the deadlock and about its end each delay the next message by 30 seconds.
	const pacing = time.Minute
	testenv.AwaitWithin(t, pacing+testenv.Patience, "the webhook has the failed job", func() bool {
		return strings.Contains(posts.String(), "released by an admin")
	})
}

// BenchmarkOpenJobs measures the time until the rows are painted, from another page and with loading the console.
// The table and all records are full.
func BenchmarkOpenJobs(b *testing.B) {
	s, tokens := startSingle(b, "--data-dir", b.TempDir())
	list := make([]pastJob, lock.MaxJobs)
	for i := range list {
		list[i] = exampleJobs[2+i%2]
		list[i].key += fmt.Sprint("-", i)
	}
	restoreJobs(b, s, tokens["admin"], list)
	w := openTab(b)
	w.signIn(s, tokens["viewer"])
	measure := func(name string, open func()) {
		b.Run(name, func(sub *testing.B) {
			defer func() { w.t = b }()
			w.t = sub
			for sub.Loop() {
				open()
				awaitPromise(w, `new Promise(function shown(painted) {
					requestAnimationFrame(() => (document.body.innerText.includes('50 of 10,000') ? setTimeout(painted, 0, 0) : shown(painted)));
				})`)
			}
		})
	}
	measure("navigate", func() {
		w.to("/none")
		w.awaitText("Page not found")
		w.to("/jobs")
	})
	w.to("/jobs")
	measure("reload", func() { w.do(chromedp.Reload()) })
}
