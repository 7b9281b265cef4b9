// Command holder is the Go program of package starved, which describes its commands.
package main

import (
	"context"
	"crypto/sha256"
	"fmt"
	"log"
	"math"
	"math/rand/v2"
	"os"
	"sync"
	"sync/atomic"
	"time"

	"github.com/ticketing-io/ticketing/client"
)

const (
	checkInterval = 500 * time.Millisecond
	hotKeys       = 16
	longestNap    = 50 * time.Microsecond
)

type program struct {
	broker *client.Broker
	failed atomic.Int64
	load   load

	mu    sync.Mutex
	held  []*client.Handle
	least time.Duration
}

func main() {
	broker, err := client.New(client.Config{})
	if err != nil {
		log.Fatal(err)
	}
	p := &program{broker: broker, least: math.MaxInt64}
	go func() {
		for range time.Tick(checkInterval) {
			p.check()
		}
	}()

	for {
		var command string
		var count int
		_, err = fmt.Scanln(&command, &count)
		if err != nil {
			return
		}
		switch command {
		case "hold":
			p.hold(count)
		case "work":
			for range count {
				go work()
			}
		case "rate":
			p.load.setRate(broker, count)
		case "calls":
			p.load.print()
		default:
			p.burst(command, count)
		}
		p.answer()
	}
}

// work computes until the program ends.
func work() {
	for {
		sha256.Sum256(nil)
	}
}

func (p *program) hold(count int) {
	for n := range count {
		keys := []string{fmt.Sprint("shard:", os.Getpid(), ":", n)}
		handle, err := p.broker.Lock(context.Background(), keys, client.LockOptions{Maximum: time.Hour})
		if err != nil {
			p.failed.Add(1)
			continue
		}
		p.mu.Lock()
		p.held = append(p.held, handle)
		p.mu.Unlock()
	}
}

func nothing(context.Context, []*client.Ticket) error { return nil }

func nap(context.Context, []*client.Ticket) error {
	<-time.After(rand.N(longestNap))
	return nil
}

func (p *program) burst(command string, count int) {
	options := client.HoldOptions{Try: command == "try"}
	var calls sync.WaitGroup
	for n := range count {
		key, work := fmt.Sprint("order:", n), nothing
		if command == "contend" {
			key, work = fmt.Sprint("hot:", n%hotKeys), nap
		}
		calls.Go(func() {
			err := p.broker.Hold(context.Background(), []string{key}, options, work)
			if err != nil {
				p.failed.Add(1)
			}
		})
	}
	calls.Wait()
}

func (p *program) check() (lost int) {
	p.mu.Lock()
	defer p.mu.Unlock()
	for _, handle := range p.held {
		left := handle.Tickets()[0].Remaining()
		p.least = min(p.least, left)
		if left == 0 {
			lost++
		}
	}
	return lost
}

func (p *program) answer() {
	lost := p.check()
	p.mu.Lock()
	defer p.mu.Unlock()
	fmt.Println(p.failed.Swap(0), lost, p.least.Milliseconds())
	p.least = math.MaxInt64
}
