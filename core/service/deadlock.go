package service

import (
	"cmp"
	"maps"
	"slices"
	"time"

	"github.com/ticketing-io/ticketing/core/lock"
)

// MaxDeadlocks is how many cycles Deadlocks returns.
const MaxDeadlocks = 16

// Deadlock is a cycle of exclusive locks: each step waits for the key that the next one holds. The first
// has the newest grant, so releasing that one loses the least work.
type Deadlock []Step

// Step is a task that holds one key and waits for another.
type Step struct {
	Holder   lock.Holder // of Holds. The waiter can be another process, as with a nested run.
	Holds    string
	Token    uint64 // of Holds
	WaitsFor string
	Waited   time.Duration

	Stoppable bool // the holder of Holds acts on a stop
}

// edge is a step, and the grant that it waits for.
type edge struct {
	Step
	to      uint64
	blocker lock.Holder
	canStop bool // the blocker is stoppable
}

// Deadlocks finds cycles among the waiters that have named the grants that they hold. It reads all waiters.
func (s *Service) Deadlocks() (found []Deadlock) {
	edges := s.waitEdges()
	const finished = -1
	depth := make(map[uint64]int) // the position in path plus 1
	var path []edge
	var visit func(token uint64)
	visit = func(token uint64) {
		depth[token] = len(path) + 1
		for _, e := range edges[token] {
			path = append(path, e)
			if d := depth[e.to]; d == 0 {
				visit(e.to)
			} else if d != finished && len(found) < MaxDeadlocks {
				found = append(found, deadlockOf(path[d-1:]))
			}
			path = path[:len(path)-1]
		}
		depth[token] = finished
	}
	for _, token := range slices.Sorted(maps.Keys(edges)) {
		if depth[token] == 0 {
			visit(token)
		}
	}
	return found
}

// waitEdges returns what the holder of each token waits for. A token that isn't current is in no cycle,
// because nobody waits for it.
func (s *Service) waitEdges() map[uint64][]edge {
	s.lock(nil)
	defer s.mu.Unlock()
	edges, seen := make(map[uint64][]edge), make(map[[2]uint64]bool)
	for w := range s.usage.arrivals.all() {
		if w.holding() == "" || w.state != parked {
			continue
		}
		g, held := s.table.current(w.key, s.clock.now)
		if !held || g.Cooling || g.Slots > 1 {
			continue
		}
		for _, token := range w.holding().List() {
			if pair := [2]uint64{token, g.Token}; !seen[pair] {
				seen[pair] = true
				step := Step{Token: token, WaitsFor: g.Key, Waited: s.clock.now - w.waitStart}
				edges[token] = append(edges[token], edge{step, g.Token, g.Holder, g.Stoppable})
			}
		}
	}
	return edges
}

func deadlockOf(cycle []edge) Deadlock {
	newest := slices.Index(cycle, slices.MaxFunc(cycle, func(a, b edge) int { return cmp.Compare(a.Token, b.Token) }))
	d, previous := make(Deadlock, len(cycle)), cycle[len(cycle)-1]
	for i, e := range cycle {
		d[i] = e.Step
		d[i].Holds, d[i].Holder, d[i].Stoppable = previous.WaitsFor, previous.blocker, previous.canStop
		previous = e
	}
	return slices.Concat(d[newest:], d[:newest])
}
