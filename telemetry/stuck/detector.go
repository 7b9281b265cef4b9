package stuck

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/ticketing-io/ticketing/core/grouping"
	"github.com/ticketing-io/ticketing/core/service"
	"github.com/ticketing-io/ticketing/internal/base/wakeup"
	"github.com/ticketing-io/ticketing/telemetry/history"
	"github.com/ticketing-io/ticketing/telemetry/outcome"
)

// lookPause is how often the leader examines the holds that are in the way.
const lookPause = time.Second

// Detector counts the timeouts behind each hold, and judges them once a second. It is safe for concurrent use.
type Detector struct {
	history *history.Store
	report  atomic.Pointer[Report]

	mu    sync.Mutex
	tally tally // since this node began to serve
}

// New returns a Detector that reads the holds and the timeouts of the past from a history.
func New(past *history.Store) *Detector {
	d := &Detector{history: past, tally: newTally()}
	d.report.Store(&Report{})
	return d
}

// Report returns the result of the last look. The caller must not change it.
func (d *Detector) Report() Report { return *d.report.Load() }

// Acquired counts a request if one hold has made it give up. It is called under the service's lock.
func (d *Detector) Acquired(e *service.AcquireEvent) {
	if e.Token != 0 || e.Cause.Kind != service.CauseHolder {
		return
	}
	wasCancelled := e.Result == service.AcquireCancelled && !e.StoodBy // that is how a context's deadline ends a wait
	gaveUp := wasCancelled || outcome.Of(e) == outcome.Timeout
	if !gaveUp || e.Job || e.Standby() {
		return
	}
	d.mu.Lock()
	defer d.mu.Unlock()
	d.tally.add(&timeout{
		hold: hold{e.Key, e.Cause.Token}, holder: e.Cause.Holder, waiter: e.Holder,
		at: time.Now(), waited: e.Waited, wasCancelled: wasCancelled,
	})
}

// Run looks for stuck locks while the service serves, until the context ends.
func (d *Detector) Run(ctx context.Context, locks *service.Service) {
	ticker := wakeup.NewTicker(lookPause)
	defer ticker.Stop()
	l := d.newLeadership(locks)
	for {
		select {
		case <-ctx.Done():
			return
		case <-ticker.C:
		}
		report, serves := l.look(time.Now())
		if !serves {
			d.forgetAll()
			l = d.newLeadership(locks)
		}
		d.report.Store(&report)
	}
}

func (d *Detector) forgetAll() {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.tally = newTally()
}

// leadership is what Run knows since the node began to serve.
type leadership struct {
	*Detector
	locks *service.Service
	since time.Time // shortly before the first request

	inherited   tally // see inherit.go
	inheritedAt time.Time
	regulars    map[hold]regulars
	searches    int                        // in the current look
	patterns    map[string]map[string]bool // the results of regularsOfPattern in the current look
	cycles      map[hold]sighting          // by their first step
	last        Report
}

func (d *Detector) newLeadership(locks *service.Service) *leadership {
	return &leadership{
		Detector: d, locks: locks, since: time.Now(), regulars: map[hold]regulars{}, cycles: map[hold]sighting{},
	}
}

func (l *leadership) look(now time.Time) (r Report, serves bool) {
	if !l.locks.Serves() {
		return Report{}, false
	}
	r.IsComplete = l.inherit(now)
	suspects := map[hold]suspect{}
	l.inherited.copyTo(suspects)
	l.mu.Lock()
	l.tally.copyTo(suspects)
	l.mu.Unlock()
	graph := l.locks.WaitGraph(minHold)
	grants := l.grantsOf(slices.AppendSeq(l.noteCycles(graph, now), maps.Keys(suspects)))
	if !l.locks.Serves() { // so the holds only seem to have ended
		return Report{}, false
	}

	l.searches, l.patterns = 0, map[string]map[string]bool{}
	for h, s := range suspects {
		grant, isHeld := grants[h]
		if !isHeld || s.isForgotten(now) {
			l.forget(h)
			continue
		}
		if found, isListed := l.judge(grant, s, now); isListed {
			r.Locks = append(r.Locks, found)
		}
	}
	for _, s := range l.cycles {
		r.Locks = append(r.Locks, s.locks(grants)...)
	}
	r.Locks = append(r.Locks, awaitedReservations(graph, now)...)
	r.remember(&l.last, now)
	r.Locks = firstOfEachKey(r.Locks)
	l.dateAlerts(r.Locks, now)
	l.last = r
	return r, true
}

// awaitedReservations returns a Lock for each reservation that a request is waiting for.
func awaitedReservations(graph *service.WaitGraph, now time.Time) (list []Lock) {
	for _, k := range graph.Keys {
		if k.Reserved {
			programs, first := []string{grouping.ProgramOf(k.First.Holder)}, now.Add(-k.First.Waited)
			list = append(list, Lock{Grant: k.Key, First: first, Programs: programs, MayBeMeant: true})
		}
	}
	return list
}

