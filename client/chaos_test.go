package client

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"slices"
	"strconv"
	"sync"
	"testing"
	"time"

	"github.com/ticketing-io/ticketing/core/wire"
)

// model is a working lock server on the lab's network. Its sessions are slow, stall and break at
// random. The tests compare the client's view with its locks.
type model struct {
	l      *lab
	mu     sync.Mutex
	rand   *rand.Rand
	token  uint64
	locks  map[string]*modelLock
	breaks bool // some sessions break
	hangs  bool // some sessions stop answering, for a while or forever

	neverBusy bool // never answers B at random

	leader   string // empty for a single server
	sessions map[*modelSession]bool
}

type modelLock struct {
	token uint64
	claim wire.Claim // of the holder; may be zero
	timer *time.Timer
	end   time.Time
	queue []*modelWaiter
}

type modelWaiter struct {
	s     *modelSession
	r     wire.Request
	timer *time.Timer
}

type modelSession struct {
	m       *model
	addr    string
	p       *peer
	replies chan wire.Reply
	gone    chan struct{}
}

func (m *model) chance(percent int) bool { return m.rand.IntN(100) < percent }

func (m *model) upTo(d time.Duration) time.Duration { return time.Duration(m.rand.Int64N(int64(d))) }

// holder returns the token that holds key, or 0.
func (m *model) holder(key string) uint64 {
	m.mu.Lock()
	defer m.mu.Unlock()
	if l := m.locks[key]; l != nil {
		return l.token
	}
	return 0
}

// serve serves one session of the node at addr.
func (m *model) serve(addr string, p *peer) {
	s := &modelSession{m: m, addr: addr, p: p, replies: make(chan wire.Reply, 4096), gone: make(chan struct{})}
	p.probes = true
	p.challengeAny()
	m.mu.Lock()
	s.replies <- singleReady
	if m.leader != "" {
		<-s.replies
		s.replies <- leaderIs(m.leader)
	}
	m.sessions[s] = true
	m.mu.Unlock()
	go s.write()
	for {
		r, ok := p.read()
		if !ok {
			break
		}
		m.mu.Lock()
		m.decide(s, r)
		m.mu.Unlock()
	}
	close(s.gone)
	m.mu.Lock()
	defer m.mu.Unlock()
	delete(m.sessions, s)
	m.drop(func(w *modelWaiter) bool { return w.s == s })
}

// drop removes the matching waiters from their queues.
func (m *model) drop(which func(*modelWaiter) bool) {
	for _, l := range m.locks {
		l.queue = slices.DeleteFunc(l.queue, func(w *modelWaiter) bool {
			gone := which(w)
			if gone {
				w.timer.Stop()
			}
			return gone
		})
	}
}

// lead makes addr the leader. The old leader answers its waiters with B.
func (m *model) lead(addr string) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.leader = addr
	m.drop(func(w *modelWaiter) bool { w.s.replies <- answer(wire.OpBusy, w.r); return true })
	for s := range m.sessions {
		s.replies <- leaderIs(addr)
	}
}

// write sends the replies in order, some of them with a delay.
func (s *modelSession) write() {
	for {
		select {
		case <-s.gone:
			return
		case r := <-s.replies:
			s.m.mu.Lock()
			var pause time.Duration
			if s.m.chance(20) {
				pause = s.m.upTo(300 * time.Millisecond)
			}
			cut := s.m.breaks && s.m.chance(3)
			if s.m.hangs && s.m.chance(2) {
				pause = s.m.upTo(20 * time.Second)
			}
			silent := s.m.hangs && s.m.chance(1)
			s.m.mu.Unlock()
			if silent {
				return
			}
			if pause > 0 {
				select {
				case <-time.After(pause):
				case <-s.gone:
					return
				}
			}
			if cut {
				s.p.c.reset()
				return
			}
			s.p.send(r)
			if r.Op == wire.OpMoved {
				s.p.c.Close()
			}
		}
	}
}

