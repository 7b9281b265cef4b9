package client

import (
	"context"
	"fmt"
	"log/slog"
	"net"
	"sync/atomic"
	"testing/synctest"

	"github.com/ticketing-io/ticketing/core/local"
	"github.com/ticketing-io/ticketing/core/lock"
	"github.com/ticketing-io/ticketing/core/server"
	"github.com/ticketing-io/ticketing/core/service"
)

// cluster consists of real servers in a lab. They share one lock table, and the test elects the leader.
type cluster struct {
	*local.Proposer
	l       *lab
	era     uint64
	members []*member
	leader  *member
}

// member is a server and its listener.
type member struct {
	addr    string // as advertised
	service *service.Service
	server  *server.Server
	conns   chan net.Conn
	life    context.Context
	end     func()
	mute    atomic.Bool // its replies are lost
}

func (m *member) Addr() net.Addr { return memAddr{} }
func (m *member) Close() error   { m.end(); return nil }

func (m *member) Accept() (net.Conn, error) {
	select {
	case c := <-m.conns:
		return c, nil
	case <-m.life.Done():
		return nil, net.ErrClosed
	}
}

type memberConn struct {
	net.Conn
	m *member
}

func (c memberConn) Write(p []byte) (int, error) {
	if c.m.mute.Load() {
		return len(p), nil
	}
	return c.Conn.Write(p)
}

// Len is all that followers read of the shared table, and they don't hold the leader's lock.
func (*cluster) Len() int { return 0 }

func (c *cluster) Summary() lock.Summary {
	s := c.Proposer.Summary()
	s.Era = c.era
	return s
}

// realCluster starts three nodes with room for 20 connections each. The last one leads. No address leads to them yet.
func (l *lab) realCluster() *cluster {
	c := &cluster{Proposer: local.New(1), l: l}
	for i := range 3 {
		m := &member{addr: fmt.Sprintf("member-%d:5225", i), conns: make(chan net.Conn)}
		m.life, m.end = context.WithCancel(context.Background())
		m.service = service.New(c, service.Config{Limits: service.DefaultLimits(), Clustered: true})
		m.server = server.New(m.service, server.Config{MaxConnections: 20, Logger: slog.New(slog.DiscardHandler)})
		go m.server.Serve(m)
		l.cleanup(func() { m.kill(); m.service.Close() })
		c.members = append(c.members, m)
	}
	c.elect(2)
	l.sleep(service.Regroup)
	return c
}

func (c *cluster) elect(i int) {
	synctest.Wait()
	c.leader = c.members[i]
	for _, m := range c.members {
		if m != c.leader {
			m.service.Follow(c.leader.addr)
		}
	}
	c.era++
	c.leader.service.Lead(c.leader.addr)
	synctest.Wait()
}

func (m *member) kill() {
	m.mute.Store(true)
	m.service.Follow("")
	m.end()
	m.server.Shutdown(m.life)
}

// route makes addr lead to the members in turn.
func (c *cluster) route(addr string, to ...*member) *fakeNode {
	var turn atomic.Int64
	n := c.l.node(addr)
	n.auto = func(p *peer) {
		m := to[int(turn.Add(1)-1)%len(to)]
		select {
		case m.conns <- memberConn{p.c, m}:
		case <-m.life.Done():
			p.c.Close()
		}
	}
	return n
}

// expose gives each member its own address, which is the advertised one with a prefix.
func (c *cluster) expose(prefix string) func(*Config) {
	var addrs []string
	for _, m := range c.members {
		addrs = append(addrs, c.route(prefix+m.addr, m).addr)
	}
	return func(cfg *Config) { cfg.Addrs = addrs }
}

func (h *holdCall) wantWorking(want bool) {
	h.l.Helper()
	synctest.Wait()
	got := false
	select {
	case <-h.started:
		got = true
	default:
	}
	if got != want {
		h.l.Fatalf("work started: got %v, want %v; error: %v", got, want, h.err)
	}
}

// succeed ends the work, and checks that Hold returns nil.
func (h *holdCall) succeed() {
	h.l.Helper()
	h.wantWorking(true)
	h.finish <- nil
	h.wantError()
}

// wantFree checks whether a key can be acquired.
func (l *lab) wantFree(b *Broker, key string, want bool) {
	l.Helper()
	synctest.Wait()
	if a := l.acquire(b, key, 0); want {
		a.wantTicket().Close()
	} else {
		a.wantError("held", "timeout")
	}
}
