package service

import (
	"time"

	"github.com/ticketing-io/ticketing/core/contention"
	"github.com/ticketing-io/ticketing/core/lock"
)

// profiler tells the ledger of the contention profile who waits and who holds.
//
// Invariant: each acquire that has been parked has a place in the account of its key until it ends. An account has
// the holders of its key as of the last settled entry, or of the one in flight, without one that is releasing it.
// Like the reporter, the profiler only reads what the service decides by.
type profiler struct {
	ledger  *contention.Ledger // nil without Config.Profile
	table   *table
	queues  *queues
	clock   *clock
	flight  *flight
	backlog *backlog

	interrupted recent[lock.Claim, contention.Mark] // the starts of waits that another attempt may continue
	termBegan   chan struct{}                       // has capacity 1
}

// program returns the program of a session. Most sessions never need it.
func (c *Session) program() contention.Program {
	if c.knownProgram == (contention.Program{}) {
		c.knownProgram = contention.ProgramOf(c.holder)
	}
	return c.knownProgram
}

func prefixOf(n *Namespace) string {
	if n == nil {
		return ""
	}
	return n.Prefix
}

func (p *profiler) startTerm() {
	if p.ledger == nil {
		return
	}
	p.ledger.Begin(p.clock.now)
	select {
	case p.termBegan <- struct{}{}:
	default: // the collector has yet to see the last one
	}
}

func (p *profiler) endTerm() {
	if p.ledger != nil {
		p.ledger.End(p.clock.now)
	}
}

// arrived notes an acquire that has waited for this node to serve.
func (p *profiler) arrived(w *waiter) {
	began := w.parsedAt
	if !w.claimed() { // its earlier attempts can't be recognized
		began += w.waited
	}
	if w.wait == 0 || !p.ledger.Expects(p.clock.now, began) {
		return
	}
	r := contention.Returner{
		Key: w.key, Namespace: prefixOf(w.namespace()), Claim: w.claim, Began: began,
		Program: w.session.program(), Patience: p.patience(w),
	}
	if g, taken := p.table.current(w.key, p.clock.now); taken {
		r.Behind, r.IsBehindRun = &g, p.isRun(&g)
	}
	p.ledger.Return(p.clock.now, &r)
}

// parked starts the wait of an acquire, unless it has waited before.
func (p *profiler) parked(w *waiter) {
	if p.ledger == nil || w.profiled.Account() != nil {
		return
	}
	namespace := prefixOf(w.namespace())
	a := p.account(w.key, namespace)
	w.profiled = a.Wait(p.clock.now, namespace, w.session.program(), p.patience(w))
	w.mark = p.markOf(w, a)
	p.explainVacancy(w.key, a)
}

// account returns the account of a key, which it opens if there is none.
func (p *profiler) account(key, namespace string) *contention.Account {
	a := p.ledger.Find(key)
	if a == nil {
		a = p.ledger.Open(p.clock.now, key, namespace)
		p.readHolders(key, a)
		p.readReleases(key)
	}
	return a
}

// maxReadReleases limits the requests that readReleases looks at, of those in flight and of those queued.
const maxReadReleases = 64

// readReleases tells a new account if its holder's release is already being committed.
func (p *profiler) readReleases(key string) {
	inFlight, queued := p.flight.unsettled(), p.backlog.tokenRequests
	for i := range min(len(inFlight), maxReadReleases) {
		if r := &inFlight[i].request; r.key == key {
			p.releasing(r)
		}
	}
	for i := range min(len(queued), maxReadReleases) {
		if r := &queued[i]; r.key == key {
			p.releasing(r)
		}
	}
}

// releasing notes a request that has yet to be committed, if it is a plain release.
func (p *profiler) releasing(r *tokenRequest) {
	if a := p.ledger.Find(r.key); a != nil && r.kind() == lock.KindRelease {
		a.Release(p.clock.now, r.token)
	}
}

// notReleased undoes releasing for an entry that wasn't committed.
func (p *profiler) notReleased(key string) {
	if a := p.ledger.Find(key); a != nil {
		p.readHolders(key, a)
	}
}

// readHolders includes grants that have expired but are still in the table, because their ends will follow.
func (p *profiler) readHolders(key string, a *contention.Account) {
	g, taken := p.table.proposer.Current(key, -never)
	switch {
	case !taken, g.Cooling:
	case g.Slots > 1:
		p.table.read(func(m *lock.Machine) {
			for g := range m.Holders(key) {
				p.hold(a, &g, m.Now()-g.Since)
			}
		})
	default:
		p.hold(a, &g, p.clock.now-g.Since)
	}
}

func (p *profiler) hold(a *contention.Account, g *lock.Grant, age time.Duration) {
	a.Hold(p.clock.now, &contention.Grant{
		Token: g.Token, Client: g.Holder, Program: p.ledger.ProgramOf(g.Holder), Age: max(0, age), Shared: g.Slots > 1,
		IsRun: p.isRun(g),
	})
}

