//go:build e2e

package replica

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/raft"

	"github.com/ticketing-io/ticketing/core/lock"
	"github.com/ticketing-io/ticketing/core/service"
	"github.com/ticketing-io/ticketing/internal/base/markerfile"
)

const (
	// shortLease is the length of all leases, and of the grace period. It outlasts a brief run and the next election.
	shortLease = 12 * time.Second
	// lateStart is how much later than the others node b starts.
	lateStart = 3 * time.Second
	briefRun  = 5 * time.Second
	// longestRun allows for a wait for absent nodes, and then a grace period.
	longestRun = 3 * shortLease
)

// plannedRun says what happens between the start of the hosts and their end. The zero value waits for a grant, and then crashes.
type plannedRun struct {
	restores bool // an admin restores the backup
	isBrief  bool // it ends within a grace period
	isClean  bool // the servers stop instead of crashing
}

func (p plannedRun) String() string {
	text := "crash"
	if p.isClean {
		text = "stop"
	}
	if p.isBrief {
		text += " early"
	}
	if p.restores {
		text = "restore, " + text
	}
	return text
}

// leaseHolder is a client that relies on its lock until a time.
type leaseHolder struct {
	key   string
	token uint64
	until time.Time
}

// liveWorld is a world whose hosts run.
type liveWorld struct {
	*world
	mesh
	t       *testing.T
	dir     string
	plan    plannedRun
	guards  sync.Map // by node ID
	running map[*host]*meshNode
}

func (w *world) run(t *testing.T, dir string, plan plannedRun) (got outcome) {
	synctest.Test(t, func(t *testing.T) {
		time.Sleep(time.Until(w.now) + time.Second)
		l := liveWorld{world: w, t: t, dir: dir, plan: plan, running: map[*host]*meshNode{}}
		l.transports = map[string]*raft.InmemTransport{}
		for i := range w.hosts {
			l.writeDisks(&w.hosts[i])
			w.hosts[i].liveCopy = disks{}
		}
		got = refused
		if l.planRecovery() {
			got = l.serve()
		}
		w.now = time.Now().Round(0)
		l.stop("a", "b", "c")
	})
	return got
}

// serve starts the hosts, and acts as their clients until one gets a new lock.
func (l *liveWorld) serve() outcome {
	length := longestRun
	if l.plan.isBrief {
		length = briefRun
	}
	l.start("a", "c")
	mustRestore := l.plan.restores
	for elapsed := time.Second; elapsed <= length; elapsed += time.Second {
		time.Sleep(time.Second)
		l.handleExits()
		if elapsed == lateStart {
			l.start("b")
		}
		if mustRestore && elapsed > lateStart {
			mustRestore = false
			if !l.restore() {
				return refused
			}
		}
		if l.grantsAHeldKey() {
			return twoHolders
		}
		if elapsed > lateStart {
			if got := l.grantNewKeys(); got != noGrant {
				return got
			}
		}
	}
	return noGrant
}

func (l *liveWorld) options(h *host) Options {
	o := Options{Single: len(l.hosts) == 1, NodeID: h.id, Timers: DefaultTimers(), Ask: l.ask, segmentSize: 32 << 10}
	o.Timers.Grace = shortLease
	o.DataDir = filepath.Join(l.dir, h.id)
	o.Marker = markerfile.File{Path: o.DataDir + ".has-served", Server: h.settings}
	o.HasServed = func() bool {
		data, _ := o.Marker.Read()
		return len(data) > 0
	}
	o.EarlierLife = func() string {
		if o.HasServed() {
			return "it has served"
		}
		return ""
	}
	if os.Getenv("SEQUENCE") != "" {
		o.Logger = slog.New(slog.NewTextHandler(l.t.Output(), nil)).With("node", h.id)
	}
	o.Self = h.member()
	for _, other := range l.hosts {
		o.Members = append(o.Members, other.member())
	}
	return o
}

// member has a loopback address, with which a first start is quicker. Nothing listens there.
func (h *host) member() Member {
	return Member{ID: h.id, Raft: fmt.Sprint("127.0.0.1:", h.id[0]), Client: h.id + ":2"}
}