func (m *model) decide(s *modelSession, r wire.Request) {
	if r.Op == wire.OpIdentify {
		return
	}
	if m.leader != "" && s.addr != m.leader {
		s.replies <- wire.Reply{Op: wire.OpMoved, Text: m.leader}
		return
	}
	l := m.locks[r.Key]
	if l == nil {
		l = &modelLock{}
		m.locks[r.Key] = l
	}
	terms := termsOf(r)
	hasClaim := terms.Claim != wire.Claim{}
	claimHolds := hasClaim && l.token != 0 && l.claim == terms.Claim
	if hasClaim {
		m.dropAttempts(terms.Claim)
	}
	switch {
	case r.Op == wire.OpCancel && claimHolds:
		s.replies <- answer(wire.OpRelease, r)
		m.free(l)
	case r.Op == wire.OpCancel && !hasClaim:
		m.drop(func(w *modelWaiter) bool {
			found := w.s == s && w.r.Owner == r.Owner && w.r.Key == r.Key
			if found {
				s.replies <- answer(wire.OpTimeout, w.r)
			}
			return found
		})
	case r.Op != wire.OpAcquire && (r.Token == 0 || r.Token != l.token):
		s.replies <- answer(wire.OpNotCurrent, r)
	case r.Op == wire.OpRenew:
		l.extend(terms.Lease)
		s.replies <- answer(wire.OpRenew, r)
	case r.Op == wire.OpRelease:
		s.replies <- answer(wire.OpRelease, r)
		m.free(l)
	case !m.neverBusy && m.chance(2):
		s.replies <- answer(wire.OpBusy, r)
	case claimHolds:
		l.extend(terms.Lease)
		s.replies <- grant(r, l.token)
	case l.token == 0:
		m.grant(l, s, r)
	case terms.Wait == 0:
		s.replies <- answer(wire.OpTimeout, r)
	default:
		w := &modelWaiter{s: s, r: r}
		w.timer = time.AfterFunc(terms.Wait, func() {
			m.mu.Lock()
			defer m.mu.Unlock()
			for i, o := range l.queue {
				if o == w {
					l.queue = append(l.queue[:i:i], l.queue[i+1:]...)
					s.replies <- answer(wire.OpTimeout, r)
				}
			}
		})
		l.queue = append(l.queue, w)
		if hasClaim {
			s.replies <- answer(wire.OpQueued, r)
		}
	}
}

// dropAttempts ends the earlier attempts of a claim.
func (m *model) dropAttempts(claim wire.Claim) {
	m.drop(func(w *modelWaiter) bool {
		found := termsOf(w.r).Claim == claim
		if found {
			w.s.replies <- answer(wire.OpBusy, w.r)
		}
		return found
	})
}

func (l *modelLock) extend(lease time.Duration) {
	if end := time.Now().Add(lease); end.After(l.end) {
		l.end = end
		l.timer.Reset(lease)
	}
}

func (m *model) grant(l *modelLock, s *modelSession, r wire.Request) {
	m.token++
	token := m.token
	terms := termsOf(r)
	l.token, l.claim = token, terms.Claim
	l.end = time.Now().Add(terms.Lease)
	l.timer = time.AfterFunc(terms.Lease, func() {
		m.mu.Lock()
		defer m.mu.Unlock()
		if l.token == token {
			m.free(l)
		}
	})
	s.replies <- grant(r, token)
}

func (m *model) free(l *modelLock) {
	l.timer.Stop()
	l.token = 0
	if len(l.queue) > 0 {
		w := l.queue[0]
		l.queue = l.queue[1:]
		w.timer.Stop()
		m.grant(l, w.s, w.r)
	}
}

// chaosSeed returns a new seed, or the one in CLIENT_SEED to repeat a run.
func chaosSeed() uint64 {
	if seed, err := strconv.ParseUint(os.Getenv("CLIENT_SEED"), 10, 64); err == nil {
		return seed
	}
	return uint64(time.Now().UnixNano())
}

// While a ticket has time left, its token holds the lock. Every call ends soon after its
// deadline. In the end, no calls, permits or locks are left.
func TestTicketsHoldTheirLocksDespiteSessionFailures(t *testing.T) {
	seed := chaosSeed()
	for i := range uint64(8) {
		t.Run(fmt.Sprint("CLIENT_SEED=", seed+i), func(t *testing.T) {
			inLab(t, func(l *lab) { l.runChaos(seed + i) })
		})
	}
}

