package handshakes

import (
	"context"
	"crypto/tls"
	"errors"
	"io"
	"net"
	"slices"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/ticketing-io/ticketing/core/internal/testca"
)

// port accepts TLS connections in memory. Each handshake computes until the test lets it go on.
type port struct {
	t      *testing.T
	limit  *Limit
	server *tls.Config
	goOn   chan struct{}

	mu    sync.Mutex
	began []string // the names of the clients whose handshakes have begun to compute
}

func runPort(t *testing.T, turns int, test func(*port)) {
	certificate := testca.New(t).Server(t).TLS()
	synctest.Test(t, func(t *testing.T) {
		p := &port{t: t, limit: WithTurns(turns), goOn: make(chan struct{})}
		p.server = &tls.Config{GetCertificate: func(hello *tls.ClientHelloInfo) (*tls.Certificate, error) {
			p.mu.Lock()
			p.began = append(p.began, hello.ServerName)
			p.mu.Unlock()
			<-p.goOn
			return &certificate, nil
		}}
		test(p)
		synctest.Wait()
		if p.limit.free != turns {
			t.Errorf("%d of %d turns are free at the end", p.limit.free, turns)
		}
	})
}

// visit is a connection to a port.
type visit struct {
	client  net.Conn
	hasLeft atomic.Bool
	cancel  context.CancelCauseFunc
	result  chan error // of the server's handshake
}

// accept starts the server's side.
func (p *port) accept() *visit {
	near, far := net.Pipe()
	p.t.Cleanup(func() { near.Close() })
	ctx, cancel := context.WithCancelCause(p.t.Context())
	v := &visit{client: near, cancel: cancel, result: make(chan error, 1)}
	go func() {
		secure, err := p.limit.Handshake(ctx, far, p.server, v.hasLeft.Load)
		if Below(secure) != far {
			p.t.Error("Below returns another connection")
		}
		v.result <- err
	}()
	return v
}

// clientConfig makes the hello so short that the server needs one read for it.
func clientConfig(name string) *tls.Config {
	return &tls.Config{ServerName: name, InsecureSkipVerify: true, CurvePreferences: []tls.CurveID{tls.X25519}}
}

// connect starts both sides, and returns when they wait.
func (p *port) connect(name string) *visit {
	v := p.accept()
	go io.Copy(io.Discard, tls.Client(v.client, clientConfig(name)))
	synctest.Wait()
	return v
}

// finishOne lets one handshake finish its computation.
func (p *port) finishOne() {
	p.goOn <- struct{}{}
	synctest.Wait()
}

func (p *port) expectBegan(want ...string) {
	p.t.Helper()
	synctest.Wait()
	p.mu.Lock()
	defer p.mu.Unlock()
	if !slices.Equal(p.began, want) {
		p.t.Fatalf("the server has begun %v, want %v", p.began, want)
	}
}

func (p *port) expectResult(v *visit, want error) {
	p.t.Helper()
	synctest.Wait()
	select {
	case err := <-v.result:
		if !errors.Is(err, want) {
			p.t.Errorf("the handshake returned %v, want %v", err, want)
		}
	default:
		p.t.Errorf("the handshake hasn't ended, want %v", want)
	}
}

func TestOnlyAsManyHandshakesComputeAsThereAreTurns(t *testing.T) {
	runPort(t, 2, func(p *port) {
		var visits []*visit
		for _, name := range []string{"a", "b", "c", "d", "e"} {
			visits = append(visits, p.connect(name))
		}
		p.expectBegan("a", "b")
		p.finishOne()
		p.expectBegan("a", "b", "e")
		p.finishOne()
		p.expectBegan("a", "b", "e", "d")
		close(p.goOn)
		for _, v := range visits {
			p.expectResult(v, nil)
		}
	})
}

func TestLongTurnStaysUnusedForAsLongAgain(t *testing.T) {
	rests := map[time.Duration]time.Duration{
		longTurn - 1: 0, longTurn: longTurn, 5 * longTurn: 5 * longTurn, time.Hour: maxRest,
	}
	for lasted, rest := range rests {
		runPort(t, 1, func(p *port) {
			p.connect("stalled")
			p.connect("next")
			time.Sleep(lasted)
			p.finishOne()
			if rest > 0 {
				time.Sleep(rest - time.Nanosecond)
				p.expectBegan("stalled")
				time.Sleep(time.Nanosecond)
			}
			p.expectBegan("stalled", "next")
			close(p.goOn)
		})
	}
}

