package api

import (
	"cmp"
	"net/http"
	"slices"
	"time"

	"github.com/ticketing-io/ticketing/admin/answer"
	"github.com/ticketing-io/ticketing/admin/internal/diagnosis"
)

// Namespace is a namespace with its rules, its use, and its totals since Config.TotalsSince.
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

// Ratio returns the part of the quota that is in use, or 0 without a quota.
func (q Quota) Ratio() float64 { return q.collected().Ratio() }

func (q Quota) collected() diagnosis.Quota { return diagnosis.Quota{Use: q.Use, Limit: q.Limit} }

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

// NamespaceList is the answer to GET /namespaces.
type NamespaceList struct {
	Namespaces  []Namespace `json:"namespaces"` // by prefix
	TotalsSince time.Time   `json:"totals_since,omitzero"`
}

func (a *API) allNamespaces() []Namespace {
	list := []Namespace{}
	if a.Namespaces != nil {
		list = append(list, a.Namespaces()...)
	}
	return list
}

func (a *API) namespaces(w http.ResponseWriter, _ *http.Request) error {
	answer.JSON(w, NamespaceList{a.allNamespaces(), a.totalsSince()})
	return nil
}

// fullestNamespaces returns those that are closest to a quota. A full one doesn't degrade health.
func (a *API) fullestNamespaces() []Namespace {
	list := a.allNamespaces()
	slices.SortStableFunc(list, func(x, y Namespace) int {
		return cmp.Compare(max(y.Locks.Ratio(), y.Waiters.Ratio()), max(x.Locks.Ratio(), x.Waiters.Ratio()))
	})
	return list[:min(len(list), hottestRows)]
}
