package client

import (
	"context"
	"os"
	"slices"
	"strconv"
	"strings"

	"github.com/ticketing-io/ticketing/core/wire"
)

// heldContext is a context that belongs to the holder of a ticket.
type heldContext struct {
	context.Context
	ticket *Ticket
}

// heldKey is the context key for the innermost heldContext.
type heldKey struct{}

func (c *heldContext) Value(key any) any {
	if key == (heldKey{}) {
		return c
	}
	return c.Context.Value(key)
}

// mark returns a context that belongs to the holder of t. A handle's lock belongs to no context, because any goroutine
// may release it.
func (t *Ticket) mark(ctx context.Context) context.Context {
	if t.forHandle {
		return ctx
	}
	return &heldContext{ctx, t}
}

// enclosing returns the tokens of the locks that the caller holds. The error is ErrNested if one of
// them has one of the keys.
func (b *Broker) enclosing(ctx context.Context, keys []string) (wire.Tokens, error) {
	if ctx.Done() == nil {
		return b.inherited, nil // context.WithoutCancel: the call is meant to outlive the holder
	}
	c, _ := ctx.Value(heldKey{}).(*heldContext)
	return c.tokens(b, keys)
}

// tokens is enclosing for c and its parents. c may be nil.
func (c *heldContext) tokens(b *Broker, keys []string) (wire.Tokens, error) {
	if c == nil {
		return b.inherited, nil
	}
	parent, _ := c.Context.Value(heldKey{}).(*heldContext)
	tokens, err := parent.tokens(b, keys)
	switch t := c.ticket; {
	case err != nil || t.b.servers != b.servers || t.Remaining() == 0:
		return tokens, err
	case slices.Contains(keys, t.key):
		return "", &callError{op: "hold", key: t.key, fault: fault{kind: ErrNested, detail: "locks are not reentrant, and can't be upgraded; call the inner function directly, or use another key"}}
	}
	return tokens.With(c.ticket.token), nil
}

// inheritedTokens encodes Config.Holding or its default. It skips malformed tokens, which can't hold a lock.
func inheritedTokens(configured string) (tokens wire.Tokens) {
	if configured == "" {
		configured = os.Getenv("TICKETING_HOLDING")
	}
	for text := range strings.SplitSeq(configured, ",") {
		if token, err := strconv.ParseUint(text, 10, 64); err == nil {
			tokens = tokens.With(token)
		}
	}
	return tokens
}
