package api

import (
	"context"
	"crypto/x509"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"net/url"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"go.uber.org/goleak"

	"github.com/ticketing-io/ticketing/admin/access"
	"github.com/ticketing-io/ticketing/admin/apitypes"
	"github.com/ticketing-io/ticketing/admin/audit"
	"github.com/ticketing-io/ticketing/admin/inventory"
	"github.com/ticketing-io/ticketing/admin/table"
	"github.com/ticketing-io/ticketing/core/config"
	"github.com/ticketing-io/ticketing/core/local"
	"github.com/ticketing-io/ticketing/core/lock"
	"github.com/ticketing-io/ticketing/core/node"
	"github.com/ticketing-io/ticketing/core/replica"
	"github.com/ticketing-io/ticketing/core/server"
	"github.com/ticketing-io/ticketing/core/service"
	"github.com/ticketing-io/ticketing/internal/base/diskspace"
	"github.com/ticketing-io/ticketing/telemetry/charts"
	"github.com/ticketing-io/ticketing/telemetry/jobs"
	"github.com/ticketing-io/ticketing/telemetry/jobs/board"
	"github.com/ticketing-io/ticketing/telemetry/share"
	"github.com/ticketing-io/ticketing/telemetry/stores"
)

func TestMain(m *testing.M) { goleak.VerifyTestMain(m) }

// world is an API with a real lock service, and a fake node and fake connections.
type world struct {
	t        testing.TB
	api      *API
	service  *service.Service
	stores   *stores.Stores
	node     *fakeNode
	conns    *fakeConnections
	mux      *http.ServeMux
	other    string   // answer of node n2 to all requests; "" if it is unreachable
	requests []string // requests to n2
}

func newWorld(t testing.TB) *world {
	t.Helper()
	return newWorldOf(t, 1<<20, 100, func() bool { return true })
}

func newWorldOf(t testing.TB, historyBytes int, firstToken uint64, serves func() bool) *world {
	t.Helper()
	kept := stores.New(historyBytes, 4<<20)
	s := service.New(local.New(firstToken), service.Config{
		Profile: true, Durable: true, Limits: service.DefaultLimits(), Observer: observer{kept},
	})
	kept.StartCollecting(s, serves, nil)
	log, err := audit.Open(filepath.Join(t.TempDir(), "audit.jsonl"))
	if err != nil {
		t.Fatal(err)
	}
	w := &world{t: t, service: s, stores: kept, node: &fakeNode{}, conns: &fakeConnections{}}
	rows := table.New(s)
	lines := charts.New(func() charts.Sample {
		return charts.Sample{Serving: true, Granted: 1, Waits: []uint64{1, 1}, Bounds: []float64{0.1}}
	})
	w.api, err = New(w.config(rows, lines, log))
	if err != nil {
		t.Fatal(err)
	}
	w.mux = http.NewServeMux()
	w.api.Routes(w.mux)
	t.Cleanup(func() {
		kept.Stop()
		lines.Close()
		rows.Close()
		s.Close()
		log.Close()
	})
	return w
}

// config returns the dependencies of the world's API. Tests replace them through w.api.
func (w *world) config(rows *table.Table, lines *charts.Charts, log *audit.Log) Config {
	kept := w.stores
	started := time.Now()
	none := func() string { return "" }
	return Config{
		Common: Common{
			Locks: w.service, Board: plainBoard{w}, Connections: w.conns, Node: w.node, Table: rows,
			Events: kept.Events, Stuck: kept.Stuck,
			Memory: share.Memory{History: kept.History, Charts: lines, Tables: kept.Tables()},
			Runs:   kept.Runs, Requests: kept.Requests, Problems: kept.Problems, Vitals: &kept.Vitals,
			Logger: slog.New(slog.DiscardHandler), Version: "v1.2.3", LogURL: none, Ask: w.askOther, Audit: log,
			Namespaces: func() []apitypes.Namespace { return nil },
		},
		LockConfig: LockConfig{
			Refused:     func() map[string]uint64 { return map[string]uint64{"keys": 3} },
			TotalsSince: func() time.Time { return started },
			Post:        func(context.Context, replica.Member, string, []byte) error { return errors.New("refused") },
			Attend:      func(context.Context) (<-chan struct{}, func()) { return nil, func() {} },
		},
		HistoryConfig: HistoryConfig{
			Contention: kept.Profile, Traces: fakeTraces{}, RemovedMembers: func() []string { return nil },
		},
		ClusterConfig: ClusterConfig{
			Raft: func() Raft {
				return Raft{Last: 9, Commit: 8, Applied: 7, LastContact: time.Second, Voters: 3, Quorum: 2}
			},
			Waive:     func() error { return w.node.call("waive") },
			Finalize:  func(context.Context) error { return w.node.call("finalize") },
			DiskSpace: func() diskspace.Reading { return diskspace.Reading{} },
		},
		SettingsConfig: SettingsConfig{
			Settings: func() []apitypes.Setting {
				return []apitypes.Setting{{Key: "listen", Value: "127.0.0.1:5225", Source: "default"}}
			},
			Inventory:     func() inventory.Inventory { return inventory.Inventory{} },
			Operator:      func(context.Context) []*x509.Certificate { return nil },
			TestReceivers: func(context.Context, string) ([]apitypes.ReceiverTest, error) { return nil, nil },
			Notified:      func(string, int64, bool) json.RawMessage { return nil },
		},
		StatusConfig: StatusConfig{
			BackupDir: "no-backups", ClusterName: none, ConsoleURL: none, ExportFailure: none,
			Ready:        func() error { return w.node.ready },
			Disagreement: func() ([]string, time.Duration) { return nil, 0 },
			Receivers:    func() ([]config.Receiver, bool) { return nil, false },
			WebhookError: func() error { return nil },
		},
		Feed: http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { io.WriteString(w, "the feed") }),
	}
}

