package replica

import (
	"fmt"
	"slices"
	"time"
)

// A node's data can be older than its marker (marker.go). For example, a mount was missing, an admin restored a backup
// into the empty directory, and after a reboot the mount is back. That data lacks the grants of the restored cluster.
// The same holds if a copy of the data has served in between, or if the data is an outdated copy itself.
//
// Such a node counts as torn (disk_torntail.go), so it doesn't vote. It still follows a leader of its own life, and then it is intact
// again. That is why a stale marker can't keep a node out of a healthy cluster.
//
// Invariant: the node helps to elect a leader only when all voters have the older data, because any other voter may still
// be serving the later life. That leader starts a grace period, raises the tokens, and begins a life after the marker's.

// undoneTime is how long a node reports that a restore was undone.
const undoneTime = 24 * time.Hour

// Undone says that a cluster has gone back to older data than its nodes had served.
type Undone struct {
	At time.Time `json:"at"`
	// Restore is true if the newer data continued the older data, as after a restore or a recovery. Otherwise it was
	// that of another cluster, as after a start on empty data directories.
	Restore bool `json:"restore,omitempty"`
	// Copy is true if the newer data had the same life, as after a rollback to a snapshot. Restore is then true as well.
	Copy bool `json:"copy,omitempty"`
}

// Recent reports whether u is still to be reported. u may be nil.
func (u *Undone) Recent() bool { return u != nil && time.Since(u.At) < undoneTime }

// rank orders the data directories that one node has used, and their copies. It rises with the generation at a
// restore, and with Rank whenever the node starts or stops.
func (n note) rank() uint64 { return max(n.lineage().Generation, n.Rank) }

// predates reports whether the node has served later data than that of this note.
func (n note) predates(m marker) bool { return n.HadState && n.rank() < m.Rank }

func (n note) hasLifeOf(m marker) bool { return m.Life != 0 && m.Life == n.lineage().Life }

// outrank records that this data is later than that of the marker. rank is a result of nextRank.
func (n *note) outrank(m marker, rank uint64) {
	if n.predates(m) {
		n.Rank = rank
	}
}

// noteUndone records that the node is about to serve data that predates its marker, if it does.
func (n *note) noteUndone(m marker) {
	if n.predates(m) && !n.Undone.Recent() {
		n.Undone = &Undone{At: time.Now().UTC(), Restore: m.Origin == n.lineage().Origin, Copy: n.hasLifeOf(m)}
	}
}

// nextRank returns a rank above that of all data that this node has used. It follows the clock, because the marker may
// not know all those ranks, for example on a machine that was installed again.
func (r *Replica) nextRank() uint64 {
	if r.opts.Marker == nil {
		return 0
	}
	return max(r.currentMarker().Rank+1, r.clockGeneration())
}

// outrankCopies gives this data a new rank, so that all copies that exist now predate the marker. It writes the note
// first, because data that is ahead of its marker after a crash is still in order. A failure is only logged, because the
// log may still work on a full disk.
func (r *Replica) outrankCopies() {
	own, old := r.currentNote(), r.currentMarker()
	isCurrent := own.HadState && !own.predates(old)
	if r.opts.Marker == nil || !isCurrent {
		return
	}

	rank := max(r.nextRank(), own.rank()+1)
	if err := r.updateNote(func(n *note) { n.Rank = rank }); err != nil {
		r.log.Warn("cannot write to the data directory, so this server may not notice if an older copy replaces it", "error", err)
		return
	}
	hasServed := own.Lineage != nil || old.Format != 0
	if !hasServed { // any marker would say that it has, so updateMarker stores the rank later
		return
	}
	next := marker{Origin: own.lineage().Origin, Life: own.lineage().Life, Rank: rank, Skipped: old.Skipped}
	if next.Life == old.Life {
		next.Members = old.Members
	}
	r.writeMarker(next)
}

