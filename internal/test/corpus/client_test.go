package corpus

import (
	"fmt"
	"runtime"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/ticketing-io/ticketing/core/lock"
	"github.com/ticketing-io/ticketing/core/service"
	"github.com/ticketing-io/ticketing/core/wire"
)

const (
	// forever is the wait that the libraries send if the application sets no limit.
	forever = wire.MaxLongWait
	// defaultLease is that of the libraries.
	defaultLease = 15 * time.Second
	// reconnectPause is how long a client waits after the server has ended its session.
	reconnectPause = 500 * time.Millisecond
)

// process is a client. It sends what docs/internals/CLIENT.md asks of a library, but calls the service directly, which
// is many times faster than a connection. It records its own experience in the ledger.
type process struct {
	stage     *stage
	pod       *pod
	roundTrip atomic.Int64
	exited    chan struct{}

	mu        sync.Mutex
	name      string
	session   *service.Session // nil until the next request
	sessionOf *service.Service
	restarts  int
	held      []*grant
	lastID    uint64
	pending   map[uint64]chan service.Answer
}

func (p *pod) newProcess() *process {
	s := p.program.stage
	c := &process{stage: s, pod: p, exited: make(chan struct{}), pending: map[uint64]chan service.Answer{}}
	c.name = p.newName()
	c.roundTrip.Store(int64(s.about(time.Millisecond)))
	s.mu.Lock()
	defer s.mu.Unlock()
	p.processes = append(p.processes, c)
	return c
}

func (p *pod) newName() string {
	id := p.program.stage.between(7, 30_000)
	if p.isFirstProcess {
		id = 1
	}
	return fmt.Sprintf("%s %s[%d]", p.host, p.program.command, id)
}

// Deliver implements service.Sink.
func (c *process) Deliver(a service.Answer) {
	if a.Sent != nil {
		a.Sent()
	}
	if a.Outcome == service.Queued {
		return
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	if answered := c.pending[a.Owner]; answered != nil {
		delete(c.pending, a.Owner)
		answered <- a
	}
}

// End implements service.Sink. Each pending request gets an answer without an outcome.
func (c *process) End(service.EndReason, string) {
	c.mu.Lock()
	defer c.mu.Unlock()
	for _, answered := range c.pending {
		answered <- service.Answer{}
	}
	clear(c.pending)
	c.session = nil
}

func (*process) Flush()        {}
func (*process) Leader(string) {}

// exit ends the process. Its waiters leave their queues, and its locks are no longer renewed.
func (c *process) exit() {
	close(c.exited)
	c.disconnect()
	c.stage.mu.Lock()
	defer c.stage.mu.Unlock()
	c.pod.processes = slices.DeleteFunc(c.pod.processes, func(other *process) bool { return other == c })
}

func (c *process) disconnect() {
	c.mu.Lock()
	session, locks := c.session, c.sessionOf
	c.mu.Unlock()
	if session != nil {
		locks.Leave(session)
	}
}

// restart kills the process, and lets a new one continue its part in the story. Its locks expire, except that
// "ticketing run" reports the end of its command.
func (c *process) restart() {
	const terminated = 143
	c.mu.Lock()
	held := slices.Clone(c.held)
	c.mu.Unlock()
	for _, g := range held {
		if g.terms.options.Job {
			c.stage.spawn(func() { g.finishRun(terminated) })
			continue
		}
		g.abandon(lost)
	}
	if c != c.pod.process {
		return
	}
	c.disconnect()
	c.mu.Lock()
	c.name = c.pod.newName()
	c.restarts++
	c.mu.Unlock()
	c.End(0, "")
}

func (c *process) isIdle() bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	return len(c.held)+len(c.pending) == 0
}

// life changes with each restart.
func (c *process) life() int {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.restarts
}

// request sends one request to a server.
type request func(locks *service.Service, session *service.Session, id uint64)

// send sends a request until a server that serves has answered it. After a restart, the answer has no outcome.
func (c *process) send(r request) service.Answer {
	for life := c.life(); c.life() == life; {
		locks := c.stage.server.locks()
		a := c.sendOnce(locks, r)
		wasInterrupted := a.Outcome == 0 || a.Outcome == service.Busy && !locks.Serves()
		if !wasInterrupted {
			return a
		}
		c.stage.sleep(c.stage.about(reconnectPause))
	}
	return service.Answer{}
}

func (c *process) sendOnce(locks *service.Service, r request) (a service.Answer) {
	select {
	case <-c.exited:
		runtime.Goexit()
	default:
	}
	if !locks.Serves() {
		return a
	}
	answered := make(chan service.Answer, 1)
	c.mu.Lock()
	if c.session == nil || c.sessionOf != locks {
		c.session, c.sessionOf = locks.Open(c, lock.Holder{Name: c.name, Addr: c.pod.newAddress()}), locks
	}
	c.lastID++
	session, id := c.session, c.lastID
	c.pending[id] = answered
	c.mu.Unlock()

	r(locks, session, id)
	select {
	case a = <-answered:
	case <-c.exited:
		runtime.Goexit()
	case <-c.stage.ended:
		runtime.Goexit()
	}
	// The ID keeps two goroutines from waking at the same instant, in an order that the seed doesn't decide.
	c.stage.sleepExactly(time.Duration(c.roundTrip.Load()) + time.Duration(id%1000))
	return a
}
