package history

import (
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/ticketing-io/ticketing/core/grouping"
	"github.com/ticketing-io/ticketing/core/lock"
	"github.com/ticketing-io/ticketing/internal/base/scope"
	"github.com/ticketing-io/ticketing/internal/base/units"
	"github.com/ticketing-io/ticketing/telemetry/events"
	"github.com/ticketing-io/ticketing/telemetry/history/journal"
)

// Buckets is into how many parts an Activity divides its range.
const Buckets = 60

// Topic is a group of kinds of events.
type Topic string

// The topics.
const (
	TopicOutage    Topic = "outage"
	TopicNode      Topic = "node"
	TopicLeader    Topic = "leader"
	TopicDeadlock  Topic = "deadlock"
	TopicFailure   Topic = "failure"
	TopicLost      Topic = "lost"
	TopicWait      Topic = "wait"
	TopicRejection Topic = "rejection"
	TopicAction    Topic = "action"
	TopicOther     Topic = "other"
)

// Topics lists all topics.
var Topics = []Topic{
	TopicOutage, TopicNode, TopicLeader, TopicDeadlock, TopicFailure, TopicLost, TopicWait, TopicRejection, TopicAction, TopicOther,
}

// Topic returns the topic of an unusual event.
func (e *Event) Topic() Topic {
	switch e.Kind {
	case events.Outage:
		return TopicOutage
	case events.Leader:
		return TopicLeader
	case events.Started, events.NodeDown, events.NodeUp, events.NodeRemoved:
		return TopicNode
	case events.Deadlock, events.DeadlockEnded:
		return TopicDeadlock
	case events.Expired, events.Forced: // not NotCurrent: that repeats a release, or follows the event of the loss
		return TopicLost
	case events.Granted, events.Timeout, cancelled, disconnected, KindPileUp:
		return TopicWait
	case events.Busy, events.Rejected, events.Gate:
		return TopicRejection
	case events.Action, events.CooldownEnded:
		return TopicAction
	}
	lacksResult := e.Kind == events.Watched && e.Details.For(e.Kind).Outcome == lock.Finished.String()
	if isFailure(e.Details) && !lacksResult {
		return TopicFailure
	}
	if e.GaveUp() {
		return TopicLost
	}
	return TopicOther
}

// cases returns how many cases of its topic an entry stands for. A limit that closes or opens isn't a rejection itself.
func (e *Event) cases() int {
	switch e.Kind {
	case events.Gate:
		return 0
	case KindPileUp:
		return e.PileUp.Waiters
	}
	return 1
}

// ActivityQuery selects the unusual events of the whole server. Empty filters select everything.
type ActivityQuery struct {
	From, To    units.Micros // Unix times; To is later
	Outages     []Outage     // those to list, since only the caller knows of an ongoing one
	Topics      []Topic
	Key, Prefix string      // outages match all keys
	Within      scope.Scope // events without a key are in each scope
	Text        string      // in lower case
	Operators   bool        // Text may match Event.Operator, and the reasons for the audit log
	Before      int64       // as in a Query
	Limit       int
	Trim        bool                       // the buckets cover only the time from the first known moment until now
	Job         func(key string) *lock.Job // as in a Query
	Holders     func(key string) []Holding // as in a Query
	Match       string                     // as in a Query
	Wildcards   bool                       // a "*" in Text matches any text
	View
}

// Activity is the result of an ActivityQuery.
type Activity struct {
	Events  []Event                // the newest first
	More    units.Micros           // as in a Timeline
	Since   units.Micros           // as in a Timeline, but only for the topics of the query
	Counts  map[Topic]int          // the entries of all pages, whatever the query's topics
	Cases   map[Topic]int          // like Counts, with each wait of a pile-up and each Counted, but no limit's change
	Buckets [Buckets]map[Topic]int // the entries of all pages
	Omitted int                    // unusual events of the query's key, or of all keys, that were only counted

	FailuresSince   units.Micros // as in a Timeline
	OmittedFailures int          // of Omitted: all but waits, rejections and the topic "other"

	BucketsFrom, BucketsTo units.Micros
	OnlyCounted            []units.MicroSpan // the rest of each minute in which the log began to omit events

	Gaps  []units.MicroSpan // as in a Timeline
	Tries uint64            // the known failed tries of the query's keys; 0 if it has topics or a text

	Standbys map[string][]*Event // only from Unusual: the ended waits of standbys by key, at any time; don't change them
}

