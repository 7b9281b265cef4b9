package contention

import (
	"slices"
	"time"

	"github.com/ticketing-io/ticketing/core/grouping"
	"github.com/ticketing-io/ticketing/core/lock"
)

const (
	// maxClosedRows limits the rows of the accounts that are closed between two collections.
	maxClosedRows = 4096
	// roundRows is after how many rows and accounts Collect returns, so that the service's lock is free again.
	roundRows = 512
	// maxSpares limits the unused records of one type.
	maxSpares = 256
	// maxPrograms limits the clients that ProgramOf remembers.
	maxPrograms = 1024
	// ReturnTime is how long after the start of a leadership a waiter can return to it.
	ReturnTime = 30 * time.Second
	// maxReturns limits the returning waiters of a leadership.
	maxReturns = 1 << 14
	// maxEndedLeaderships limits the leaderships that have ended between two collections.
	maxEndedLeaderships = 16
	// keepTime is how long an account stays open for a waiter that may return.
	keepTime = 10 * time.Second
	// Frozen is how long a process must not have run for that time to count as an outage.
	Frozen = 5 * time.Second
)

// Ledger charges the waiting on all keys. It is not safe for concurrent use, and its times are those of the service.
//
// Invariant: a key has an account while it has a waiter or a meter, or is kept for a waiter that may return. That is
// only during a leadership: the time in which this node serves without a break. Each charge is in one account, in closed, or in one Batch.
type Ledger struct {
	accounts map[string]*Account
	list     []*Account
	measured []*Account
	samples  []sample // for their meters
	closed   table    // the charges of closed accounts

	serving    bool
	leadership time.Duration // its start
	collected  time.Duration // the end of the last batch
	unvisited  int           // the current collection has yet to drain list[:unvisited]
	ended      []*Batch

	attended        bool          // a Profile runs, so a long time without a call is a stall
	seen            time.Duration // the time of the last call
	stall           struct{ from, to time.Duration }
	knowsLastServed bool
	lastServed      time.Duration // when the leader before this leadership was last seen serving
	openings        uint64

	returns  []Return
	returned map[lock.Claim]struct{}

	programs    map[lock.Holder]Program // see ProgramOf
	lastPattern string                  // saves an allocation for each further key with the same one

	extraDebtors  int
	spareAccounts spares[Account]
	spareDebtors  spares[debtor]
}

// Batch is a part of what a Ledger has charged between two times of one leadership.
type Batch struct {
	Term, From, To time.Duration
	Rows           []Row
	Keys           []KeyUse
	Returns        []Return
}

// Return is a waiter that began to wait before the leadership, and has reached this node.
type Return struct {
	Labels    // with the holder that it finds, if that is from an earlier leadership
	Began, At time.Duration
}

// Find returns the account of a key, or nil. The caller must tell an account about each change of the holders. A
// nil Ledger has no accounts.
func (l *Ledger) Find(key string) *Account {
	if l == nil || len(l.list) == 0 {
		return nil
	}
	return l.accounts[key]
}

// Open adds an account for a key that has none. The caller must add the holders, and then call Wait or Measure.
func (l *Ledger) Open(now time.Duration, key, namespace string) *Account {
	a := l.spareAccounts.take()
	a.ledger, a.index, a.key, a.namespace, a.at = l, len(l.list), key, namespace, now
	l.see(now)
	l.openings++
	a.vacancy, a.opening = HandOver, l.openings
	l.accounts[key] = a
	l.list = append(l.list, a)
	l.startMeter(a)
	return a
}

// ProgramOf is like the function, but remembers the clients since the last collection.
func (l *Ledger) ProgramOf(h lock.Holder) Program {
	p, known := l.programs[h]
	if !known {
		p = ProgramOf(h)
	}
	if !known && len(l.programs) < maxPrograms {
		l.programs[h] = p
	}
	return p
}

// Each calls f for each account, which f must not close.
func (l *Ledger) Each(f func(key string, a *Account)) {
	for _, a := range l.list {
		f(a.key, a)
	}
}

func (l *Ledger) close(a *Account) {
	a.drain(func(labels Labels, c Counts) { l.closed.addBounded(labels, c, maxClosedRows) })
	for _, d := range a.debtors {
		l.recycleDebtor(d)
	}
	clear(a.debtors)
	l.extraDebtors -= len(a.byID)

	// A collection runs from the end of the list, so this can only make it visit an account twice.
	last := len(l.list) - 1
	l.list[a.index] = l.list[last]
	l.list[a.index].index = a.index
	l.list[last] = nil
	l.list = l.list[:last]
	delete(l.accounts, a.key)

	*a = Account{lanes: a.lanes[:0], debtors: a.debtors[:0], past: a.past[:0]}
	l.spareAccounts.put(a)
}

func (l *Ledger) recycleDebtor(d *debtor) {
	*d = debtor{debts: d.debts[:0]}
	l.spareDebtors.put(d)
}

// Begin starts a leadership.
func (l *Ledger) Begin(now time.Duration) {
	l.accounts, l.closed = make(map[string]*Account), table{}
	l.programs = make(map[lock.Holder]Program)
	l.serving, l.leadership, l.collected = true, now, now
	l.seen, l.knowsLastServed = now, false
}

