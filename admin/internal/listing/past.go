package listing

import (
	"math"

	"github.com/ticketing-io/ticketing/telemetry/history"
	"github.com/ticketing-io/ticketing/telemetry/jobs"
	"github.com/ticketing-io/ticketing/telemetry/recent"
)

// Past has the records of a time range about the servers, the admins and the jobs.
type Past struct {
	From, To, Now int64 // Unix times in ms
	Nodes         []string
	Namespaces    []string // their prefixes
	Slots         recent.Slots

	HistoryBegan int64           // Unix time in µs
	Events       []history.Event // the result of HistoryQuery
	Leaderships  []history.Term
	Outages      []history.Outage          // since From
	WasInUse     func(from, to int64) bool // between two Unix times in µs

	Jobs        map[string]*jobs.Status // by key
	IncidentsOf func(key string) []*jobs.Incident
}

// HistoryQuery returns the query for Events.
func (p *Past) HistoryQuery() history.ActivityQuery {
	return history.ActivityQuery{
		From:   1000*p.From - (plannedWithin + maxHandOver).Microseconds(),
		To:     1000*p.To + plannedWithin.Microseconds(),
		Topics: []history.Topic{history.TopicNode, history.TopicDeadlock, history.TopicAction},
		Limit:  math.MaxInt,
	}
}