func (l *liveWorld) start(ids ...string) {
	for i := range l.hosts {
		h := &l.hosts[i]
		if h.isRetired || !slices.Contains(ids, h.id) {
			continue
		}
		n, o := new(meshNode), l.options(h)
		o.Fatal = func(err error) { n.fatal.Store(&err) }
		if !o.Single {
			o.Transport = func(g Guard) (Transport, error) {
				l.guards.Store(h.id, g)
				return screenedTransport{l.join(o.Self.Raft), n.Replica, &l.guards}, nil
			}
		}
		var err error
		n.Replica, err = New(o)
		noError(l.t, err)
		n.service = service.New(n.Replica, service.Config{Limits: service.DefaultLimits(), Clustered: true})
		n.up.Store(true)
		l.mu.Lock()
		l.nodes = append(l.nodes, n)
		l.mu.Unlock()
		l.running[h] = n
		n.Start(n.service)
	}
}

// stop ends some hosts at the same moment. For a crash, it keeps their disks from before that moment.
func (l *liveWorld) stop(ids ...string) {
	synctest.Wait()
	var wg sync.WaitGroup
	for h, n := range l.running {
		if !slices.Contains(ids, h.id) {
			continue
		}
		delete(l.running, h)
		l.guards.Delete(h.id)
		h.mayBeOlder = h.mayBeOlder && !n.Status().Ready
		h.hasCrashed = !l.plan.isClean
		h.disks = l.readDisks(h)
		h.wasReinstalled = h.wasReinstalled && len(h.marker) == 0
		wg.Go(func() {
			n.end(l.t)
			if l.plan.isClean {
				h.disks = l.readDisks(h)
			}
		})
	}
	wg.Wait()
}

// handleExits leaves a node down that has exited. It salvages a single server, as its message advises.
func (l *liveWorld) handleExits() {
	for h, n := range l.running {
		reason := n.fatal.Load()
		if reason == nil {
			continue
		}
		l.hasLostLog = l.hasLostLog || errors.Is(*reason, ErrDamaged) || errors.Is(*reason, ErrEmptied)
		l.stop(h.id)
		if n.opts.Single {
			_, err := Salvage(l.options(h), false)
			noError(l.t, err)
			l.start(h.id)
			return
		}
	}
}

// planRecovery runs "ticketing recover" where a step has asked for it, and reports whether all accepted it.
func (l *liveWorld) planRecovery() bool {
	var peers []map[string]string
	for _, h := range l.hosts {
		if h.recovers {
			peers = append(peers, map[string]string{"id": h.id, "address": h.member().Raft})
		}
	}
	if peers == nil {
		return true
	}
	file := filepath.Join(l.dir, "peers.json")
	text, err := json.Marshal(peers)
	noError(l.t, err)
	noError(l.t, os.WriteFile(file, text, 0o600))
	for i := range l.hosts {
		h := &l.hosts[i]
		h.isRetired, h.recovers = !h.recovers, false
		if h.isRetired {
			continue
		}
		if _, err := Recover(l.options(h), file, false); err != nil {
			return false
		}
	}
	return true
}

// restore sends the backup to an empty node, which starts the cluster, and then to the leader.
func (l *liveWorld) restore() (isDone bool) {
	for range 2 {
		for _, n := range l.running {
			if n.RestoreSnapshot(l.t.Context(), bytes.NewReader(l.backup), false) == nil {
				return true
			}
			time.Sleep(100 * time.Millisecond)
		}
	}
	return false
}

func (l *liveWorld) leaders() (list []*meshNode) {
	for _, n := range l.running {
		if n.serving.Load() {
			list = append(list, n)
		}
	}
	return list
}

// grantsAHeldKey lets rivals ask each leader for the held keys. Their holders renew them.
func (l *liveWorld) grantsAHeldKey() bool {
	for _, n := range l.leaders() {
		for i, h := range l.holders {
			if time.Until(h.until) <= 0 {
				continue
			}
			if n.command(lock.KindGrant, h.key, 0).Status == lock.Granted {
				return true
			}
			sent := time.Now().Round(0)
			if n.command(lock.KindRenew, h.key, h.token).Status == lock.Renewed {
				l.holders[i].until = sent.Add(shortLease)
			}
		}
	}
	return false
}

