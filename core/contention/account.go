package contention

import (
	"time"

	"github.com/ticketing-io/ticketing/core/lock"
)

const (
	// maxLanes is how many waiting programs a key tells apart between two collections.
	maxLanes = 32
	// maxDebtors is the same for its holders. All keys together can have maxExtraDebtors beyond freeDebtors each.
	maxDebtors      = 256
	freeDebtors     = 4
	maxExtraDebtors = 2048
)

// lane is the waiters of one program on one key.
type lane struct {
	program  Program
	patience Patience
	waiting  int
	// perHolder is what a holder would owe this lane that has held the key since the last collection.
	perHolder time.Duration
}

// debtorID identifies a cause of waiting on one key.
type debtorID struct {
	program Program // only for Held
	cause   Cause
	isRun   bool // the grants are runs of the key's job
}

// debtor is the grants of one program on one key, or another cause.
type debtor struct {
	debtorID
	shares int    // its current grants
	debts  []debt // by lane; missing ones are zero
	hold   time.Duration
	holds  int64
}

// debt is what a debtor has caused one lane since the last collection.
type debt struct {
	mark            time.Duration // the lane's perHolder when wait was updated
	wait            time.Duration
	waits, timeouts int32
}

// holding is a current grant.
type holding struct {
	debtor *debtor
	// since is when the account has added it. The grant itself began one commit earlier, while its holder still waited.
	since  time.Duration
	client lock.Holder
	began  time.Duration // when it was granted
	from   time.Duration // sums.share at that time

	isExclusive bool
}

// Grant describes a current grant.
type Grant struct {
	Token   uint64
	Client  lock.Holder
	Program Program
	Age     time.Duration
	Shared  bool
	IsRun   bool // of the key's job
}

// Account charges the waiting on one key to its causes.
//
// Invariant: the shares of all debtors add up to the number of holders, and each share owes each lane the growth of
// its perHolder. Time without a holder is charged to the vacancy at once. So a waiter or holder that comes or goes
// takes one pass over the lanes, however many waiters and holders there are.
type Account struct {
	// The fields that each change uses come first, so that they share few lines of the processor's cache.
	at       time.Duration // the lanes are charged until then
	lanes    []lane
	waiting  int
	holders  int
	lastWait time.Duration // when the last wait ended; 0 before the first
	vacancy  Cause         // applies while the key is not held
	measured bool          // meter runs
	ledger   *Ledger
	sums     sums

	// The current grants. The map is only needed for a key with several holders. A grant that has ever been the only one
	// is the first. No other can explain half of a wait.
	firstToken uint64
	first      holding
	others     map[uint64]holding
	releasing  uint64 // the token of a grant between Release and End, or 0

	released *debtor // of the grant, cooldown or pause that ended last, or nil
	debtors  []*debtor
	meter    meter
	past     []pastGrant
	cooling  lastCooldown

	opening   uint64        // tells it from the earlier accounts of all keys
	keepUntil time.Duration // for a waiter that may return

	byID           map[debtorID]*debtor // the debtors after the first freeDebtors
	index          int                  // in ledger.list
	key, namespace string
}

// Place is a waiter's place in an Account. The zero Place belongs to an acquire that hasn't waited.
type Place struct {
	account *Account
	lane    int
}

// Account returns the account of the waiter's key, or nil for the zero Place.
func (p Place) Account() *Account { return p.account }

// Use returns how many holders and waiters the key has.
func (a *Account) Use() (holders, waiters int) { return a.holders, a.waiting }

// advance charges the time until now.
func (a *Account) advance(now time.Duration) {
	l := a.ledger
	l.see(now)
	if a.at < l.stall.to {
		a.charge(l.stall.from)
		a.chargeVacancy(Election, a.pass(l.stall.to))
	}
	a.charge(now)
}

// pass moves the account's time forward, and returns by how much.
func (a *Account) pass(until time.Duration) (passed time.Duration) {
	passed = max(0, until-a.at)
	a.at += passed
	if a.measured {
		holders := a.holders
		if a.IsReleasing() { // or a key that is never free would seem partly idle
			holders++
		}
		a.meter.pass(passed, holders, a.waiting)
	}
	return passed
}

// chargeVacancy charges a time to something else than the holders.
func (a *Account) chargeVacancy(why Cause, passed time.Duration) {
	if a.waiting == 0 {
		return
	}
	a.sums.addVacancy(why, passed)
	debts := a.debtsOf(a.debtor(debtorID{cause: why}))
	for i := range a.lanes {
		debts[i].wait += passed * time.Duration(a.lanes[i].waiting)
	}
}

