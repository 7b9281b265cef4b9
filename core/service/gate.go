package service

// Gate is one of the three admission limits that reject early (docs/internals/PROTOCOL.md, section 4).
type Gate uint8

const (
	// GateAcquires limits acquires in flight. While it is closed, every acquire is rejected.
	GateAcquires Gate = iota
	// GateKeys limits active keys. While it is closed, acquires of inactive keys are rejected.
	GateKeys
	// GateWaiters limits waiters in total. While it is closed, acquires that would have to wait are
	// rejected.
	GateWaiters

	gateCount
)

// String returns the gate's name in metrics and logs.
func (g Gate) String() string {
	switch g {
	case GateAcquires:
		return "acquires"
	case GateKeys:
		return "keys"
	case GateWaiters:
		return "waiters"
	}
	return "unknown"
}

// A gate closes when its use reaches RejectPercent of its limit, and opens again below AcceptPercent
// (docs/internals/PROTOCOL.md, section 4). The gap prevents a change with every request.
const (
	RejectPercent = 90
	AcceptPercent = 75
)

type gate struct {
	limit  int
	use    int
	closed bool
}

// set updates the use and reports whether that closed or opened the gate.
func (g *gate) set(use int) (changed bool) {
	g.use = use
	changed = g.mustSwitch()
	if changed {
		g.closed = !g.closed
	}
	return changed
}

// mustSwitch reports whether the use has passed the threshold that closes or opens the gate.
func (g *gate) mustSwitch() bool {
	if g.closed {
		return 100*g.use < AcceptPercent*g.limit
	}
	return 100*g.use >= RejectPercent*g.limit
}

// GateState is the current state of a gate.
type GateState struct {
	Limit, Use int
	Closed     bool
}
