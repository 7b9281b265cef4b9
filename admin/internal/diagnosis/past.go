package diagnosis

import (
	"cmp"
	"math"
	"time"

	"github.com/ticketing-io/ticketing/admin/history"
	"github.com/ticketing-io/ticketing/core/lock"
	"github.com/ticketing-io/ticketing/internal/jobs"
	"github.com/ticketing-io/ticketing/internal/recent"
	"github.com/ticketing-io/ticketing/internal/requests"
)

// maxReviewedLosses is how many expired locks a review looks up in the journal.
const maxReviewedLosses = 300

const (
	// MaxReviewedHolds is how many holds a review reads from the journal.
	MaxReviewedHolds = 50_000
	// HoldsLead is how much time before the range shows how the programs usually hold their locks.
	HoldsLead = 15 * time.Minute
)

// Past has the records of a time range about the servers, and about the keys of one scope.
type Past struct {
	From, To, Now int64 // Unix times in ms
	Nodes         []string
	Namespaces    []string       // their prefixes
	LockQuotas    map[string]int // the current ones, by prefix
	Slots         recent.Slots

	HistoryBegan    int64            // Unix time in µs
	Lost, Others    history.Activity // the results of HistoryQueries
	EarlierOverlaps []history.Event  // from before the time that Lost covers, the newest first; they lack Held
	Leaderships     []history.Term
	Outages         []history.Outage // since From

	Holds      []*history.Hold                    // since HoldsLead before From, the earliest end first
	HoldsSince int64                              // Unix time in ms before which Holds is cut off, or 0
	HoldersOf  func(key string) []history.Holding // the current ones; nil if this node doesn't know them
	TurnedAway func(key string, from, to int64) int

	Requests *requests.Report

	Jobs        map[string]*jobs.Status // by key
	IncidentsOf func(key string) []*jobs.Incident
	EarlierRuns func(*lock.Job) []lock.Run // some of those that have left its record
	SkipsOf     func(key string) (list []history.Event, isFull bool)
	TimelineOf  func(history.Query) history.Timeline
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
	others.To += plannedWithin.Microseconds()
	others.Topics = []history.Topic{
		history.TopicNode, history.TopicWait, history.TopicDeadlock, history.TopicRejection, history.TopicAction, history.TopicFailure,
	}
	others.Limit = math.MaxInt
	return lost, others
}

// HasOnlyJobs reports whether there are jobs, and nothing else seems to acquire locks.
func (p *Past) HasOnlyJobs() bool {
	for i := range p.Requests.Rows {
		row := &p.Requests.Rows[i]
		key := cmp.Or(row.Current.Hold.Key, row.Current.Wait.Key, row.Previous.Hold.Key)
		if key != "" && p.Jobs[key] == nil {
			return false
		}
	}
	return len(p.Jobs) > 0
}
