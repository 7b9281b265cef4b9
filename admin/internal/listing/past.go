package listing

import (
	"math"

	"github.com/ticketing-io/ticketing/internal/base/units"
	"github.com/ticketing-io/ticketing/telemetry/history"
	"github.com/ticketing-io/ticketing/telemetry/jobs"
	"github.com/ticketing-io/ticketing/telemetry/recent"
)

// Past has the records of a time range about the servers, the admins and the jobs.
type Past struct {
	From, To, Now units.Millis
	Nodes         []string
	Namespaces    []string // their prefixes
	Slots         recent.Slots

	HistoryBegan units.Micros
	Events       []history.Event // the result of HistoryQuery
	Leaderships  []history.Term
	Outages      []history.Outage                 // since From
	WasInUse     func(from, to units.Micros) bool // between two Unix times

	Jobs        map[string]*jobs.Status // by key
	IncidentsOf func(key string) []*jobs.Incident
}

// HistoryQuery returns the query for Events.
func (p *Past) HistoryQuery() history.ActivityQuery {
	return history.ActivityQuery{
		From:   p.From.Micros() - units.MicrosOf(plannedWithin+maxHandOver),
		To:     p.To.Micros() + units.MicrosOf(plannedWithin),
		Topics: []history.Topic{history.TopicNode, history.TopicDeadlock, history.TopicAction},
		Limit:  math.MaxInt,
	}
}