// remember sets Lately.
func (r *Report) remember(last *Report, now time.Time) {
	r.Lately = map[uint64]Listed{}
	for token, earlier := range last.Lately {
		if now.Sub(earlier.at) < memory && len(r.Lately) < maxHolds {
			r.Lately[token] = earlier
		}
	}
	for _, l := range r.Locks {
		r.Lately[l.Grant.Token] = Listed{WasStuck: !l.Grant.Reserved, WasReserved: l.Grant.Reserved, at: now}
	}
}

// dateAlerts replaces the estimates of AlertsSince with the time of the first look that had the alert. Only those of
// inherited alerts remain.
func (l *leadership) dateAlerts(locks []Lock, now time.Time) {
	known := map[uint64]time.Time{}
	for _, earlier := range l.last.Alerting() {
		known[earlier.Grant.Token] = earlier.AlertsSince
	}
	for i := range locks {
		found := &locks[i]
		switch since, isKnown := known[found.Grant.Token]; {
		case isKnown:
			found.AlertsSince = since
		case found.Alerts() && l.last.IsComplete:
			found.AlertsSince = now
		}
	}
}

// grantsOf returns the holds that haven't ended.
func (l *leadership) grantsOf(holds []hold) map[hold]service.Key {
	grants := map[hold]service.Key{}
	keys, isShared := make([]string, len(holds)), map[string]bool{}
	for i, h := range holds {
		keys[i] = h.key
	}
	l.locks.Views(keys, func(k service.Key) {
		isShared[k.Key] = k.Holders > 1
		if k.Held {
			grants[hold{k.Key, k.Token}] = k
		}
	})
	for _, h := range holds {
		if !isShared[h.key] {
			continue
		}
		next, _ := l.locks.HoldersAfter(h.key, h.token-1, 0, 1)
		for _, k := range next {
			grants[hold{k.Key, k.Token}] = k
		}
	}
	return grants
}

func (s suspect) isForgotten(now time.Time) bool {
	isRecent := func(v victim) bool { return now.Sub(v.last) < memory }
	return !slices.ContainsFunc(s.others, isRecent) && !slices.ContainsFunc(s.copies, isRecent)
}

func (l *leadership) forget(h hold) {
	l.inherited.forget(h)
	delete(l.regulars, h)
	l.mu.Lock()
	defer l.mu.Unlock()
	l.tally.forget(h)
}

// judge decides whether the timeouts behind a hold are worth a row, and whether they may alert.
func (l *leadership) judge(grant service.Key, s suspect, now time.Time) (found Lock, isListed bool) {
	all := slices.Concat(s.others, s.copies)
	heldSince := now.Add(-grant.HeldFor)
	found = Lock{Grant: grant, AtLeast: heldSince.Before(l.since) || len(s.copies) >= maxClients, MayBeMeant: true}
	if grant.Reserved {
		return found.with(all), sumOf(all).goesOn(now)
	}
	if grant.HeldFor < minHold || !sumOf(all).isLasting(now) {
		return found, false
	}

	counted := slices.Concat(s.others, l.regularsAmong(s.copies, hold{grant.Key, grant.Token}, heldSince, now))
	sum := sumOf(counted)
	if !sum.isLasting(now) {
		return found.with(all), true
	}
	found.MayBeMeant, found.AtLeast = false, found.AtLeast || len(counted) < len(all)
	if sum.last.Sub(sum.first) >= alertTime {
		found.AlertsSince = sum.first.Add(alertTime)
	}
	return found.with(counted), true
}

// with returns the lock with the timeouts of some clients.
func (l Lock) with(victims []victim) Lock {
	byProgram := map[string]int{}
	for _, v := range victims {
		byProgram[grouping.Program(v.client)] += v.count
	}
	mostAffected := func(a, b string) int { return cmp.Or(byProgram[b]-byProgram[a], cmp.Compare(a, b)) }
	l.Programs = slices.SortedFunc(maps.Keys(byProgram), mostAffected)
	sum := sumOf(victims)
	l.Timeouts, l.HasCancels, l.First = sum.count, sum.hasCancels, sum.first
	return l
}

// byGravity puts cycles first, then alerts, and last what may be meant. Among equals, the oldest comes first.
func byGravity(a, b Lock) int {
	rank := func(l *Lock) int {
		return slices.Index([]bool{l.Cycle != nil, l.Alerts(), !l.MayBeMeant, true}, true)
	}
	return cmp.Or(rank(&a)-rank(&b), a.First.Compare(b.First), cmp.Compare(a.Grant.Token, b.Grant.Token))
}

// firstOfEachKey sorts the locks, and keeps the gravest one of each key.
func firstOfEachKey(locks []Lock) (list []Lock) {
	slices.SortFunc(locks, byGravity)
	isListed := map[string]bool{}
	for _, l := range locks {
		if !isListed[l.Grant.Key] {
			list = append(list, l)
		}
		isListed[l.Grant.Key] = true
	}
	return list
}