func (l *lab) runChaos(seed uint64) {
	m := &model{
		l: l, rand: rand.New(rand.NewPCG(seed, 1)), locks: map[string]*modelLock{}, sessions: map[*modelSession]bool{},
		breaks: seed%2 == 0, hangs: seed%8 > 4,
	}
	addrs := []string{testAddr}
	if seed%4 < 2 {
		addrs = []string{"a:1", "b:1", "c:1"}
		m.leader = "a:1"
	}
	for _, addr := range addrs {
		l.node(addr).auto = func(p *peer) { m.serve(addr, p) }
	}
	b := l.broker(func(c *Config) { c.Addrs, c.MaxPending = addrs, 24 })
	var callers sync.WaitGroup
	if m.leader != "" {
		callers.Go(func() {
			for i := range 15 {
				l.sleep(time.Duration(i%5) * time.Second)
				m.lead(addrs[i%3])
			}
		})
	}
	for i := range 60 {
		callers.Go(func() { l.caller(m, b, rand.New(rand.NewPCG(seed, uint64(i+2)))) })
	}
	callers.Wait()
	l.sleep(time.Minute) // longer than any release, lease or hanging server
	if s := b.Stats(); s.Pending != 0 || s.Compensations != 0 || s.Held != 0 {
		l.Errorf("left at the end: %+v", s)
	}
	b.mu.Lock()
	for _, n := range b.nodes {
		for _, sl := range n.slots {
			s := sl.sess
			if s != nil && (!s.empty() || s.sentOwners.n != 0 || s.sentTokens.n != 0) {
				l.Errorf("calls left on a session: %d %d %d %d", s.releases.n, s.acquires.n, s.sentReleases.n, s.sentAcquires.n)
			}
		}
	}
	if b.acquires.used+b.releases.used+b.acquires.waiting.n+b.releases.waiting.n+b.acquires.parked.n+b.releases.parked.n != 0 {
		l.Errorf("permits in use at the end: %d acquires, %d releases", b.acquires.used, b.releases.used)
	}
	b.unlock()
	m.mu.Lock()
	for key, lock := range m.locks {
		if lock.token != 0 {
			l.Errorf("%q is still held at the end", key)
		}
	}
	m.mu.Unlock()
}

func (l *lab) caller(m *model, b *Broker, rand *rand.Rand) {
	for range 30 {
		key := fmt.Sprint("key-", rand.IntN(20))
		wait := time.Duration(max(0, rand.IntN(6)-1)) * time.Second
		minWork := time.Duration(rand.IntN(3)) * time.Second
		ctx, cancel := context.WithCancel(context.Background())
		if rand.IntN(10) == 0 {
			stop := time.AfterFunc(time.Duration(rand.Int64N(int64(5*time.Second))), cancel)
			defer stop.Stop()
		}
		began := time.Now()
		ticket, err := b.Acquire(ctx, key, wait, time.Duration(2+rand.IntN(6))*time.Second, minWork)
		cancel()
		most := wait
		if wait == 0 {
			most = immediateTimeout
		}
		if took := time.Since(began); took > most+2*serverTimeoutGrace+cancelTimeout+minSweepInterval {
			l.Errorf("Acquire with wait %s took %s: %v", wait, took, err)
		}
		if err != nil {
			if n := len(kindsOf(err)); n == 0 {
				l.Errorf("unknown error: %v", err)
			}
			continue
		}
		l.hold(m, b, ticket, rand)
	}
}

func (l *lab) hold(m *model, b *Broker, ticket *Ticket, rand *rand.Rand) {
	for range rand.IntN(5) {
		if ticket.Remaining() > 0 && m.holder(ticket.Key()) != ticket.Token() {
			l.Errorf("%s left, but %q is held by token %d, not %d", ticket.Remaining(), ticket.Key(), m.holder(ticket.Key()), ticket.Token())
		}
		l.sleep(time.Duration(rand.Int64N(int64(500 * time.Millisecond))))
		if rand.IntN(3) == 0 {
			ctx, cancel := context.WithTimeout(context.Background(), time.Duration(rand.Int64N(int64(time.Second))))
			ticket.Renew(ctx, time.Duration(1+rand.IntN(6))*time.Second)
			cancel()
		}
	}
	began, err := time.Now(), error(nil)
	switch rand.IntN(5) {
	case 0: // not released: the lease expires
		return
	case 1:
		hadEnded := ticket.left(b.clock.now()) <= 0
		err = ticket.Close()
		if hadEnded && ticket.currentState() == ticketNotCurrent {
			err = ErrNotCurrent // Close returns nil for a lost ticket, even if the release after a late renewal is still on its way
		}
	case 2:
		key, token := ticket.Detach()
		err = b.Release(context.Background(), key, token)
	default:
		err = ticket.Release(context.Background())
	}
	if took := time.Since(began); took > releaseTimeout+minSweepInterval {
		l.Errorf("the release took %s: %v", took, err)
	}
	if err == nil && m.holder(ticket.Key()) == ticket.Token() {
		l.Errorf("%q was released, but token %d still holds it", ticket.Key(), ticket.Token())
	}
	if err != nil && !errors.Is(err, ErrNotCurrent) && !errors.Is(err, ErrIndeterminate) && !errors.Is(err, ErrTimeout) {
		l.Errorf("release: %v", err)
	}
}
