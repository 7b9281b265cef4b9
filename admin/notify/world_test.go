package notify

import (
	"context"
	"encoding/json"
	"errors"
	"io"
	"log/slog"
	"maps"
	"net/http"
	"net/url"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/ticketing-io/ticketing/admin/apitypes"
	"github.com/ticketing-io/ticketing/admin/finding"
	"github.com/ticketing-io/ticketing/core/config"
	"github.com/ticketing-io/ticketing/core/config/facts"
	"github.com/ticketing-io/ticketing/core/lock"
	"github.com/ticketing-io/ticketing/core/node"
	"github.com/ticketing-io/ticketing/core/replica"
	"github.com/ticketing-io/ticketing/core/service"
	"github.com/ticketing-io/ticketing/telemetry/history"
	"github.com/ticketing-io/ticketing/telemetry/jobs"
	"github.com/ticketing-io/ticketing/telemetry/jobs/board"
	"github.com/ticketing-io/ticketing/telemetry/jobs/runs"
	"github.com/ticketing-io/ticketing/telemetry/stuck"
)

// world is a cluster and its receivers. The test holds mu, except while time passes.
type world struct {
	t        *testing.T
	mu       sync.Mutex
	dir      string
	settings Settings
	nodes    map[string]*member
	leader   string // "" for none
	grace    time.Duration
	wait     *replica.Wait // of all nodes before their first start
	isEmpty  bool          // of all nodes
	health   apitypes.Health
	jobs     map[string]*lock.Job
	fleet    *lock.Machine                // replaces jobs, unless it is nil
	history  *history.Store               // all nodes share it
	holders  map[string][]history.Holding // by key
	waiters  service.JobWaiters
	stuck    stuck.Report
	token    uint64
	status   map[string]int // by receiver; the default is 200
	requests []request
	identity lock.Identity
	facts    map[string]*facts.Facts // by node
	header   http.Header             // of all answers
	answer   string
	log      string

	isRelayDown bool // the mail server refuses connections
	noteStatus  int  // replaces status for a message with a note about an overlap; the mail server knows only hangs

	knownAlerts []string // see lastIncident
}

// hangs is the status of a receiver that doesn't answer.
const hangs = -1

type member struct {
	*Notifier
	stop func()
	kept atomic.Pointer[[]runs.ID]
}

type request struct {
	receiver string
	body     []byte
}

func receiver(name, format string, namespaces ...string) config.Target {
	return config.Target{
		Receiver: config.Receiver{Name: name, Format: format, Namespaces: namespaces},
		URL:      "https://secret.invalid/" + name + "/secret", RoutingKey: "secret-key",
	}
}

// inWorld runs a test a minute after node a has become the leader. Its first requests are in the world.
func inWorld(t *testing.T, receivers []config.Target, test func(*world)) {
	dir := t.TempDir()
	synctest.Test(t, func(t *testing.T) {
		w := &world{
			t: t, dir: dir, leader: "a", nodes: map[string]*member{}, health: apitypes.Health{State: apitypes.StateHealthy},
			jobs: map[string]*lock.Job{}, status: map[string]int{}, holders: map[string][]history.Holding{},
			identity: lock.Identity{Origin: 1, Life: 0xabc}, header: http.Header{"Location": {"/login"}}, history: history.New(1 << 20),
		}
		w.settings = Settings{
			Targets: config.Targets{Receivers: receivers}, Prefixes: []string{"billing/", "billing/eu/", "data/"},
			Origin: Origin{Source: "host", Cluster: "orders", Console: "https://console.example"},
		}
		w.mu.Lock()
		defer w.mu.Unlock()
		defer func() {
			for id := range w.nodes {
				w.kill(id)
			}
		}()
		w.start("a")
		w.during(time.Minute)
		test(w)
	})
}