// charge charges the time until then to the holders, or to the vacancy.
func (a *Account) charge(until time.Duration) {
	if until <= a.at {
		return
	}
	passed := a.pass(until)
	switch a.holders {
	case 0:
		a.chargeVacancy(a.vacancy, passed)
	case 1: // the same without the slow division
		a.sums.queue += passed
		a.sums.share += passed
		for i := range a.lanes {
			a.lanes[i].perHolder += passed * time.Duration(a.lanes[i].waiting)
		}
	default:
		a.sums.queue += passed
		a.sums.share += passed / time.Duration(a.holders)
		for i := range a.lanes {
			a.lanes[i].perHolder += passed * time.Duration(a.lanes[i].waiting) / time.Duration(a.holders)
		}
	}
}

// debtsOf returns a debt for each lane.
func (a *Account) debtsOf(d *debtor) []debt {
	for len(d.debts) < len(a.lanes) {
		d.debts = append(d.debts, debt{})
	}
	return d.debts[:len(a.lanes)]
}

// settle brings the debts of a debtor up to date, and then changes its shares.
func (a *Account) settle(d *debtor, change int) {
	debts, shares := a.debtsOf(d), time.Duration(d.shares)
	for i := range debts {
		perHolder := a.lanes[i].perHolder
		debts[i].wait += shares * (perHolder - debts[i].mark)
		debts[i].mark = perHolder
	}
	d.shares += change
}

// debtor finds or adds a debtor. Near the limits, a holder is merged with the other copies of its program. Beyond them, it loses its name.
func (a *Account) debtor(id debtorID) *debtor {
	for _, d := range a.debtors[:min(len(a.debtors), freeDebtors)] {
		if d.debtorID == id {
			return d
		}
	}
	if len(a.debtors) >= freeDebtors {
		if d := a.byID[id]; d != nil {
			return d
		}
		isCrowded := len(a.debtors) >= maxDebtors*3/4 || a.ledger.extraDebtors >= maxExtraDebtors*3/4
		if isCrowded && id.program != id.program.allCopies() {
			id.program = id.program.allCopies()
			return a.debtor(id)
		}
		full := len(a.debtors) >= maxDebtors || a.ledger.extraDebtors >= maxExtraDebtors
		if full && id.program != (Program{}) {
			return a.debtor(debtorID{cause: id.cause})
		}
	}
	d := a.ledger.spareDebtors.take()
	d.debtorID = id
	a.list(d)
	return d
}

func (a *Account) list(d *debtor) {
	if len(a.debtors) >= freeDebtors {
		if a.byID == nil {
			a.byID = make(map[debtorID]*debtor)
		}
		a.byID[d.debtorID] = d
		a.ledger.extraDebtors++
	}
	a.debtors = append(a.debtors, d)
}

// lane finds or adds a lane. Beyond the limit, a waiter loses its name.
func (a *Account) lane(program Program, patience Patience) int {
	unused := -1
	for i := range a.lanes {
		l := &a.lanes[i]
		if l.program == program && l.patience == patience {
			return i
		}
		if l.patience == unusedLane {
			unused = i
		}
	}
	switch {
	case unused >= 0:
		a.lanes[unused] = lane{program: program, patience: patience}
		return unused
	case len(a.lanes) >= maxLanes*3/4 && program != program.allCopies():
		return a.lane(program.allCopies(), patience)
	case len(a.lanes) >= maxLanes && program != (Program{}):
		return a.lane(Program{}, patience)
	}
	a.lanes = append(a.lanes, lane{program: program, patience: patience})
	return len(a.lanes) - 1
}

// unusedLane marks a lane that is free. Lanes can't move, because each Place has an index.
const unusedLane = Standby + 1

// Wait starts a wait. namespace is the prefix of the key's namespace. The caller must end it with Leave.
func (a *Account) Wait(now time.Duration, namespace string, program Program, patience Patience) Place {
	a.advance(now)
	a.namespace = namespace
	i := a.lane(program, patience)
	a.lanes[i].waiting++
	a.waiting++
	return Place{a, i}
}

// Ending is how a wait ends.
type Ending uint8

// The ways to end a wait.
const (
	Granted Ending = iota
	TimedOut
	GaveUp
	Continues // only this attempt of a claim ends
)

// Leave ends a wait, which has taken waited in all its attempts. It returns the account, or nil if that was closed.
func (p Place) Leave(now, waited time.Duration, how Ending) *Account {
	a := p.account
	a.advance(now)
	a.lanes[p.lane].waiting--
	a.waiting--
	a.lastWait = now
	if how != Continues {
		a.countWait(p.lane, waited, how)
	}
	if a.isUnused(now) {
		a.ledger.close(a)
		return nil
	}
	return a
}

