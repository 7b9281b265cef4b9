package service

import (
	"cmp"
	"slices"
	"time"

	"github.com/ticketing-io/ticketing/core/lock"
)

// maxGrantsRead is how many holders of a key a WaitGraph has, the oldest first.
const maxGrantsRead = 64

// WaitGraph says which processes wait for which holds. It has no standbys.
//
// Only some clients name the locks that a waiting task holds. For the others, the server knows just the process, so a
// process that both holds and waits may be doing the two in different tasks.
type WaitGraph struct {
	Keys []*Awaited // the one with the longest wait first

	byProcess map[string][]*wait
	byToken   map[uint64][]*wait // by the grants that the waiter has named
}

// Awaited is a key with waiters.
type Awaited struct {
	Key
	First  Waiter // the one that has waited longest
	Grants []Key  // at most maxGrantsRead
}

// wait is a waiter in a WaitGraph.
type wait struct {
	key     *Awaited
	client  lock.Holder
	waited  time.Duration
	holding []uint64
}

// WaitGraph returns the waits that have lasted for some time, at most maxWaitersRead. It locks like Views.
func (s *Service) WaitGraph(atLeast time.Duration) *WaitGraph {
	keys, waits := s.waitsOfAge(atLeast)
	names := make([]string, len(keys))
	for i, k := range keys {
		names[i] = k.Key.Key
	}
	next := 0
	s.Views(names, func(view Key) {
		k := keys[next]
		next++
		k.Key = view
		if view.Holders > 1 {
			k.Grants, _ = s.Holders(view.Key, 0, maxGrantsRead)
		} else if view.Held {
			k.Grants = []Key{view}
		}
	})
	return newWaitGraph(keys, waits)
}

// waitsOfAge returns keys that have only their name and their first waiter.
func (s *Service) waitsOfAge(atLeast time.Duration) (keys []*Awaited, waits []wait) {
	s.lock(nil)
	defer s.mu.Unlock()
	byQueue := map[*queue]*Awaited{}
	for w := range s.usage.arrivals.all() {
		waited := s.clock.now - w.waitStart
		if waited < atLeast || len(waits) == maxWaitersRead {
			break
		}
		if w.state != parked || w.profiled.StandsBy() {
			continue
		}
		k := byQueue[w.queue]
		if k == nil {
			k = &Awaited{Key: Key{Key: w.key}, First: s.viewWaiter(w, w.queue.positionOf(w))}
			byQueue[w.queue] = k
			keys = append(keys, k)
		}
		waits = append(waits, wait{k, w.session.holder, waited, w.holding().List()})
	}
	return keys, waits
}

func newWaitGraph(keys []*Awaited, waits []wait) *WaitGraph {
	g := &WaitGraph{Keys: keys, byProcess: map[string][]*wait{}, byToken: map[uint64][]*wait{}}
	for i := range waits {
		w := &waits[i]
		process := processOf(w.client)
		g.byProcess[process] = append(g.byProcess[process], w)
		for _, token := range w.holding {
			g.byToken[token] = append(g.byToken[token], w)
		}
	}
	return g
}

// processOf identifies the process of a client as well as its name allows. One process can have many connections.
func processOf(h lock.Holder) string {
	hasProcessID := h.Name != "" && h.Program() != h.Name
	if hasProcessID {
		return h.Name
	}
	return h.Name + "\n" + lock.Holder{Addr: h.Addr}.Program()
}

// waitsOf returns the waits of a grant's holder, the longest first. Those are the waits that name the grant, or else
// all of its process.
func (g *WaitGraph) waitsOf(grant *Key) (waits []*wait, isNamed bool) {
	if grant.Reserved { // no process holds it
		return nil, false
	}
	if named := g.byToken[grant.Token]; named != nil {
		return named, true
	}
	return g.byProcess[processOf(grant.Holder)], false
}

// maxChain is how many holders EndOfChain follows.
const maxChain = 32

