package api

import (
	"encoding/json"
	"net/http"
	"time"

	"github.com/ticketing-io/ticketing/admin/access"
	"github.com/ticketing-io/ticketing/admin/answer"
	"github.com/ticketing-io/ticketing/admin/backups"
	"github.com/ticketing-io/ticketing/admin/internal/diagnosis"
	"github.com/ticketing-io/ticketing/admin/table"
	"github.com/ticketing-io/ticketing/core/lock"
	"github.com/ticketing-io/ticketing/core/service"
	"github.com/ticketing-io/ticketing/internal/base/scope"
	"github.com/ticketing-io/ticketing/telemetry/charts"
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

type nodeForm struct {
	ID        string      `json:"id"`
	Version   string      `json:"version"`
	Role      string      `json:"role"`
	Serving   bool        `json:"serving"`
	Ready     bool        `json:"ready"`
	Why       string      `json:"reason"`
	Draining  bool        `json:"draining"`
	Clustered bool        `json:"clustered"`
	Durable   bool        `json:"durable"`
	Leader    answer.Peer `json:"leader"`
	Term      uint64      `json:"term"`
	Uptime    int64       `json:"uptime_ms"`
	Appliance bool        `json:"appliance"`
	Outage    string      `json:"outage,omitempty"` // why it can't show locks; see node.State.Outage

	ClusterName string `json:"cluster_name,omitempty"` // only in GET /node
}

func (a *API) nodeForm() nodeForm {
	st := a.Node.State()
	f := nodeForm{
		ID: st.ID, Version: a.Version, Role: string(st.Role), Serving: st.Serving, Draining: a.Node.Draining(),
		Clustered: st.Clustered, Durable: st.Clustered || st.Durable, Leader: answer.Peer{ID: st.Leader.ID, Client: st.Leader.Client, Admin: st.Leader.Admin},
		Term: st.Term, Uptime: time.Since(a.started).Milliseconds(), Ready: true, Appliance: a.Update != nil,
	}
	if err := a.Ready(); err != nil {
		f.Ready, f.Why = false, err.Error()
	}
	if err := st.Outage(); err != nil {
		f.Outage = err.Error()
	}
	return f
}

func (a *API) node(w http.ResponseWriter, _ *http.Request) error {
	f := a.nodeForm()
	if a.ClusterName != nil {
		f.ClusterName = a.ClusterName()
	}
	answer.JSON(w, f)
	return nil
}

type locksForm struct {
	Held         int   `json:"held"`
	Waiters      int   `json:"waiters"`
	LongestQueue int   `json:"longest_queue"`
	OldestWait   int64 `json:"oldest_wait_ms"`
	Cooling      int   `json:"cooling"`
	LongestWait  int64 `json:"longest_wait_ms"` // like OldestWait, but without standbys

	JobRecords     laneForm `json:"job_records,omitzero"`
	WatchedRecords laneForm `json:"watched_job_records,omitzero"`
}

// Stats is the current state of the server. The feed sends it once a second.
type Stats struct {
	Node        nodeForm       `json:"node"`
	Locks       locksForm      `json:"locks"`
	Limits      []limitForm    `json:"limits"`
	Connections connectionsNow `json:"connections"`
	Rates       charts.Rates   `json:"rates"`
	Waits       charts.Waits   `json:"wait_ms"`
	TotalsSince time.Time      `json:"totals_since,omitzero"` // of the Limits, and of the Namespaces of an Overview
}

type connectionsNow struct {
	Open    int `json:"open"`
	Limit   int `json:"limit"`
	Pending int `json:"pending"`
}

// Stats returns the current state of the server.
func (a *API) Stats() Stats {
	st, conns := a.Locks.Stats(), a.Connections.Stats()
	s := Stats{
		Node:        a.nodeForm(),
		Locks:       a.locksForm(&st),
		Limits:      a.limitForms(&st),
		Connections: connectionsNow{conns.Connections, conns.Limit, conns.Pending},
		TotalsSince: a.totalsSince(),
	}
	s.Rates, s.Waits = a.Memory.Charts.Now()
	return s
}

func (a *API) locksForm(st *service.Stats) locksForm {
	f := locksForm{
		Held: st.Held, Waiters: st.Waiters, LongestQueue: st.LongestQueue, Cooling: st.Cooling,
		OldestWait: st.OldestWait.Milliseconds(), LongestWait: a.longestWait().Milliseconds(),
	}
	if st.Jobs > 0 {
		f.JobRecords = laneForm{st.Jobs, lock.MaxJobs}
	}
	if st.WatchedJobs > 0 {
		f.WatchedRecords = laneForm{st.WatchedJobs, lock.MaxWatchedJobs}
	}
	return f
}

type longWaitForm struct {
	Key string `json:"key"`
	waiterForm
}

// Overview is the answer to GET /overview.
type Overview struct {
	Stats
	Health       Health          `json:"health"`
	Members      []Member        `json:"members"`
	Contended    []table.Form    `json:"contended"`
	Standbys     []table.Form    `json:"standbys,omitempty"` // their keys are not in Contended and LongestWaits
	LongestWaits []longWaitForm  `json:"longest_waits"`
	LongestHeld  []table.Form    `json:"longest_held"`
	Namespaces   []Namespace     `json:"namespaces,omitempty"` // the fullest
	Upgrade      *Upgrade        `json:"upgrade,omitempty"`
	Jobs         jobs.Counts     `json:"jobs,omitempty"`
	Team         *Team           `json:"team,omitempty"`
	Attention    *attention      `json:"attention,omitempty"`
	Notifies     string          `json:"notifies,omitempty"` // who learns of problems, in one line
	Backup       *backups.Status `json:"backup,omitempty"`   // nil if the locks are only in memory
}

// MarshalJSON leaves out the figures and lists of a node that is out of service. They would be zero and empty.
func (o Overview) MarshalJSON() ([]byte, error) {
	type allFields Overview
	if o.Node.Ready || o.Node.Outage == "" {
		return json.Marshal(allFields(o))
	}
	return json.Marshal(struct {
		Node        nodeForm       `json:"node"`
		Health      Health         `json:"health"`
		Members     []Member       `json:"members"`
		Connections connectionsNow `json:"connections"`
		Team        *Team          `json:"team,omitempty"`
		Attention   *attention     `json:"attention,omitempty"`
	}{o.Node, o.Health, o.Members, o.Connections, o.Team, o.Attention})
}

func (a *API) overview(w http.ResponseWriter, r *http.Request) error {
	members := a.Node.Members()
	f := Overview{Stats: a.Stats(), Members: memberForms(members), Contended: []table.Form{}, LongestWaits: []longWaitForm{}, LongestHeld: []table.Form{}}
	user := access.Of(r.Context())
	var err error
	f.Team, err = a.teamOf(user, f.Node.Outage != "")
	if err != nil {
		return err
	}
	if f.Node.Outage == "" { // else the table would copy the empty view, and keep it for a moment after the outage
		f.Contended, f.Standbys, err = a.contendedKeys(scope.Scope{})
		if err != nil {
			return err
		}
	}
	collected := a.collectShownServer(&f.Stats, members)
	health := diagnosis.ShownHealthOf(collected)
	f.Health = encodeHealth(health)
	f.Upgrade = upgradeOf(&collected.State, f.Members)
	f.Backup = collected.Backup
	a.addReceivers(&f)
	all := a.jobStatuses()
	if len(all) > 0 {
		f.Jobs, f.Health.Jobs = jobs.Survey(all)
	}
	f.Namespaces = a.fullestNamespaces()
	for _, l := range a.longestWaits(longestRows, isContending) {
		f.LongestWaits = append(f.LongestWaits, longWaitForm{l.Key, a.waiterOf(&l.Waiter)})
	}
	for _, k := range a.Locks.LongestHeld(longestRows) {
		f.LongestHeld = append(f.LongestHeld, table.FormOf(&k))
	}
	present := a.collectPresent(&f.Stats, collected, health, all)
	f.Attention = encodeAttention(diagnosis.AttentionOf(present, scope.Scope{}, "Nothing is wrong."))
	if f.Team != nil {
		f.Team.Attention = encodeAttention(diagnosis.AttentionOf(present, a.Mine(user), "Nothing is wrong in your namespaces."))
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
