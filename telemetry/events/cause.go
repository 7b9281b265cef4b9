package events

import (
	"github.com/ticketing-io/ticketing/core/lock"
	"github.com/ticketing-io/ticketing/core/service"
	"github.com/ticketing-io/ticketing/internal/base/units"
)

// CauseKind says what explains more than half of a wait.
type CauseKind = service.CauseKind

// The kinds of causes.
const (
	CauseHolder   = service.CauseHolder
	CauseQueue    = service.CauseQueue
	CauseCooldown = service.CauseCooldown
	CausePause    = service.CausePause
	CauseNoLeader = service.CauseNoLeader
	CauseCommit   = service.CauseCommit
	CauseMixed    = service.CauseMixed
)

// Cause is the stored form of a service.WaitCause. Events and the history share it by pointer, so it never changes.
type Cause struct {
	Kind     CauseKind    `json:"kind"`
	Explains units.Millis `json:"explains_ms"`
	Client   string       `json:"client,omitempty"`
	Address  string       `json:"address,omitempty"`
	Token    uint64       `json:"token,omitempty,string"`
	Held     units.Millis `json:"held_ms,omitempty"`
	Slots    uint32       `json:"slots,omitempty"`
	Writer   string       `json:"writer,omitempty"`
}

// ShownCause is a cause in the admin API.
type ShownCause struct {
	Cause
	Text string `json:"text"`
}

// CauseOf returns nil for the zero cause.
func CauseOf(c *service.WaitCause) *Cause {
	if c.Kind == "" {
		return nil
	}
	return &Cause{
		Kind: c.Kind, Explains: units.MillisOf(c.Explains), Writer: c.Writer,
		Client: c.Holder.Name, Address: c.Holder.Addr, Token: c.Token, Held: units.MillisOf(c.Held), Slots: c.Slots,
	}
}

func (c *Cause) holder() lock.Holder { return lock.Holder{Name: c.Client, Addr: c.Address} }

// Text returns a clause that can follow "because".
func (c *Cause) Text() string {
	return service.WaitCause{Kind: c.Kind, Holder: c.holder(), Slots: c.Slots, Writer: c.Writer}.String()
}

// Shown adds the text. It returns nil for nil.
func (c *Cause) Shown() *ShownCause {
	if c == nil {
		return nil
	}
	return &ShownCause{*c, c.Text()}
}
