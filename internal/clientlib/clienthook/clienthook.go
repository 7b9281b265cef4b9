// Package clienthook gives Ticketing's own commands access to features of the Go library that aren't part of its public API.
//
// The types client.Broker, client.Config and client.Ticket each embed a hook from this package under an unexported name. A hook
// must not have exported fields or methods, because embedding would make those public. The commands reach the hooks through this
// package's functions instead.
package clienthook

import (
	"cmp"
	"context"
	"errors"
	"log/slog"
	"sync/atomic"
	"time"

	"github.com/ticketing-io/ticketing/core/wire"
)

// Broker is a *client.Broker. Options is client.HoldOptions, which this package can't import. Callers don't need to name it.
type Broker[Options any] interface {
	hook() *BrokerHook[Options]
}

// BrokerHook has the private operations of one broker.
type BrokerHook[Options any] struct {
	query  func(context.Context, wire.Request) (*wire.Fields, error)
	terms  func(key string, options Options) (wire.Options, error)
	links  Linker
	script Script
}

// NewBrokerHook returns a hook with a broker's implementations of Query, Terms, LinkerOf and ScriptOf.
func NewBrokerHook[Options any](
	query func(context.Context, wire.Request) (*wire.Fields, error),
	terms func(key string, options Options) (wire.Options, error),
	links Linker,
	script Script,
) BrokerHook[Options] {
	return BrokerHook[Options]{query: query, terms: terms, links: links, script: script}
}

func (h *BrokerHook[Options]) hook() *BrokerHook[Options] { return h }

// Query sends a wire.OpWatch or wire.OpDeclare once, and returns the fields of the answer. It waits up to 5 s for a server.
func Query[Options any](ctx context.Context, b Broker[Options], r wire.Request) (*wire.Fields, error) {
	return b.hook().query(ctx, r)
}

// Terms returns the fields that Hold would send for its options.
func Terms[Options any](b Broker[Options], key string, options Options) (wire.Options, error) {
	return b.hook().terms(key, options)
}

// ErrClosedAtOnce marks the error of a client whose server has closed the connection before the handshake, as a full one does.
var ErrClosedAtOnce = errors.New("the server closed the connection before its challenge; its connection limit (max_connections) may be reached")

// ErrNoToken marks client.ErrAuthFailed if the client has no token at all.
var ErrNoToken = errors.New("the server requires a client token, but none is set")

// GracePeriodError is the cause of client.ErrBusy if the server is in a grace period. It has the server's explanation.
type GracePeriodError string

func (e GracePeriodError) Error() string { return string(e) }

// TransientError wraps an error of Query or Linker.Open after which another attempt may succeed.
type TransientError struct{ Err error }

func (e TransientError) Error() string { return e.Err.Error() }
func (e TransientError) Unwrap() error { return e.Err }

// WorthRetrying reports whether another attempt may succeed after an error of Query or Linker.Open.
func WorthRetrying(err error) bool {
	_, transient := errors.AsType[TransientError](err)
	return transient
}

// Ticket is a *client.Ticket.
type Ticket interface {
	hook() *TicketHook
}

// TicketHook has what package fence and "ticketing run" need from one ticket.
type TicketHook struct {
	logger  *slog.Logger
	command Command
}

// Command implements GiveUp and EndWork for all tickets.
type Command interface {
	GiveUp(t Ticket) Loss
	EndWork(t Ticket, at time.Duration) (inTime bool)
}

// Loss is why a lock was given up, as in wire.Fields. It is zero if the client can't tell.
type Loss struct {
	Reason wire.Loss
	Lasted time.Duration
}

// ErrForced marks client.ErrNotCurrent if the server says that an admin has ended the grant.
var ErrForced = errors.New("an admin released the lock")

// NewTicketHook returns a hook with the logger that the program has configured, which may be nil.
func NewTicketHook(logger *slog.Logger, command Command) TicketHook {
	return TicketHook{logger: logger, command: command}
}

func (h *TicketHook) hook() *TicketHook { return h }

// Logger returns the logger of a ticket's broker, or else slog's default.
func Logger(t Ticket) *slog.Logger { return cmp.Or(t.hook().logger, slog.Default()) }

// GiveUp makes the release of a ticket report a lost lock, although its lease may not be over. The first call fixes the
// reason, and every call returns it.
func GiveUp(t Ticket) Loss { return t.hook().command.GiveUp(t) }

// EndWork makes the release of a ticket say when its work ended, by bootclock.Now. It reports whether that was within
// the lease. After it, GiveUp changes nothing.
func EndWork(t Ticket, at time.Duration) (inTime bool) { return t.hook().command.EndWork(t, at) }

// Start is what "ticketing run" and its Hold tell each other. Unattended, Label and Answer need a schedule.
type Start struct {
	Unattended bool         // see wire.Options
	Label      string       // see wire.Options
	Answer     wire.JobInfo // of the server's latest reply; Hold sets it before it calls its work or returns
	Span       wire.Trace   // see wire.Fields
	Traced     atomic.Bool  // the server that granted the lock will export Span
}

type startKey struct{}

// WithStart returns a context for Hold.
func WithStart(ctx context.Context, s *Start) context.Context {
	return context.WithValue(ctx, startKey{}, s)
}

// StartOf returns the Start of a context, or nil.
func StartOf(ctx context.Context) *Start {
	s, _ := ctx.Value(startKey{}).(*Start)
	return s
}
