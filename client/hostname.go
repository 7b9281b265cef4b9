package client

import (
	"context"
	"net"
	"sync"
	"time"
)

// headStart is how long one address of a host name may be silent before the next one is tried beside it.
const headStart = 250 * time.Millisecond

// hostDialer connects to a host name that may have several addresses. Package net tries those of one family in turn,
// and waits seconds for one that drops packets, which is longer than a short wait or lease.
type hostDialer struct {
	dial   func(ctx context.Context, network, addr string) (net.Conn, error)
	lookUp func(ctx context.Context, host string) ([]string, error)
}

// connect dials addr, and also its single addresses if that is slow. It returns the first connection, or the error for addr.
func (h hostDialer) connect(ctx context.Context, network, addr string) (net.Conn, error) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	first := make(chan net.Conn, 1)
	attempt := func(addr string) error {
		conn, err := h.dial(ctx, network, addr)
		if err != nil {
			return err
		}
		select {
		case first <- conn:
			cancel()
		default:
			conn.Close()
		}
		return nil
	}

	var others sync.WaitGroup
	others.Go(func() {
		h.stagger(ctx, addr, func(single string) { others.Go(func() { attempt(single) }) })
	})
	err := attempt(addr)
	cancel()
	others.Wait()
	if len(first) == 0 {
		return nil, err
	}
	return <-first, nil
}

// stagger calls start for another address of addr after each headStart, until ctx ends.
func (h hostDialer) stagger(ctx context.Context, addr string, start func(single string)) {
	awaitHeadStart(ctx)
	host, port, err := net.SplitHostPort(addr)
	if err != nil || ctx.Err() != nil {
		return
	}
	ips, err := h.lookUp(ctx, host)
	if err != nil || len(ips) < 2 {
		return
	}
	// The first address is probably the silent one, so it comes last.
	for i := 1; i <= len(ips) && ctx.Err() == nil; i++ {
		start(net.JoinHostPort(ips[i%len(ips)], port))
		awaitHeadStart(ctx)
	}
}

func awaitHeadStart(ctx context.Context) {
	select {
	case <-time.After(headStart):
	case <-ctx.Done():
	}
}
