package replica

import (
	"context"
	"errors"
	"io"
	"log/slog"
	"runtime"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/raft"

	"github.com/ticketing-io/ticketing/core/lock"
	"github.com/ticketing-io/ticketing/core/service"
)

// mesh is a cluster in memory and fake time, with raft's in-memory transport. Unlike
// core/coretest, it lets a test block a single write or status request.
type mesh struct {
	nodes []*meshNode // only the test's goroutine changes it, with mu

	mu         sync.Mutex
	transports map[string]*raft.InmemTransport // by address; nodes add theirs when they start
}

type meshNode struct {
	*Replica
	service      *service.Service
	disk         *blockingStore
	notes        *memoryNotes
	fatal        atomic.Pointer[error]
	up           atomic.Bool
	ignoreFollow atomic.Bool // drop calls of Service.Follow
}

// filteredService is the service of a node, with ignoreFollow.
type filteredService struct {
	*service.Service
	node *meshNode
}

func (t filteredService) Follow(leader string) {
	if !t.node.ignoreFollow.Load() {
		t.Service.Follow(leader)
	}
}

// blockingStore is a log in memory. Writes of entries of one type block until unblock.
type blockingStore struct {
	*raft.InmemStore
	blocks     atomic.Int32  // a raft.LogType, or -1
	blockFrom  atomic.Uint64 // if not 0, entries from this index on block too
	blocksTerm atomic.Bool   // so do writes of a term
	free       chan struct{}
	once       sync.Once
}

func (d *blockingStore) unblock() { d.once.Do(func() { close(d.free) }) }

func (d *blockingStore) StoreLogs(logs []*raft.Log) error {
	for _, l := range logs {
		if from := d.blockFrom.Load(); int32(l.Type) == d.blocks.Load() || from > 0 && l.Index >= from {
			<-d.free
		}
	}
	return d.InmemStore.StoreLogs(logs)
}

func (d *blockingStore) StoreLog(l *raft.Log) error { return d.StoreLogs([]*raft.Log{l}) }

func (d *blockingStore) SetUint64(key []byte, value uint64) error {
	if d.blocksTerm.Load() {
		<-d.free
	}
	return d.InmemStore.SetUint64(key, value)
}

// inMesh runs a test on a new cluster with the given number of nodes, when one serves.
// change may be nil, or modify the options of each node.
func inMesh(t *testing.T, nodes int, change func(*Options), do func(t *testing.T, m *mesh)) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) {
		m := &mesh{transports: make(map[string]*raft.InmemTransport)}
		var members []Member
		for i := range nodes {
			members = append(members, meshMember(string(rune('a'+i))))
		}
		for _, who := range members {
			m.start(t, who, members, change)
		}
		defer m.end(t)
		m.leader(t)
		time.Sleep(3 * time.Second) // until the leader has the status of all members
		do(t, m)
	})
}

// end unblocks and stops all nodes.
func (m *mesh) end(t *testing.T) {
	for _, n := range m.nodes {
		n.disk.unblock()
		n.end(t)
	}
}

func meshMember(id string) Member { return Member{ID: id, Raft: id + ":1", Client: id + ":2"} }

// start starts a node.
func (m *mesh) start(t *testing.T, who Member, members []Member, change func(*Options)) *meshNode {
	t.Helper()
	n := &meshNode{disk: &blockingStore{InmemStore: raft.NewInmemStore(), free: make(chan struct{})}, notes: &memoryNotes{}}
	n.disk.blocks.Store(-1)
	// A store with files, as in production: raft's in-memory store can return unfinished snapshots.
	snapshots, err := raft.NewFileSnapshotStore(t.TempDir(), 2, io.Discard)
	if err != nil {
		t.Fatal(err)
	}
	o := Options{
		NodeID: who.ID, Members: members, Self: who, Timers: DefaultTimers(), Notes: n.notes,
		Logger:    slog.New(slog.DiscardHandler),
		Transport: func(Guard) (Transport, error) { return m.join(who.Raft), nil },
		Stores: func() (*Stores, error) {
			return &Stores{Log: n.disk, Stable: n.disk, Snapshots: snapshots, Close: func() error { return nil }}, nil
		},
		Ask:   m.ask,
		Fatal: func(err error) { n.fatal.Store(&err) },
	}
	if change != nil {
		change(&o)
	}
	r, err := New(o)
	if err != nil {
		t.Fatal(err)
	}
	n.Replica = r
	n.service = service.New(r, service.Config{Limits: service.DefaultLimits(), Clustered: true})
	m.mu.Lock()
	m.nodes = append(m.nodes, n)
	m.mu.Unlock()
	n.up.Store(true)
	r.Start(filteredService{n.service, n})
	return n
}

