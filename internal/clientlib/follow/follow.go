// Package follow decides which cluster the Go library should use when the servers at its addresses change, for example after a
// restore or a rebuild. Using two clusters at once could give a lock two holders. The package implements rules 2 to 6 of "Which
// cluster a client follows" in docs/internals/CLIENT.md, and does no I/O.
package follow

import (
	"errors"
	"fmt"
	"slices"
	"time"
)

// Delay is how long only another identity must serve before a client follows it. It is the longest lease, so that no
// grant of the followed identity is left then.
const Delay = 250 * time.Second

// ConflictTime is how long a client that follows an identity waits for a conflict to end before its calls fail. A node
// that freezes during a restore seems to serve the replaced identity until the client notices its silence, which takes
// the Go library about 11 s.
const ConflictTime = 20 * time.Second

// The errors of the client library match these marks, so that the commands can choose their advice.
var (
	// ErrMixedList marks addresses that lead to servers with different locks.
	ErrMixedList = errors.New("the addresses lead to servers that don't share their locks")
	// ErrWaiting marks a server that the client doesn't follow yet.
	ErrWaiting = errors.New("the server is not the one that this client has used")
)

// Identity is one life of a cluster. The zero value stands for a server without an identity.
type Identity struct{ Origin, Life, Generation uint64 }

// IsNone reports whether id is the zero value.
func (id Identity) IsNone() bool { return id == Identity{} }

// String returns the form of the header Ticketing-Identity, or "none".
func (id Identity) String() string {
	if id.IsNone() {
		return "none"
	}
	return fmt.Sprintf("%016x-%016x-%d", id.Origin, id.Life, id.Generation)
}

// supersedes reports whether id is a later life of other's origin.
func (id Identity) supersedes(other Identity) bool {
	return id.Origin == other.Origin && id.Generation > other.Generation
}

// MovedFrom reports whether id is a later life of other that only moves to new addresses have led to. A move keeps the
// lower 32 bits of the life, while a restore or recovery draws all of them anew.
func (id Identity) MovedFrom(other Identity) bool {
	return id.supersedes(other) && uint32(id.Life) == uint32(other.Life)
}

// Sighting is a node by which an identity serves.
type Sighting struct {
	Identity Identity
	Addr     string
	Listed   bool // the address is configured; otherwise, a node has named it as its leader

	Age   time.Duration // of its origin, as announced; 0 if the node announces none
	AgeAt time.Duration // when that announcement arrived
}

// Block is why no acquire or observation may be sent.
type Block uint8

const (
	// Clear means that they go to the target.
	Clear Block = iota
	// Asking means that some addresses may still answer.
	Asking
	// Conflict means that two clusters serve.
	Conflict
	// Waiting means that another identity than the followed one serves, and the wait for it is not over.
	Waiting
)

// News is a change that the client logs.
type News uint8

const (
	// NoNews means that nothing needs a log line.
	NoNews News = iota
	// Restored means that the client now follows a later life of its origin, after a restore, a recovery or a move.
	Restored
	// Sighted means that the wait for another identity has begun.
	Sighted
	// Switched means that the client follows that identity now.
	Switched
)

// Decision says where requests go.
type Decision struct {
	Target    Identity // takes renewals and releases, and all else if Block is Clear
	HasTarget bool     // otherwise, nothing may be sent
	Block     Block
	Best      Sighting      // what serves by rule 3; zero if nothing does
	Rival     Sighting      // Conflict: the other cluster
	Lasting   bool          // Conflict: calls fail at once, instead of waiting for its end
	Until     time.Duration // Waiting: when the wait ends if nothing else serves; Conflict: when it becomes Lasting
	Mixed     bool          // the nodes announce different identities
}

// State is what a client remembers. The zero value follows no identity.
type State struct {
	followed    Identity
	absent      bool // it didn't serve at the last decision
	absentSince time.Duration

	inConflict    bool
	conflictSince time.Duration

	waiting   bool          // for candidate
	candidate Identity      // may be none
	alone     bool          // nothing else served at its last sighting
	since     time.Duration // when it began to serve alone
}

// Followed returns the identity that the client follows.
func (s *State) Followed() Identity { return s.followed }

// Decide takes all that serves at now, a monotonic time. complete is false while some addresses may still answer.
// addrs is the number of configured addresses. Call it at each change, and at Decision.Until.
func (s *State) Decide(seen []Sighting, addrs int, complete bool, now time.Duration) (Decision, News) {
	seen = s.withoutStrays(seen)
	latest := latestLives(seen)
	news := s.followRestore(latest)
	s.notePresence(seen, now)

	var d Decision
	if len(latest) > 0 {
		d.Best = latest[0]
	}
	d.Mixed = slices.ContainsFunc(seen, func(o Sighting) bool { return o.Identity != d.Best.Identity })

	if complete {
		s.noteConflict(len(latest) > 1, now)
	}

	switch {
	case !complete:
		d.Block = Asking
	case len(latest) == 0:
		// Nothing serves, so there is nothing to object to.
	case len(latest) > 1:
		s.waiting = false
		d.Block, d.Rival, d.Until = Conflict, latest[1], s.conflictSince+ConflictTime
		d.Lasting = s.followed.IsNone() || now >= d.Until
	case s.followed.IsNone() || s.followed == d.Best.Identity:
		s.follow(d.Best.Identity)
	default:
		news = s.await(d.Best.Identity, seen, addrs, !d.Mixed, now)
		if s.waiting {
			d.Block, d.Until = Waiting, s.endOfWait(seen, addrs)
		}
	}

	d.Target, d.HasTarget = s.followed, d.Block == Clear || !s.followed.IsNone()
	if d.Block == Conflict || d.Block == Waiting {
		d.Target = s.targetOfHolders(seen)
	}
	return d, news
}

