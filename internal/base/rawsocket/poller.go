package rawsocket

import (
	"errors"
	"net"
	"sync"
	"sync/atomic"
	"time"
)

// maxEvents is how many sockets one poll serves.
const maxEvents = 128

// Poller waits for the input of many sockets, and runs their readers in the goroutine that polls. So input wakes no
// goroutine and no thread for each socket.
//
// A goroutine of the Poller polls in the background. Another one can take over, and poll only when it has use for the
// input. Input then wakes nothing at all. Several goroutines may poll at once: each event goes to one of them.
//
// Invariant: while takenOver is set, the gate is shut and the timer runs. Opening the gate wakes no goroutine for
// earlier events, so the timer's function polls for those.
type Poller struct {
	background sync.WaitGroup
	timer      *time.Timer  // calls resume
	waits      sync.RWMutex // Wait has a read lock, which keeps epoll open
	waiting    atomic.Int32 // calls of Wait that are blocked, or about to block

	mu        sync.RWMutex // a read lock keeps epoll open
	epoll     *epoll
	sockets   map[int32]*Polled // by descriptor; nil after Close
	takenOver bool
}

// NewPoller starts a Poller. It returns errors.ErrUnsupported on other systems than Linux.
func NewPoller() (*Poller, error) {
	e, err := newEpoll()
	if err != nil {
		return nil, err
	}
	p := &Poller{epoll: e, sockets: make(map[int32]*Polled)}
	p.timer = time.AfterFunc(0, p.resume)
	p.background.Go(func() { e.watchGate(p.pollInBackground) })
	return p, nil
}

// Close stops the Poller, after any running Wait. Its sockets stay open, but notice no further input.
func (p *Poller) Close() {
	p.waits.Lock()
	p.mu.Lock()
	wasOpen := p.sockets != nil
	p.sockets = nil
	p.timer.Stop()
	p.mu.Unlock()
	p.waits.Unlock()
	if wasOpen {
		p.epoll.close()
		p.background.Wait()
	}
}

// Adopt moves a TCP connection from Go's poller to this one, and returns it as a *Polled. If that fails, it returns nc.
func (p *Poller) Adopt(nc net.Conn) net.Conn {
	polled, err := p.adopt(nc)
	if err != nil {
		return nc
	}
	return polled
}

// adopt closes nc, unless it returns an error.
func (p *Poller) adopt(nc net.Conn) (*Polled, error) {
	tcp, ok := nc.(*net.TCPConn)
	if !ok {
		return nil, errors.ErrUnsupported
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.sockets == nil {
		return nil, net.ErrClosed
	}
	fd, err := p.epoll.addCopy(tcp)
	if err != nil {
		return nil, err
	}
	s := newPolled(p, fd, nc.LocalAddr(), nc.RemoteAddr())
	p.sockets[fd] = s
	nc.Close()
	return s, nil
}

// remove forgets a socket before it is closed.
func (p *Poller) remove(fd int32) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.sockets != nil {
		delete(p.sockets, fd)
		p.epoll.remove(fd)
	}
}

// TakeOver stops the polling in the background until HandBack, but at most for limit. Call it again to extend that.
func (p *Poller) TakeOver(limit time.Duration) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.sockets == nil {
		return
	}
	if !p.takenOver {
		p.takenOver = true
		p.epoll.setGate(false)
	}
	p.timer.Reset(limit)
}

// HandBack lets the polling in the background continue.
func (p *Poller) HandBack() {
	p.mu.RLock()
	defer p.mu.RUnlock()
	if p.takenOver {
		p.timer.Reset(0)
	}
}

// resume opens the gate, and serves the input that has arrived meanwhile.
func (p *Poller) resume() {
	p.mu.Lock()
	if p.takenOver && p.sockets != nil {
		p.epoll.setGate(true)
	}
	p.takenOver = false
	p.mu.Unlock()
	p.pollInBackground()
}

// pollInBackground polls until no event is left, or another goroutine has taken over.
func (p *Poller) pollInBackground() {
	for more := true; more && !p.isTakenOver(); {
		more = p.poll() == maxEvents
	}
}

func (p *Poller) isTakenOver() bool {
	p.mu.RLock()
	defer p.mu.RUnlock()
	return p.takenOver
}

// Poll runs the readers of up to maxEvents sockets that have input, each for one read. It doesn't wait for input.
func (p *Poller) Poll() { p.poll() }

// Wait is like Poll, but first blocks its thread until there is input, for at most limit. It doesn't block if isDue
// reports other work, and whoever makes isDue true must call Wake afterward. Wait returns false if the time ran out.
func (p *Poller) Wait(limit time.Duration, isDue func() bool) bool {
	hasNews := p.await(limit, isDue)
	if hasNews {
		p.poll()
	}
	return hasNews
}

func (p *Poller) await(limit time.Duration, isDue func() bool) (hasNews bool) {
	p.waits.RLock()
	defer p.waits.RUnlock()
	if p.sockets == nil { // only Close changes that
		return false
	}
	p.waiting.Add(1)
	defer p.waiting.Add(-1)
	return isDue() || p.epoll.await(limit)
}

// Wake ends a Wait.
func (p *Poller) Wake() {
	if p.waiting.Load() == 0 {
		return
	}
	p.mu.RLock()
	defer p.mu.RUnlock()
	if p.sockets != nil {
		p.epoll.ring()
	}
}

// poll is Poll, and returns the number of events.
func (p *Poller) poll() int {
	var events [maxEvents]event
	var sockets [maxEvents]*Polled
	var states [maxEvents]readiness
	n := 0
	p.mu.RLock()
	if p.sockets != nil {
		n = p.epoll.collect(events[:])
	}
	for i := range n {
		var fd int32
		fd, states[i] = decode(events[i])
		sockets[i] = p.sockets[fd]
	}
	p.mu.RUnlock()
	for i, s := range sockets[:n] {
		s.notify(states[i])
	}
	return n
}

// readiness is what an event says about a socket.
type readiness struct {
	readable, writable bool
	// irregular means that a short read may leave something to read: the end of the stream, an error, or the data
	// after an urgent byte.
	irregular bool
}