// join returns a new transport for an address, and connects it with the others.
func (m *mesh) join(addr string) meshTransport {
	// A snapshot may take ten times this timeout, which must be less than raftShutdownTimeout.
	_, mine := raft.NewInmemTransportWithTimeout(raft.ServerAddress(addr), raftShutdownTimeout/20)
	m.mu.Lock()
	defer m.mu.Unlock()
	m.transports[addr] = mine
	for other, theirs := range m.transports {
		if other != addr {
			mine.Connect(raft.ServerAddress(other), theirs)
			theirs.Connect(raft.ServerAddress(addr), mine)
		}
	}
	return meshTransport{mine}
}

// isolate disconnects a node from all others.
func (m *mesh) isolate(n *meshNode) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.transports[n.opts.Self.Raft].DisconnectAll()
}

// ask returns the status of a running node.
func (m *mesh) ask(ctx context.Context, who Member) (Status, error) {
	m.mu.Lock()
	defer m.mu.Unlock()
	for _, n := range m.nodes {
		if n.opts.NodeID == who.ID && n.up.Load() {
			return n.Status(), nil
		}
	}
	return Status{}, errors.New("connection refused")
}

// end stops a node. It does nothing if the node was stopped before.
func (n *meshNode) end(t *testing.T) {
	t.Helper()
	if !n.up.CompareAndSwap(true, false) {
		return
	}
	ctx, cancel := context.WithTimeout(context.Background(), time.Minute)
	defer cancel()
	if err := n.Close(ctx); err != nil {
		t.Errorf("%s: %v", n.opts.NodeID, err)
	}
	n.service.Close()
}

// leader waits for a node that serves, other than the given one, and returns it.
func (m *mesh) leader(t *testing.T, but ...*meshNode) *meshNode {
	t.Helper()
	for range (bootTimeout + time.Minute) / time.Millisecond {
		for _, n := range m.nodes {
			if n.serving.Load() && n.up.Load() && (len(but) == 0 || but[0] != n) {
				return n
			}
		}
		time.Sleep(time.Millisecond)
	}
	for _, n := range m.nodes {
		t.Logf("%s: up %v, %+v", n.opts.NodeID, n.up.Load(), n.Status())
	}
	t.Fatal("no node serves")
	return nil
}

// others returns all nodes except one.
func (m *mesh) others(one *meshNode) (list []*meshNode) {
	for _, n := range m.nodes {
		if n != one {
			list = append(list, n)
		}
	}
	return list
}

// If a new leader's disk hangs at its first write, raft accepts no entries, but still sends
// heartbeats. Without a timeout, no other node would start an election.
func TestNewLeaderStepsDownIfItsFirstWriteHangs(t *testing.T) {
	inMesh(t, 3, nil, func(t *testing.T, m *mesh) {
		old := m.leader(t)
		next := m.others(old)[0]
		next.disk.blocks.Store(int32(raft.LogNoop))
		for range 10 { // a transfer may time out before the election
			if old.TransferLeadership(t.Context(), next.opts.NodeID) == nil {
				break
			}
		}
		time.Sleep(time.Second)
		if st := next.Status(); st.Role != Leader {
			t.Fatalf("the node was not elected: %+v", st)
		}
		m.leader(t, next)
	})
}

func TestLeaderStepsDownIfAMembershipChangeHangs(t *testing.T) {
	inMesh(t, 3, nil, func(t *testing.T, m *mesh) {
		old := m.leader(t)
		old.disk.blocks.Store(int32(raft.LogConfiguration))
		ctx, cancel := context.WithTimeout(t.Context(), time.Second)
		defer cancel()
		if err := old.AddMember(ctx, meshMember("x")); !errors.Is(err, ErrUnknown) {
			t.Errorf("AddMember: got %v, want %v", err, ErrUnknown)
		}
		for range 10 { // raft's timeouts are only noticed when there are entries to propose
			old.service.ProposeCommand(lock.Command{Kind: lock.KindLevel, Level: lock.Level}, func(lock.Result, error) {})
			time.Sleep(time.Second)
		}
		m.leader(t, old)
	})
}

