package corpus

import (
	"context"
	"io"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"path/filepath"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/ticketing-io/ticketing/admin/access"
	"github.com/ticketing-io/ticketing/admin/api"
	"github.com/ticketing-io/ticketing/admin/audit"
	"github.com/ticketing-io/ticketing/admin/charts"
	"github.com/ticketing-io/ticketing/admin/events"
	"github.com/ticketing-io/ticketing/admin/history"
	"github.com/ticketing-io/ticketing/admin/share"
	"github.com/ticketing-io/ticketing/admin/table"
	"github.com/ticketing-io/ticketing/core/config"
	"github.com/ticketing-io/ticketing/core/local"
	"github.com/ticketing-io/ticketing/core/lock"
	"github.com/ticketing-io/ticketing/core/node"
	"github.com/ticketing-io/ticketing/core/replica"
	port "github.com/ticketing-io/ticketing/core/server"
	"github.com/ticketing-io/ticketing/core/service"
	"github.com/ticketing-io/ticketing/internal/base/statefile"
	"github.com/ticketing-io/ticketing/internal/jobs"
	"github.com/ticketing-io/ticketing/internal/jobs/board"
	"github.com/ticketing-io/ticketing/internal/jobs/incidents"
	"github.com/ticketing-io/ticketing/internal/jobs/runs"
	"github.com/ticketing-io/ticketing/internal/observe/contention"
	"github.com/ticketing-io/ticketing/internal/observe/problems"
	"github.com/ticketing-io/ticketing/internal/observe/recent"
	"github.com/ticketing-io/ticketing/internal/observe/requests"
	"github.com/ticketing-io/ticketing/internal/server/recorder"
)

// usualSync is how long a healthy disk takes for one log entry.
const usualSync = 2 * time.Millisecond

// server is a single server with a data directory and the default settings, but without sockets and files, which
// would stop the fake clock. It repeats the wiring of internal/server/instance, so whatever records or judges there
// must also be started here. No other file of the corpus knows that wiring.
type server struct {
	locks *service.Service
	disk  *disk
	mux   *http.ServeMux

	history   *history.Store
	events    *events.Recorder
	runs      *runs.Store
	requests  *requests.Store
	incidents *incidents.Store
	profile   contention.Store
	vitals    recent.Store
	meter     recent.Meter
}

// startServer starts a server, which stops when the test ends. It must be called in a synctest bubble.
func startServer(t *testing.T) *server {
	settings := config.Default().Admin
	s := &server{
		mux: http.NewServeMux(), history: history.New(settings.HistoryMemory << 20),
		runs: runs.New(settings.OutputMemory << 20), requests: requests.New(), incidents: incidents.New(),
	}
	s.events = events.New(s.history.Add)
	s.disk = &disk{Proposer: local.New(uint64(time.Now().UnixMicro())), written: make(chan *lock.Outcome, 1)}
	s.setSyncTime(usualSync)
	s.locks = service.New(s.disk, service.Config{
		Limits: service.DefaultLimits(), Observer: observer{s}, Profile: true, Clustered: true,
	})
	s.locks.Lead("")

	ctx, cancel := context.WithCancel(context.Background())
	var running sync.WaitGroup
	jobBoard := board.New(board.Source{
		Leader: s.leaderOfJobs, Changes: s.locks.JobsSince, Prefixes: s.prefixes, Incidents: s.incidents,
	})
	profile := contention.New(&s.profile, s.locks, s.lastServed)
	running.Go(func() { s.commit(ctx) })
	running.Go(func() { s.watchJobs(ctx, jobBoard) })
	running.Go(func() { profile.Run(ctx) })
	running.Go(func() { s.requests.Run(ctx, s.locks.Serves) })
	running.Go(func() { s.meter.Run(ctx, &s.vitals, "", noConnections{}.OpenConnections) })
	running.Go(func() { s.recordStates(ctx) })
	closeAPI := s.startAPI(t, jobBoard, profile)
	t.Cleanup(func() {
		cancel()
		running.Wait()
		closeAPI()
		s.events.Close()
		s.locks.Close()
	})
	synctest.Wait()
	return s
}

func (s *server) startAPI(t *testing.T, jobBoard *board.Board, profile *contention.Profile) (stop func()) {
	log, err := audit.Open(filepath.Join(t.TempDir(), "audit.jsonl"))
	if err != nil {
		t.Fatal(err)
	}
	keys := table.New(s.locks)
	lines := charts.New(func() charts.Sample { return charts.Sample{Serving: s.locks.Serves()} })
	journal, _, _ := s.history.Journal()
	tables := share.ByName[statefile.Table]{
		"journal": journal, "runs": s.runs, "profile": &s.profile, "incidents": s.incidents,
		requests.Name: s.requests, recent.TableName: &s.vitals, problems.Name: problems.NewStore(problems.MaxEpisodes),
	}
	type locksWithBoard struct {
		*service.Service
		*board.Board
	}
	a := api.New(api.Config{
		Locks: locksWithBoard{s.locks, jobBoard}, Connections: noConnections{}, Node: singleNode{locks: s.locks},
		Table: keys, Events: s.events, Memory: share.Memory{History: s.history, Charts: lines, Tables: &tables},
		Runs: s.runs, Contention: profile, Audit: log, Namespaces: s.namespaces,
		Refused:  func() map[string]uint64 { return nil },
		Ready:    func() error { return nil },
		Settings: func() []api.Setting { return nil },
	})
	a.Routes(s.mux)
	ctx, cancel := context.WithCancel(context.Background())
	var judging sync.WaitGroup
	judging.Go(func() { a.Judge(ctx) })
	return func() {
		cancel()
		judging.Wait()
		a.Stop()
		lines.Close()
		keys.Close()
		log.Close()
	}
}

