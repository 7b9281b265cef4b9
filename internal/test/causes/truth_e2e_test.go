//go:build e2e && unix

package causes

import (
	"context"
	"fmt"
	"sync"
	"testing"
	"time"

	"github.com/ticketing-io/ticketing/client"
	"github.com/ticketing-io/ticketing/internal/test/testcluster"
	"github.com/ticketing-io/ticketing/telemetry/events"
)

// turn is what a client has logged about one wait and the hold after it.
type turn struct {
	key, client string
	token       uint64
	shared      bool

	asked, granted, releasing, released time.Time
}

// waitedLong reports whether the wait is certainly long enough for History.
func (w *turn) waitedLong() bool { return w.granted.Sub(w.asked) >= 2*events.SlowWait }

// truth is the log of all clients.
type truth struct {
	t       *testing.T
	cluster *testcluster.Cluster
	running sync.WaitGroup

	mu    sync.Mutex
	turns []turn

	// No node served for a part of the time from killed to servedAgain, and certainly until elected.
	killed, elected, servedAgain time.Time
}

func (log *truth) connect(name string) *client.Broker {
	var addrs []string
	for _, n := range log.cluster.Nodes {
		addrs = append(addrs, n.Addr)
	}
	b, err := client.New(client.Config{Addrs: addrs, Name: name, Token: log.cluster.Token()})
	if err != nil {
		log.t.Fatal(err)
	}
	log.t.Cleanup(func() { b.Close() })
	return b
}

// hold lets a client wait for a key and work, in the background.
func (log *truth) hold(b *client.Broker, name, key string, shared bool, work func()) {
	log.running.Go(func() {
		mine := turn{key: key, client: name, shared: shared, asked: time.Now()}
		options := client.HoldOptions{Lease: 2 * time.Minute, Wait: 2 * time.Minute, Shared: shared}
		err := b.Hold(log.t.Context(), []string{key}, options, func(_ context.Context, locks []*client.Ticket) error {
			mine.token, mine.granted = locks[0].Token(), time.Now()
			work()
			mine.releasing = time.Now()
			return nil
		})
		mine.released = time.Now()
		if err != nil {
			log.t.Errorf("%s on %s: %v", name, key, err)
		}
		log.mu.Lock()
		defer log.mu.Unlock()
		log.turns = append(log.turns, mine)
	})
}

// A client can't see the moment at which the server acts. So a cause is certain only above one part of the wait, and
// wrong only below another.
const (
	certain  = 0.62
	possible = 0.38
)

// parts are the shares of one wait, by the clients' log.
type parts struct {
	least, most       map[uint64]float64 // by token
	outage, maybeDown float64
}

// partsOf charges each millisecond of a wait to those who held the key then.
func (log *truth) partsOf(w *turn) parts {
	p := parts{least: map[uint64]float64{}, most: map[uint64]float64{}}
	step := 1 / float64(w.granted.Sub(w.asked).Milliseconds())
	between := func(at, from, to time.Time) bool { return !at.Before(from) && at.Before(to) }
	var others []*turn
	for i := range log.turns {
		if h := &log.turns[i]; h.key == w.key && h.token < w.token {
			others = append(others, h)
		}
	}

	for at := w.asked; at.Before(w.granted); at = at.Add(time.Millisecond) {
		maybeDown := between(at, log.killed, log.servedAgain)
		if maybeDown {
			p.maybeDown += step
		}
		if between(at, log.killed, log.elected) {
			p.outage += step
			continue
		}
		var working, holding []uint64
		for _, h := range others {
			if between(at, h.granted, h.releasing) && !maybeDown {
				working = append(working, h.token)
			}
			if between(at, h.granted, h.released) {
				holding = append(holding, h.token)
			}
		}
		for _, token := range working {
			p.least[token] += step / float64(len(holding))
		}
		for _, token := range holding {
			p.most[token] += step / float64(max(1, len(working)))
		}
	}
	return p
}

// objection says what is wrong with a cause, or returns "".
func (p *parts) objection(c *events.Cause) string {
	for token, part := range p.least {
		if part > certain && (c.Kind != events.CauseHolder || c.Token != token) {
			return fmt.Sprintf("the grant %d took %.2f of the wait", token, part)
		}
	}
	switch {
	case p.outage > certain && c.Kind != events.CauseNoLeader:
		return fmt.Sprintf("the outage took %.2f of the wait", p.outage)
	case c.Kind == events.CauseHolder && p.most[c.Token] < possible:
		return fmt.Sprintf("that grant took only %.2f of the wait", p.most[c.Token])
	case c.Kind == events.CauseNoLeader && p.maybeDown < possible:
		return fmt.Sprintf("an outage took only %.2f of the wait", p.maybeDown)
	case c.Kind == events.CauseMixed && p.maybeDown == 0:
		return "there was nothing but the queue"
	case c.Kind == events.CauseCooldown, c.Kind == events.CausePause:
		return "there was none"
	}
	return ""
}
