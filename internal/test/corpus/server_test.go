package corpus

import (
	"context"
	"crypto/x509"
	"encoding/json"
	"errors"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"net/url"
	"path/filepath"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/ticketing-io/ticketing/admin/access"
	"github.com/ticketing-io/ticketing/admin/api"
	"github.com/ticketing-io/ticketing/admin/apitypes"
	"github.com/ticketing-io/ticketing/admin/audit"
	"github.com/ticketing-io/ticketing/admin/inventory"
	"github.com/ticketing-io/ticketing/admin/table"
	"github.com/ticketing-io/ticketing/core/config"
	"github.com/ticketing-io/ticketing/core/local"
	"github.com/ticketing-io/ticketing/core/lock"
	"github.com/ticketing-io/ticketing/core/node"
	"github.com/ticketing-io/ticketing/core/replica"
	port "github.com/ticketing-io/ticketing/core/server"
	"github.com/ticketing-io/ticketing/core/service"
	"github.com/ticketing-io/ticketing/internal/base/diskspace"
	"github.com/ticketing-io/ticketing/internal/base/units"
	"github.com/ticketing-io/ticketing/telemetry/charts"
	"github.com/ticketing-io/ticketing/telemetry/jobs/board"
	"github.com/ticketing-io/ticketing/telemetry/recent"
	"github.com/ticketing-io/ticketing/telemetry/share"
	"github.com/ticketing-io/ticketing/telemetry/stores"
)

// usualSync is how long a healthy disk takes for one log entry.
const usualSync = 2 * time.Millisecond

var noLog = slog.New(slog.DiscardHandler)

// server has the default settings and the real stores, but no sockets, because those would stop the fake clock. It can
// be replaced once. The successor uses the same lock table, as if it had read the Raft log.
type server struct {
	t                *testing.T
	first, successor *member
	current          atomic.Pointer[member]

	syncTime, stallTime atomic.Int64 // a sync takes the longer of the two
}

// member is one process of the server.
type member struct {
	*stores.Stores
	api.Node // nil, because reading needs only the methods below

	server *server
	id     string
	locks  *service.Service
	disk   disk
	mux    *http.ServeMux
	memory share.Memory

	isDead  atomic.Bool
	ctx     context.Context
	cancel  context.CancelFunc
	running sync.WaitGroup
	closers []func() // they are called in reverse
}

// startServer starts a server, which stops when the test ends. It must be called in a synctest bubble. The nodes of a
// cluster have IDs, and a single server has none.
func startServer(t *testing.T, isCluster bool) *server {
	s := &server{t: t}
	s.setSyncTime(usualSync)
	// The table's times count from the start of a service, so both services must be created at the same instant.
	grants := local.New(uint64(time.Now().UnixMicro()))
	s.first, s.successor = s.newMember(grants), s.newMember(grants)
	if isCluster {
		s.first.id, s.successor.id = "a", "b"
	}
	s.first.lead()
	s.first.watch()
	synctest.Wait()
	return s
}

func (s *server) newMember(grants *local.Proposer) *member {
	settings := config.Default().Admin
	m := &member{Stores: stores.New(settings.HistoryMemory<<20, settings.OutputMemory<<20), server: s}
	m.disk = disk{Proposer: grants, written: make(chan *lock.Outcome, 1)}
	m.locks = service.New(&m.disk, service.Config{
		Limits: service.DefaultLimits(), Observer: m.Stores, Profile: true, Clustered: true,
	})
	lines := charts.New(func() charts.Sample { return charts.Sample{Serving: m.locks.Serves()} })
	m.memory = share.Memory{History: m.History, Charts: lines, Tables: m.Tables()}
	m.ctx, m.cancel = context.WithCancel(context.Background())
	m.closers = []func(){m.locks.Close, m.Stop, lines.Close}
	s.t.Cleanup(m.stop)
	return m
}

// watch starts to record the node's state. A follower also copies the leader's records.
func (m *member) watch() {
	watched := stores.Node{
		State: m.State, Members: m.Members, Connections: noConnections{}.OpenConnections,
		Deadlocks: m.deadlocks, Ask: m.server.first.answerPeer, Logger: noLog,
		Describe: func(cycle service.Deadlock) string { return api.DeadlockOf(cycle).Message },
	}
	m.running.Go(func() { m.Watch(m.ctx, watched, m.memory) })
}

// deadlocks keeps a follower from reading the lock table, which the leader changes meanwhile.
func (m *member) deadlocks() []service.Deadlock {
	if !m.locks.Serves() {
		return nil
	}
	return m.locks.Deadlocks()
}

