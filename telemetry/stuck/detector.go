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

const (
	// lookPause is how often the leader examines the holds that have caused timeouts.
	lookPause = time.Second
	// maxSearches is for how many holds one look reads the key's past.
	maxSearches = 16
)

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
	regulars    map[hold]map[string]bool // by client: whether it is a regular user of the key
	searches    int                      // in the current look
	last        Report
}

func (d *Detector) newLeadership(locks *service.Service) *leadership {
	return &leadership{Detector: d, locks: locks, since: time.Now(), regulars: map[hold]map[string]bool{}}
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
	grants := l.grantsOf(slices.Collect(maps.Keys(suspects)))
	if !l.locks.Serves() { // so the holds only seem to have ended
		return Report{}, false
	}

	l.searches = 0
	for h, s := range suspects {
		grant, isHeld := grants[h]
		if !isHeld || s.isForgotten(now) {
			l.forget(h)
			continue
		}
		if found, isStuck := l.judge(grant, s, now); isStuck {
			r.Locks = append(r.Locks, found)
		}
	}
	r.WasStuck = stuckLately(l.last.WasStuck, r.Locks, now)
	r.Locks = firstOfEachKey(r.Locks)
	l.dateAlerts(r.Locks, now)
	l.last = r
	return r, true
}

// stuckLately returns the next Report.WasStuck.
func stuckLately(earlier map[uint64]time.Time, locks []Lock, now time.Time) map[uint64]time.Time {
	tokens := map[uint64]time.Time{}
	for token, at := range earlier {
		if now.Sub(at) < memory && len(tokens) < maxHolds {
			tokens[token] = at
		}
	}
	for _, l := range locks {
		tokens[l.Grant.Token] = now
	}
	return tokens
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

// judge decides whether a hold that has caused timeouts makes its lock stuck.
func (l *leadership) judge(grant service.Key, s suspect, now time.Time) (found Lock, isStuck bool) {
	if grant.HeldFor < minHold || grant.Reserved {
		return found, false
	}
	heldSince := now.Add(-grant.HeldFor)
	counted := slices.Concat(s.others, l.regularsAmong(s.copies, hold{grant.Key, grant.Token}, heldSince))
	var all series
	byProgram := map[string]int{}
	for _, v := range counted {
		all.add(v.series)
		byProgram[grouping.Program(v.client)] += v.count
	}
	if all.count < minTimeouts || !all.goesOn(now) {
		return found, false
	}

	mostAffected := func(a, b string) int { return cmp.Or(byProgram[b]-byProgram[a], cmp.Compare(a, b)) }
	hasAllCopies := len(counted) == len(s.others)+len(s.copies) && len(s.copies) < maxClients
	found = Lock{
		Grant: grant, Timeouts: all.count, HasCancels: all.hasCancels, First: all.first,
		AtLeast:  heldSince.Before(l.since) || !hasAllCopies,
		Programs: slices.SortedFunc(maps.Keys(byProgram), mostAffected),
	}
	if all.last.Sub(all.first) >= alertTime {
		found.AlertsSince = all.first.Add(alertTime)
	}
	return found, true
}

// regularsAmong returns the clients that regularly got a key before a hold. Beyond maxSearches, a later look decides
// about new clients.
func (l *leadership) regularsAmong(copies []victim, h hold, heldSince time.Time) []victim {
	isNew := func(v victim) bool {
		_, isKnown := l.regulars[h][v.client]
		return !isKnown
	}
	if l.searches < maxSearches && slices.ContainsFunc(copies, isNew) {
		l.searches++
		past := l.history.HoldsBefore(h.key, h.token, heldSince.Add(-pastTime), pastHolds)
		regulars := map[string]bool{}
		for _, v := range copies {
			regulars[v.client] = regulars[v.client] || l.regulars[h][v.client] || v.isRegular(past, heldSince)
		}
		l.regulars[h] = regulars
	}
	return slices.DeleteFunc(slices.Clone(copies), func(v victim) bool { return !l.regulars[h][v.client] })
}

// firstOfEachKey sorts the locks. Of a key with several holders, it keeps the one whose timeouts began first.
func firstOfEachKey(locks []Lock) (list []Lock) {
	slices.SortFunc(locks, func(a, b Lock) int {
		return cmp.Or(a.First.Compare(b.First), cmp.Compare(a.Grant.Token, b.Grant.Token))
	})
	isListed := map[string]bool{}
	for _, l := range locks {
		if !isListed[l.Grant.Key] {
			list = append(list, l)
		}
		isListed[l.Grant.Key] = true
	}
	return list
}
