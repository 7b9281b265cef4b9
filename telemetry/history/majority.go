package history

import (
	"slices"
	"strings"

	"github.com/ticketing-io/ticketing/internal/base/units"
	"github.com/ticketing-io/ticketing/telemetry/events"
)

// leaderKnowsAfter is how long a leader must have kept serving for its report about another node to be true.
const leaderKnowsAfter = 5 * units.SecondMillis

// IsFromCutOffNode reports whether an events.NodeDown only shows that its witness was cut off. Such a node records the
// others as unreachable, although one of them keeps serving. list is as for MissingMajority.
func (e *Event) IsFromCutOffNode(list []Event, terms []Term) bool {
	witness, middle := e.Absence().Witness, e.At+e.Held.Micros()/2
	servedMeanwhile := func(t Term) bool { return t.Node != witness && t.From <= middle && middle <= t.Until }
	witnessWasLeader := func(t Term) bool {
		return t.Node == witness && t.From <= e.At && e.At+leaderKnowsAfter.Micros() <= t.Until
	}
	if witness == "" || !slices.ContainsFunc(terms, servedMeanwhile) || slices.ContainsFunc(terms, witnessWasLeader) {
		return false
	}
	for i := range list {
		if list[i].isAbsenceAt(middle) && list[i].Client == witness {
			return true
		}
	}
	return false
}

func (e *Event) isAbsenceAt(at units.Micros) bool {
	return e.Kind == events.NodeDown && e.At <= at && at <= e.At+e.Held.Micros()
}

// MissingMajority returns the nodes that were down in the middle of an interruption, or nil if a majority of the
// members was left. list is a result of Store.Unusual that includes TopicNode.
func MissingMajority(list []Event, terms []Term, interruption units.MicroSpan, members int) (down []string) {
	middle := (interruption.From + interruption.To) / 2
	for i := range list {
		e := &list[i]
		if e.isAbsenceAt(middle) && !e.IsFromCutOffNode(list, terms) {
			down = append(down, e.Client)
		}
	}
	slices.Sort(down)
	down = slices.Compact(down)
	hadMajority := 2*len(down) < members
	wereOnlyCutOff := len(down) >= members // each was recorded by another that was running
	if len(down) < 2 || hadMajority || wereOnlyCutOff {
		return nil
	}
	return down
}

// MajorityText explains an outage by a result of MissingMajority that isn't nil.
func MajorityText(down []string) string {
	last := len(down) - 1
	names := strings.Join(down[:last], ", ") + " and " + down[last]
	return "nodes " + names + " were unreachable, so the cluster lost its majority"
}