// withoutStrays drops the unlisted nodes of an origin that is neither followed nor behind a listed address. Otherwise,
// a leader that a wrong address has named would block the client after that address was corrected.
func (s *State) withoutStrays(seen []Sighting) []Sighting {
	anyListed := slices.ContainsFunc(seen, func(o Sighting) bool { return o.Listed })
	return slices.DeleteFunc(slices.Clone(seen), func(node Sighting) bool {
		origin := node.Identity.Origin
		listed := slices.ContainsFunc(seen, func(o Sighting) bool { return o.Listed && o.Identity.Origin == origin })
		return anyListed && !listed && origin != s.followed.Origin
	})
}

// latestLives returns one sighting of each identity that rule 3 doesn't skip. More than one is a conflict.
func latestLives(seen []Sighting) (latest []Sighting) {
	for _, node := range seen {
		id := node.Identity
		skipped := slices.ContainsFunc(seen, func(o Sighting) bool {
			return o.Identity.supersedes(id) || id.IsNone() && !o.Identity.IsNone()
		})
		if !skipped && !has(latest, id) {
			node.Age, node.AgeAt = 0, 0 // so that a repeated announcement gives an equal Decision
			latest = append(latest, node)
		}
	}
	return latest
}

// followRestore follows a later life of the followed origin, unless two of them have the same generation.
func (s *State) followRestore(latest []Sighting) News {
	later := slices.DeleteFunc(slices.Clone(latest), func(o Sighting) bool { return !o.Identity.supersedes(s.followed) })
	if len(later) != 1 {
		return NoNews
	}
	s.follow(later[0].Identity)
	return Restored
}

// follow changes to an identity that serves.
func (s *State) follow(id Identity) { *s = State{followed: id} }

// notePresence records since when the followed identity doesn't serve. A sighting lasts until the next decision.
func (s *State) notePresence(seen []Sighting, now time.Duration) {
	if !s.absent {
		s.absentSince = now
	}
	s.absent = !has(seen, s.followed)
}

// noteConflict records since when two clusters have served without a break.
func (s *State) noteConflict(inConflict bool, now time.Duration) {
	if !s.inConflict {
		s.conflictSince = now
	}
	s.inConflict = inConflict
}

// await counts the time for which only id has served, and follows id at the end of the wait.
func (s *State) await(id Identity, seen []Sighting, addrs int, alone bool, now time.Duration) News {
	isNew := !s.waiting || s.candidate != id
	if isNew || !s.alone || !alone {
		s.since = now
	}
	s.waiting, s.candidate, s.alone = true, id, alone

	switch {
	case now >= s.endOfWait(seen, addrs):
		s.follow(id)
		return Switched
	case isNew:
		return Sighted
	}
	return NoNews
}

// endOfWait returns when the candidate is followed if nothing changes.
//
// Another origin is followed sooner if both its age and the absence of the followed identity have reached Delay. The
// absence alone proves nothing, because other clients may have renewed their locks while this one was cut off.
// Neither does the age alone, because an address can lead to an old cluster by mistake.
// Most addresses must lead there, or one wrong address would win whenever the others are slow or electing.
func (s *State) endOfWait(seen []Sighting, addrs int) time.Duration {
	began := s.since
	isOtherOrigin := !s.candidate.IsNone() && s.candidate.Origin != s.followed.Origin
	hasMajority := 2*countListed(seen) > addrs
	for _, node := range seen {
		ageCounts := isOtherOrigin && s.alone && hasMajority && node.Age > 0
		if ageCounts {
			began = min(began, max(node.AgeAt-node.Age, s.absentSince))
		}
	}
	return began + Delay
}

// countListed returns how many configured addresses serve. One address can have several sightings.
func countListed(seen []Sighting) int {
	addrs := map[string]bool{}
	for _, node := range seen {
		if node.Listed {
			addrs[node.Addr] = true
		}
	}
	return len(addrs)
}

// targetOfHolders returns where renewals and releases go. Another origin tells a holder that its lock is lost.
// Another life of the followed origin could renew it.
func (s *State) targetOfHolders(seen []Sighting) Identity {
	other := slices.IndexFunc(seen, func(o Sighting) bool { return o.Identity.Origin != s.followed.Origin })
	if other < 0 || s.followed.IsNone() || has(seen, s.followed) {
		return s.followed
	}
	return seen[other].Identity
}

func has(seen []Sighting, id Identity) bool {
	return slices.ContainsFunc(seen, func(o Sighting) bool { return o.Identity == id })
}