func TestAnsweredHandshakeGoesBeforeNewerOnes(t *testing.T) {
	runPort(t, 1, func(p *port) {
		answered := p.connect("answered")
		p.connect("next")
		p.finishOne()
		p.connect("newest")
		p.expectBegan("answered", "next")
		p.finishOne()
		p.expectResult(answered, nil)
		close(p.goOn)
	})
}

func TestNothingIsComputedForAClientThatHasLeft(t *testing.T) {
	runPort(t, 1, func(p *port) {
		first, stays, leaves := p.connect("first"), p.connect("stays"), p.connect("leaves")
		leaves.hasLeft.Store(true)
		close(p.goOn)
		p.expectBegan("first", "stays")
		p.expectResult(leaves, ErrClientLeft)
		p.expectResult(first, nil)
		p.expectResult(stays, nil)
	})
}

// A script may send its request right after the handshake, and close its side.
func TestClientThatClosesAfterTheAnswerFinishesItsHandshake(t *testing.T) {
	runPort(t, 1, func(p *port) {
		v := p.connect("quick")
		v.hasLeft.Store(true)
		p.finishOne()
		p.expectResult(v, nil)
	})
}

// deaf is the connection of a client that sends only so many bytes, and never reads.
type deaf struct {
	net.Conn
	sends int
}

func (d deaf) Read([]byte) (int, error) { return 0, io.EOF }

func (d deaf) Write(b []byte) (int, error) { return d.Conn.Write(b[:min(d.sends, len(b))]) }

func TestSlowClientsHoldUpNoOther(t *testing.T) {
	runPort(t, 1, func(p *port) {
		close(p.goOn)
		p.accept()
		for name, sends := range map[string]int{"half": 100, "deaf": 1 << 20} {
			go tls.Client(deaf{p.accept().client, sends}, clientConfig(name)).Handshake()
		}
		p.expectBegan("deaf")
		p.expectResult(p.connect("usual"), nil)
	})
}

func TestWaitForATurnEndsWithTheContext(t *testing.T) {
	runPort(t, 1, func(p *port) {
		first, stays, closed := p.connect("first"), p.connect("stays"), p.connect("closed")
		closed.cancel(net.ErrClosed)
		p.expectResult(closed, net.ErrClosed)
		close(p.goOn)
		p.expectBegan("first", "stays")
		p.expectResult(first, nil)
		p.expectResult(stays, nil)
	})
}

func TestTurnThatArrivesAsTheContextEndsIsPassedOn(t *testing.T) {
	runPort(t, 1, func(p *port) {
		for range 100 {
			p.limit.take(p.t.Context(), false)
			ctx, cancel := context.WithCancel(p.t.Context())
			go func() {
				if p.limit.take(ctx, false) == nil {
					p.limit.give()
				}
			}()
			synctest.Wait()
			p.limit.mu.Lock()
			cancel()
			p.limit.passOn()
			p.limit.mu.Unlock()
			synctest.Wait()
		}
	})
}

func TestOpenConnectionNeedsNoTurn(t *testing.T) {
	runPort(t, 1, func(p *port) {
		near, far := net.Pipe()
		defer near.Close()
		client := tls.Client(near, clientConfig("open"))
		go func() {
			secure, _ := p.limit.Handshake(p.t.Context(), far, p.server, func() bool { return false })
			io.Copy(secure, secure)
		}()
		go func() { p.goOn <- struct{}{} }()
		if err := client.Handshake(); err != nil {
			p.t.Fatal(err)
		}
		echoed := make(chan error)
		go func() {
			_, err := io.ReadFull(client, make([]byte, 4))
			echoed <- err
		}()
		client.Write([]byte("he"))
		p.connect("computing")
		client.Write([]byte("re"))
		if err := <-echoed; err != nil {
			p.t.Error(err)
		}
		close(p.goOn)
	})
}
