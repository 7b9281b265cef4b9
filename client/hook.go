package client

import (
	"context"
	"log/slog"

	"github.com/ticketing-io/ticketing/core/wire"
	"github.com/ticketing-io/ticketing/internal/clienthook"
)

func init() {
	clienthook.Query = func(ctx context.Context, broker any, r wire.Request) (*wire.Fields, error) {
		return broker.(*Broker).query(ctx, r)
	}
	clienthook.Terms = func(broker any, key string, options any) (wire.Options, error) {
		h, err := newHolder(broker.(*Broker), []string{key}, options.(HoldOptions))
		if err != nil || h.terms == nil {
			return wire.Options{}, err
		}
		return *h.terms, nil
	}
	clienthook.Logger = func(ticket any) *slog.Logger {
		if t, ok := ticket.(*Ticket); ok {
			return t.b.loudLogger()
		}
		return slog.Default()
	}
	clienthook.WorthRetrying = worthRetrying
}

// linkToCommand takes what only "ticketing run" knows about a start from its context.
func (h *holder) linkToCommand(ctx context.Context) {
	if h.options.Schedule == "" {
		return
	}
	h.start = clienthook.StartOf(ctx)
	h.terms.Unattended = h.start != nil && h.start.Unattended
}