func TestLeaderStepsDownIfARestoreHangs(t *testing.T) {
	inMesh(t, 3, nil, func(t *testing.T, m *mesh) {
		old := m.leader(t)
		var file strings.Builder
		if err := old.SaveSnapshot(t.Context(), &file); err != nil {
			t.Fatal(err)
		}
		old.disk.blocks.Store(int32(raft.LogCommand))
		done := make(chan error, 1)
		go func() { done <- old.RestoreSnapshot(context.Background(), strings.NewReader(file.String()), true) }()
		time.Sleep(outcomeTimeout + time.Second)
		m.leader(t, old)
		old.disk.unblock()
		if err := <-done; !errors.Is(err, ErrNotLeader) {
			t.Errorf("RestoreSnapshot: got %v, want %v", err, ErrNotLeader)
		}
	})
}

// The leader marks members as removed that raft's configuration lacks. It must not use the
// configuration from before its status requests, which take a while.
func TestMemberAddedDuringStatusRequestsIsNotRemoved(t *testing.T) {
	var asked atomic.Int32
	slow := func(o *Options) {
		ask := o.Ask
		o.Ask = func(ctx context.Context, m Member) (Status, error) {
			if m.ID != "x" {
				return ask(ctx, m)
			}
			asked.Add(1)
			<-ctx.Done() // like a machine that is off
			return Status{}, ctx.Err()
		}
	}
	inMesh(t, 1, slow, func(t *testing.T, m *mesh) {
		one := m.leader(t)
		if err := one.AddMember(t.Context(), meshMember("x")); err != nil {
			t.Fatal(err)
		}
		for before := asked.Load(); asked.Load() == before; {
			time.Sleep(time.Millisecond)
		}
		if err := one.AddMember(t.Context(), meshMember("y")); err != nil {
			t.Fatal(err)
		}
		time.Sleep(10 * time.Second)
		if one.IsRemoved("y") {
			t.Error("the new member was marked as removed")
		}
	})
}

func TestInvalidMemberAddressesAreRejected(t *testing.T) {
	for _, client := range []string{strings.Repeat("x", 1<<16), strings.Repeat("x", 192), "x:1\nLy:1"} {
		says := func(o *Options) {
			ask := o.Ask
			o.Ask = func(ctx context.Context, m Member) (Status, error) {
				if m.ID == "x" {
					return Status{Self: Member{ID: "x", Client: client}, Supports: lock.Level, Introduction: Introduction{Blank: true}}, nil
				}
				return ask(ctx, m)
			}
		}
		inMesh(t, 1, says, func(t *testing.T, m *mesh) {
			one := m.leader(t)
			if err := one.AddMember(t.Context(), meshMember("x")); err != nil {
				t.Fatal(err)
			}
			time.Sleep(5 * time.Second)
			if got := one.member("x").Client; got != "x:2" {
				t.Errorf("client address: got %.40q, want x:2", got)
			}
			who := meshMember("y")
			who.Client = client
			if err := one.AddMember(t.Context(), who); !isRefusal(err) {
				t.Errorf("AddMember with a client address of %d bytes: got %v, want a Refusal", len(client), err)
			}
		})
	}
}

// With an older version, it would vote for none of the current voters.
func TestMemberWithAnOldConfigurationIsNotPromoted(t *testing.T) {
	inMesh(t, 1, func(o *Options) {
		o.Ask = func(context.Context, Member) (Status, error) {
			return Status{Role: NonVoter, Supports: lock.Level, Applied: 1000, Voters: []string{"lost"}, Introduction: Introduction{Blank: true}}, nil
		}
	}, func(t *testing.T, m *mesh) {
		if err := m.leader(t).AddMember(t.Context(), meshMember("x")); err != nil {
			t.Fatal(err)
		}
		time.Sleep(3 * time.Second)
		wantRefusal(t, m.leader(t).PromoteMember(t.Context(), "x"), "has not caught up")
	})
}

func isRefusal(err error) bool {
	var r *Refusal
	return errors.As(err, &r)
}

