package api

import (
	"net/http"
	"time"

	"github.com/ticketing-io/ticketing/admin/access"
	"github.com/ticketing-io/ticketing/admin/answer"
	"github.com/ticketing-io/ticketing/admin/apitypes"
	"github.com/ticketing-io/ticketing/admin/table"
	"github.com/ticketing-io/ticketing/core/lock"
	"github.com/ticketing-io/ticketing/core/service"
	"github.com/ticketing-io/ticketing/internal/base/scope"
	"github.com/ticketing-io/ticketing/telemetry/jobs"
)

// How many rows an answer contains.
const (
	pageRows          = 100 // default for lists
	hottestRows       = 10  // most contended keys
	longestRows       = 10  // longest waits, and longest-held keys
	queueRows         = 100 // waiters of a key
	timelineRows      = 200 // past events
	openRows          = 1000
	auditRows         = 200
	messageInvalidKey = "key must be 1 to 128 bytes of UTF-8, without spaces or newlines"
)

func (a *statusRoutes) nodeForm() apitypes.Node {
	st := a.Node.State()
	f := apitypes.Node{
		ID: st.ID, Version: a.Version, Role: string(st.Role), Serving: st.Serving, Draining: a.Node.Draining(),
		Clustered: st.Clustered, Durable: st.Clustered || st.Durable, Leader: answer.Peer{ID: st.Leader.ID, Client: st.Leader.Client, Admin: st.Leader.Admin},
		Term: st.Term, Uptime: time.Since(a.started).Milliseconds(), Ready: true, Appliance: a.Update != nil,
	}
	if err := a.Ready(); err != nil {
		f.Ready, f.Why, f.WhyCode = false, err.Error(), st.ReasonCode
	}
	if err := st.Outage(); err != nil {
		f.Outage = err.Error()
	}
	return f
}

func (a *statusRoutes) node(w http.ResponseWriter, _ *http.Request) error {
	f := a.nodeForm()
	f.ClusterName = a.ClusterName()
	answer.JSON(w, f)
	return nil
}

// stats returns the current state of the server.
func (a *statusRoutes) stats() apitypes.Stats {
	st, conns := a.Locks.Stats(), a.Connections.Stats()
	s := apitypes.Stats{
		Node:        a.nodeForm(),
		Locks:       a.locksForm(&st),
		Limits:      a.locks.limitForms(&st),
		Connections: apitypes.ConnectionCounts{Open: conns.Connections, Limit: conns.Limit, Pending: conns.Pending},
		TotalsSince: a.locks.totalsSince(),
	}
	s.Rates, s.Waits = a.Memory.Charts.Now()
	return s
}

func (a *statusRoutes) locksForm(st *service.Stats) apitypes.LockCounts {
	f := apitypes.LockCounts{
		Held: st.Held, Waiters: st.Waiters, LongestQueue: st.LongestQueue, Cooling: st.Cooling,
		OldestWait: st.OldestWait.Milliseconds(), LongestWait: a.reader.longestWait().Milliseconds(),
	}
	if st.Jobs > 0 {
		f.JobRecords = apitypes.Lane{Use: st.Jobs, Limit: lock.MaxJobs}
	}
	if st.WatchedJobs > 0 {
		f.WatchedRecords = apitypes.Lane{Use: st.WatchedJobs, Limit: lock.MaxWatchedJobs}
	}
	return f
}

func (a *statusRoutes) overview(w http.ResponseWriter, r *http.Request) error {
	members := a.Node.Members()
	f := apitypes.Overview{Stats: a.stats(), Members: memberForms(members), Contended: []table.Form{}, LongestWaits: []apitypes.LongWait{}, LongestHeld: []table.Form{}}
	user := access.Of(r.Context())
	var err error
	f.Team, err = a.teamOf(user, f.Node.Outage != "")
	if err != nil {
		return err
	}
	if f.Node.Outage == "" { // else the table would copy the empty view, and keep it for a moment after the outage
		f.Contended, f.Standbys, err = a.reader.contendedKeys(scope.Scope{})
		if err != nil {
			return err
		}
	}
	collected := a.collectShownServer(&f.Stats, members)
	ofServer := collected.Findings()
	f.Health = ofServer.Health()
	f.Upgrade = upgradeOf(&collected.State, f.Members)
	f.Backup = collected.Backup
	a.addReceivers(&f)
	all := a.Board.Look()
	if len(all) > 0 {
		f.Jobs, f.Health.Jobs = jobs.Survey(all)
	}
	f.Namespaces = a.locks.fullestNamespaces()
	for _, l := range a.reader.longestWaits(longestRows) {
		f.LongestWaits = append(f.LongestWaits, apitypes.LongWait{Key: l.Key, Waiter: a.locks.waiterOf(&l.Waiter)})
	}
	for _, k := range a.Locks.LongestHeld(longestRows) {
		f.LongestHeld = append(f.LongestHeld, a.reader.formOf(&k))
	}
	present := a.collectPresent(&f.Stats, collected, ofServer, all)
	f.Attention = present.Attention(scope.Scope{}, "Nothing is wrong.")
	if f.Team != nil {
		f.Team.Attention = present.Attention(a.permits.mine(user), "Nothing is wrong in your namespaces.")
	}
	answer.JSON(w, f)
	return nil
}

func forms(p table.Page) []table.Form {
	list := make([]table.Form, 0, len(p.Rows))
	for _, r := range p.Rows {
		list = append(list, r.Form(p.Now))
	}
	return list
}
