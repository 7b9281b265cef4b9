package client

import (
	"context"
	"net"
	"time"
)

// While a lease is at risk, each pause between two dials shortens the outage that its holder
// survives. So the broker doesn't back off then.
const (
	// redialInterval is the time between two dials to a node that doesn't answer.
	redialInterval = 250 * time.Millisecond
	// redialTimeout limits each of the additional dials, so at most four are in progress.
	redialTimeout = time.Second
)

// leaseAtRisk reports whether a renewal may need a new session to n. Callers hold b.mu, as for
// endBackoff and endBackoffs.
func (b *Broker) leaseAtRisk(n *node) bool {
	return b.renewals.used > 0 && (b.serving == nil || b.serving.node == n)
}

// endBackoff ends the pause before the next dial, unless n rejects the client token.
func (n *node) endBackoff() {
	for _, sl := range n.slots {
		if sl.sess == nil && !sl.dialing && !sl.rejected {
			select {
			case sl.dialNow <- struct{}{}:
			default:
			}
		}
	}
}

func (b *Broker) endBackoffs() {
	for _, n := range b.nodes {
		n.endBackoff()
	}
}

// dial connects to n. If packets are dropped, TCP backs off for seconds. So while a lease is at
// risk, more dials start beside the first, and the first connection wins. The others end with ctx.
func (b *Broker) dial(ctx context.Context, n *node) (net.Conn, error) {
	connected, failed := make(chan net.Conn), make(chan error, 1)
	attempt := func(dialCtx context.Context) error {
		conn, err := b.cfg.Dial(dialCtx, "tcp", n.addr)
		if err != nil {
			return err
		}
		select {
		case connected <- conn:
			return nil
		case <-ctx.Done():
			conn.Close()
			return ctx.Err()
		}
	}
	b.wg.Go(func() { failed <- attempt(ctx) })
	ticker := time.NewTicker(redialInterval)
	defer ticker.Stop()
	for {
		select {
		case conn := <-connected:
			return conn, nil
		case err := <-failed:
			return nil, err
		case <-ticker.C:
		}
		b.mu.Lock()
		atRisk := b.leaseAtRisk(n)
		b.unlock()
		if atRisk {
			b.wg.Go(func() {
				ctx, cancel := context.WithTimeout(ctx, redialTimeout)
				defer cancel()
				attempt(ctx) // only the error of the first dial is reported
			})
		}
	}
}