// withChat runs a test after the first message to a receiver with the format slack.
func withChat(t *testing.T, test func(*world)) {
	inWorld(t, []config.Target{receiver("chat", config.FormatSlack)}, func(w *world) {
		if got := decoded[slackMessage](w, "chat"); len(got) != 1 || !strings.Contains(got[0].Text, "health: healthy") {
			w.t.Fatalf("the first messages: %+v", got)
		}
		test(w)
	})
}

func locked[T any](w *world, read func() T) func() T {
	return func() T {
		w.mu.Lock()
		defer w.mu.Unlock()
		return read()
	}
}

// start starts a node, or restarts it with its files.
func (w *world) start(id string) {
	ctx, cancel := context.WithCancel(w.t.Context())
	var running sync.WaitGroup
	n := &member{Notifier: new(Notifier), stop: func() { cancel(); running.Wait() }}
	n.Configure(w.settings)
	w.nodes[id] = n
	prefixes := locked(w, func() []string { return w.settings.Prefixes })
	b := board.New(board.Source{Leader: locked(w, w.leaderFacts), Changes: w.changes, Prefixes: prefixes})
	c := Config{
		FilePrefix: filepath.Join(w.dir, id+"-"), Transport: w, Ask: w.ask, Ping: func() {}, Logger: slog.New(slog.NewTextHandler(w, nil)),
		KeepRuns: func(ids []runs.ID) { n.kept.Store(&ids) },
		State: locked(w, func() node.State {
			st := node.State{Clustered: true, ID: id, Serving: w.leader == id, Leader: replica.Member{ID: w.leader}, GracePeriod: w.grace}
			st.Identity = w.identity
			if w.wait != nil || w.isEmpty {
				st.Role, st.Wait = replica.Waiting, w.wait
			}
			if w.leader == "" {
				st.Reason = "no leader"
			}
			return st
		}),
		Members: locked(w, func() (list []replica.MemberState) {
			for id, n := range w.nodes {
				m := replica.MemberState{Member: replica.Member{ID: id}, Facts: w.facts[id], Empty: w.isEmpty}
				if n != nil {
					m.Health = replica.Healthy
				}
				list = append(list, m)
			}
			return list
		}),
		History: w.history,
		Stuck:   locked(w, func() stuck.Report { return w.stuck }),
		Holders: func(key string) []history.Holding {
			return locked(w, func() []history.Holding { return w.holders[key] })()
		},
		Findings: locked(w, func() finding.List { return findingsOf(w.health) }),
		Jobs:     b.Look, Past: b.Past,
	}
	running.Go(func() { n.Run(ctx, c) })
}

func (w *world) leaderFacts() jobs.Leader {
	l := jobs.Leader{Waiting: maps.Clone(w.waiters.Keys), Since: w.waiters.Since}
	for _, o := range w.history.Outages(0) {
		l.Outages = append(l.Outages, lock.Outage{From: unix(o.From.Time()), To: unix(o.To.Time())})
	}
	return l
}

func (w *world) changes(mark lock.JobMark) lock.JobChanges {
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.fleet != nil {
		return w.fleet.JobsSince(mark)
	}
	return lock.JobChanges{All: true, Records: slices.Collect(maps.Values(w.jobs))}
}

// kill stops a node. It stays a member.
func (w *world) kill(id string) {
	n := w.nodes[id]
	if n == nil {
		return
	}
	w.nodes[id] = nil
	w.mu.Unlock()
	n.stop()
	w.mu.Lock()
}

func (w *world) reload() {
	for _, n := range w.nodes {
		n.Configure(w.settings)
	}
}

func (w *world) ask(_ context.Context, to replica.Member, _ string, query url.Values, into any) error {
	n := locked(w, func() *member { return w.nodes[to.ID] })()
	if n == nil {
		return errors.New("connection refused")
	}
	after, _ := strconv.ParseInt(query.Get("after"), 10, 64)
	return json.Unmarshal(encode(n.Ledger(query.Get("receiver"), after, query.Has("tested"))), into)
}

func (w *world) Write(p []byte) (int, error) {
	return locked(w, func() int { w.log += string(p); return len(p) })(), nil
}

