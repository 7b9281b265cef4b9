package replica

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"sync"
	"sync/atomic"
	"time"

	"github.com/ticketing-io/ticketing/core/lock"
	"github.com/ticketing-io/ticketing/core/replica/internal/raftfix"
	"github.com/ticketing-io/ticketing/core/replica/internal/store"
)

// Replica is one node's copy of the replicated lock table. It proposes the entries of a
// Service, and applies what the cluster has committed.
type Replica struct {
	opts       Options
	log        *slog.Logger
	service    Service
	proposing  proposing
	serving    atomic.Bool
	fsm        atomic.Pointer[fsm] // of the current or the last raft instance; nil before the first
	lock       *os.File            // locks the data directory; nil with Options.Stores
	hints      hints
	moving     moving
	slowDisk   slowDisk
	tokenClock tokenClock
	process    uint64 // see Status.Process
	age        originAge
	alive      liveness

	leasesEnded atomic.Bool // no lease of an earlier life is live; see firststart_earlierlife.go
	restoring   atomic.Bool // a valid backup waits for the first start; see firststart_founding.go

	markerWriting atomic.Pointer[markerWrite]
	markerStored  atomic.Bool // this process has written the marker
	markerFailed  atomic.Bool // the last write of the marker has failed

	replacesNewerData atomic.Bool // the data predated the marker at the start, and has stored no entry since

	followsIdleStop atomic.Bool // this start needn't wait because of its marker; see marker_address.go
	stoppedIdle     atomic.Bool // the node has stopped cleanly, and no client can have a lock

	greeted atomic.Bool // another node has connected, as it does after its start; see reachMayHaveChanged

	place     store.Place // see disk_displaced.go
	displaced atomic.Bool // at the last check
	covered   atomic.Bool // at that check, the path had the data of a server

	survivor atomic.Pointer[Survivor] // set while a recovery waits for other nodes

	// progress rises with each step that brings a node closer to its leader's state: an entry that this node
	// has stored, read or applied, and a part of a snapshot that it has sent or stored. See watch.
	progress atomic.Uint64

	leaderNews    news          // see LeaderChanged
	leaderChanges atomic.Uint64 // see Stats
	saved         atomic.Int64  // see Stats.SavedAt

	changing  chan struct{} // semaphore: one membership change at a time
	noteWrite diskMutex     // held while the note is written

	mu        sync.Mutex
	instance  *raftInstance // nil while raft is not running
	outage    error         // why instance is nil
	waiting   error         // what the first start of the cluster waits for
	note      note
	storage   Storage
	founding  Founding
	marker    marker
	replaced  string               // see Status.Replaced
	peers     map[string]peerState // by ID
	strangers map[string]meeting   // by ID

	stop   chan struct{}
	done   chan struct{}
	once   sync.Once
	ctx    context.Context // for Options.Ask
	cancel context.CancelFunc
}

// New locks the data directory and returns a replica that does nothing until Start.
// Its errors include ErrInUse, ErrNotData, ErrDamaged and ErrRemoved.
func New(o Options) (*Replica, error) {
	if o.Single {
		o.asSingle()
	}
	r := &Replica{
		opts: o, log: o.Logger, peers: make(map[string]peerState), strangers: make(map[string]meeting),
		process:    drawID(),
		tokenClock: tokenClock{started: time.Now()},
		proposing:  proposing{kick: make(chan struct{}, 1)},
		changing:   make(chan struct{}, 1),
		stop:       make(chan struct{}), done: make(chan struct{}),
	}
	if r.log == nil {
		r.log = slog.New(slog.DiscardHandler)
	}
	if r.opts.Level == 0 {
		r.opts.Level = lock.Level
	}
	r.ctx, r.cancel = context.WithCancel(context.Background())
	if r.opts.Stores == nil {
		if err := r.openDataDir(); err != nil {
			return nil, err
		}
	}
	n, err := r.opts.loadNote()
	if err != nil {
		return nil, errors.Join(err, r.unlock())
	}
	n.list = listID(r.opts.Members)
	r.note, r.storage, r.founding = n, HasState, n.Founding
	r.loadMarker()
	r.followLastServer()
	r.age.setOrigin(n.lineage().Origin)
	if o.Single { // mark the directory: checkUnused rejects one that has files but no note
		if err := r.updateNote(func(*note) {}); err != nil {
			return nil, errors.Join(err, r.unlock())
		}
	}
	if o.Link != nil {
		o.Link.SetScreen(linkScreen{r})
	}
	return r, nil
}

