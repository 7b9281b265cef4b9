package apitypes

import "time"

// NamespaceList is the answer to GET /namespaces.
type NamespaceList struct {
	Namespaces  []Namespace `json:"namespaces"` // by prefix
	TotalsSince time.Time   `json:"totals_since,omitzero"`
}

// Namespace is a namespace with its rules, its use, and its totals since NamespaceList.TotalsSince.
type Namespace struct {
	Prefix     string   `json:"prefix"`
	Clients    []string `json:"clients"` // nil allows all but the observers
	Observers  []string `json:"observers,omitempty"`
	Locks      Quota    `json:"locks"`
	Waiters    Quota    `json:"waiters"`
	Granted    uint64   `json:"granted"`
	Busy       uint64   `json:"busy"`
	Denied     uint64   `json:"denied"`
	Wait       *Times   `json:"wait_ms,omitempty"`
	Hold       *Times   `json:"hold_ms,omitempty"`
	LastDenial *Denial  `json:"last_denial,omitempty"`
}

// Quota is the use of a namespace's locks or waiters.
type Quota struct {
	Use      int    `json:"in_use"`
	Limit    int    `json:"limit"` // 0 for none
	Rejected uint64 `json:"rejected"`
}

// Ratio returns the part of the limit that is in use, or 0 without a limit.
func (q Quota) Ratio() float64 {
	if q.Limit == 0 {
		return 0
	}
	return float64(q.Use) / float64(q.Limit)
}

// Times describes durations in milliseconds.
type Times struct {
	Mean float64 `json:"mean"`
	Max  float64 `json:"max"`
}

// Denial is a request that a namespace didn't allow.
type Denial struct {
	Ago       int64  `json:"ago_ms"`
	Operation string `json:"operation"`
	Key       string `json:"key"`
	TokenName string `json:"token_name"`
	Client    string `json:"client"`
	Address   string `json:"address"`
}
