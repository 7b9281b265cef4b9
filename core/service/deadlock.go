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

// Deadlock is a cycle of locks: each step waits for the key that the next one holds. The first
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

// edge is a wait for a grant.
type edge struct {
	to        uint64 // the node of that grant's holder
	blocker   Step   // that grant, without its holder's wait
	waited    time.Duration
	isCertain bool // the waiter has named the grant that it holds, and the blocker is exclusive
}

// Deadlocks finds cycles of exclusive locks among the waiters that have named the grants that they hold. It reads all
// waiters.
func (s *Service) Deadlocks() (found []Deadlock) {
	for _, cycle := range cyclesOf(s.waitEdges()) {
		found = append(found, deadlockOf(cycle))
	}
	return found
}

// cyclesOf returns at most MaxDeadlocks cycles of a graph.
func cyclesOf(edges map[uint64][]edge) (found [][]edge) {
	const finished = -1
	depth := make(map[uint64]int) // the position in path plus 1
	var path []edge
	var visit func(node uint64)
	visit = func(node uint64) {
		depth[node] = len(path) + 1
		for _, e := range edges[node] {
			path = append(path, e)
			if d := depth[e.to]; d == 0 {
				visit(e.to)
			} else if d != finished && len(found) < MaxDeadlocks {
				found = append(found, slices.Clone(path[d-1:]))
			}
			path = path[:len(path)-1]
		}
		depth[node] = finished
	}
	for _, node := range slices.Sorted(maps.Keys(edges)) {
		if depth[node] == 0 {
			visit(node)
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
				blocker := Step{Holder: g.Holder, Holds: g.Key, Token: g.Token, Stoppable: g.Stoppable}
				edges[token] = append(edges[token], edge{g.Token, blocker, s.clock.now - w.waitStart, true})
			}
		}
	}
	return edges
}

func deadlockOf(cycle []edge) Deadlock {
	d, previous := make(Deadlock, len(cycle)), cycle[len(cycle)-1]
	for i, e := range cycle {
		d[i] = previous.blocker
		d[i].WaitsFor, d[i].Waited = e.blocker.Holds, e.waited
		previous = e
	}
	newest := slices.Index(d, slices.MaxFunc(d, func(a, b Step) int { return cmp.Compare(a.Token, b.Token) }))
	return slices.Concat(d[newest:], d[:newest])
}