// Keep keeps the account for a waiter that is about to leave, but may return and continue its wait.
func (a *Account) Keep(now time.Duration) {
	if len(a.ledger.list) <= maxReturns {
		a.keepUntil = now + keepTime
	}
}

func (a *Account) isUnused(now time.Duration) bool {
	return a.waiting == 0 && !a.measured && now >= a.keepUntil
}

// countWait counts an ended wait for its last cause.
func (a *Account) countWait(lane int, waited time.Duration, how Ending) {
	d := a.released
	if how != Granted || d == nil {
		d = a.current()
	}
	owed := &a.debtsOf(d)[lane]
	owed.waits++
	if how == TimedOut {
		owed.timeouts++
	}
	if !a.measured {
		return
	}
	a.ledger.observe(&a.meter.waits, waited)
	if how == TimedOut {
		a.meter.timeouts++
	}
}

// current returns one of the debtors that are charged now.
func (a *Account) current() *debtor {
	switch {
	case a.holders == 0:
		return a.debtor(debtorID{cause: a.vacancy})
	case a.first.debtor != nil:
		return a.first.debtor
	}
	for _, h := range a.others {
		return h.debtor
	}
	panic("contention: an account has lost a holder")
}

// Grant adds a holder, unless the account knows its token.
func (a *Account) Grant(now time.Duration, g *Grant) {
	added := a.Hold(now, g)
	if added && a.measured {
		a.meter.grants++
	}
}

// Hold is like Grant, for a grant that was made earlier.
func (a *Account) Hold(now time.Duration, g *Grant) (added bool) {
	token := g.Token
	if token == a.firstToken || a.others[token].debtor != nil {
		return false
	}
	a.advance(now)
	d := a.debtor(debtorID{program: g.Program, isRun: g.IsRun})
	a.settle(d, 1)
	a.holders++
	a.releasing = 0
	h := holding{debtor: d, since: now, client: g.Client, began: now - g.Age, from: a.sums.share, isExclusive: !g.Shared}
	if !g.Shared { // for a wait that began before the account
		h.from -= g.Age
	}
	switch {
	case a.first.debtor == nil:
		a.firstToken, a.first = token, h
	case a.others == nil:
		a.others = map[uint64]holding{token: h}
	default:
		a.others[token] = h
	}
	return true
}

// End removes a holder, if the account knows its token. A key without holders is handed over, until Vacate says more.
func (a *Account) End(now time.Duration, token uint64, held time.Duration) {
	a.advance(now)
	if token == a.releasing {
		a.releasing = 0
	}
	h := a.first
	if token == a.firstToken {
		a.remember(pastGrant{token, h.client, h.from, a.sums.share, now, held, h.debtor.debtorID})
		a.firstToken, a.first = 0, holding{}
	} else {
		h = a.others[token]
		delete(a.others, token)
	}
	d := h.debtor
	if d == nil {
		return
	}
	a.settle(d, -1)
	a.holders--
	a.released, a.vacancy = d, HandOver
	if a.holders == 1 {
		a.promote()
	}

	waitedFor := a.waiting > 0 || a.lastWait > h.since
	if waitedFor {
		d.hold += held
		d.holds++
	}
	if a.measured {
		a.ledger.observe(&a.meter.holds, held)
	}
}

// Release ends an exclusive grant whose release has arrived. The time that the server needs to commit that is a hand-over, and
// not the holder's fault. It still counts toward the key's utilization, until End.
func (a *Account) Release(now time.Duration, token uint64) {
	h := &a.first
	if h.isExclusive && token == a.firstToken {
		a.End(now, token, now-h.began)
		a.releasing = token
	}
}

// IsReleasing reports whether the release of the key's only holder is being committed.
func (a *Account) IsReleasing() bool { return a.releasing != 0 }

// promote makes the only holder the first.
func (a *Account) promote() {
	for token, h := range a.others {
		a.firstToken, a.first = token, h
		delete(a.others, token)
	}
}

// Vacate says that the key has no holders, and why its waiters don't get it.
func (a *Account) Vacate(now time.Duration, why Cause) {
	a.advance(now)
	if a.holders > 0 {
		for _, d := range a.debtors {
			a.settle(d, -d.shares)
		}
		a.holders, a.firstToken, a.first, a.others = 0, 0, holding{}, nil
	}
	a.vacancy, a.releasing = why, 0
	if why != HandOver {
		a.released = a.current()
	}
}
