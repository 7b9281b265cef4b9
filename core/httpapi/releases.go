package httpapi

import (
	"hash/maphash"
	"slices"
	"sync"
	"time"

	"github.com/ticketing-io/ticketing/core/lock"
	"github.com/ticketing-io/ticketing/core/wire"
)

// A proxy or a client repeats a release whose answer was lost. The repeat finds its token not current, and so does the
// release of a lock that an operator has taken away. The log doesn't say who ended a grant, so only the leader that
// carried out a release can tell the two apart. Any other says how far back it knows, and the caller compares that
// with the age of its first attempt. The lock table itself accepts a repeat during its cooldown, and one with a job's outcome.

const (
	// releasesKept is how many releases a leader remembers. Tokens are consecutive within a second, so a release is
	// forgotten after about as many further grants.
	releasesKept = 1 << 15
	// knownForGood is the known_ms of a grant whose end is in its job's record.
	knownForGood = wire.MaxLongWait
)

// releaseID identifies the copies of one release. Its name keeps it apart from another client's release of the token.
type releaseID struct {
	token uint64
	terms uint64 // a hash of releaseTerms
}

// releaseTerms are the same in all copies of a release. The output is not, because a client may repeat a release without it.
type releaseTerms struct {
	key, name     string
	cooldown      time.Duration
	outcome, exit uint64
}

var releaseSeed = maphash.MakeSeed()

// releaseIDOf returns the zero ID for other requests, and for a release without a name.
func releaseIDOf(r *request) releaseID {
	if r.op != wire.OpRelease || r.name == "" {
		return releaseID{}
	}
	terms := releaseTerms{r.key, r.name, r.Cooldown, r.Outcome, r.Exit}
	return releaseID{r.token, maphash.Comparable(releaseSeed, terms)}
}

// releases remembers the releases that this node has carried out. Each token has one slot, which it shares with others.
//
// If a release may have taken effect here, then either its slot has its ID, or it was sent before the slot's time.
type releases struct {
	start time.Time
	mu    sync.Mutex
	slots []releaseSlot // nil before the first release
}

type releaseSlot struct {
	released releaseID
	changed  time.Duration // since start; without a pointer, the garbage collector skips the slots
}

// slot is called with mu held.
func (rs *releases) slot(id releaseID) *releaseSlot {
	if rs.slots == nil {
		rs.slots = make([]releaseSlot, releasesKept)
	}
	return &rs.slots[id.token%releasesKept]
}

// note records that a release has taken effect, or without certain, that it may have. It ignores the zero ID.
func (rs *releases) note(id releaseID, certain bool) {
	if id == (releaseID{}) {
		return
	}
	rs.mu.Lock()
	defer rs.mu.Unlock()
	slot := rs.slot(id)
	slot.changed = time.Since(rs.start)
	if certain {
		slot.released = id
	}
}

func (rs *releases) recall(id releaseID) releaseSlot {
	rs.mu.Lock()
	defer rs.mu.Unlock()
	return *rs.slot(id)
}

// notCurrent returns the body for a request whose token is not current. That is a success for a release if a copy of
// it took effect. code is that of the service's answer.
func (s *Server) notCurrent(r *request, code string) any {
	p, id := tokenNotCurrent, r.release
	switch code {
	case wire.CodeLost:
		p = tokenLost
	case wire.CodeForced:
		p = tokenForced
	case wire.CodeGracePeriod:
		p = tokenVoided
	}
	if id == (releaseID{}) {
		return p
	}
	slot := s.releases.recall(id)
	if slot.released == id {
		return release{Released: true}
	}

	known := min(s.leadingFor(), time.Since(s.releases.start)-slot.changed)
	run := endedRun(s.Service.Job(r.key), r.token)
	releasedByAnother := slot.released.token == r.token
	if releasedByAnother || run.Ending == lock.Revoked || run.Ending == lock.Lost {
		known = knownForGood
	}
	p.Known = new((known - known/driftShare).Milliseconds())
	return p
}

// endedRun returns the zero Run if the record has none with this token. j may be nil.
func endedRun(j *lock.Job, token uint64) lock.Run {
	if j == nil {
		return lock.Run{}
	}
	i := slices.IndexFunc(j.Runs, func(run lock.Run) bool { return run.Token == token })
	if i < 0 {
		return lock.Run{}
	}
	return j.Runs[i]
}
