package coretest

import (
	"context"
	"fmt"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/ticketing-io/ticketing/core/lock"
	"github.com/ticketing-io/ticketing/core/service"
	"github.com/ticketing-io/ticketing/core/wire"
	"github.com/ticketing-io/ticketing/internal/test/race"
)

const (
	defaultLease = 15 * time.Second
	renewAfter   = defaultLease / 3
	// programLocks is how many locks one program holds. It renews them all at once.
	programLocks = 1000
)

// program is a session with many locks. It bypasses the history, whose checks would take too long for so many requests.
type program struct {
	service *service.Service
	session *service.Session
	answers chan service.Answer
	keys    []string
	owners  *atomic.Uint64 // the ledger wants a new owner for each acquire of any program
}

func startProgram(leader *Node, name string, owners *atomic.Uint64) *program {
	p := &program{service: leader.current().service, owners: owners, answers: make(chan service.Answer, programLocks)}
	p.session = p.service.Open(p, lock.Holder{Name: name})
	for i := range programLocks {
		p.keys = append(p.keys, fmt.Sprint(name, "/", i))
	}
	return p
}

func (p *program) Deliver(a service.Answer)    { p.answers <- a }
func (*program) Flush()                        {}
func (*program) Leader(string)                 {}
func (*program) End(service.EndReason, string) {}

// collect waits for an answer for each key, and returns the locks of those with the wanted outcome.
func (p *program) collect(want service.Outcome) (locks []service.Renewal) {
	fields := &wire.Fields{Lease: defaultLease}
	timeout := time.After(time.Minute)
	for range p.keys {
		select {
		case a := <-p.answers:
			if a.Outcome == want {
				locks = append(locks, service.Renewal{Key: a.Key, Token: a.Token, Ext: fields})
			}
		case <-timeout:
			return locks
		}
	}
	return locks
}

func (p *program) acquire() []service.Renewal {
	var requests []service.Acquire
	for _, key := range p.keys {
		requests = append(requests, service.Acquire{Key: key, Owner: p.owners.Add(1), Lease: defaultLease})
	}
	p.service.AcquireAll(p.session, requests, false)
	return p.collect(service.Granted)
}

// keep renews the locks until ctx ends, and returns the least that was left of their leases at an answer.
func (p *program) keep(ctx context.Context, locks []service.Renewal, sent time.Time) (least time.Duration) {
	least = defaultLease
	for pause(ctx, renewAfter-time.Since(sent)); ctx.Err() == nil; pause(ctx, renewAfter-time.Since(sent)) {
		end := sent.Add(defaultLease)
		sent = time.Now()
		p.service.RenewAll(p.session, locks)
		if len(p.collect(service.Renewed)) < programLocks {
			return 0
		}
		least = min(least, time.Until(end))
	}
	return least
}

// churn acquires and releases the keys until ctx ends, and returns how often.
func (p *program) churn(ctx context.Context) (rounds int) {
	for ; ctx.Err() == nil; rounds++ {
		locks := p.acquire()
		p.service.ReleaseAll(p.session, locks)
		if len(p.collect(service.Released)) < programLocks {
			return 0
		}
	}
	return rounds
}

// keepLocks checks that programs keep their locks for some time, while every sync is slow and their renewals compete
// with a flood of acquires and releases.
func keepLocks(t *testing.T, nodes, locks int, syncTime, length time.Duration) {
	inClusterWith(t, defaults(nodes), func(t *testing.T, c *Cluster) {
		leader, owners, ctx := c.Leader(), new(atomic.Uint64), within(t, length)
		var programs sync.WaitGroup
		defer programs.Wait()
		for i := range locks / programLocks {
			p, sent := startProgram(leader, fmt.Sprint("holder-", i), owners), time.Now()
			held := p.acquire()
			programs.Go(func() {
				if left := p.keep(ctx, held, sent); left < defaultLease/10 {
					t.Errorf("%v per sync: only %v of a lease was left", syncTime, left)
				}
			})
		}
		slowAll(c, syncTime)
		if startProgram(leader, "churn", owners).churn(ctx) == 0 {
			t.Errorf("%v per sync: acquires or releases got no answer", syncTime)
		}
	})
}

// The figures are those of docs/reference/limits.md.
func TestThousandsOfLocksSurviveVerySlowDisks(t *testing.T) {
	keepLocks(t, 3, race.Fewer(3000, programLocks), time.Second, defaultLease+time.Second)
	keepLocks(t, 3, race.Fewer(2000, programLocks), verySlowSync, defaultLease+time.Second)
}