func (w *world) RoundTrip(r *http.Request) (*http.Response, error) {
	got := request{receiver: strings.Split(r.URL.Path, "/")[1]}
	if r.Body != nil {
		got.body, _ = io.ReadAll(r.Body)
	}
	status := locked(w, func() int {
		w.requests = append(w.requests, got)
		if w.noteStatus != 0 && got.hasNote() {
			return w.noteStatus
		}
		return w.status[got.receiver]
	})()
	switch status {
	case hangs:
		<-r.Context().Done()
		return nil, errors.New("no answer from " + r.URL.Host)
	case 0:
		status = http.StatusOK
	}
	return locked(w, func() *http.Response {
		return &http.Response{StatusCode: status, Header: w.header.Clone(), Body: io.NopCloser(strings.NewReader(w.answer))}
	})(), nil
}

// during lets time pass, and keeps only the requests of that time.
func (w *world) during(d time.Duration) {
	w.requests = nil
	w.mu.Unlock()
	time.Sleep(d)
	synctest.Wait()
	w.mu.Lock()
}

// decoded returns the requests to a receiver.
func decoded[T any](w *world, receiver string) (list []T) {
	w.t.Helper()
	for _, r := range w.requests {
		var body T
		if r.receiver != receiver {
			continue
		}
		if err := json.Unmarshal(r.body, &body); err != nil {
			w.t.Fatal(err)
		}
		list = append(list, body)
	}
	return list
}

// want lets time pass, and expects one message to the chat for each text.
func (w *world) want(d time.Duration, texts ...string) []slackMessage {
	w.t.Helper()
	w.during(d)
	got := decoded[slackMessage](w, "chat")
	if !slices.EqualFunc(got, texts, func(m slackMessage, text string) bool { return strings.Contains(m.Text, text) }) {
		w.t.Fatalf("got %+v, want %q", got, texts)
	}
	return got
}

// edit returns a job's record for a change. It is a copy, because views have the earlier one.
func (w *world) edit(key string) *lock.Job {
	j := &lock.Job{Key: key}
	if old := w.jobs[key]; old != nil {
		*j = *old
	}
	w.jobs[key] = j
	return j
}

func (w *world) newRun() lock.Run {
	w.token++
	return lock.Run{Token: w.token, Holder: "db-1 report[7]", Start: unix(time.Now())}
}

// retryTime is how long a failure waits for a retry.
const retryTime = 30 * time.Second

// run ends a run of a job. A failure is dated back, so that its wait for a retry is over.
func (w *world) run(key string, e lock.Ending) *lock.Job {
	j, r := w.edit(key), w.newRun()
	if !e.Success() && e != lock.Missed {
		r.Start -= retryTime
	}
	r.Ending, r.End = e, r.Start
	if e == lock.Missed {
		r.Token, r.PeriodEnd = 0, r.End
	}
	j.Runs, j.Running = []lock.Run{r}, lock.Run{}
	if e.Success() {
		j.LastSuccess = r
	} else if e != lock.Missed {
		j.LastFailure = r
	}
	return j
}

// hourly gives a job a schedule, and a success for the current tick.
func (w *world) hourly(key string) *lock.Job {
	earlier := w.edit(key).Runs
	j, tick := w.run(key, lock.Succeeded), unix(time.Now().Truncate(time.Hour))
	j.LastSuccess.PlanID, j.LastSuccess.For, j.LastSuccess.PeriodEnd = 1, tick, tick+time.Hour
	j.Runs = slices.Concat(earlier, []lock.Run{j.LastSuccess})
	if j.Plan.ID != 0 && tick > j.Plan.Next {
		j.Unasked = j.Plan.Next
	}
	j.Plan = lock.Plan{
		ID: 1, Text: "@hourly", Zone: "UTC", Holder: "db-1 report[7]", LateAfter: 5 * time.Minute,
		Tick: tick, Next: tick + time.Hour, LateAt: tick + 65*time.Minute,
	}
	return j
}
