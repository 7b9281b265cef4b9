package client

import "context"

// heldLock is the context key for the ticket of a lock.
type heldLock struct {
	servers any // Broker.servers
	key     string
}

// mark returns a context that belongs to the holder of t.
func (t *Ticket) mark(ctx context.Context) context.Context {
	return context.WithValue(ctx, heldLock{t.b.servers, t.key}, t)
}

// checkNested returns ErrNested if ctx belongs to the current holder of one of the keys.
func (b *Broker) checkNested(ctx context.Context, keys []string) error {
	if ctx.Done() == nil {
		return nil // context.WithoutCancel: the call is meant to outlive the holder
	}
	for _, key := range keys {
		if t, ok := ctx.Value(heldLock{b.servers, key}).(*Ticket); ok && t.Remaining() > 0 {
			return &callError{op: "hold", key: key, fault: fault{kind: ErrNested, detail: "locks are not reentrant; call the inner function directly, or use another key"}}
		}
	}
	return nil
}