// openDataDir creates the data directory if necessary, and locks it.
func (r *Replica) openDataDir() error {
	dir := r.opts.DataDir
	if r.opts.Single && !r.followsDisplacement() { // a displaced server has left its audit log or its socket
		if err := checkUnused(dir); err != nil {
			return err
		}
	}
	if err := os.MkdirAll(dir, 0o700); err != nil {
		return fmt.Errorf("create the data directory: %w", err)
	}
	file, err := lockDir(dir)
	if err != nil {
		return err
	}
	if err := r.hints.load(dir); err != nil {
		return errors.Join(err, file.Close())
	}
	r.lock = file
	if r.opts.Notes == nil {
		r.opts.Notes = placedNotes{noteInDir{filepath.Join(dir, noteFile)}, &r.place}
	}
	if r.opts.Alive == nil {
		r.opts.Alive = placedNotes{aliveIn(dir), &r.place}
	}
	return nil
}

func (r *Replica) unlock() error {
	if r.lock == nil {
		return nil
	}
	return errors.Join(r.place.Close(), r.lock.Close())
}

// Start joins the cluster. From then on, the replica calls s.
func (r *Replica) Start(s Service) {
	r.service = s
	ended := make(chan struct{})
	go func() {
		defer close(ended)
		r.run()
	}()
	go func() {
		defer close(r.done)
		r.watchPlace(ended)
	}()
}

const (
	// reopenPause is the time between two attempts to open the stores after a failure.
	reopenPause = time.Second
	// outageReminder is the number of failed attempts after which the error is logged again.
	outageReminder = 60
)

// run starts a new instance whenever one has failed, until Close or a fatal error.
func (r *Replica) run() {
	for tries := 0; ; tries++ {
		start := time.Now()
		previous := r.fsm.Load()
		err := r.blameDisplacement(r.runInstance())
		r.setOutage(err)
		switch {
		case errors.Is(err, errStopped):
			return
		case errors.Is(err, errDiverged): // the process stays, for status and metrics
			r.log.Error("node is out of service for good: remove it from the cluster, then add it with a new ID and an empty data directory", "error", err)
			return
		case errors.Is(err, errSuperseded):
			r.log.Error("node is out of service for good, and keeps its data: stop it, and use the restored or recovered cluster", "error", err)
			r.callSuccessor()
			return
		case errors.Is(err, ErrEmptied):
			r.announceEmptied()
			r.fatal(err)
			return
		case errors.Is(err, ErrDamaged), errors.Is(err, ErrRemoved), errors.Is(err, ErrLogGone), errors.Is(err, ErrTooNew), errors.Is(err, lock.ErrCorrupt), errors.Is(err, errHung), errors.Is(err, raftfix.ErrInconsistent):
			r.fatal(err)
			return
		}
		raftStarted := r.fsm.Load() != previous
		hadRecovered := raftStarted && time.Since(start) >= reopenPause
		if hadRecovered {
			tries = 0 // this is a new failure
		}
		if errors.Is(err, raftfix.ErrRestart) {
			r.log.Warn("node is briefly out of service", "reason", err)
			tries = -1 // the next failure is a new one
		} else if tries%outageReminder == 0 {
			r.log.Error("disk failed; node is out of service until the disk recovers", "error", err)
		}
		if errors.Is(err, store.ErrDisplaced) {
			r.askLastPeers()
		}
		select {
		case <-time.After(reopenPause):
		case <-r.stop:
			return
		}
	}
}

func (r *Replica) setOutage(err error) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.instance, r.outage = nil, err
}

func (r *Replica) fatal(err error) {
	if r.opts.Fatal != nil {
		r.opts.Fatal(err)
	}
}

// current returns the running raft instance, or why there is none.
func (r *Replica) current() (*raftInstance, error) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.instance != nil {
		return r.instance, nil
	}
	if r.outage != nil {
		return nil, r.outage
	}
	return nil, errNotStarted
}

var errNotStarted = errors.New("this node has not joined the cluster yet")

// Opened reports whether the data directory is open: the node takes part in its cluster, waits for
// the other members, or was superseded.
func (r *Replica) Opened() bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.instance != nil || r.waiting != nil || errors.Is(r.outage, errSuperseded)
}

// Close stops the replica. It returns ctx's error if ctx ends first. To transfer the
// leadership, call HandOver before.
func (r *Replica) Close(ctx context.Context) error {
	r.once.Do(func() { close(r.stop); r.cancel() })
	if r.service != nil {
		select {
		case <-r.done:
		case <-ctx.Done():
			return fmt.Errorf("stop the replica: %w", ctx.Err())
		}
	}
	return r.unlock()
}
