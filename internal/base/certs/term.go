package certs

import (
	"strings"
	"time"
)

// The uses of a node's certificates. They are also values of a metric's label.
const (
	UseClientListener = "client_listener"
	UseCluster        = "cluster"
	UseAdmin          = "admin"
	// CASuffix after a use names the CA that signed that certificate.
	CASuffix = "_ca"
	// UseClientCA is the CA that signs the certificates of clients.
	UseClientCA = "client" + CASuffix
)

// Term is the time in which a certificate, or a whole series, is valid.
type Term struct {
	Use       string    `json:"use"`
	NotBefore time.Time `json:"not_before"`
	NotAfter  time.Time `json:"not_after"`
}

// IsCA reports whether the term is that of a CA.
func (t Term) IsCA() bool { return strings.HasSuffix(t.Use, CASuffix) }

// Stage says how near the end of a term is.
type Stage int

// The stages, in the order in which they come.
const (
	Valid   Stage = iota
	Ending        // worth a warning
	Urgent        // health is degraded
	Expired       // new connections fail
)

// How long before the end of a term its stages begin.
const (
	EndingTime = 90 * 24 * time.Hour
	UrgentTime = 14 * 24 * time.Hour
)

// A program usually renews short-lived certificates when a third of their life is left. So their stages begin only
// in the last quarter and the last tenth.
const (
	endingShare = 4
	urgentShare = 10
)

// Stage returns the stage at a time.
func (t Term) Stage(now time.Time) Stage {
	life, left := t.NotAfter.Sub(t.NotBefore), t.NotAfter.Sub(now)
	switch {
	case left < 0:
		return Expired
	case left < min(UrgentTime, life/urgentShare):
		return Urgent
	case left < min(EndingTime, life/endingShare):
		return Ending
	}
	return Valid
}
