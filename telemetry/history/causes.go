package history

import (
	"sync"
	"time"

	"github.com/ticketing-io/ticketing/core/lock"
	"github.com/ticketing-io/ticketing/internal/base/units"
	"github.com/ticketing-io/ticketing/telemetry/events"
)

const (
	// reportSlack is how long before an outage the last report of a watched run can be. They come each second, so after a
	// longer silence its machine had failed. From lock.FleetLevel on, the run ends with the outage instead.
	reportSlack = 3 * time.Second
	// requestSlack is how far the times of one request may differ in the history and in a job's record, in µs.
	requestSlack = 2 * units.SecondMicros
)

// Causes explains the runs of jobs with what their records don't know. It reads each part of the history once, when that
// is first needed, so it serves one answer. Its methods are safe for concurrent use.
type Causes struct {
	outages func() []Outage
	victims func() map[uint64]Event    // by token, with their Outage
	waits   func() map[string][]*Event // those that ended without a grant, by key
}

// Causes returns the causes as they are known now.
func (s *Store) Causes() *Causes {
	c := &Causes{outages: sync.OnceValue(func() []Outage { return s.Outages(0) })}
	c.victims = sync.OnceValue(func() map[uint64]Event { return victimsOf(s.unusualEvents(), c.outages()) })
	c.waits = sync.OnceValue(func() map[string][]*Event { return futileWaitsOf(s.unusualEvents()) })
	return c
}

func (s *Store) unusualEvents() []*Event {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.log.clone()
}

func victimsOf(log []*Event, outages []Outage) map[uint64]Event {
	victims := map[uint64]Event{}
	for _, e := range log {
		if o := e.lostIn(outages); o != nil {
			victim := *e
			victim.Outage = o
			victims[e.Token] = victim
		}
	}
	return victims
}

func futileWaitsOf(log []*Event) map[string][]*Event {
	waits := map[string][]*Event{}
	for _, e := range log {
		if e.Cause != nil && e.Tally == nil && e.Kind != events.Granted {
			waits[e.Key] = append(waits[e.Key], e)
		}
	}
	return waits
}

// Outages returns all outages, the oldest first. The caller must not change them.
func (c *Causes) Outages() []Outage { return c.outages() }

// OutageOfGrant returns the ID and the times of the outage that a grant fell victim to. The ID is "" if there is none.
func (c *Causes) OutageOfGrant(token uint64) (id string, times lock.Outage) {
	return c.victims()[token].Outage.recorded()
}

// OutageOfReports is like OutageOfGrant, for a watched run whose reports have ended at a Unix time without a result. The
// lock table has already found that no single leader was there to take them.
func (c *Causes) OutageOfReports(last time.Duration) (id string, times lock.Outage) {
	return c.OutageDuring(last-reportSlack, last+reportSlack)
}

// OutageDuring is like OutageOfGrant, for the longest outage that overlaps a range of Unix times.
func (c *Causes) OutageDuring(from, to time.Duration) (id string, times lock.Outage) {
	var longest *Outage
	all := c.outages()
	for i := range all {
		o := &all[i]
		overlaps := o.To > units.MicrosOf(from) && o.From <= units.MicrosOf(to)
		if overlaps && (longest == nil || o.length() > longest.length()) {
			longest = o
		}
	}
	return longest.recorded()
}

// CauseOfWait returns the cause of the longest wait for a key that began in a range of Unix times, and ended without a grant.
// text is "" if none is known. holder is "" unless one holder was the cause.
func (c *Causes) CauseOfWait(key string, from, to time.Duration) (text, holder string) {
	var longest *Event
	for _, e := range c.waits()[key] {
		began := e.At - e.Waited.Micros()
		inRange := began >= units.MicrosOf(from)-requestSlack && began < units.MicrosOf(to)-requestSlack
		if inRange && (longest == nil || e.Waited > longest.Waited) {
			longest = e
		}
	}
	if longest == nil {
		return "", ""
	}
	if longest.Cause.Kind == events.CauseHolder {
		holder = longest.Cause.Client
	}
	return longest.Cause.Text(), holder
}
