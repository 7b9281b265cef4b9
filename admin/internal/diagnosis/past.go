package diagnosis

import (
	"math"

	"github.com/ticketing-io/ticketing/admin/history"
	"github.com/ticketing-io/ticketing/internal/recent"
	"github.com/ticketing-io/ticketing/internal/requests"
)

// maxReviewedLosses is how many lost locks a review looks up in the journal.
const maxReviewedLosses = 300

// Past has the records of the last minutes about the servers, and about the keys of one scope.
type Past struct {
	From, To int64 // Unix times in ms
	Nodes    []string
	Slots    recent.Slots

	HistoryBegan int64            // Unix time in µs
	Lost, Others history.Activity // the results of HistoryQueries
	Leaderships  []history.Term
	Outages      []history.Outage // since From

	Changes   []requests.Change
	CountGaps []requests.Span // when request counts are missing

	// IsJob is called only for the keys of long waits.
	IsJob func(key string) bool
}

// HistoryQueries adds to a query the times, topics and limits for Lost and Others.
func (p *Past) HistoryQueries(q history.ActivityQuery) (lost, others history.ActivityQuery) {
	q.From = 1000 * p.From
	q.To = 1000*p.To + 999

	lost = q
	lost.Topics = []history.Topic{history.TopicLost}
	lost.Limit = maxReviewedLosses

	others = q
	others.From -= (plannedWithin + maxHandOver).Microseconds()
	others.Topics = []history.Topic{history.TopicNode, history.TopicWait, history.TopicDeadlock, history.TopicRejection, history.TopicAction}
	others.Limit = math.MaxInt
	return lost, others
}
