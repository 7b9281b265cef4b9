package api

import (
	"time"

	"github.com/ticketing-io/ticketing/admin/table"
	"github.com/ticketing-io/ticketing/core/service"
	"github.com/ticketing-io/ticketing/internal/contention"
	"github.com/ticketing-io/ticketing/internal/scope"
)

const (
	// maxStandbys is the longest queue that counts as standbys. In a longer one, work piles up.
	maxStandbys = 8
	// maxExamined is how many keys a search for waiters examines, if the first ones have only standbys.
	maxExamined = table.MaxRows
)

// hasStandbys reports whether the waiters of a key only stand by, to take over if its holder fails.
//
// They must run the holder's command. And either that is the run of a job, or they wait without a limit for a holder that
// renews its lease. The wait alone proves nothing, because "ticketing run" has no limit by default.
func (a *API) hasStandbys(key string) bool {
	k := a.Locks.Key(key)
	if !k.Held || k.Waiters > maxStandbys {
		return false
	}
	record := a.jobOf(key)
	isJobRun := record != nil && record.Running.Token == k.Token
	if !isJobRun && k.Renewals == 0 {
		return false
	}
	queue, _ := a.Locks.Queue(key, 0, maxStandbys)
	for i := range queue {
		w := &queue[i]
		standsBy := (isJobRun || w.Unlimited()) && contention.SameCommand(w.Holder, k.Holder)
		if !standsBy {
			return false
		}
	}
	return true
}

// longestWaits returns the first waiter of each key without standbys, the longest wait first.
func (a *API) longestWaits(limit int) []service.LongWait {
	var list []service.LongWait
	for _, w := range a.Locks.Longest(maxExamined) {
		if len(list) == limit {
			break
		}
		if !a.hasStandbys(w.Key) {
			list = append(list, w)
		}
	}
	return list
}

// longestWait returns the age of the oldest waiter that is not a standby, or 0.
func (a *API) longestWait() time.Duration {
	list := a.longestWaits(1)
	if len(list) == 0 {
		return 0
	}
	return list[0].Waited
}

// contendedKeys returns the keys with the most waiters, and apart from them those with standbys.
func (a *API) contendedKeys(within scope.Scope) (contended, standbys []table.Form, err error) {
	page, err := a.Table.Page(table.Query{Within: within, Contended: true, Sort: table.ByWaiters, Order: "desc"}, "", maxExamined)
	contended = []table.Form{}
	for _, row := range page.Rows {
		if len(contended) == hottestRows {
			break
		}
		switch {
		case !a.hasStandbys(row.Key):
			contended = append(contended, row.Form(page.Now))
		case len(standbys) < hottestRows:
			standbys = append(standbys, row.Form(page.Now))
		}
	}
	return contended, standbys, err
}