// plainBoard evaluates the world's jobs at each look, and has no past.
type plainBoard struct{ w *world }

func (b plainBoard) Look() []*jobs.Status { return board.Of(b.w.api.Locks.Jobs(), jobs.Leader{}) }
func (plainBoard) Past(string) jobs.Past  { return jobs.Past{} }

// askOther is Config.Ask. Only node n2 exists.
func (w *world) askOther(_ context.Context, to replica.Member, path string, query url.Values, into any) error {
	if to.ID != "n2" || w.other == "" {
		return errors.New("connection refused")
	}
	w.requests = append(w.requests, path+"?"+query.Encode())
	return json.Unmarshal([]byte(w.other), into)
}

// as sends a request of a user with this role.
func (w *world) as(role access.Role, method, path, body string) *httptest.ResponseRecorder {
	r := httptest.NewRequest(method, "http://localhost"+prefix+path, strings.NewReader(body))
	r = r.WithContext(access.WithUser(r.Context(), access.User{Name: "alice", Role: role, Address: "10.0.0.7", Via: access.ViaBearer}))
	answer := httptest.NewRecorder()
	w.mux.ServeHTTP(answer, r)
	return answer
}

// get sends a GET request as an admin and decodes the answer.
func (w *world) get(path string, into any) {
	w.t.Helper()
	answer := w.as(access.Admin, http.MethodGet, path, "")
	if answer.Code != http.StatusOK || answer.Header().Get("Cache-Control") != "no-store" {
		w.t.Fatalf("%s: got %d %s", path, answer.Code, answer.Body)
	}
	if err := json.Unmarshal(answer.Body.Bytes(), into); err != nil {
		w.t.Fatal(err)
	}
}

// past returns the last ended grant of a key. It must run in a synctest bubble, because it waits
// until the history has received the event.
func (w *world) past(key string) apitypes.PastGrant {
	w.t.Helper()
	time.Sleep(time.Second)
	synctest.Wait()
	var f apitypes.KeyDetails
	if w.get("/key?key="+key, &f); len(f.Grants) == 0 {
		w.t.Fatalf("no grant of %s has ended", key)
	}
	return f.Grants[0]
}

// act sends an action as an admin. It returns the status and the error code.
func (w *world) act(name, body string) (status int, code string) {
	w.t.Helper()
	answer := w.as(access.Admin, http.MethodPost, "/actions/"+name, body)
	var problem struct {
		Error struct{ Code, Message, Hint string }
	}
	if err := json.Unmarshal(answer.Body.Bytes(), &problem); err != nil && answer.Code != http.StatusOK {
		w.t.Fatalf("%s: got %d %q", name, answer.Code, answer.Body)
	}
	if answer.Code != http.StatusOK && (problem.Error.Message == "" || problem.Error.Hint == "") {
		w.t.Errorf("%s: the error has no message or no hint: %s", name, answer.Body)
	}
	return answer.Code, problem.Error.Code
}

// sink records the answers to a session.
type sink struct {
	mu      sync.Mutex
	answers []service.Answer
}

func (s *sink) Deliver(a service.Answer) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.answers = append(s.answers, a)
}
func (s *sink) Flush()                        {}
func (s *sink) Leader(string)                 {}
func (s *sink) End(service.EndReason, string) {}
func (s *sink) list() (list []service.Answer) {
	s.mu.Lock()
	defer s.mu.Unlock()
	return append(list, s.answers...)
}

