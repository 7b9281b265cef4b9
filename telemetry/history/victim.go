package history

import (
	"cmp"
	"slices"

	"github.com/ticketing-io/ticketing/core/lock"
	"github.com/ticketing-io/ticketing/internal/base/units"
	"github.com/ticketing-io/ticketing/telemetry/events"
)

// These times are in µs.
const (
	// renewalSlack is how long after an outage a renewal may arrive that was sent during it. It also covers the inexact ends of leaderships.
	renewalSlack = 2 * units.SecondMicros
	// stopTime is how long after an outage a run may end that was interrupted during it. If a late renewal succeeds,
	// "ticketing run" keeps the lock while its command ends, by default for up to 10 s.
	stopTime = 15 * units.SecondMicros
	// answerSlack is how much earlier than the server a holder may count its lease from.
	answerSlack = 500 * units.MilliMicros
)

// Victim is a grant that an outage has ended, or a watched run whose result it has lost.
type Victim struct {
	Key     string
	Token   uint64
	Client  string
	Watched bool
}

// Victims returns the grants that an outage has ended, in the order of their keys. More can follow within a lease.
func (s *Store) Victims(o Outage) []Victim { return s.Causes().Victims(o, nil) }

// nameOutages sets the outage of each grant that fell victim to one, and the silence before each expiry.
func nameOutages(list []Event, outages []Outage) {
	for i := range list {
		list[i].Silence = list[i].silenceBeforeExpiry(outages)
		if o := list[i].lostIn(outages); o != nil {
			list[i].Outage = o
		}
	}
}

// lostIn returns the outage that kept a holder from renewing until it lost or gave up its lock, or nil. It is the one rule
// for that. The outages must be sorted, the oldest first.
func (e *Event) lostIn(outages []Outage) *Outage {
	fatal := e.fatalOutage()
	if fatal == 0 {
		return nil
	}

	// Leases stand still between two leaders, but not while the process of one is stalled. The leaderships don't say whether
	// a stalled leader was elected again.
	for _, leasesRan := range []bool{false, true} {
		s := e.silenceBeforeEnd(outages, leasesRan)
		crashedBefore := s.before > e.Lease.Micros()/2+shortestOutage
		if s.outages >= fatal && !crashedBefore && !e.failedWithLeaseLeft(s) {
			return s.longest
		}
	}
	return nil
}

// failedWithLeaseLeft reports whether a failure was the work's own, because it arrived before a library gives up. That is after
// 19/20 of the lease. A late renewal hides when the holder last had an answer.
func (e *Event) failedWithLeaseLeft(s silence) bool {
	failed, renewedLate := e.Details.For(e.Kind).Outcome == lock.Failed.String(), s.before < 0
	return failed && !e.GaveUp() && !renewedLate && s.before+s.since < e.Lease.Micros()*19/20-answerSlack
}

// fatalOutage returns how long an outage must last to end a grant in this way, in µs. It is 0 for an end that no outage causes,
// such as a signal, an exit code or an operator's stop.
//
// Holders renew after a third of their lease. "ticketing run" interrupts its command after about four fifths of it. A library
// works until its end, and reports a failure.
func (e *Event) fatalOutage() units.Micros {
	if e.Lease == 0 || e.Stopped || e.wasReservation() {
		return 0
	}
	lease, d := e.Lease.Micros(), e.Details.For(e.Kind)
	switch {
	case e.Kind == events.Expired, e.GaveUp():
		return lease / 3
	case d.Outcome == lock.Interrupted.String() && d.Signal == 0:
		return 2 * lease / 5
	case d.Outcome == lock.Failed.String() && d.ExitCode == 0:
		return 2 * lease / 3
	}
	return 0
}

// silence is the time from the last renewal of a grant to its end. Its times are in µs.
type silence struct {
	longest *Outage
	outages units.Micros // the length of all
	before  units.Micros // how long a server had waited for a renewal before the first outage
	since   units.Micros // from the beginning of that outage to the end of the grant
}

// silenceBeforeEnd goes back from the end of a grant to its last renewal.
//
// Unrenewed is a time of the lock table, so it leaves out the outages in which leases stood still. Held can lack them too; see realStart.
func (e *Event) silenceBeforeEnd(outages []Outage, leasesRan bool) (s silence) {
	unrenewed := e.Unrenewed
	if e.Kind == events.Expired { // a stored event may have only the lease
		unrenewed = max(unrenewed, e.Lease)
	}
	window := unrenewed.Micros() + renewalSlack
	if e.Details.For(e.Kind).Outcome == lock.Interrupted.String() {
		window = max(window, stopTime)
	}

	at, elapsed := e.At, units.Micros(0)
	for i := len(outages) - 1; i >= 0; i-- {
		o := &outages[i]
		if o.From > e.At {
			continue
		}
		sinceOutage := elapsed + max(0, at-o.To)
		grantedSince, survived := sinceOutage > e.Held.Micros(), sinceOutage > window
		if grantedSince || survived {
			break
		}

		elapsed = sinceOutage
		if leasesRan && o.sameProcess {
			elapsed += min(at, o.To) - o.From
		}
		at, s.outages = o.From, s.outages+o.length()
		if s.longest == nil || o.length() > s.longest.length() {
			s.longest = o
		}
	}
	s.before, s.since = unrenewed.Micros()-elapsed, e.At-at
	return s
}

// Victims is Store.Victims with the watched runs in the records of jobs.
func (c *Causes) Victims(o Outage, records []*lock.Job) (list []Victim) {
	for _, e := range c.victims() {
		if o.is(e.Outage) {
			list = append(list, Victim{Key: e.Key, Token: e.Token, Client: cmp.Or(e.Client, e.Address)})
		}
	}
	for _, j := range records {
		for _, r := range j.Runs {
			lacksResult := r.Watch != 0 && r.Ending == lock.Finished && r.Stopped.At == 0
			if !lacksResult {
				continue
			}
			if id, _ := c.OutageOfReports(r.End); id == o.ID() {
				list = append(list, Victim{Key: j.Key, Token: r.Token, Client: r.Holder, Watched: true})
			}
		}
	}
	slices.SortFunc(list, func(a, b Victim) int { return cmp.Or(cmp.Compare(a.Key, b.Key), cmp.Compare(a.Token, b.Token)) })
	return list
}
