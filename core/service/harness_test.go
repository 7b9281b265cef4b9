package service

import (
	"fmt"
	"slices"
	"strings"
	"sync"
	"testing/synctest"
	"time"

	"github.com/ticketing-io/ticketing/core/local"
	"github.com/ticketing-io/ticketing/core/lock"
)

// tester is the common part of *testing.T and *rapid.T.
type tester interface {
	Helper()
	Fatalf(format string, args ...any)
	Errorf(format string, args ...any)
	Cleanup(func())
}

// world is a service in a synctest bubble. Its time is fake, and only advances in sleep.
type world struct {
	t      tester
	s      *Service
	slow   *slowProposer // nil when entries are applied at once
	mirror *mirror       // of the keys; nil unless watchKeys was called

	mu       sync.Mutex
	messages []message // received by all sessions, in order
}

// newWorld returns a single server that applies entries at once. Its first token is 1.
func newWorld(t tester, l Limits, o Observer) *world {
	return startWorld(t, local.New(1), nil, l, o)
}

// newSlowWorld returns a single server whose entries stay in flight until commit.
func newSlowWorld(t tester, l Limits, o Observer) *world {
	p := &slowProposer{Proposer: local.New(1)}
	return startWorld(t, p, p, l, o)
}

func startWorld(t tester, p Proposer, slow *slowProposer, l Limits, o Observer) *world {
	w := &world{t: t, s: New(p, Config{Limits: l, Observer: o, Profile: true}), slow: slow}
	w.s.immediate = slow == nil
	t.Cleanup(w.s.Close)
	return w
}

// newCluster returns the service of a cluster node, a follower without a known leader. Its entries
// stay in flight until commit.
func newCluster(t tester, l Limits, o Observer) *world {
	p := &slowProposer{Proposer: local.New(1)}
	w := &world{t: t, s: New(p, Config{Limits: l, Observer: o, Clustered: true, Profile: true}), slow: p}
	t.Cleanup(w.s.Close)
	return w
}

// newLeader returns the service of a cluster node that serves at the address "self".
func newLeader(t tester, l Limits, o Observer) *world {
	w := newCluster(t, l, o)
	w.s.Lead("self")
	return w
}

// check fails the test if the state of the service is inconsistent, or if a token is not greater
// than all earlier ones.
func (w *world) check() {
	w.t.Helper()
	if err := w.s.check(); err != nil {
		w.t.Fatalf("at %v: inconsistent state: %v", w.s.clock.read(), err)
	}
	if w.mirror != nil {
		w.mirror.check(w.t)
	}
	last := uint64(0)
	for _, a := range w.messages {
		if a.Outcome != Granted {
			continue
		}
		if a.Token <= last {
			w.t.Fatalf("token %d was granted after %d", a.Token, last)
		}
		last = a.Token
	}
}

// sleep advances the time, and waits until the service has handled everything that is due.
func (w *world) sleep(d time.Duration) {
	w.s.Stats() // takes the lock, so that the timer goroutine sees what the test wrote
	time.Sleep(d)
	synctest.Wait()
}

// sleepUntil sleeps until the given time since the start.
func (w *world) sleepUntil(at time.Duration) { w.sleep(at - w.s.clock.read()) }

// commit applies the entry in flight and reports its outcome, as a cluster does after a commit. It
// first calls the given functions with the outcome.
func (w *world) commit(before ...func(*lock.Outcome)) {
	w.t.Helper()
	e := w.slow.take(w.t)
	out, _ := w.slow.Proposer.Propose(e)
	for _, f := range before {
		f(out)
	}
	w.s.Applied(out)
	w.s.Next()
	synctest.Wait()
}

// lose reports the outcome of the entry in flight as lost. applied says whether it was applied.
func (w *world) lose(applied bool) {
	w.t.Helper()
	e := w.slow.take(w.t)
	if applied {
		w.slow.Proposer.Propose(e)
	}
	w.s.Lost()
	w.s.Next()
	synctest.Wait()
}

