package main

import (
	"context"
	"fmt"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/ticketing-io/ticketing/client"
)

const (
	shortWait = 200 * time.Millisecond
	// rateStep is the time between two starts of the calls that are due.
	rateStep = 2 * time.Millisecond
)

// load makes calls at a given rate, however many are still running.
type load struct {
	rate    atomic.Int64 // per second
	stop    chan struct{}
	running sync.WaitGroup

	mu    sync.Mutex
	lines []string // one for each call that has returned
}

func (l *load) setRate(broker *client.Broker, rate int) {
	l.rate.Store(int64(rate))
	if l.stop == nil {
		l.stop = make(chan struct{})
		l.running.Go(func() { l.offer(broker) })
	}
}

func (l *load) offer(broker *client.Broker) {
	started, due, last := 0, 0.0, time.Now()
	for {
		select {
		case <-l.stop:
			return
		case <-time.After(rateStep):
		}
		step := time.Since(last)
		last = last.Add(step)
		due += float64(l.rate.Load()) * step.Seconds()
		for ; started < int(due); started++ {
			key := fmt.Sprint("rate:", started)
			l.running.Go(func() { l.call(broker, key) })
		}
	}
}

func (l *load) call(broker *client.Broker, key string) {
	began := time.Now()
	err := broker.Hold(context.Background(), []string{key}, client.HoldOptions{Wait: shortWait}, nothing)
	line := fmt.Sprintln(key, began.UnixMilli(), time.Now().UnixMilli(), err == nil)
	l.mu.Lock()
	defer l.mu.Unlock()
	l.lines = append(l.lines, line)
}

// print ends the calls, and lists them.
func (l *load) print() {
	close(l.stop)
	l.running.Wait()
	fmt.Printf("%d\n%s", len(l.lines), strings.Join(l.lines, ""))
	l.stop, l.lines = nil, nil
}
