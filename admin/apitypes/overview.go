package apitypes

import (
	"encoding/json"
	"time"

	"github.com/ticketing-io/ticketing/admin/answer"
	"github.com/ticketing-io/ticketing/admin/backups"
	"github.com/ticketing-io/ticketing/admin/table"
	"github.com/ticketing-io/ticketing/core/replica"
	"github.com/ticketing-io/ticketing/core/service"
	"github.com/ticketing-io/ticketing/telemetry/charts"
	"github.com/ticketing-io/ticketing/telemetry/jobs"
)

// Overview is the answer to GET /overview.
type Overview struct {
	Stats
	Health       Health          `json:"health"`
	Members      []Member        `json:"members"`
	Contended    []table.Form    `json:"contended"`
	Standbys     []table.Form    `json:"standbys,omitempty"` // their keys are not in Contended and LongestWaits
	LongestWaits []LongWait      `json:"longest_waits"`
	LongestHeld  []table.Form    `json:"longest_held"`
	Namespaces   []Namespace     `json:"namespaces,omitempty"` // the fullest
	Upgrade      *Upgrade        `json:"upgrade,omitempty"`
	Jobs         jobs.Counts     `json:"jobs,omitempty"`
	Team         *Team           `json:"team,omitempty"`
	Attention    *Attention      `json:"attention,omitempty"`
	Notifies     string          `json:"notifies,omitempty"` // who learns of problems, in one line
	HasReceivers bool            `json:"has_receivers"`      // whether Notifies names a receiver
	Backup       *backups.Status `json:"backup,omitempty"`   // nil if the locks are only in memory
}

// MarshalJSON leaves out the figures and lists of a node that is out of service. They would be zero and empty.
func (o Overview) MarshalJSON() ([]byte, error) {
	type allFields Overview
	if o.Node.Ready || o.Node.Outage == "" {
		return json.Marshal(allFields(o))
	}
	return json.Marshal(struct {
		Node        Node             `json:"node"`
		Health      Health           `json:"health"`
		Members     []Member         `json:"members"`
		Connections ConnectionCounts `json:"connections"`
		Team        *Team            `json:"team,omitempty"`
		Attention   *Attention       `json:"attention,omitempty"`
	}{o.Node, o.Health, o.Members, o.Connections, o.Team, o.Attention})
}

// Stats is the current state of the server. The feed sends it once a second.
type Stats struct {
	Node        Node             `json:"node"`
	Locks       LockCounts       `json:"locks"`
	Limits      []Limit          `json:"limits"`
	Connections ConnectionCounts `json:"connections"`
	Rates       charts.Rates     `json:"rates"`
	Waits       charts.Waits     `json:"wait_ms"`
	TotalsSince time.Time        `json:"totals_since,omitzero"` // of the Limits, and of the Namespaces of an Overview
}

// Node is the answer to GET /node.
type Node struct {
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

	WhyCode replica.ReasonCode `json:"-"` // identifies Why

	ClusterName string `json:"cluster_name,omitempty"` // only in GET /node
}

// LockCounts counts the locks and waiters of the whole server.
type LockCounts struct {
	Held         int   `json:"held"`
	Waiters      int   `json:"waiters"`
	LongestQueue int   `json:"longest_queue"`
	OldestWait   int64 `json:"oldest_wait_ms"`
	Cooling      int   `json:"cooling"`
	LongestWait  int64 `json:"longest_wait_ms"` // like OldestWait, but without standbys

	JobRecords     Lane `json:"job_records,omitzero"`
	WatchedRecords Lane `json:"watched_job_records,omitzero"`
}

// Lane is the use of something that has a fixed capacity.
type Lane struct {
	Use   int `json:"in_use"`
	Limit int `json:"limit"`
}

// ConnectionCounts counts the connections of the lock port.
type ConnectionCounts struct {
	Open    int `json:"open"`
	Limit   int `json:"limit"`
	Pending int `json:"pending"`
}

// Limit is an admission limit and its use.
type Limit struct {
	Name        string `json:"name"`
	Limit       int    `json:"limit"`
	Use         int    `json:"in_use"`
	Rejecting   bool   `json:"rejecting"`
	RejectAt    int    `json:"reject_at"`
	AcceptBelow int    `json:"accept_below"`
	Rejected    uint64 `json:"rejected"`
}

// LongWait is a waiter with its key.
type LongWait struct {
	Key string `json:"key"`
	Waiter
}

// Team is the part of an Overview about the namespaces that its user manages.
type Team struct {
	Manages      []string     `json:"manages"` // those that exist
	Others       []string     `json:"others"`  // all other namespaces, which can lie within them
	Jobs         jobs.Counts  `json:"jobs,omitempty"`
	Alerts       *jobs.Alerts `json:"alerts,omitempty"`
	Contended    []table.Form `json:"contended,omitempty"`
	Standbys     []table.Form `json:"standbys,omitempty"`
	Attention    *Attention   `json:"attention,omitempty"`
	Notifies     string       `json:"notifies,omitempty"` // who learns of the problems of its jobs, in one line
	HasReceivers bool         `json:"has_receivers"`      // whether Notifies names a receiver
}

// NeedsUsage reports whether the limit's problem says who fills it. That takes a count of the whole lock table.
func (l Limit) NeedsUsage() bool {
	return l.Rejecting && (l.Name == service.GateKeys.String() || l.Name == service.GateWaiters.String())
}