// EndOfChain returns the last hold in the chain of holders that wait for each other, starting with the holder of a
// grant. It reports false if that holder waits for nobody else. A chain that leads back ends before it repeats.
func (g *WaitGraph) EndOfChain(grant Key) (end Key, isFound bool) {
	end = grant
	chain := []string{processOf(grant.Holder)}
	isNew := func(k Key) bool { return !slices.Contains(chain, processOf(k.Holder)) }
	for len(chain) <= maxChain {
		waits, _ := g.waitsOf(&end)
		if len(waits) == 0 {
			break
		}
		grants := waits[0].key.Grants
		next := slices.IndexFunc(grants, isNew)
		if next < 0 {
			break
		}
		end = grants[next]
		chain = append(chain, processOf(end.Holder))
	}
	return end, len(chain) > 1
}

// Cycles returns at most MaxDeadlocks cycles in which each hold and each wait has lasted for some time. It leaves out
// those that Deadlocks finds.
func (g *WaitGraph) Cycles(atLeast time.Duration) (found []Deadlock) {
	isUncertain := func(e edge) bool { return !e.isCertain }
	for _, cycle := range cyclesOf(g.edges(atLeast)) {
		if slices.ContainsFunc(cycle, isUncertain) {
			found = append(found, deadlockOf(cycle))
		}
	}
	return found
}

// waitingHold is a grant whose holder waits, so it can be a part of a cycle.
type waitingHold struct {
	*Key
	process string
	waits   []*wait
	isNamed bool
	node    uint64 // a token, which all grants of a process share unless they are named
}

// edges returns one edge for each node that waits for another, however many keys they have in common.
func (g *WaitGraph) edges(atLeast time.Duration) map[uint64][]edge {
	var nodes []*waitingHold
	holds, nodeOf := map[*Awaited][]*waitingHold{}, map[string]uint64{}
	for _, k := range g.Keys {
		holds[k] = g.waitingHolds(k, atLeast)
		for _, h := range holds[k] {
			if !h.isNamed {
				h.node = cmp.Or(nodeOf[h.process], h.node)
				nodeOf[h.process] = h.node
			}
			if h.node == h.Token {
				nodes = append(nodes, h)
			}
		}
	}

	edges, seen := map[uint64][]edge{}, map[[2]uint64]bool{}
	for _, from := range nodes {
		for _, w := range from.waits {
			for _, to := range holds[w.key] {
				// The tasks of one process often wait for each other.
				isOwn := to.node == from.node || !from.isNamed && to.process == from.process
				pair := [2]uint64{from.node, to.node}
				if w.waited < atLeast || isOwn || seen[pair] {
					continue
				}
				seen[pair] = true
				blocker := Step{Holder: to.Holder, Holds: to.Key.Key, Token: to.Token, Stoppable: to.Stoppable}
				e := edge{to: to.node, blocker: blocker, waited: w.waited, isCertain: from.isNamed && to.Slots <= 1}
				edges[from.node] = append(edges[from.node], e)
			}
		}
	}
	return edges
}

// waitingHolds returns the grants of a key that have lasted for some time, and whose holders have waited for as long.
// A semaphore's waiter needs only one slot, so a semaphore has none unless that is true of all its grants.
func (g *WaitGraph) waitingHolds(k *Awaited, atLeast time.Duration) (list []*waitingHold) {
	for i := range k.Grants {
		grant := &k.Grants[i]
		waits, isNamed := g.waitsOf(grant)
		if grant.HeldFor >= atLeast && len(waits) > 0 && waits[0].waited >= atLeast {
			list = append(list, &waitingHold{grant, processOf(grant.Holder), waits, isNamed, grant.Token})
		}
	}
	isSemaphore := k.Slots > 1 && k.Slots != lock.Unlimited
	if isSemaphore && len(list) < k.Holders {
		return nil
	}
	return list
}