// session opens a session and returns it with its answers.
func (w *world) session() (*service.Session, *sink) {
	to := &sink{}
	c := w.service.Open(to, lock.Holder{Name: "web", Addr: "10.0.0.9:4711"})
	w.t.Cleanup(func() { w.service.Leave(c) })
	return c, to
}

func (w *world) acquire(c *service.Session, key string, wait time.Duration) {
	w.service.Acquire(c, service.Acquire{Key: key, Owner: 7, Wait: wait, Lease: time.Minute})
}

// fakeNode records the calls that change something.
type fakeNode struct {
	ready error
	state node.State
	err   error
	calls []string
}

func (n *fakeNode) State() node.State             { return n.state }
func (n *fakeNode) Draining() bool                { return false }
func (n *fakeNode) Cuts() []replica.Cut           { return nil }
func (n *fakeNode) Strangers() []replica.Stranger { return nil }
func (n *fakeNode) Drain(context.Context)         { n.calls = append(n.calls, "drain") }
func (n *fakeNode) Members() []replica.MemberState {
	return []replica.MemberState{
		{Member: replica.Member{ID: "n1", Raft: "a:1", Client: "a:2", Admin: "a:3"}, Voter: true, Leader: true, Health: replica.Healthy, Applied: 7},
		{Member: replica.Member{ID: "n2", Raft: "b:1", Client: "b:2"}, Health: replica.Behind, Lag: 3},
	}
}
func (n *fakeNode) AddMember(_ context.Context, p replica.Member) error {
	return n.call("add " + p.ID + " " + p.Raft)
}
func (n *fakeNode) PromoteMember(_ context.Context, id string) error { return n.call("promote " + id) }
func (n *fakeNode) RemoveMember(_ context.Context, id string) error  { return n.call("remove " + id) }
func (n *fakeNode) TransferLeadership(_ context.Context, id string) error {
	return n.call("transfer " + id)
}
func (n *fakeNode) SaveSnapshot(_ context.Context, w io.Writer) error {
	if n.err == nil {
		io.WriteString(w, "the snapshot")
	}
	return n.call("snapshot")
}
func (n *fakeNode) RestoreSnapshot(_ context.Context, r io.Reader, waive bool) error {
	data, err := io.ReadAll(r)
	return errors.Join(err, n.call(fmt.Sprintf("restore %s, waive %t", data, waive)))
}
func (n *fakeNode) call(what string) error {
	n.calls = append(n.calls, what)
	return n.err
}

// fakeConnections has one open and one closed connection.
type fakeConnections struct{ closed []uint64 }

func (c *fakeConnections) OpenConnections() []server.Connection {
	return []server.Connection{{ID: 12, Address: "10.0.0.9:4711", Client: "web", Subject: "CN=web", TLS: true, Open: true, Since: time.Now(), Received: 10, Sent: 20}}
}
func (c *fakeConnections) ClosedConnections() []server.ClosedConnection {
	return []server.ClosedConnection{{Connection: server.Connection{ID: 3, Address: "10.0.0.1:1", Since: time.Now()}, Reason: server.ClosedReset, At: time.Now()}}
}
func (c *fakeConnections) Stats() server.Stats  { return server.Stats{Connections: 1, Limit: 1024} }
func (c *fakeConnections) ConnectionLimit() int { return 1024 }
func (c *fakeConnections) CloseConnection(id uint64) bool {
	c.closed = append(c.closed, id)
	return id == 12
}

// fakeTraces has one trace.
type fakeTraces struct{}

func (fakeTraces) Recent() []Trace {
	began := time.Now().Add(-time.Minute)
	return []Trace{{
		ID: "00ff", Key: "k", Outcome: "granted", Owner: "7", KeptFor: "slow", Began: began, Took: 1500 * time.Microsecond,
		Spans: []Span{
			{ID: "01", Name: "acquire", Began: began, Took: 1500 * time.Microsecond, Attributes: map[string]string{"ticketing.key": "k"}},
			{ID: "02", Parent: "01", Name: "queue", Began: began.Add(250 * time.Microsecond), Took: time.Millisecond, Attributes: map[string]string{}, Links: []SpanLink{{Trace: "aa", Span: "bb"}}},
		},
	}}
}

func (t fakeTraces) Slowest(outcome string) []Trace {
	if outcome == "granted" {
		return t.Recent()
	}
	return nil
}

var errDisk = errors.New("no space left on the disk")
