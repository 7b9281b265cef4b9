package client_test

import (
	"io"
	"net"
	"sync"

	"github.com/ticketing-io/ticketing/core/wire"
)

// startServer runs a minimal lock server for the examples. It has no queues and no leases, and
// accepts every client token.
func startServer() (addr string, stop func()) {
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		panic(err)
	}
	var (
		sessions sync.WaitGroup
		mu       sync.Mutex
		held     = map[string]uint64{}
		token    uint64
	)
	decide := func(r wire.Request) wire.Reply {
		mu.Lock()
		defer mu.Unlock()
		reply := wire.Reply{Token: r.Token, Owner: r.Owner, Text: r.Key}
		if r.Ext != nil {
			reply.Ext = new(wire.Fields)
		}
		switch {
		case r.Op == wire.OpRenew && r.Token == held[r.Key]:
			reply.Op = wire.OpRenew
		case r.Op == wire.OpRelease && r.Token == held[r.Key] && r.Token > 0:
			delete(held, r.Key)
			reply.Op = wire.OpRelease
		case r.Op == wire.OpRelease:
			reply.Op = wire.OpNotCurrent
		case held[r.Key] > 0:
			reply.Op = wire.OpTimeout
		default:
			token++
			held[r.Key] = token
			reply.Op, reply.Token = wire.OpAcquire, token
		}
		return reply
	}
	serve := func(conn net.Conn) {
		defer conn.Close()
		conn.Write(wire.AppendChallenge(nil, wire.NewNonce()))
		if _, err := io.ReadFull(conn, make([]byte, wire.DigestLen+1)); err != nil {
			return
		}
		conn.Write(wire.Reply{Op: wire.OpEmpty}.Append(nil))
		var dec wire.RequestDecoder
		buf := make([]byte, wire.ReadBuffer)
		for {
			n, err := conn.Read(buf)
			if err != nil {
				return
			}
			dec.Feed(buf[:n])
			for r, ok := dec.Next(); ok; r, ok = dec.Next() {
				if r.Key == wire.Hello {
					dec.Extend()
					conn.Write(wire.Reply{Op: wire.OpState, Ext: &wire.Fields{Level: wire.BaseLevel, Serving: true}}.Append(nil))
				}
				if r.Op != wire.OpIdentify && r.Op != wire.OpCancel { // they have no answer
					conn.Write(decide(r).Append(nil))
				}
			}
		}
	}
	sessions.Go(func() {
		for {
			conn, err := listener.Accept()
			if err != nil {
				return
			}
			sessions.Go(func() { serve(conn) })
		}
	})
	return listener.Addr().String(), func() { listener.Close(); sessions.Wait() }
}
