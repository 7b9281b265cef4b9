package api

import (
	"cmp"
	"slices"
	"time"

	"github.com/ticketing-io/ticketing/admin/table"
	"github.com/ticketing-io/ticketing/core/service"
	"github.com/ticketing-io/ticketing/internal/base/scope"
)

// maxExamined is how many keys, and waiters of a key, a search examines if the first ones are standbys.
const maxExamined = table.MaxRows

// longestWaits returns the first waiter of each key that isn't a standby, the longest wait first.
func (a *reader) longestWaits(limit int) []service.LongWait {
	var list []service.LongWait
	for _, w := range a.Locks.Longest(maxExamined) {
		if w.Standby {
			w.Waiter = a.firstWaiter(w.Key)
		}
		if w.Position != 0 {
			list = append(list, w)
		}
	}
	slices.SortStableFunc(list, func(x, y service.LongWait) int { return cmp.Compare(y.Waited, x.Waited) })
	return list[:min(len(list), limit)]
}

// firstWaiter returns the first waiter of a key that isn't a standby, or the zero Waiter.
func (a *reader) firstWaiter(key string) service.Waiter {
	if a.Locks.Key(key).OnlyStandbys {
		return service.Waiter{}
	}
	queue, _ := a.Locks.Queue(key, 0, maxExamined)
	for _, w := range queue {
		if !w.Standby {
			return w
		}
	}
	return service.Waiter{}
}

// longestWait returns the age of the oldest waiter that is not a standby, or 0.
func (a *reader) longestWait() time.Duration {
	list := a.longestWaits(1)
	if len(list) == 0 {
		return 0
	}
	return list[0].Waited
}

// contendedKeys returns the keys with the most waiters, and apart from them those with standbys.
func (a *reader) contendedKeys(within scope.Scope) (contended, standbys []table.Form, err error) {
	page, err := a.Table.Page(table.Query{Within: within, Contended: true, Sort: table.ByWaiters, Order: "desc"}, "", maxExamined)
	contended = []table.Form{}
	for _, row := range page.Rows {
		if len(contended) == hottestRows {
			break
		}
		switch {
		case !a.Locks.Key(row.Key).OnlyStandbys:
			contended = append(contended, row.Form(page.Now))
		case len(standbys) < hottestRows:
			standbys = append(standbys, row.Form(page.Now))
		}
	}
	return contended, standbys, err
}