// ask sends a request to the admin API, as an admin with this name.
func (s *server) ask(admin, method, path, body string) (status int, answer []byte) {
	r := httptest.NewRequest(method, "http://localhost/api/v1"+path, strings.NewReader(body))
	user := access.User{Name: admin, Role: access.Admin, Address: "10.0.0.7", Via: access.ViaBearer}
	recorded := httptest.NewRecorder()
	s.mux.ServeHTTP(recorded, r.WithContext(access.WithUser(r.Context(), user)))
	answer, _ = io.ReadAll(recorded.Body) // it is in memory
	return recorded.Code, answer
}

// disk applies each entry at once, and leaves it to server.commit to report that when the write would have ended.
type disk struct {
	*local.Proposer
	written  chan *lock.Outcome // at most one entry is in flight
	syncTime atomic.Int64
}

func (d *disk) Propose(e *lock.Entry) (*lock.Outcome, bool) {
	outcome, _ := d.Proposer.Propose(e)
	d.written <- outcome
	return nil, false
}

func (s *server) setSyncTime(d time.Duration) { s.disk.syncTime.Store(int64(d)) }

func (s *server) commit(ctx context.Context) {
	for {
		select {
		case <-ctx.Done():
			return
		case outcome := <-s.disk.written:
			took := time.Duration(s.disk.syncTime.Load())
			time.Sleep(took)
			s.meter.Synced(took)
			s.meter.Committed(took)
			s.locks.Applied(outcome)
			s.locks.Next()
		}
	}
}

func (s *server) watchJobs(ctx context.Context, jobBoard *board.Board) {
	ticker := time.NewTicker(time.Second)
	defer ticker.Stop()
	for {
		select {
		case <-ctx.Done():
			return
		case <-ticker.C:
		}
		if s.locks.Serves() {
			jobBoard.Look()
		}
	}
}

func (s *server) leaderOfJobs() jobs.Leader {
	follows := !s.locks.Serves()
	waiters := s.locks.JobWaiters()
	l := jobs.Leader{Waiting: waiters.Keys, Since: waiters.Since, Follows: follows}
	for _, o := range s.history.Outages(0) {
		from, to := time.Duration(o.From)*time.Microsecond, time.Duration(o.To)*time.Microsecond
		l.Outages = append(l.Outages, lock.Outage{From: from, To: to})
	}
	return l
}

// lastServed returns when the server last served before it began to serve again, or zero.
func (s *server) lastServed(resumed time.Time) time.Time {
	if ended := s.history.Outages(resumed.Add(-time.Second).UnixMicro()); len(ended) > 0 {
		return time.UnixMicro(ended[0].From)
	}
	if outage, found := s.history.OutageUntil(resumed); found {
		return time.UnixMicro(outage.From)
	}
	return time.Time{}
}

func (s *server) recordStates(ctx context.Context) {
	n := singleNode{locks: s.locks}
	recorder.Run(ctx, recorder.Config{
		State: n.State, Members: n.Members, Deadlocks: s.locks.Deadlocks,
		Describe: func(cycle service.Deadlock) string { return api.DeadlockOf(cycle).Message },
		History:  s.history, Record: s.events.Add, Logger: slog.New(slog.DiscardHandler),
	})
}

func (s *server) prefixes() (list []string) {
	for _, n := range s.locks.Namespaces() {
		list = append(list, n.Prefix)
	}
	return list
}

func (s *server) namespaces() (list []api.Namespace) {
	for _, n := range s.locks.Namespaces() {
		list = append(list, api.Namespace{Prefix: n.Prefix, Locks: api.Quota{Use: n.Locks, Limit: n.MaxLocks}})
	}
	return list
}

// observer passes the service's events to the stores.
type observer struct{ *server }

func (o observer) AcquireDecided(e *service.AcquireEvent) (answered func()) {
	o.events.Acquired(e, "")
	o.runs.Acquired(e, "")
	o.requests.Acquired(e)
	return nil
}

func (o observer) ReleaseDecided(e *service.ReleaseEvent) {
	o.events.Released(e, "")
	o.runs.Released(e, "")
	o.requests.Released(e)
}

func (o observer) LeaseEnded(e *service.LeaseEvent) {
	o.events.Expired(e, "")
	o.requests.Expired(e)
}

func (o observer) RunEnded(e *service.RunEvent) {
	o.events.RunTraced(e, "")
	o.runs.Ended(e, "")
}

func (o observer) AttemptRefused(e *service.AcquireEvent)  { o.events.Acquired(e, "") }
func (o observer) ReleaseRepeated(e *service.RepeatEvent)  { o.runs.Repeated(e) }
func (o observer) LeaseRenewed(e *service.RenewEvent)      { o.events.LeaseRenewed(e) }
func (o observer) GateChanged(g service.Gate, closed bool) { o.events.GateChanged(g, closed) }

// singleNode has the methods of api.Node that reading needs.
type singleNode struct {
	api.Node
	locks *service.Service
}

func (n singleNode) State() node.State {
	st := node.State{Role: node.Single, Durable: true, Serving: n.locks.Serves(), Level: lock.Level}
	if !st.Serving {
		st.Reason = "no leader"
	}
	return st
}

func (singleNode) Draining() bool                 { return false }
func (singleNode) Members() []replica.MemberState { return nil }

type noConnections struct{}

func (noConnections) OpenConnections() []port.Connection         { return nil }
func (noConnections) ClosedConnections() []port.ClosedConnection { return nil }
func (noConnections) Stats() port.Stats                          { return port.Stats{Limit: 1024} }
func (noConnections) CloseConnection(uint64) bool                { return false }
