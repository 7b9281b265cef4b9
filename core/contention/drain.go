package contention

import (
	"time"

	"github.com/ticketing-io/ticketing/core/grouping"
)

// drain calls each with all that was charged since the last call, and forgets the programs that have left.
func (a *Account) drain(each func(Labels, Counts)) {
	labels := Labels{Namespace: a.namespace}
	for _, d := range a.debtors {
		a.settle(d, 0)
		a.drainDebtor(d, &labels, each)
	}
	a.dropIdleLanes()
	a.dropIdleDebtors()
}

// drainDebtor sets the labels as far as it needs them.
func (a *Account) drainDebtor(d *debtor, labels *Labels, each func(Labels, Counts)) {
	emit := func(waiter Program, standby bool, c Counts) {
		if labels.Pattern == "" {
			labels.Pattern = a.pattern()
		}
		labels.Cause, labels.Holder, labels.Waiter, labels.Standby = d.cause, d.program.name(), waiter.name(), standby
		each(*labels, c)
	}
	standbys, others := false, false
	for i, owed := range d.debts {
		c := Counts{Wait: microseconds(owed.wait), Waits: int64(owed.waits), Timeouts: int64(owed.timeouts)}
		if c == (Counts{}) {
			continue
		}
		standby := standsBy(a.lanes[i].patience, d.debtorID, a.waiting)
		standbys, others = standbys || standby, others || !standby
		emit(a.lanes[i].program, standby, c)
	}
	if d.holds > 0 {
		emit(Program{}, standbys && !others, Counts{Hold: microseconds(d.hold), Holds: d.holds})
	}
	d.debts, d.hold, d.holds = d.debts[:0], 0, 0
}

// pattern returns the key's pattern. It allocates nothing if the previous account had the same one.
func (a *Account) pattern() string {
	var buffer [128]byte
	pattern := grouping.AppendPattern(buffer[:0], a.key, a.namespace)
	if string(pattern) == a.key {
		return a.key
	}
	if string(pattern) != a.ledger.lastPattern {
		a.ledger.lastPattern = string(pattern)
	}
	return a.ledger.lastPattern
}

func (a *Account) dropIdleLanes() {
	used := 0
	for i := range a.lanes {
		a.lanes[i].perHolder = 0
		if a.lanes[i].waiting == 0 {
			a.lanes[i] = lane{patience: unusedLane}
		} else {
			used = i + 1
		}
	}
	a.lanes = a.lanes[:used]
}

func (a *Account) dropIdleDebtors() {
	all := a.debtors
	a.ledger.extraDebtors -= len(a.byID)
	a.debtors, a.byID = all[:0], nil
	for _, d := range all {
		if d.shares > 0 || d == a.released {
			a.list(d)
		} else {
			a.ledger.recycleDebtor(d)
		}
	}
	clear(all[len(a.debtors):])
}

func microseconds(d time.Duration) int64 { return int64((d + time.Microsecond/2) / time.Microsecond) }