// Attend promises that Collect is called more often than Frozen from now on. If known, lastServed is when the leader
// before this leadership was last seen serving.
func (l *Ledger) Attend(now, lastServed time.Duration, known bool) {
	l.see(now)
	l.attended, l.lastServed, l.knowsLastServed = true, lastServed, known
}

// see notes a call. A process that was frozen has served nobody, so that time is not the fault of any holder.
func (l *Ledger) see(now time.Duration) {
	if l.attended && now-l.seen >= Frozen {
		l.stall.from, l.stall.to = l.seen, now
	}
	l.seen = now
}

// End ends the leadership, if there is one. All waiters must have left.
func (l *Ledger) End(now time.Duration) {
	if !l.serving {
		return
	}
	b := new(Batch)
	for _, a := range l.measured {
		a.advance(now)
		b.Keys = append(b.Keys, a.readMeter())
	}
	l.stopMeters(now, 0)
	for len(l.list) > 0 { // those that were kept
		l.close(l.list[0])
	}
	l.complete(now, b)
	l.serving, l.returned, l.unvisited = false, nil, 0
	if len(l.ended) < maxEndedLeaderships {
		l.ended = append(l.ended, b)
	}
}

// Expects reports whether a wait that began at this time can be a Return.
func (l *Ledger) Expects(now, began time.Duration) bool {
	return l != nil && began < l.leadership && now < l.leadership+ReturnTime
}

// Returner describes an acquire for Ledger.Return.
type Returner struct {
	Key, Namespace string
	Claim          lock.Claim // may be zero
	Began          time.Duration
	Program        Program
	Patience       Patience
	Behind         *lock.Grant // the grant or cooldown of the key, or nil

	IsBehindRun bool // Behind is a run of the key's job
}

// Return records an acquire that Expects has accepted. It ignores further attempts of the same claim.
func (l *Ledger) Return(now time.Duration, r *Returner) {
	_, again := l.returned[r.Claim]
	if again || len(l.returned) >= maxReturns || len(l.returns) >= maxReturns {
		return
	}
	if r.Claim != (lock.Claim{}) {
		if l.returned == nil {
			l.returned = make(map[lock.Claim]struct{})
		}
		l.returned[r.Claim] = struct{}{}
	}
	labels := Labels{
		Namespace: r.Namespace, Pattern: grouping.Pattern(r.Key, r.Namespace), Waiter: r.Program.name(),
	}
	var behind debtorID
	switch g := r.Behind; {
	case g == nil:
	case g.Cooling:
		behind.cause = Cooldown
	case g.Since <= l.leadership && g.Holders <= 1:
		behind.program, behind.isRun = ProgramOf(g.Holder), r.IsBehindRun
	}
	labels.Cause, labels.Holder = behind.cause, behind.program.name()
	labels.Standby = standsBy(r.Patience, behind, 1)
	l.returns = append(l.returns, Return{Labels: labels, Began: r.Began, At: now})
}

// Collect moves a limited part of the charges until now into a new Batch. The caller repeats that while more is
// true. The Batch is nil if the node doesn't serve.
func (l *Ledger) Collect(now time.Duration) (b *Batch, more bool) {
	if len(l.ended) > 0 {
		b = l.ended[0]
		l.ended = slices.Delete(l.ended, 0, 1)
		return b, true
	}
	l.see(now)
	if !l.serving {
		return nil, false
	}
	b = new(Batch)
	if l.unvisited == 0 {
		l.unvisited = len(l.list)
	}
	l.unvisited = min(l.unvisited, len(l.list))
	for visited := 0; l.unvisited > 0 && visited+len(b.Rows) < roundRows; visited++ {
		l.unvisited--
		l.collectAccount(now, l.list[l.unvisited], b)
	}
	if l.unvisited > 0 {
		b.Term, b.From, b.To = l.leadership, l.collected, now
		return b, true
	}

	keep := maxMeters
	if len(l.measured) == maxMeters { // other keys may be hotter
		keep -= maxMeters / 4
	}
	l.stopMeters(now, keep)
	l.complete(now, b)
	return b, false
}

func (l *Ledger) collectAccount(now time.Duration, a *Account, b *Batch) {
	a.advance(now)
	a.drain(func(labels Labels, c Counts) { b.Rows = append(b.Rows, Row{labels, c}) })
	switch {
	case a.measured:
		b.Keys = append(b.Keys, a.readMeter())
	case a.isUnused(now):
		l.close(a)
	default:
		l.startMeter(a)
	}
}

// complete makes a batch the last of a collection.
func (l *Ledger) complete(now time.Duration, b *Batch) {
	for labels, c := range l.closed {
		b.Rows = append(b.Rows, Row{labels, c})
	}
	clear(l.closed)
	clear(l.programs)
	b.Returns, l.returns = l.returns, nil
	if now >= l.leadership+ReturnTime {
		l.returned = nil
	}
	b.Term, b.From, b.To = l.leadership, l.collected, now
	l.collected = now
}

// spares keeps cleared records, so that a key with short queues allocates none.
type spares[T any] []*T

func (s *spares[T]) take() *T {
	last := len(*s) - 1
	if last < 0 {
		return new(T)
	}
	record := (*s)[last]
	*s = (*s)[:last]
	return record
}

func (s *spares[T]) put(record *T) {
	if len(*s) < maxSpares {
		*s = append(*s, record)
	}
}