// explainVacancy finds out why the waiters of a key without holders don't have it.
func (p *profiler) explainVacancy(key string, a *contention.Account) {
	holders, waiters := a.Use()
	if holders > 0 || a.IsReleasing() || waiters == 0 {
		return
	}
	why := contention.HandOver
	cooldown := p.cooldown(key)
	switch {
	case p.table.pause(key) != nil:
		why = contention.Pause
	case cooldown.Cooling:
		why = contention.Cooldown
	case p.clock.now < p.queues.regroupEnd:
		why = contention.Election
	}
	a.Vacate(p.clock.now, why)
	if cooldown.Cooling {
		a.Cool(cooldown.Token, cooldown.Holder)
	}
}

// cooldown returns the row of a key if that may be a cooldown.
func (p *profiler) cooldown(key string) (g lock.Grant) {
	if p.table.summary.Cooling > 0 {
		g, _ = p.table.current(key, p.clock.now)
	}
	return g
}

// finished ends the wait of an acquire, and adds its grant to the holders. It returns why the acquire has waited.
func (p *profiler) finished(w *waiter, v verdict) (cause WaitCause, stoodBy bool) {
	var why contention.Verdict
	a := w.profiled.Account()
	tookTime := p.clock.now > w.parsedAt
	if a != nil || tookTime {
		why = p.explain(w, v.token)
		cause = p.causeOf(w, &why)
	}

	switch {
	case a != nil:
		ending := endingOf(w, v)
		stoodBy = w.profiled.StoodBy(&why)
		mayReturn := v.result == AcquireGone || ending == contention.Continues
		if w.claimed() && mayReturn {
			a.Keep(p.clock.now)
			p.interrupted.set(w.claim, w.mark)
		}
		a = w.profiled.Leave(p.clock.now, p.clock.now-w.parsedAt, ending)
	case v.token != 0:
		a = p.ledger.Find(w.key)
	}
	if a != nil && v.token != 0 {
		a.Grant(p.clock.now, &contention.Grant{
			Token: v.token, Client: w.session.holder, Program: w.session.program(), Shared: w.share().Slots > 1,
			IsRun: w.isJob(),
		})
	}
	return cause, stoodBy
}

func endingOf(w *waiter, v verdict) contention.Ending {
	switch eventResult(w, v) {
	case AcquirePaused:
		if w.options != nil && w.options.skipPaused {
			return contention.GaveUp
		}
		return contention.TimedOut
	case AcquireGranted, AcquireReclaimed:
		return contention.Granted
	case AcquireTimedOut:
		return contention.TimedOut
	case AcquireInterrupted:
		return contention.Continues
	}
	return contention.GaveUp
}

// grantEnded removes a holder of a key.
func (p *profiler) grantEnded(key string, token uint64, held time.Duration) {
	if a := p.ledger.Find(key); a != nil {
		a.End(p.clock.now, token, held)
		p.explainVacancy(key, a)
	}
}

// vacancyChanged notes that a cooldown or a pause has begun or ended.
func (p *profiler) vacancyChanged(key string) {
	if a := p.ledger.Find(key); a != nil {
		p.explainVacancy(key, a)
	}
}

// readAllHolders corrects the accounts after a lost entry.
func (p *profiler) readAllHolders() {
	if p.ledger == nil {
		return
	}
	p.ledger.Each(func(key string, a *contention.Account) {
		a.Vacate(p.clock.now, contention.HandOver)
		p.readHolders(key, a)
		p.explainVacancy(key, a)
	})
}

// CollectContention implements contention.Source. It works in rounds, and doesn't hold the lock while each runs.
// There can be only one caller at a time.
func (s *Service) CollectContention(each func(b *contention.Batch, unix time.Duration)) {
	for more := s.profile.ledger != nil; more; {
		var b *contention.Batch
		s.lock(nil)
		b, more = s.profile.ledger.Collect(s.clock.now)
		unix := s.clock.unixOffset()
		s.mu.Unlock()
		if b != nil {
			each(b, unix)
		}
	}
}

// AttendContention implements contention.Source.
func (s *Service) AttendContention(lastServed time.Time) (termBegan <-chan struct{}) {
	s.lock(nil)
	defer s.mu.Unlock()
	if s.profile.ledger != nil {
		s.profile.ledger.Attend(s.clock.now, unixOf(lastServed)-s.clock.unixOffset(), !lastServed.IsZero())
	}
	return s.profile.termBegan
}

// MeasureKey implements contention.Source. It does nothing unless the node serves.
func (s *Service) MeasureKey(key string) {
	s.lock(nil)
	defer s.mu.Unlock()
	if s.profile.ledger != nil && s.role.serves() {
		s.profile.account(key, prefixOf(s.usage.spaces.of(key).rules)).Measure(s.clock.now)
	}
}
