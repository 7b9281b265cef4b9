// Package clienthook gives the commands what the Go library can do, but doesn't offer to its users. Package client sets the
// functions when it is initialized. It imports this package, so a broker and its options have the type any here.
package clienthook

import (
	"context"
	"log/slog"

	"github.com/ticketing-io/ticketing/core/wire"
)

var (
	// Query sends a wire.OpWatch or wire.OpDeclare once, and returns the fields of the answer. It waits up to 5 s for a server.
	Query func(ctx context.Context, broker any, r wire.Request) (*wire.Fields, error)
	// Terms returns the fields that Hold would send for its options.
	Terms func(broker any, key string, options any) (wire.Options, error)
	// Logger returns the logger of a ticket's broker, or else slog's default. Package fence uses it.
	Logger func(ticket any) *slog.Logger
	// WorthRetrying reports whether another attempt may succeed after an error of Query.
	WorthRetrying func(error) bool
)

// Start is what "ticketing run" and a Hold with a schedule tell each other.
type Start struct {
	Unattended bool         // see wire.Options
	Answer     wire.JobInfo // of the server's latest reply; Hold sets it before it calls its work or returns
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
