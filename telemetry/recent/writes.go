package recent

import "github.com/ticketing-io/ticketing/internal/base/units"

// Writes describes a node's writes to its Raft log.
type Writes struct {
	Timing
	IsSlow bool // by the rule that reports a slow disk
}

// Writes adds up a node's writes since a time. It returns nil if the node's measurements of that time are unknown.
func (all Slots) Writes(node string, from units.Millis) *Writes {
	own := all.of(node)
	current := own.Since(from)
	if len(current) == 0 {
		return nil
	}
	w := &Writes{IsSlow: len(own.slowWrites().Since(from)) > 0}
	for _, s := range current {
		w.add(s.Syncs)
	}
	return w
}
