package api

import (
	"net"
	"net/http"
	"slices"
	"time"

	"github.com/ticketing-io/ticketing/admin/answer"
	"github.com/ticketing-io/ticketing/admin/apitypes"
	"github.com/ticketing-io/ticketing/admin/table"
	"github.com/ticketing-io/ticketing/core/lock"
	"github.com/ticketing-io/ticketing/internal/base/units"
	"github.com/ticketing-io/ticketing/telemetry/events"
	"github.com/ticketing-io/ticketing/telemetry/history"
)

// clientForm is everything that is known about a client.
type clientForm struct {
	Name        string                     `json:"name"`
	Tokens      []string                   `json:"tokens"`
	Addresses   []string                   `json:"addresses"`
	Connections []apitypes.Connection      `json:"connections"`
	Nodes       []apitypes.NodeConnections `json:"nodes"`
	Held        []table.Form               `json:"held"`
	Waiting     []apitypes.LongWait        `json:"waiting"`
	Refused     int                        `json:"refused"`
	Events      []apitypes.TimelineEvent   `json:"events"`
}

func (a *lockRoutes) client(w http.ResponseWriter, r *http.Request) error {
	name := r.URL.Query().Get("name")
	if name == "" {
		return badRequest("name must be a client's name, the name of its client token, or its address without the port")
	}
	now := time.Now()
	f := clientForm{Name: name, Tokens: []string{}, Addresses: []string{}, Waiting: []apitypes.LongWait{}}
	connected := map[string]bool{} // the addresses of its connections; locks don't contain the name of the client token
	all, err := a.requestedConnections(r, connectionFilter{client: name})
	if err != nil {
		return err
	}
	f.Connections, f.Nodes = all.Open, withoutClients(all.Nodes)
	for _, c := range all.Open {
		isShared := c.HTTP && name != c.Token // a proxy sends the requests of several clients over one connection
		connected[c.Address] = !isShared
		if c.Token != "" {
			f.Tokens = append(f.Tokens, c.Token)
		}
		if host, _, err := net.SplitHostPort(c.Address); err == nil {
			f.Addresses = append(f.Addresses, host)
		}
	}
	matches := func(h lock.Holder) bool { return isClient(h, name) || connected[h.Addr] }
	f.Held = forms(a.Table.HeldBy(matches, table.MaxRows))
	for _, l := range a.Locks.WaitsOf(matches, table.MaxRows) {
		f.Waiting = append(f.Waiting, apitypes.LongWait{Key: l.Key, Waiter: a.waiterOf(&l.Waiter)})
	}
	q := history.Query{
		Client: matches, Since: units.UnixMicros(now.Add(-24 * time.Hour)), Limit: timelineRows,
		Holders: a.reader.holdingsOf,
	}
	if !slices.Contains(f.Tokens, name) {
		q.ClientText = name
	}
	past := a.Memory.History.Timeline(q)
	f.Events = timelineOf(past.Events, now)
	for i := range f.Events {
		if kind := events.Kind(f.Events[i].Kind); kind == events.Timeout || kind == events.Busy || kind == events.Rejected {
			f.Refused++
		}
	}
	f.Tokens, f.Addresses = distinct(f.Tokens), distinct(f.Addresses)
	answer.JSON(w, f)
	return nil
}

// isClient is lock.Holder.Is, but a name without a process ID matches all runs of its program.
func isClient(h lock.Holder, name string) bool { return h.Is(name) || events.Program(h.Name) == name }

func distinct(list []string) []string {
	slices.Sort(list)
	return slices.Compact(list)
}