// refuse reports that the entry in flight was not proposed.
func (w *world) refuse() {
	w.t.Helper()
	w.slow.take(w.t)
	w.s.Refused()
	w.s.Next()
	synctest.Wait()
}

// changeState changes the serving state with to. applied says whether the entry in flight is
// applied nevertheless.
func (w *world) changeState(applied bool, to func()) {
	e := w.slow.inFlight
	w.slow.inFlight = nil
	if e != nil && applied {
		w.slow.Proposer.Propose(e)
	}
	to()
	synctest.Wait()
}

// commitAll commits entries until none is in flight.
func (w *world) commitAll() {
	for w.slow.inFlight != nil {
		w.commit()
	}
}

// inFlight returns the commands of the entry in flight, such as "release a 1".
func (w *world) inFlight() []string {
	if w.slow.inFlight == nil {
		return nil
	}
	list := []string{}
	for _, c := range w.slow.inFlight.Commands {
		switch c.Kind {
		case lock.KindRelease:
			list = append(list, fmt.Sprintf("release %s %d", c.Key, c.Token))
		case lock.KindRenew:
			list = append(list, fmt.Sprintf("renew %s %d", c.Key, c.Token))
		case lock.KindGrant:
			list = append(list, fmt.Sprintf("grant %s to %d", c.Key, c.Owner))
		default:
			list = append(list, fmt.Sprintf("order %d", c.Level))
		}
	}
	return list
}

func (w *world) wantInFlight(want ...string) {
	w.t.Helper()
	if got := w.inFlight(); !slices.Equal(got, want) {
		w.t.Fatalf("at %v: entry in flight: got %q, want %q", w.s.clock.read(), got, want)
	}
}

// slowProposer applies an entry some time after it was proposed, as in a cluster.
type slowProposer struct {
	*local.Proposer
	inFlight *lock.Entry
	proposed func(*lock.Entry) // called with each entry, unless nil
	tampered bool              // the table got a command that the service never proposed
}

func (p *slowProposer) Propose(e *lock.Entry) (*lock.Outcome, bool) {
	if p.inFlight != nil {
		panic("two entries in flight")
	}
	copied := *e
	copied.Commands = slices.Clone(e.Commands) // a proposer may not keep the entry itself
	p.inFlight = &copied
	if p.proposed != nil {
		p.proposed(e)
	}
	return nil, false
}

// take removes and returns the entry in flight.
func (p *slowProposer) take(t tester) *lock.Entry {
	t.Helper()
	e := p.inFlight
	if e == nil {
		t.Fatalf("no entry in flight")
	}
	p.inFlight = nil
	return e
}

// grantElsewhere grants a key in the table behind the back of the service.
func (p *slowProposer) grantElsewhere(key string, lease time.Duration) (token uint64) {
	synctest.Wait() // the timer of a new service reads the table once
	p.tampered = true
	out, _ := p.Proposer.Propose(&lock.Entry{Commands: []lock.Command{{Kind: lock.KindGrant, Key: key, Lease: lease}}})
	return out.Results[0].Token
}

// client is a session and the messages that it received. Like a connection, it flushes after each
// of its own calls.
type client struct {
	w       *world
	session *Session
	left    bool

	// Guarded by world.mu.
	answers   []message // since the last take
	unflushed int
	ended     bool   // End was called
	leader    string // the last address received
}

// message is an answer or a notice, with the time at which it was delivered.
type message struct {
	at time.Duration
	Answer
	notice string // a leader's address or the end of the session, such as "L addr"; empty for an answer
}

// holder is the holder of all sessions that did not call Identify.
var holder = lock.Holder{Name: "holder", Addr: "h:1"}

func (w *world) open() *client {
	c := &client{w: w}
	c.session = w.s.Open(c, holder)
	c.Flush()
	return c
}