// Each of the removals alone would leave a healthy majority, but all together would not.
func TestConcurrentRemovalsKeepAMajority(t *testing.T) {
	inMesh(t, 5, nil, func(t *testing.T, m *mesh) {
		one := m.leader(t)
		m.others(one)[3].end(t)
		time.Sleep(5 * time.Second)
		var wg sync.WaitGroup
		for _, n := range m.others(one)[:3] {
			wg.Go(func() {
				ctx, cancel := context.WithTimeout(t.Context(), 10*time.Second)
				defer cancel()
				if err := one.RemoveMember(ctx, n.opts.NodeID); err != nil && !isRefusal(err) {
					t.Error(err)
				}
			})
		}
		wg.Wait()
		time.Sleep(5 * time.Second)
		m.leader(t)
		if voters := len(one.Status().Voters); voters < 3 {
			t.Errorf("%d voters are left, including one that is down; want at least 3", voters)
		}
	})
}

// Raft must not stop by itself after a removal. Its stores could be closed while it still
// writes.
func TestRaftKeepsRunningOnARemovedLeader(t *testing.T) {
	inMesh(t, 3, nil, func(t *testing.T, m *mesh) {
		old := m.leader(t)
		time.Sleep(3 * time.Second)
		if err := old.RemoveMember(t.Context(), old.opts.NodeID); err != nil {
			t.Fatal(err)
		}
		next := m.leader(t, old)
		ri, err := old.current()
		if err != nil {
			t.Fatal(err)
		}
		if st := ri.raft.State(); st == raft.Shutdown {
			t.Errorf("raft state: got %v before the raft instance ended", st)
		}
		time.Sleep(2 * time.Second)
		if old.serving.Load() || !next.IsRemoved(old.opts.NodeID) {
			t.Errorf("removed leader: serving %t, known as removed %t", old.serving.Load(), next.IsRemoved(old.opts.NodeID))
		}
	})
}

// At its shutdown, raft forgets entries that are committed but not applied, and never
// answers their callers.
func TestCloseWithACommittedButUnappliedEntry(t *testing.T) {
	for range 8 { // raft forgets the entry only sometimes
		inMesh(t, 1, nil, func(t *testing.T, m *mesh) {
			node := m.leader(t)
			ri, err := node.current()
			if err != nil {
				t.Fatal(err)
			}
			pending := func(entries string) {
				for ri.raft.Stats()["fsm_pending"] != entries {
					runtime.Gosched()
				}
			}
			ended := make(chan struct{})
			node.ignoreFollow.Store(true)     // Follow would read the machine, which is locked
			ri.fsm.view(func(*lock.Machine) { // locks the machine, so that nothing is applied
				entry := lock.AppendEntry(nil, &lock.Entry{Commands: []lock.Command{{Kind: lock.KindLevel, Level: lock.Level}}})
				before := ri.raft.AppliedIndex()
				ri.raft.Apply(entry, 0)
				for ri.raft.AppliedIndex() == before {
					runtime.Gosched()
				}
				pending("0")
				ri.wg.Go(func() { _, _ = ri.apply(entry, func() {}) }) // like the loops
				pending("1")
				go func() { defer close(ended); node.end(t) }()
				for range 10_000 { // give raft time to shut down
					runtime.Gosched()
				}
			})
			<-ended
		})
	}
}

// The note lets the node detect later that its log was deleted.
func TestAddedNodeRecordsItsState(t *testing.T) {
	inMesh(t, 1, nil, func(t *testing.T, m *mesh) {
		joined := m.start(t, meshMember("d"), nil, nil)
		if err := m.leader(t).AddMember(t.Context(), meshMember("d")); err != nil {
			t.Fatal(err)
		}
		time.Sleep(5 * time.Second)
		if st := joined.Status(); st.Storage != HasState || !st.Ready {
			t.Errorf("status: got %+v", st)
		}
		if n, err := readNote(joined.notes); err != nil || !n.HadState {
			t.Errorf("note: got %+v, %v", n, err)
		}
	})
}

// The address is that of the member list, not the one on which the leader listens.
func TestStatusHasTheLeadersMemberAddress(t *testing.T) {
	inMesh(t, 1, nil, func(t *testing.T, m *mesh) {
		old := m.leader(t)
		m.start(t, meshMember("d"), nil, func(o *Options) {
			o.Transport = func(Guard) (Transport, error) { return &wrongLocalAddr{m.join("d:1")}, nil }
		})
		if err := old.AddMember(t.Context(), meshMember("d")); err != nil {
			t.Fatal(err)
		}
		time.Sleep(3 * time.Second)
		if err := old.PromoteMember(t.Context(), "d"); err != nil {
			t.Fatal(err)
		}
		if err := old.TransferLeadership(t.Context(), "d"); err != nil {
			t.Fatal(err)
		}
		m.leader(t, old)
		time.Sleep(time.Second)
		if got := old.Status().Leader.Raft; got != "d:1" {
			t.Errorf("raft address of the leader: got %s, want d:1", got)
		}
	})
}

