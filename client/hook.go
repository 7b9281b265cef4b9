package client

import (
	"context"
	"log/slog"
	"time"

	"github.com/ticketing-io/ticketing/core/wire"
	"github.com/ticketing-io/ticketing/internal/base/bootclock"
	"github.com/ticketing-io/ticketing/internal/clientlib/clienthook"
)

// Broker, Config and Ticket embed their hooks under these names, so that the fields are unexported.
type (
	brokerHook = clienthook.BrokerHook[HoldOptions]
	configHook = clienthook.ConfigHook
	ticketHook = clienthook.TicketHook
)

// setHooks creates the hook of b, and the one that its tickets copy.
func (b *Broker) setHooks() {
	b.brokerHook = clienthook.NewBrokerHook(b.queryForCommand, b.termsOf, linker{b}, script{b})
	var logger *slog.Logger
	if b.hasLogger {
		logger = b.cfg.Logger
	}
	b.hookOfTickets = clienthook.NewTicketHook(logger, commandTickets{})
}

// commandTickets implements clienthook.Command.
type commandTickets struct{}

func (commandTickets) GiveUp(ticket clienthook.Ticket) clienthook.Loss {
	t := ticket.(*Ticket)
	t.b.mu.Lock()
	defer t.b.unlock()
	t.giveUp()
	return clienthook.Loss{Reason: t.loss.reason, Lasted: t.loss.lasted}
}

func (commandTickets) EndWork(ticket clienthook.Ticket, at time.Duration) (inTime bool) {
	t := ticket.(*Ticket)
	ago := bootclock.Now() - at // first, so that a pause between the two readings can't hide an overlap
	now := t.b.clock.now()
	t.b.mu.Lock()
	defer t.b.unlock()
	t.endedInTime = t.left(now)+ago > 0
	if !t.endedInTime {
		t.giveUp()
	}
	t.workEnded = now.mono - ago
	return t.endedInTime
}

// queryForCommand implements clienthook.Query.
func (b *Broker) queryForCommand(ctx context.Context, r wire.Request) (*wire.Fields, error) {
	answer, err := b.query(ctx, r)
	if worthRetrying(err) {
		return answer, clienthook.TransientError{Err: err}
	}
	return answer, err
}

// termsOf implements clienthook.Terms.
func (b *Broker) termsOf(key string, options HoldOptions) (wire.Options, error) {
	h, err := newHolder(b, []string{key}, options)
	if err != nil || h.terms == nil {
		return wire.Options{}, err
	}
	return *h.terms, nil
}

// linkToCommand takes what only "ticketing run" knows about a start from its context.
func (h *holder) linkToCommand(ctx context.Context) {
	start := clienthook.StartOf(ctx)
	if start == nil {
		return
	}
	h.forCommand = true
	h.site = callSite{} // it isn't the user's code
	h.dropGrace()       // scripts rely on --wait
	if h.terms != nil {
		h.terms.Label = start.Label // the server ignores it unless the key is a job
	}
	if h.options.Schedule != "" {
		h.start, h.terms.Unattended = start, start.Unattended
	}
}