// outdateNewerData raises the marker before older data stores its first entry. The newer data lacks that entry, so from
// then on both predate the marker, until one of them has caught up.
func (r *Replica) outdateNewerData() {
	r.replacesNewerData.Store(false)
	r.outrankCopies() // if this data has learned of a later life, its rank may now equal that of the newer data

	r.noteWrite.Lock() // or the marker could overtake a note that mendTail is writing
	defer r.noteWrite.Unlock()
	m := r.currentMarker()
	if r.currentNote().predates(m) {
		m.Rank = r.nextRank()
		r.writeMarker(m)
	}
}

// undoneRank returns the rank of the data that this node would undo by serving its data, or 0. The caller holds r.mu.
func (r *Replica) undoneRank() uint64 {
	if !r.note.predates(r.marker) {
		return 0
	}
	return r.marker.Rank
}

// doubtOlderData records a torn tail if the node's data predates its marker.
func (r *Replica) doubtOlderData() error {
	own := r.currentNote()
	if !own.predates(r.currentMarker()) {
		return nil
	}
	r.replacesNewerData.Store(true)
	if !own.whole() || r.followsDisplacement() { // the data needs a grace period anyway
		r.followsIdleStop.Store(false)
	}
	if r.followsIdleStop.Load() {
		r.log.Warn("the last server at this address had other data, so its job records are missing: check the data directory",
			"dir", r.opts.DataDir)
	} else {
		r.log.Warn("this node has served newer data than its data directory has now, for example after a restore or from a copy: check its mount. "+
			"This is harmless if the data was copied here after a trial start that no client used. "+
			"The older data is served only if all voters have it, and after a grace period", "dir", r.opts.DataDir)
	}
	return r.updateNote(func(n *note) { n.Tail, n.LongTail, n.Lossless = TailTorn, true, false })
}

// laterMember returns a member that joined this node's cluster in the marker's life, or nil. It can't return to the
// older data, because it never had it.
//
// A marker of another origin is not used for this. It could be left over from a cluster that was deliberately replaced
// under a version that kept no marker, and the node would then wait forever for members that no longer exist.
func (ri *raftInstance) laterMember() *Member {
	m, own := ri.r.currentMarker(), ri.r.currentNote()
	if !own.predates(m) || m.Origin != own.lineage().Origin {
		return nil
	}
	servers := ri.servers()
	i := slices.IndexFunc(m.Members, func(later Member) bool { return !hasServer(servers, later.ID) })
	if i < 0 {
		return nil
	}
	return &m.Members[i]
}

// firstAbsentNode returns the ID of a node that may still serve the life in this node's marker, or "".
// answers are those of all other members.
func (ri *raftInstance) firstAbsentNode(answers []answer) string {
	if !ri.r.currentNote().predates(ri.r.currentMarker()) {
		return ""
	}
	if later := ri.laterMember(); later != nil {
		return later.ID
	}
	for _, a := range answers {
		hasReturned := a.err == nil && len(a.status.Voters) > 0 // a node of another life is refused
		if ri.votes(a.member.ID) && !hasReturned {
			return a.member.ID
		}
	}
	return ""
}

// yieldToLaterMember stops a leader whose cluster has grown in the marker's life. Only a sole voter gets this far,
// because it elects itself without asking firstAbsentNode.
func (ri *raftInstance) yieldToLaterMember() error {
	later := ri.laterMember()
	if later == nil {
		return nil
	}
	// The marker's rank can exceed the other members' generation. They would stop too if this node reported it as a generation.
	theirs := ri.r.Identity()
	if life := ri.r.currentMarker().Life; life != theirs.Life {
		theirs.Life = life
		theirs.Generation++
	}
	return ri.yieldTo(&Successor{*later, theirs})
}

// olderDataReason returns the Status.Reason of a node with older data that waits for another node.
func olderDataReason(awaited string) string {
	return fmt.Sprintf("no leader; this node's data is older than what it served before, for example from before a restore, "+
		"and node %s has not returned to that data. Check the mounts of all nodes", awaited)
}
