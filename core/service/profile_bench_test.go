package service

import (
	"context"
	"fmt"
	"strconv"
	"sync"
	"testing"
	"time"

	"github.com/ticketing-io/ticketing/core/contention"
	"github.com/ticketing-io/ticketing/core/local"
	"github.com/ticketing-io/ticketing/core/lock"
)

// profileBench is a service whose sessions share their last answer.
type profileBench struct {
	*Service
	sink     lastAnswer
	sessions []*Session
}

func (p *profileBench) acquire(session int, key string) {
	p.Acquire(p.sessions[session%len(p.sessions)], Acquire{Key: key, Wait: 100 * time.Second, Lease: 250 * time.Second})
}

// releaseLast releases the latest grant.
func (p *profileBench) releaseLast(key string) { p.Release(p.sessions[0], key, p.sink.a.Token) }

// inTurn makes two pairs, of which the second waits for the first.
func (p *profileBench) inTurn(i int, key string) {
	p.acquire(i, key)
	p.acquire(i+1, key)
	p.releaseLast(key)
	p.releaseLast(key)
}

func benchmarkHotKey(b *testing.B, p *profileBench) {
	for i := range 2001 {
		p.acquire(i, "stock/1")
	}
	for i := 2001; b.Loop(); i++ {
		p.releaseLast("stock/1")
		p.acquire(i, "stock/1")
	}
}

// BenchmarkProfile measures the service with and without the contention profile, including its collection.
func BenchmarkProfile(b *testing.B) {
	for _, c := range []struct {
		name     string
		programs int
		run      func(*testing.B, *profileBench)
	}{
		{"uncontended", 1, func(b *testing.B, p *profileBench) {
			for i := range 100 { // other keys have accounts
				p.inTurn(0, "stock/"+strconv.Itoa(i))
			}
			for b.Loop() {
				p.acquire(0, "order-42")
				p.releaseLast("order-42")
			}
		}},
		{"2000-waiters-of-4-programs", 4, benchmarkHotKey},
		{"2000-waiters-of-2000-programs", 2000, benchmarkHotKey},
		{"two-pairs-on-one-key", 4, func(b *testing.B, p *profileBench) {
			for i := 0; b.Loop(); i++ {
				p.inTurn(i, "stock/1")
			}
		}},
		{"two-pairs-on-a-new-key", 4, func(b *testing.B, p *profileBench) {
			for i := 0; b.Loop(); i++ {
				p.inTurn(i, "order-"+strconv.Itoa(i))
			}
		}},
	} {
		for _, on := range []bool{false, true} {
			b.Run(fmt.Sprintf("%s/profile=%v", c.name, on), func(b *testing.B) {
				p := &profileBench{Service: New(local.New(1), Config{Limits: DefaultLimits(), Profile: on})}
				defer p.Close()
				for i := range c.programs {
					p.sessions = append(p.sessions, p.Open(&p.sink, lock.Holder{Name: fmt.Sprintf("api-%d checkout[4121]", i)}))
				}
				ctx, cancel := context.WithCancel(b.Context())
				var collecting sync.WaitGroup
				defer collecting.Wait()
				defer cancel()
				collecting.Go(func() {
					contention.New(new(contention.Store), p, func(time.Time) time.Time { return time.Time{} }).Run(ctx)
				})
				b.ReportAllocs()
				c.run(b, p)
			})
		}
	}
}
