package api

import (
	"cmp"
	"net/http"
	"strconv"
	"time"

	"github.com/ticketing-io/ticketing/admin/answer"
	"github.com/ticketing-io/ticketing/admin/apitypes"
	"github.com/ticketing-io/ticketing/admin/story"
	"github.com/ticketing-io/ticketing/admin/table"
	"github.com/ticketing-io/ticketing/core/lock"
	"github.com/ticketing-io/ticketing/core/service"
	"github.com/ticketing-io/ticketing/core/wire"
	"github.com/ticketing-io/ticketing/internal/base/units"
	"github.com/ticketing-io/ticketing/telemetry/events"
	"github.com/ticketing-io/ticketing/telemetry/history"
	"github.com/ticketing-io/ticketing/telemetry/jobs"
)

func (a *lockRoutes) keys(w http.ResponseWriter, r *http.Request) error {
	q, limit, err := keyQuery(r)
	if err != nil {
		return err
	}
	q.Within, err = a.permits.listedKeys(r)
	if err != nil {
		return err
	}
	p, err := a.Table.Page(q, r.URL.Query().Get("after"), limit)
	if err != nil {
		return badRequest(err.Error())
	}
	answer.JSON(w, apitypes.KeyList{Rows: forms(p), Total: p.Total, Matched: p.Matched, Next: p.Next})
	return nil
}

// keyQuery returns the filter and the number of rows that a request asks for.
func keyQuery(r *http.Request) (q table.Query, limit int, err error) {
	v := r.URL.Query()
	if q, err = table.ParseQuery(v); err != nil {
		return q, 0, badRequest(err.Error())
	}
	limit, err = limitOf(v.Get("limit"), pageRows, table.MaxRows)
	return q, limit, err
}

func limitOf(text string, usual, most int) (int, error) {
	if text == "" {
		return usual, nil
	}
	n, err := strconv.Atoi(text)
	if err != nil || n < 1 || n > most {
		return 0, badRequest("limit must be 1 to " + strconv.Itoa(most))
	}
	return n, nil
}

func (a *lockRoutes) waiterOf(w *service.Waiter) apitypes.Waiter {
	f := apitypes.Waiter{
		ID: a.idOf(w.ID), Position: w.Position, Owner: decimal(w.Owner), Waited: w.Waited.Milliseconds(),
		Left: w.Left.Milliseconds(), Lease: w.Lease.Milliseconds(), InProgress: w.InProgress, Unlimited: w.Unlimited(), Slots: w.Slots,
		Cause: events.CauseOf(&w.Cause).Shown(), Standby: w.Standby,
	}
	f.Client, f.Address = w.Holder.Name, w.Holder.Addr
	return f
}

func decimal(n uint64) string { return strconv.FormatUint(n, 10) }

// formOf returns the state of a key. Unlike in the lock table, its grant has also aged during outages.
func (a *reader) formOf(k *service.Key) table.Form {
	f := table.FormOf(k)
	if k.Held {
		f.HeldFor = a.Memory.History.RealAge(k.Token, k.HeldFor).Milliseconds()
	}
	return f
}

// holderRows is how many current grants of a key an answer contains.
const holderRows = 100

// grantsOf returns a page of the current grants of a key.
func (a *reader) grantsOf(k *service.Key, skip int) []service.Key {
	return a.grantsAfter(k, 0, skip, holderRows)
}

// grantsAfter returns the current grants of a key that have a higher token.
func (a *reader) grantsAfter(k *service.Key, after uint64, skip, limit int) (list []service.Key) {
	if k.Holders > 1 {
		list, _ = a.Locks.HoldersAfter(k.Key, after, skip, limit)
	} else if k.Held && skip == 0 && k.Token > after {
		list = []service.Key{*k}
	}
	return list
}

func (a *lockRoutes) key(w http.ResponseWriter, r *http.Request) error {
	key := r.URL.Query().Get("key")
	if !wire.ValidKey(key) {
		return badRequest(messageInvalidKey)
	}
	skip, err := strconv.Atoi(cmp.Or(r.URL.Query().Get("skip_holders"), "0"))
	if err != nil || skip < 0 {
		return badRequest("skip_holders must be a number, 0 or more")
	}
	after, err := strconv.ParseUint(cmp.Or(r.URL.Query().Get("after_holder"), "0"), 10, 64)
	if err != nil {
		return badRequest("after_holder must be the field next_holder of the previous page")
	}
	k := a.Locks.Key(key)
	now := time.Now()
	abandoned := a.Memory.History.AbandonedReleases(key)
	formOf := func(g *service.Key) table.Form {
		f := a.reader.formOf(g)
		f.Releasing = a.Locks.Evicts(key, g.Token)
		for _, release := range abandoned {
			if !f.Releasing && wasSelected(key, g, release.Target) {
				f.ReleaseAbandoned = max(f.ReleaseAbandoned, int64(release.At))
			}
		}
		return f
	}
	f := apitypes.KeyDetails{Row: formOf(&k), Queue: []apitypes.Waiter{}, Grants: []apitypes.PastGrant{}, Holders: []table.Form{}, Now: now.UnixMilli()}
	grants := a.reader.grantsAfter(&k, after, skip, holderRows+1)
	if len(grants) > holderRows {
		grants = grants[:holderRows]
		f.NextHolder = decimal(grants[holderRows-1].Token)
	}
	for _, g := range grants {
		g.Waiters, g.Oldest, g.InProgress = k.Waiters, k.Oldest, k.InProgress
		f.Holders = append(f.Holders, formOf(&g))
	}
	f.Job, f.Pause = a.Locks.Job(key) != nil, jobs.PauseOf(k.Pause)
	if k.Held {
		f.Holder = a.holder(k.Holder)
	}
	queue, total := a.Locks.Queue(key, 0, queueRows)
	f.Total = total
	for i := range queue {
		f.Queue = append(f.Queue, a.waiterOf(&queue[i]))
	}
	for _, h := range a.Memory.History.Past(key) {
		f.Grants = append(f.Grants, pastOf(&h, now))
	}
	answer.JSON(w, f)
	return nil
}

// holder returns the holder of a key with the details of its connection, if that is still open.
func (a *lockRoutes) holder(h lock.Holder) apitypes.KeyHolder {
	f := apitypes.KeyHolder{Client: h.Name, Address: h.Addr}
	for _, c := range a.Connections.OpenConnections() {
		if c.Address == f.Address {
			f.Subject, f.Connection = c.Subject, a.idOf(c.ID)
			break
		}
	}
	return f
}

func pastOf(h *history.Holding, now time.Time) apitypes.PastGrant {
	f := apitypes.PastGrant{
		Token: decimal(h.Token), Owner: decimal(h.Owner), Client: h.Client, Address: h.Address, End: string(h.End),
		HeldFor: (h.Ended - h.Granted).Millis(), Renewed: h.Renewals, Ago: ageOf(h.Ended, now), Waited: h.Waited, Cooldown: units.Millis(h.Cooldown),
		Details: h.Details.For(h.End),
	}
	end := events.Form{Kind: h.End, Client: f.Client, Address: f.Address, Held: f.HeldFor, Details: f.Details}
	f.Words = story.OfLive(&end)
	return f
}

// validKey reports whether a key can be acquired.
func validKey(key string) bool { return wire.ValidKey(key) }