// lead starts the rest of the process, and grants locks.
func (m *member) lead() {
	m.locks.Lead("")
	m.StartCollecting(m.locks, m.locks.Serves, nil)
	jobBoard, stopBoard := m.StartBoard(m.locks, m.prefixes)
	log, err := audit.Open(filepath.Join(m.server.t.TempDir(), "audit.jsonl"))
	if err != nil {
		m.server.t.Fatal(err)
	}
	keys := table.New(m.locks)
	a, err := api.New(m.apiConfig(jobBoard, keys, log))
	if err != nil {
		m.server.t.Fatal(err)
	}
	m.mux = http.NewServeMux()
	a.Routes(m.mux)
	m.closers = append(m.closers, stopBoard, func() { log.Close() }, keys.Close, a.Stop)
	m.running.Go(m.commit)
	m.running.Go(func() { a.Judge(m.ctx) })
	m.server.current.Store(m)
}

// apiConfig returns the dependencies of an API that has no configuration, no receivers and no other nodes to ask.
func (m *member) apiConfig(jobBoard *board.Board, keys *table.Table, log *audit.Log) api.Config {
	started := time.Now()
	none := func() string { return "" }
	return api.Config{
		Common: api.Common{
			Locks: m.locks, Board: jobBoard, Connections: noConnections{}, Node: m, Table: keys, Events: m.Events,
			Memory: m.memory, Runs: m.Runs, Requests: m.Requests, Problems: m.Problems, Vitals: &m.Vitals,
			Logger: noLog, Namespaces: m.namespaces, LogURL: none, Audit: log, Stuck: m.Stuck,
			Ask: func(context.Context, replica.Member, string, url.Values, any) error { return errors.ErrUnsupported },
		},
		LockConfig: api.LockConfig{
			Refused:     func() map[string]uint64 { return nil },
			TotalsSince: func() time.Time { return started },
			Post:        func(context.Context, replica.Member, string, []byte) error { return errors.ErrUnsupported },
			Attend:      func(context.Context) (<-chan struct{}, func()) { return nil, func() {} },
		},
		HistoryConfig: api.HistoryConfig{Contention: m.Profile, RemovedMembers: func() []string { return nil }},
		ClusterConfig: api.ClusterConfig{
			Finalize:  func(context.Context) error { return errors.ErrUnsupported },
			Waive:     func() error { return errors.ErrUnsupported },
			DiskSpace: func() diskspace.Reading { return diskspace.Reading{} },
		},
		SettingsConfig: api.SettingsConfig{
			Settings:      func() []apitypes.Setting { return nil },
			Inventory:     func() inventory.Inventory { return inventory.Inventory{} },
			Operator:      func(context.Context) []*x509.Certificate { return nil },
			TestReceivers: func(context.Context, string) ([]apitypes.ReceiverTest, error) { return nil, nil },
			Notified:      func(string, int64, bool) json.RawMessage { return nil },
		},
		StatusConfig: api.StatusConfig{
			ClusterName: none, ConsoleURL: none, ExportFailure: none,
			Ready:        func() error { return nil },
			Disagreement: func() ([]string, time.Duration) { return nil, 0 },
			Receivers:    func() ([]config.Receiver, bool) { return nil, false },
			WebhookError: func() error { return nil },
		},
		Feed: http.NotFoundHandler(),
	}
}

func (m *member) stop() {
	m.cancel()
	m.running.Wait()
	for len(m.closers) > 0 {
		last := len(m.closers) - 1
		m.closers[last]()
		m.closers = m.closers[:last]
	}
}

// locks returns the service to which clients send their requests now.
func (s *server) locks() *service.Service { return s.current.Load().locks }

func (s *server) setNamespaces(list ...service.Namespace) {
	s.first.locks.SetNamespaces(list)
	s.successor.locks.SetNamespaces(list)
}

// restart shuts the server down in good order, and starts it from its files after a pause.
func (s *server) restart(pause time.Duration) {
	dir, ctx := s.t.TempDir(), context.Background()
	s.first.OpenFiles(ctx, dir, noLog) // only now, because saving all the time would be slow
	s.first.cancel()
	s.first.running.Wait() // so that it records a shutdown
	s.first.locks.Follow("")
	s.first.stop()
	s.first.CloseFiles(ctx)
	time.Sleep(pause)

	s.successor.OpenFiles(ctx, dir, noLog)
	time.Sleep(100 * ms) // for the files to load
	s.successor.CloseFiles(ctx)
	s.successor.lead()
	s.successor.watch()
}

