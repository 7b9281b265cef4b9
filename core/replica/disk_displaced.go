package replica

import (
	"errors"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"time"

	"github.com/ticketing-io/ticketing/core/replica/internal/store"
	"github.com/ticketing-io/ticketing/internal/base/durable"
	"github.com/ticketing-io/ticketing/internal/base/wakeup"
)

// A data directory is displaced if it is deleted, emptied, moved, replaced or mounted over while its node runs.
// The node then writes to open files that its next start won't find.
//
// Invariant: a displaced node that has run keeps its state in memory until it is stopped. It serves until it needs a file that isn't open,
// as for an election or the next segment. It neither exits nor opens what is at the path now, and adds no segment,
// snapshot or note there.
//
// Invariant: if the path is writable, the next start there knows that it may lack grants. Within placeCheck, the node
// leaves displacedFile and grantedFile. An empty node takes them for a sign of an earlier life, and any other for a torn tail.

const (
	// displacedFile is empty. It stays until a start has taken it into account.
	displacedFile = ".displaced"
	// placeCheck is how often a node looks for its data directory.
	placeCheck = time.Second

	signDisplaced = "it was deleted, emptied or replaced while the server ran"
)

// errReplacedBeforeStart ends the process of a node that is displaced before its raft has run. It has no state to lose, and
// its missing data has probably just been mounted. Only a new process reads all of that data, such as the applied settings.
var errReplacedBeforeStart = errors.New("the data directory was mounted or replaced while the server waited, so it must start again to use it")

// Displacement says that a node's data directory was deleted, emptied or replaced while the node ran.
// The zero value means that it is in place.
type Displacement struct {
	Dir string `json:"dir"`
	// Stranded means that the node is out of service or has no leader, but SaveSnapshot can still save its last state.
	Stranded bool `json:"stranded,omitempty"`
	// Covered means that the path now has other data of a server, as when a missing mount has come back.
	Covered bool `json:"covered,omitempty"`
}

// Displacement returns the result of the last check. It doesn't wait for the disk.
func (r *Replica) Displacement() Displacement {
	if !r.displaced.Load() {
		return Displacement{}
	}
	ri, outage := r.current()
	lacksLeader := errors.Is(outage, store.ErrDisplaced)
	if ri != nil {
		_, leader := ri.raft.LeaderWithID()
		lacksLeader = leader == ""
	}
	return Displacement{Dir: r.opts.DataDir, Stranded: lacksLeader, Covered: r.covered.Load()}
}

// watchPlace checks the data directory until ended is closed, and once more after that.
func (r *Replica) watchPlace(ended <-chan struct{}) {
	if r.opts.Stores != nil {
		<-ended
		return
	}
	ticker := wakeup.NewTicker(placeCheck)
	defer ticker.Stop()
	for {
		select {
		case <-ticker.C:
			r.checkPlace()
		case <-ended:
			r.checkPlace()
			return
		}
	}
}

func (r *Replica) checkPlace() {
	dir := r.opts.DataDir
	isDisplaced, wasDisplaced := r.place.Check() != nil, r.displaced.Load()
	if r.fsm.Load() == nil {
		if isDisplaced {
			r.fatal(errors.Join(errReplacedBeforeStart, r.carryGranted()))
		}
		return
	}
	var err error
	if isDisplaced {
		_, errNote := os.Stat(filepath.Join(dir, noteFile))
		r.covered.Store(errNote == nil)
		err = r.warnNextStart() // each time, because the deletion may not be over
	}
	r.displaced.Store(isDisplaced)
	if isDisplaced == wasDisplaced {
		return
	}

	if !isDisplaced {
		r.log.Warn("the data directory is back in its place", "dir", dir)
		return
	}
	r.log.Error(`the data directory was deleted, emptied or replaced: don't stop the server before "ticketing snapshot save FILE", and see "ticketing status"`, "dir", dir)
	if err != nil {
		r.log.Error("cannot make the next start wait for the held locks: restore a snapshot before clients reach it", "error", err)
	}
}

