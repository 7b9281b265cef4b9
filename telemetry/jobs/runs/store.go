package runs

import (
	"cmp"
	"container/list"
	"encoding/json"
	"slices"
	"sync"
	"time"

	"github.com/ticketing-io/ticketing/core/lock"
	"github.com/ticketing-io/ticketing/internal/base/safedecode"
	"github.com/ticketing-io/ticketing/telemetry/jobs"
)

const (
	// keyRuns is how many runs of one key are kept: those of a job's record, and as many earlier ones. So one key can
	// use about 180 KB.
	keyRuns = 2 * lock.MaxRuns
	// runSize is the estimated memory of a run without its texts, in bytes. It includes an entry for its key.
	runSize = 448
	// partSize is about how many bytes of runs Changes returns.
	partSize = 150 << 10
	// freshTime is the age up to which a copied run is always stored, whatever it pushes out.
	freshTime = 5 * time.Minute
)

// The pools divide the memory, and each evicts only its own runs. So neither successful runs nor the errors of a program
// with many keys evict the output of jobs.
const (
	jobOutputs = iota
	otherOutputs
	withoutOutput
	poolCount
)

// eighths are the shares of the pools in the memory.
var eighths = [poolCount]int{jobOutputs: 4, otherOutputs: 1, withoutOutput: 3}

// pool is a part of the memory.
type pool struct {
	limit, used int
	pinned      int       // the part of used that is not in entries; see Store.Keep
	entries     list.List // of *entry, the oldest change first
}

// entry is a stored run.
type entry struct {
	Run
	stamp             int64
	addsLittle        bool // to the job's record
	inPool, inChanges *list.Element
}

func (r *Run) pool() int {
	switch {
	case len(r.Output) == 0:
		return withoutOutput
	case r.Job:
		return jobOutputs
	}
	return otherOutputs
}

func (r *Run) size() int {
	return runSize + len(r.Key) + len(r.Client) + len(r.Address) + len(r.Trace) + cap(r.Output)
}

// Store has the recent runs of a server, and is a statefile.Table. Its methods are safe for concurrent use. They hold its
// lock only briefly, because the service calls some of them under its own.
type Store struct {
	mu      sync.Mutex
	stamp   int64
	keys    map[string][]*entry // by token
	changes list.List           // of *entry, the oldest change first
	pools   [poolCount]pool
	linked  map[ID]bool // see Keep
}

// New returns a store that uses at most limit bytes.
func New(limit int) *Store {
	s := &Store{keys: map[string][]*entry{}}
	for i := range s.pools {
		s.pools[i].limit = limit / 8 * eighths[i]
	}
	return s
}

// Find returns the run with a token.
func (s *Store) Find(key string, token uint64) (r Run, found bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	at, found := s.position(key, token)
	if !found {
		return Run{}, false
	}
	return s.keys[key][at].Run, true
}

// Earlier returns the stored runs that have left a job's record, by token.
func (s *Store) Earlier(j *lock.Job) (found []lock.Run) {
	if jobs.RecordedSince(j) == 0 {
		return nil
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, e := range s.keys[j.Key] {
		endedInThisJob := e.Job && e.Ending != 0 && e.End >= j.Created.Milliseconds() // a forgotten job can have had the same key
		isRecorded := slices.ContainsFunc(j.Runs, func(r lock.Run) bool { return r.Token == e.Token })
		if endedInThisJob && !isRecorded {
			found = append(found, e.Record())
		}
	}
	return found
}

// InTrace returns up to most runs that belong to a trace, the last changed one first.
func (s *Store) InTrace(id string, most int) (found []Run) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for at := s.changes.Back(); at != nil && len(found) < most; at = at.Prev() {
		if e := at.Value.(*entry); e.Trace == id {
			found = append(found, e.Run)
		}
	}
	return found
}

func (s *Store) position(key string, token uint64) (at int, found bool) {
	return slices.BinarySearchFunc(s.keys[key], token, func(e *entry, token uint64) int { return cmp.Compare(e.Token, token) })
}

// add stores a run, or completes a known one.
func (s *Store) add(r *Run) {
	s.mu.Lock()
	defer s.mu.Unlock()
	e := &entry{Run: *r}
	at, found := s.position(r.Key, r.Token)
	if found {
		known := s.keys[r.Key][at]
		e.Run = known.Run
		changed := e.complete(r)
		if !changed {
			return
		}
		s.remove(known)
	}

	s.stamp = max(s.stamp+1, time.Now().UnixMicro())
	p := &s.pools[e.pool()]
	e.stamp, e.inPool, e.inChanges = s.stamp, p.entries.PushBack(e), s.changes.PushBack(e)
	followsLockedRun := at > 0 && !s.keys[e.Key][at-1].Watched
	e.addsLittle = e.Watched && e.wentWell() && e.Trace == "" && !followsLockedRun
	if e.addsLittle { // so that a fleet's successes evict nothing else
		p.entries.MoveToFront(e.inPool)
	}
	p.used += e.size()
	s.keys[e.Key] = slices.Insert(s.keys[e.Key], at, e)
	if s.linked[ID{e.Key, e.Token}] {
		p.pin(e)
	}

	if all := s.keys[e.Key]; len(all) > keyRuns {
		s.remove(leastUseful(all))
	}
	for p.used > p.limit {
		s.remove(p.entries.Front().Value.(*entry))
	}
}

func (s *Store) remove(e *entry) {
	p := &s.pools[e.pool()]
	p.unpin(e)
	p.entries.Remove(e.inPool)
	p.used -= e.size()
	s.changes.Remove(e.inChanges)

	at, _ := s.position(e.Key, e.Token)
	s.keys[e.Key] = slices.Delete(s.keys[e.Key], at, at+1)
	if len(s.keys[e.Key]) == 0 {
		delete(s.keys, e.Key)
	}
}

// Stamp implements statefile.Table.
func (s *Store) Stamp() int64 {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.stamp
}

// Changes implements statefile.Table.
func (s *Store) Changes(after int64) (rows any, next int64, more bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	var first *list.Element
	for at := s.changes.Back(); at != nil && at.Value.(*entry).stamp > after; at = at.Prev() {
		first = at
	}
	if first == nil {
		return nil, after, false
	}
	var changed []Run
	at := first
	for size := 0; at != nil && size < partSize; at = at.Next() {
		e := at.Value.(*entry)
		changed, next = append(changed, e.Run), e.stamp
		size += e.size()
	}
	return changed, next, at != nil
}

// Merge implements statefile.Table.
func (s *Store) Merge(rows json.RawMessage) error {
	var all []Run
	if err := safedecode.Records.JSON(rows, &all); err != nil {
		return err
	}
	for i := range all {
		if all[i].Ending > lock.Interrupted { // of a later version
			all[i].Ending = lock.Finished
		}
		if !s.isTooOld(&all[i]) {
			s.add(&all[i])
		}
	}
	return nil
}

// isTooOld reports whether a copied run would push out a newer one. That one would arrive next, and so on, until the copy
// had pushed out the newest runs too.
func (s *Store) isTooOld(r *Run) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	_, isKnown := s.position(r.Key, r.Token)
	p := &s.pools[r.pool()]
	pushesOut := !isKnown && p.used+r.size() > p.limit && p.entries.Len() > 0
	if !pushesOut || s.linked[ID{r.Key, r.Token}] {
		return false
	}
	victim := p.entries.Front().Value.(*entry)
	isFresh := time.Since(time.UnixMilli(max(r.Start, r.End))) < freshTime
	isVictimCheap := victim.addsLittle && !r.wentWell()
	return !isFresh && !isVictimCheap && r.Token < victim.Token
}