// failOver kills the leader. Its follower, which must be watching, takes over after a pause.
func (s *server) failOver(pause time.Duration) {
	s.first.isDead.Store(true)
	s.first.locks.Follow("")
	s.first.stop()
	time.Sleep(pause)
	s.successor.lead()
}

// handOver is like failOver, but the leader announces its shutdown. It exits before the follower has copied the end of
// its leadership, as real ones often do.
func (s *server) handOver(pause time.Duration) {
	now := units.UnixMillis(time.Now())
	s.successor.Vitals.Add(recent.Slot{Node: s.first.id, From: now, To: now, ShutDown: true})
	s.failOver(pause)
}

// answerPeer answers a follower's request for the records.
func (m *member) answerPeer(_ context.Context, _ replica.Member, _ string, query url.Values, into any) error {
	time.Sleep(100 * time.Microsecond) // on the network, so the leader has done the work of the same tick
	if m.isDead.Load() {
		return errors.New("connection refused")
	}
	var after share.Cursor
	if err := json.Unmarshal([]byte(query.Get("after")), &after); err != nil {
		return err
	}
	encoded, err := json.Marshal(m.memory.Part(after))
	if err != nil {
		return err
	}
	return json.Unmarshal(encoded, into)
}

// ask sends a request to the admin API, as an admin with this name. It waits until a server serves.
func (s *server) ask(admin, method, path, body string) (status int, answer []byte) {
	for !s.locks().Serves() {
		time.Sleep(time.Second)
	}
	r := httptest.NewRequest(method, "http://localhost/api/v1"+path, strings.NewReader(body))
	user := access.User{Name: admin, Role: access.Admin, Address: "10.0.0.7", Via: access.ViaBearer}
	recorded := httptest.NewRecorder()
	s.current.Load().mux.ServeHTTP(recorded, r.WithContext(access.WithUser(r.Context(), user)))
	return recorded.Code, recorded.Body.Bytes()
}

// disk applies each entry at once, and leaves it to member.commit to report that when the write would have ended.
type disk struct {
	*local.Proposer
	written chan *lock.Outcome // at most one entry is in flight
}

func (d *disk) Propose(e *lock.Entry) (*lock.Outcome, bool) {
	outcome, _ := d.Proposer.Propose(e)
	d.written <- outcome
	return nil, false
}

func (s *server) setSyncTime(d time.Duration) { s.syncTime.Store(int64(d)) }

func (m *member) commit() {
	for {
		select {
		case <-m.ctx.Done():
			return
		case outcome := <-m.disk.written:
			took := time.Duration(max(m.server.syncTime.Load(), m.server.stallTime.Load()))
			time.Sleep(took)
			m.Meter.Synced(took)
			m.Meter.Committed(took)
			m.locks.Applied(outcome)
			m.locks.Next()
		}
	}
}

func (m *member) prefixes() (list []string) {
	for _, n := range m.locks.Namespaces() {
		list = append(list, n.Prefix)
	}
	return list
}

func (m *member) namespaces() (list []apitypes.Namespace) {
	for _, n := range m.locks.Namespaces() {
		list = append(list, apitypes.Namespace{Prefix: n.Prefix, Locks: apitypes.Quota{Use: n.Locks, Limit: n.MaxLocks}})
	}
	return list
}

func (m *member) State() node.State {
	st := node.State{ID: m.id, Role: node.Single, Durable: true, Serving: m.locks.Serves(), Level: lock.Level}
	first := m.server.first
	switch {
	case st.Serving:
	case m != first && !first.isDead.Load():
		st.Clustered, st.Role, st.Leader.ID = true, replica.Follower, first.id
	default:
		st.Reason = "no leader"
	}
	return st
}

func (*member) Draining() bool                 { return false }
func (*member) Members() []replica.MemberState { return nil }
func (*member) Cuts() []replica.Cut            { return nil }
func (*member) Strangers() []replica.Stranger  { return nil }

type noConnections struct{}

func (noConnections) OpenConnections() []port.Connection         { return nil }
func (noConnections) ClosedConnections() []port.ClosedConnection { return nil }
func (noConnections) Stats() port.Stats                          { return port.Stats{Limit: 1024} }
func (noConnections) ConnectionLimit() int                       { return 1024 }
func (noConnections) CloseConnection(uint64) bool                { return false }
