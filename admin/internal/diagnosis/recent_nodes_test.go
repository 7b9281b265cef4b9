package diagnosis

import (
	"testing"

	"github.com/ticketing-io/ticketing/admin/events"
	"github.com/ticketing-io/ticketing/admin/history"
	"github.com/ticketing-io/ticketing/internal/requests"
)

func TestAnOutageNamesTheMissingNodesAndHidesItsEffects(t *testing.T) {
	micros := func(second int) int64 { return 1000 * atSecond(second) }
	p := newHour()
	p.Nodes = []string{"a", "b", "c"}
	p.Leaderships = []history.Term{{Node: "a", Until: micros(100), Ended: true}, {Node: "a", From: micros(134), Until: micros(3600)}}
	p.Outages = []history.Outage{{From: micros(100), To: micros(134)}}
	for _, id := range p.Nodes[1:] {
		var e history.Event
		e.Kind, e.Client, e.Text, e.At, e.Held = events.NodeDown, id, "unreachable from a", micros(100), 33_000
		p.Others.Events = append(p.Others.Events, e)
	}
	p.Requests.Changes = []requests.Change{
		{Kind: "wait", Pattern: "door:*", Span: requests.Span{From: atSecond(130), To: atSecond(140)}},
		{Kind: "hold", Pattern: "cart:*", Span: requests.Span{From: atSecond(130), To: atSecond(900)}},
	}
	wantRows(t, p, "!"+titleOutage+": No locks were granted for 34 s. Nodes b and c were unreachable, so the cluster lost its majority.",
		"!Node down", "!Node down", "Longer holds")
}