// grantNewKeys acquires a lock with all nodes, and another one without c, if the others can do without it.
func (l *liveWorld) grantNewKeys() outcome {
	leaders := l.leaders()
	if len(leaders) == 0 {
		return noGrant
	}
	if leaders[0].Status().GracePeriod > 0 {
		l.hasPaused = true
		return noGrant
	}
	time.Sleep(time.Second) // until the followers have caught up
	synctest.Wait()
	for h := range l.running {
		h.liveCopy = l.readDisks(h)
	}
	got := l.grantNewKey(leaders[0])
	if len(l.leaders()) > 1 && l.grantsAHeldKey() {
		return twoHolders
	}
	if got == granted && l.backup == nil {
		var backup bytes.Buffer
		noError(l.t, leaders[0].SaveSnapshot(l.t.Context(), &backup))
		l.backup = backup.Bytes()
	}
	if got != granted || len(l.running) < 3 {
		return got
	}

	l.stop("c")
	for range lateStart / time.Second {
		if leaders = l.leaders(); len(leaders) > 0 {
			if l.grantNewKey(leaders[0]) == lowerToken {
				return lowerToken
			}
			break
		}
		time.Sleep(time.Second)
	}
	return granted
}

func (l *liveWorld) grantNewKey(leader *meshNode) outcome {
	sent := time.Now().Round(0)
	key := fmt.Sprint("key-", len(l.holders), "-", sent.Unix())
	got := leader.command(lock.KindGrant, key, 0)
	switch {
	case got.Status != lock.Granted:
		return noGrant
	case got.Token <= l.highest:
		return lowerToken
	}
	l.highest = got.Token
	leader.Read(func(m *lock.Machine) { l.skipped = m.Skipped() })
	l.holders = append(l.holders, leaseHolder{key, got.Token, sent.Add(shortLease)})
	return granted
}

// command returns a zero result if the command fails.
func (n *meshNode) command(kind lock.Kind, key string, token uint64) lock.Result {
	answer := make(chan lock.Result, 1)
	c := lock.Command{Kind: kind, Key: key, Token: token, Owner: 1, Lease: shortLease}
	n.service.ProposeCommand(c, func(r lock.Result, _ error) { answer <- r })
	return <-answer
}

func (l *liveWorld) writeDisks(h *host) {
	dir := filepath.Join(l.dir, h.id)
	noError(l.t, os.RemoveAll(dir))
	noError(l.t, os.MkdirAll(dir, 0o700))
	noError(l.t, os.WriteFile(dir+".has-served", h.marker, 0o600))
	for name, content := range h.data {
		path := filepath.Join(dir, name)
		noError(l.t, os.MkdirAll(filepath.Dir(path), 0o700))
		noError(l.t, os.WriteFile(path, content, 0o600))
	}
}

func (l *liveWorld) readDisks(h *host) disks {
	d := disks{volume{}, contentOf(l.t, l.dir, h.id+".has-served")}
	dir := os.DirFS(filepath.Join(l.dir, h.id))
	noError(l.t, fs.WalkDir(dir, ".", func(name string, e fs.DirEntry, err error) error {
		if err == nil && !e.IsDir() {
			d.data[name], err = fs.ReadFile(dir, name)
		}
		return err
	}))
	return d
}

// screenedTransport makes the checks that the receiver's transport makes in production.
type screenedTransport struct {
	meshTransport
	sender *Replica
	guards *sync.Map
}

func (t screenedTransport) send(to raft.ServerID, request any, deliver func() error) error {
	guard, isUp := t.guards.Load(string(to))
	if !isUp {
		return errStopped
	}
	rpc := raft.RPC{Command: request}
	if err := Screen(guard.(Guard), rpc, t.sender.Introduction()); err != nil {
		return err
	}
	_, appends := request.(*raft.AppendEntriesRequest)
	if !appends && !MayVote(guard.(Guard), rpc) {
		return errWithheld
	}
	return deliver()
}

func (t screenedTransport) AppendEntriesPipeline(raft.ServerID, raft.ServerAddress) (raft.AppendPipeline, error) {
	return nil, raft.ErrPipelineReplicationNotSupported
}

func (t screenedTransport) AppendEntries(id raft.ServerID, a raft.ServerAddress, args *raft.AppendEntriesRequest, resp *raft.AppendEntriesResponse) error {
	return t.send(id, args, func() error { return t.meshTransport.AppendEntries(id, a, args, resp) })
}

func (t screenedTransport) RequestVote(id raft.ServerID, a raft.ServerAddress, args *raft.RequestVoteRequest, resp *raft.RequestVoteResponse) error {
	return t.send(id, args, func() error { return t.meshTransport.RequestVote(id, a, args, resp) })
}

func (t screenedTransport) RequestPreVote(id raft.ServerID, a raft.ServerAddress, args *raft.RequestPreVoteRequest, resp *raft.RequestPreVoteResponse) error {
	return t.send(id, args, func() error { return t.meshTransport.RequestPreVote(id, a, args, resp) })
}