// A vote request from another node may be in progress at that time.
func TestCloseAfterRaftFailedToStart(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		m := &mesh{transports: make(map[string]*raft.InmemTransport)}
		n := m.start(t, meshMember("a"), nil, func(o *Options) {
			stores, _ := o.Stores()
			noError(t, stores.Stable.SetUint64(raftTermKey, 1)) // to skip the first start
			o.Timers = Timers{}                                 // invalid, so raft doesn't start
			o.Transport = func(g Guard) (Transport, error) {
				return &closeWithVote{m.join("a:1"), g}, nil
			}
		})
		defer m.end(t)
		time.Sleep(3 * time.Second)
		if st := n.Status(); !strings.Contains(st.Reason, "start raft") {
			t.Errorf("status: got %+v", st)
		}
	})
}

// wrongLocalAddr is a transport that reports the address on which it listens.
type wrongLocalAddr struct{ meshTransport }

func (*wrongLocalAddr) LocalAddr() raft.ServerAddress { return "[::]:1" }

// closeWithVote is a transport whose Close waits for a vote request, like the real one's.
type closeWithVote struct {
	meshTransport
	guard Guard
}

func (a *closeWithVote) Close() error {
	if a.guard.MayVote() {
		return errors.New("MayVote: got true without a configuration")
	}
	return a.InmemTransport.Close()
}

// A leader whose disk hangs closes its transport. If that still sent heartbeats, no other
// node would start an election.
func TestClosedTransportSendsNothing(t *testing.T) {
	a, b := newTestTransport(t, "a"), newTestTransport(t, "b")
	beat := &raft.AppendEntriesRequest{RPCHeader: raft.RPCHeader{ID: []byte("a"), Addr: []byte("a:1")}, Term: 9}
	if err := a.AppendEntries("b", b.addr, beat, &raft.AppendEntriesResponse{}); err != nil {
		t.Fatal(err)
	}
	pipeline, err := a.AppendEntriesPipeline("b", b.addr)
	if err != nil {
		t.Fatal(err)
	}
	defer pipeline.Close()
	if err := a.transport.Close(); err != nil {
		t.Fatal(err)
	}
	before := b.guard.beats.Load()
	if err := a.AppendEntries("b", b.addr, beat, &raft.AppendEntriesResponse{}); err == nil {
		t.Error("a heartbeat was sent after Close")
	}
	if f, err := pipeline.AppendEntries(beat, &raft.AppendEntriesResponse{}); err == nil && f.Error() == nil {
		t.Error("a pipeline still works after Close")
	}
	if b.guard.beats.Load() != before {
		t.Error("the other node received a heartbeat after Close")
	}
	again := newTransport(a.link, string(a.addr), a.guard, a.identity, a.logger)
	if err := again.AppendEntries("b", b.addr, beat, &raft.AppendEntriesResponse{}); err != nil {
		t.Errorf("the transport of the next instance does not work: %v", err)
	}
	if err := again.Close(); err != nil {
		t.Error(err)
	}
}

// If the node continued, it would never catch up, and never say why.
func TestSnapshotOfANewerVersionStopsTheNode(t *testing.T) {
	var file strings.Builder
	if _, err := lock.New().Snapshot().WriteTo(&file); err != nil {
		t.Fatal(err)
	}
	for _, c := range []struct {
		name   string
		change string
		ends   bool
	}{
		{"newer", "ticketing snapshot\xff", true},
		{"damaged", "ticketing snapshOt\x01", false}, // raft uses an older snapshot, or the leader's
	} {
		var broken error
		f := newFSM(nil, func(err error) { broken = err }, func() {})
		text := c.change + file.String()[len(c.change):]
		if err := f.Restore(io.NopCloser(strings.NewReader(text))); err == nil {
			t.Errorf("%s: the snapshot was restored", c.name)
		}
		if errors.Is(broken, ErrTooNew) != c.ends {
			t.Errorf("%s: the node stopped with %v", c.name, broken)
		}
	}
}

func (m *mesh) transportOf(addr string) *raft.InmemTransport {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.transports[addr]
}
