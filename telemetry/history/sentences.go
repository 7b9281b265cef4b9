package history

import (
	"regexp"
	"strconv"
	"strings"
	"sync"
)

// The history's files, and the copies between nodes, have only a sentence for some things that programs act on. This
// file alone reads those sentences. Never reword them: the files of every release have them.

// These sentences are stored in Term.Why.
const (
	WhyShutDown = "it was shut down"
	WhyStopping = "node is stopping" // it stopped serving a moment before its process ended
	WhyDrained  = "node is draining: restart it to serve again"
	WhySlowDisk = "its disk was slow"
)

// These begin the text of an events.NodeDown.
const (
	UnreachableFrom = "unreachable from " // the ID of the node that noticed it follows
	OutOfService    = "out of service: "  // the reason follows, such as WhyDrained
)

// TermEnd is why a leadership ended.
type TermEnd int

// The ends that programs tell apart.
const (
	OtherEnd TermEnd = iota // also if it hasn't ended
	EndedByShutdown
	EndedByDrain
	EndedBySlowDisk
)

// End returns the code for Why.
func (t Term) End() TermEnd {
	switch t.Why {
	case WhyShutDown, WhyStopping:
		return EndedByShutdown
	case WhyDrained:
		return EndedByDrain
	case WhySlowDisk:
		return EndedBySlowDisk
	}
	return OtherEnd
}

// Absence is why a node was down.
type Absence struct {
	Witness    string // the node that couldn't reach it; empty if it answered
	WasDrained bool
}

// Absence returns the cause of an events.NodeDown.
func (e *Event) Absence() Absence {
	if witness, isUnreachable := strings.CutPrefix(e.Text, UnreachableFrom); isUnreachable {
		return Absence{Witness: witness}
	}
	return Absence{WasDrained: strings.HasSuffix(e.Text, WhyDrained)}
}

// CycleStep is a client in a deadlock, with the key that it holds.
type CycleStep struct{ Client, Key string }

var cycleStep = sync.OnceValue(func() *regexp.Regexp {
	return regexp.MustCompile(`^(.*) holds ("\S*") and waits for`)
})

// CycleText returns the sentence of an events.Deadlock without its heading.
func (e *Event) CycleText() string { return strings.TrimPrefix(e.Text, "deadlock: ") }

// Cycle returns the steps that an events.Deadlock names. Those of a long cycle are incomplete.
func (e *Event) Cycle() (steps []CycleStep) {
	for text := range strings.SplitSeq(e.CycleText(), ", while ") {
		if parts := cycleStep().FindStringSubmatch(text); parts != nil {
			key, _ := strconv.Unquote(parts[2]) // a damaged key stays empty
			steps = append(steps, CycleStep{Client: parts[1], Key: key})
		}
	}
	return steps
}
