// Package inventory describes who has access to a server and what is configured, for the console's Settings page.
// None of its types has a field for a secret.
package inventory

import (
	"slices"
	"time"
)

// The values of Inventory.ChangedBy.
const (
	ByFiles   = "files"   // the server wasn't installed from a bundle
	ByInstall = "install" // it has a bundle, but refuses "ticketing apply"
	ByApply   = "apply"
)

// Inventory has the settings in effect on one node, and what the nodes have seen of the clients and receivers.
type Inventory struct {
	ChangedBy    string        `json:"changed_by"`
	Tokens       []Token       `json:"client_tokens,omitempty"`
	Users        []User        `json:"users,omitempty"`
	Receivers    []Receiver    `json:"receivers,omitempty"`
	Namespaces   []Namespace   `json:"namespaces,omitempty"`
	Limits       []Limit       `json:"limits,omitempty"`
	Certificates []Certificate `json:"certificates,omitempty"`
	// Since is the latest start of a node. Earlier connections and deliveries may be forgotten.
	Since time.Time `json:"since"`
	// Unanswered are the nodes whose connections and deliveries are missing.
	Unanswered []string `json:"unanswered,omitempty"`
}

// Token describes the use of a client token.
type Token struct {
	Name        string    `json:"name"`
	Connections int       `json:"connections"`
	LastSeen    time.Time `json:"last_seen,omitzero"` // when a connection last closed
}

// User is the owner of an admin token, or the people whom a grant lets in through single sign-on.
type User struct {
	Name    string    `json:"name"`
	Grant   string    `json:"grant,omitempty"` // the kind of condition whose value is Name, such as group
	Role    string    `json:"role"`
	Manages []string  `json:"manages,omitempty"`
	Expires time.Time `json:"expires,omitzero"`
}

// Receiver is a receiver of notifications, or the heartbeat.
type Receiver struct {
	Name       string    `json:"name"`
	Format     string    `json:"format"` // empty for the heartbeat
	Namespaces []string  `json:"namespaces,omitempty"`
	To         []string  `json:"to,omitempty"`
	From       string    `json:"from,omitempty"`
	Last       *Delivery `json:"last_delivery,omitempty"`
}

// Delivery is an attempt to send a notification.
type Delivery struct {
	At    time.Time `json:"at"`
	Test  bool      `json:"test,omitempty"`
	Error string    `json:"error,omitempty"`
}

// Namespace has the rules for a key prefix.
type Namespace struct {
	Prefix     string   `json:"prefix"`
	Clients    []string `json:"clients,omitzero"` // nil allows all but the observers
	Observers  []string `json:"observers,omitempty"`
	MaxLocks   int      `json:"max_locks,omitempty"`
	MaxWaiters int      `json:"max_waiters,omitempty"`
}

// Limit is a setting that limits the clients.
type Limit struct {
	Setting string `json:"setting"`
	Value   int    `json:"value"`
}

// Certificate is one of the node's certificates, or a CA.
type Certificate struct {
	Use     string    `json:"use"`
	Expires time.Time `json:"expires"`
	Due     bool      `json:"due"` // it's time to renew it
}

// AddActivity adds what another node has seen of this inventory's tokens and receivers.
func (v *Inventory) AddActivity(other *Inventory) {
	v.Since = later(v.Since, other.Since)
	for _, seen := range other.Tokens {
		i := slices.IndexFunc(v.Tokens, func(t Token) bool { return t.Name == seen.Name })
		if i >= 0 {
			v.Tokens[i].Connections += seen.Connections
			v.Tokens[i].LastSeen = later(v.Tokens[i].LastSeen, seen.LastSeen)
		}
	}
	for _, seen := range other.Receivers {
		i := slices.IndexFunc(v.Receivers, func(r Receiver) bool { return r.Name == seen.Name })
		if i >= 0 && seen.Last.isAfter(v.Receivers[i].Last) {
			v.Receivers[i].Last = seen.Last
		}
	}
}

func (d *Delivery) isAfter(other *Delivery) bool {
	return d != nil && (other == nil || d.At.After(other.At))
}

func later(a, b time.Time) time.Time {
	if b.After(a) {
		return b
	}
	return a
}