// warnNextStart leaves displacedFile and grantedFile at the path of the data directory.
func (r *Replica) warnNextStart() error {
	dir := r.opts.DataDir
	if err := os.MkdirAll(dir, 0o700); err != nil {
		return err
	}
	if !r.followsDisplacement() {
		if err := durable.WriteFile(filepath.Join(dir, displacedFile), nil); err != nil {
			return err
		}
	}
	return r.carryGranted()
}

// carryGranted raises grantedFile at the path of the data directory to the numbers that this node knows.
func (r *Replica) carryGranted() error {
	dir, skipped := r.opts.DataDir, r.hints.granted.value.Load()
	if skipped == nil {
		return nil
	}
	if err := os.MkdirAll(dir, 0o700); err != nil {
		return err
	}
	r.hints.granted.writing.Lock() // both use the same temporary file
	defer r.hints.granted.writing.Unlock()
	var found hints
	if err := found.load(dir); err != nil {
		return err
	}
	return found.granted.raiseBoth(*skipped, r.hints.granted.reached.Load())
}

// followsDisplacement reports whether the data directory has displacedFile.
func (r *Replica) followsDisplacement() bool {
	if r.opts.Stores != nil {
		return false
	}
	_, err := os.Stat(filepath.Join(r.opts.DataDir, displacedFile))
	return err == nil
}

// doubtReplacement records a torn tail if this node's state has replaced that of a running node, as an older copy does.
func (r *Replica) doubtReplacement() error {
	if !r.hadState() || !r.followsDisplacement() {
		return nil
	}
	r.log.Warn("this data directory has replaced that of a running server, so it may lack locks and records", "dir", r.opts.DataDir)
	return r.recordTorn(store.LastSegment)
}

// forgetDisplacement removes displacedFile. Call it when the wait of the first start is over, or the torn tail is recorded.
func (r *Replica) forgetDisplacement() error {
	if !r.followsDisplacement() {
		return nil
	}
	return os.Remove(filepath.Join(r.opts.DataDir, displacedFile))
}

// blameDisplacement returns why a raft instance has ended. Missing files of a displaced directory do not end the process.
func (r *Replica) blameDisplacement(err error) error {
	// A disk that hangs would also hang the check.
	for _, own := range []error{errStopped, errHung, errDiverged, errSuperseded, ErrRemoved, ErrTooNew} {
		if errors.Is(err, own) {
			return err
		}
	}
	if errors.Is(err, store.ErrDisplaced) || r.place.Check() != nil {
		return store.ErrDisplaced
	}
	return err
}

// askLastPeers updates what a node knows about the others while its raft doesn't run. The advice depends on them.
func (r *Replica) askLastPeers() []answer {
	r.mu.Lock()
	peers := slices.Collect(maps.Values(r.peers))
	r.mu.Unlock()

	var members []Member
	for _, p := range peers {
		if p.status.Self.ID != "" {
			members = append(members, p.status.Self)
		}
	}
	answers := r.askAll(members)
	for _, a := range answers {
		r.recordAnswer(a, 0)
	}
	return answers
}

// checkLastCopy returns an error if another node can save a newer state than this stranded one.
func (r *Replica) checkLastCopy() error {
	own := r.Status().State.Index
	for _, a := range r.askLastPeers() {
		st := a.status
		isAhead := st.Displacement.Stranded && st.State != nil && st.State.Index > own
		if a.err == nil && (st.Ready || isAhead) {
			return fmt.Errorf("%w: node %s has a newer state, so save the snapshot there", ErrNotLeader, a.member.ID)
		}
	}
	return nil
}

// placedNotes writes no note into a directory that has taken the place of the node's own.
type placedNotes struct {
	Notes
	place *store.Place
}

func (n placedNotes) Write(data []byte) error {
	if err := n.place.Check(); err != nil {
		return err
	}
	return n.Notes.Write(data)
}