func (c *client) Deliver(a Answer) {
	c.w.mu.Lock()
	defer c.w.mu.Unlock()
	answer := message{at: c.w.s.clock.read(), Answer: a}
	c.answers = append(c.answers, answer)
	c.w.messages = append(c.w.messages, answer)
	c.unflushed++
}

func (c *client) Flush() {
	c.w.mu.Lock()
	defer c.w.mu.Unlock()
	c.unflushed = 0
}

func (c *client) Leader(addr string) {
	c.w.mu.Lock()
	defer c.w.mu.Unlock()
	if addr == "" {
		return // from a single server
	}
	c.leader = addr
	c.answers = append(c.answers, message{at: c.w.s.clock.read(), notice: "L " + addr})
	c.unflushed++
}

func (c *client) End(reason EndReason, addr string) {
	c.w.mu.Lock()
	defer c.w.mu.Unlock()
	if c.ended {
		c.w.t.Errorf("End was called twice for a session")
	}
	c.ended = true
	word := map[EndReason]string{EndMoved: "M " + addr, EndNoLeader: "E no_leader", EndNotActive: "E not_active"}[reason]
	c.answers = append(c.answers, message{at: c.w.s.clock.read(), notice: word})
}

func (c *client) acquire(owner uint64, key string, wait, lease time.Duration) {
	c.w.s.Acquire(c.session, Acquire{Key: key, Owner: owner, Wait: wait, Lease: lease})
	c.Flush()
	synctest.Wait()
}

func (c *client) release(key string, token uint64) {
	c.w.s.Release(c.session, key, token)
	c.Flush()
	synctest.Wait()
}

func (c *client) renew(key string, token uint64, lease time.Duration) {
	c.w.s.Renew(c.session, key, token, lease)
	c.Flush()
	synctest.Wait()
}

func (c *client) cancel(key string, owner uint64) {
	c.w.s.Cancel(c.session, key, owner)
	c.Flush()
	synctest.Wait()
}

func (c *client) leave() {
	c.left = true
	c.w.s.Leave(c.session)
	synctest.Wait()
}

// take returns the messages received since the last take.
func (c *client) take() []message {
	c.w.t.Helper()
	c.w.mu.Lock()
	defer c.w.mu.Unlock()
	if c.unflushed > 0 {
		c.w.t.Fatalf("%d answers were not flushed", c.unflushed)
	}
	answers := c.answers
	c.answers = nil
	return answers
}

// want fails the test unless the session received exactly these messages since the last take, such
// as "5s A a owner=1 token=3".
func (c *client) want(want ...string) {
	c.w.t.Helper()
	var got []string
	for _, a := range c.take() {
		got = append(got, a.String())
	}
	if !slices.Equal(got, want) {
		c.w.t.Fatalf("session received\n\t%s\nwant\n\t%s", strings.Join(got, "\n\t"), strings.Join(want, "\n\t"))
	}
}

func (a message) String() string {
	if a.notice != "" {
		return fmt.Sprintf("%v %s", a.at, a.notice)
	}
	switch a.Outcome {
	case Released, Renewed, NotCurrent:
		return fmt.Sprintf("%v %s %s token=%d", a.at, letter[a.Outcome], a.Key, a.Token)
	case Granted:
		return fmt.Sprintf("%v A %s owner=%d token=%d", a.at, a.Key, a.Owner, a.Token)
	}
	return fmt.Sprintf("%v %s %s owner=%d", a.at, letter[a.Outcome], a.Key, a.Owner)
}

// letter is the op of an outcome in the protocol.
var letter = map[Outcome]string{
	Granted: "A", TimedOut: "T", Busy: "B", Released: "R", Renewed: "K", NotCurrent: "N", Queued: "Q", Failed: "F",
	State: "S", Skipped: "D", Observed: "O", Watched: "W", Declared: "J",
}
