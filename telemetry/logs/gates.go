package logs

import (
	"log/slog"
	"sync"
)

// Gates logs when an admission limit starts or stops rejecting acquires. A gate that flaps is logged
// at most once per round, with its latest state.
type Gates struct {
	rounds
	log *slog.Logger

	mu    sync.Mutex
	gates map[string]*gate
}

// gate is the state of one admission limit.
type gate struct {
	closed  bool
	changes int // not logged yet
}

// NewGates starts a Gates. The caller must call Close.
func NewGates(log *slog.Logger) *Gates {
	g := &Gates{log: log, gates: make(map[string]*gate)}
	g.start(g.logChanges)
	return g
}

// Changed records that the named gate closed or opened. It does not block.
func (g *Gates) Changed(name string, closed bool) {
	g.mu.Lock()
	one := g.gates[name]
	if one == nil {
		one = &gate{}
		g.gates[name] = one
	}
	one.closed = closed
	one.changes++
	g.mu.Unlock()
	g.request()
}

// logChanges logs each gate that has changed since the last call.
func (g *Gates) logChanges() {
	g.mu.Lock()
	changed := make(map[string]gate)
	for name, one := range g.gates {
		if one.changes > 0 {
			changed[name] = *one
			one.changes = 0
		}
	}
	g.mu.Unlock()
	for name, one := range changed {
		if one.closed {
			g.log.Warn("admission limit reached: rejecting acquires", "resource", name, "changes", one.changes)
		} else {
			g.log.Info("below admission limit again: accepting acquires", "resource", name, "changes", one.changes)
		}
	}
}
