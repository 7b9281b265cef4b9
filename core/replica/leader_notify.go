package replica

import "sync"

// news wakes the goroutines that wait for a change, so that they need not poll. The zero value is ready for use.
type news struct {
	mu      sync.Mutex
	waiting chan struct{} // nil while nobody waits
}

// next returns a channel that the next announce closes.
func (n *news) next() <-chan struct{} {
	n.mu.Lock()
	defer n.mu.Unlock()
	if n.waiting == nil {
		n.waiting = make(chan struct{})
	}
	return n.waiting
}

// announce reports a change that is already visible.
func (n *news) announce() {
	n.mu.Lock()
	defer n.mu.Unlock()
	if n.waiting != nil {
		close(n.waiting)
		n.waiting = nil
	}
}

// LeaderChanged returns a channel that is closed when Status may name another leader, or the same one in another
// term. Call it before Status, or a change between the two calls is missed.
func (r *Replica) LeaderChanged() <-chan struct{} { return r.leaderNews.next() }
