package history

import (
	"slices"
	"strings"

	"github.com/ticketing-io/ticketing/internal/base/units"
	"github.com/ticketing-io/ticketing/telemetry/events"
)

// MissingMajority returns the nodes that were down in the middle of an interruption, or nil if a majority of the
// members was left. list is a result of Store.Unusual that includes TopicNode.
func MissingMajority(list []Event, interruption units.MicroSpan, members int) (down []string) {
	middle := (interruption.From + interruption.To) / 2
	for i := range list {
		e := &list[i]
		if e.Kind == events.NodeDown && e.At <= middle && middle <= e.At+e.Held.Micros() {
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