// Activity returns what happened in a time range. It filters and sorts without the store's lock, because stored events
// never change.
func (s *Store) Activity(q ActivityQuery) Activity {
	a, r, log, recent := s.activityOf(&q)
	counted := s.countedFor(&q, log)
	log = withStates(log, units.UnixMicros(time.Now()))
	log = withRecorded(log, q.Job, q.Key, q.View)
	log = slices.DeleteFunc(log, func(e *Event) bool { return !q.hasKey(e.Key) })
	r.addLog(log, q.From, q.To)
	for i := range recent {
		r.add(&recent[i])
	}
	if q.ID != "" {
		for _, hold := range s.namedHold(q.ID, q.hasKey) {
			r.addRecord(hold)
		}
		r.addHolds()
	}
	explainLeaders(r.all, s.Terms())
	r.all = appendOutages(r.all, q.Outages)
	a.Omitted += r.unlisted(q.From, q.To)
	inRange := func(e *Event) bool { return e.overlaps(q.From, q.To) }
	matches := func(e *Event) bool { return !e.isBackground() && (q.Text == "" || q.hasText(e)) }
	all := r.entries(inRange, matches)

	a.Counts, a.Cases = map[Topic]int{}, map[Topic]int{}
	for i := range all {
		a.Counts[all[i].Topic()]++
		a.Cases[all[i].Topic()] += all[i].cases()
	}
	for i := range counted {
		if c := &counted[i]; inRange(&c.Event) && matches(c.searchable()) {
			a.Cases[c.Topic()] += c.N
			rest := units.MicroSpan{From: c.At, To: min(q.To, startOf(minuteOf(c.At)+1))}
			if n := len(a.OnlyCounted); n == 0 || a.OnlyCounted[n-1].To < rest.To {
				a.OnlyCounted = append(a.OnlyCounted, rest)
			}
		}
	}
	if len(q.Topics) > 0 {
		all = slices.DeleteFunc(all, func(e Event) bool { return !slices.Contains(q.Topics, e.Topic()) })
	}
	for i := range a.Buckets {
		a.Buckets[i] = map[Topic]int{}
	}
	a.BucketsFrom, a.BucketsTo = q.bucketRange(min(a.Since, a.FailuresSince), all)
	for i := range all {
		part := float64(all[i].At-a.BucketsFrom) / float64(a.BucketsTo-a.BucketsFrom)
		a.Buckets[int(min(max(0, part*Buckets), Buckets-1))][all[i].Topic()]++
	}
	if q.Group {
		all = withoutRepeats(all)
	}
	a.Events, a.More = page(all, q.Before, q.Limit)
	if q.Group {
		addCounted(a.Events, counted)
	}
	nameOutages(a.Events, s.Outages(0))
	s.explainLosses(a.Events, q.Holders)
	listsAll := len(q.Topics) == 0 && q.Text == "" && q.target() == ""
	if listsAll {
		ofKeys := func(r *journal.Record) bool { return q.hasKey(r.Key) }
		span := units.MicroSpan{From: q.From, To: q.To}
		for _, n := range s.countTries(journal.Filter{Key: q.Key, Span: span, Where: ofKeys}) {
			a.Tries += n
		}
	}
	return a
}

// countedFor returns the cases of a query's keys that only the counters know.
func (s *Store) countedFor(q *ActivityQuery, log []*Event) []Counted {
	if q.target() != "" {
		return nil
	}
	s.mu.Lock()
	counts := s.minutesWithOmissions(q.From, q.To)
	s.mu.Unlock()
	return slices.DeleteFunc(countedIn(counts, log), func(c Counted) bool {
		mayBeOutOfScope := c.Key == "" && q.Within != scope.Scope{}
		return mayBeOutOfScope || !q.hasKey(c.Key)
	})
}

// bucketRange returns the time that the buckets divide. The history is complete from known on, but it can have older
// entries, such as the runs in a restored job record. A range about which nothing is known is not trimmed.
func (q *ActivityQuery) bucketRange(known units.Micros, entries []Event) (from, to units.Micros) {
	if !q.Trim {
		return q.From, q.To
	}
	first := known
	for i := range entries {
		first = min(first, entries[i].At)
	}
	from, to = max(q.From, first), min(q.To, units.UnixMicros(time.Now()))
	if to-from < units.MilliMicros { // the API's times are in ms
		return q.From, q.To
	}
	return from, to
}

// activityOf reads what Activity needs under the store's lock. recent has the last grants and skips that can have the query's ID.
func (s *Store) activityOf(q *ActivityQuery) (a Activity, r *reading, log []*Event, recent []Event) {
	s.mu.Lock()
	defer s.mu.Unlock()
	a.Gaps = gapsIn(s.crashGaps(), q.From, q.To)
	var o Omissions
	o.addMinutes(s.minutesOf(q.Key), q.From, q.To)
	a.Omitted, a.OmittedFailures = o.Omitted, o.OmittedFailures
	a.Since, a.FailuresSince = s.completeSince(q.Key, q.Topics...), s.completeSince(q.Key, TopicFailure)
	if k := s.keyOfID(q.ID); k != nil && q.hasKey(k.name) {
		recent = k.appendEvents(nil)
	}
	r, log = s.read(q.View)
	return a, r, log, recent
}

func (q *ActivityQuery) hasKey(key string) bool {
	ofKey := (q.Key == "" || key == q.Key) && strings.HasPrefix(key, q.Prefix) && matchesKey(q.Match, key)
	return ofKey && (key == "" || q.Within.Contains(key))
}

func (q *ActivityQuery) finds(text string) bool {
	if !q.Wildcards {
		return strings.Contains(strings.ToLower(text), q.Text)
	}
	return grouping.Finds(q.Text, text)
}

// TextOf returns as much of an event's text as the query's user may read.
func (q *ActivityQuery) TextOf(e *Event) string {
	if q.Operators {
		return e.Text
	}
	return events.PublicText(e.Kind, e.Text)
}

func (q *ActivityQuery) hasText(e *Event) bool {
	has := func(texts ...string) bool { return slices.ContainsFunc(texts, q.finds) }
	d := e.Details.For(e.Kind)
	switch {
	case has(e.Key, e.Client, e.Address, q.TextOf(e), string(e.Kind), d.Outcome, d.Note, d.ReleasedBy.Client):
	case d.Trace == q.Text, e.Token != 0 && strconv.FormatUint(e.Token, 10) == q.Text: // parts of them would match by chance
	case q.Wildcards && e.Address != "" && has(grouping.ProgramOf(lock.Holder{Name: e.Client, Addr: e.Address})):
	case e.Cause != nil && has(e.Cause.Client):
	case e.Behind != nil && has(e.Behind.Client):
	case e.Operator != nil && q.Operators && has(e.Operator.User, e.Operator.Target):
	default:
		return false
	}
	return true
}
