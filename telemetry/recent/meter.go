package recent

import (
	"cmp"
	"context"
	"errors"
	"io"
	"net"
	"slices"
	"sync"
	"time"

	"github.com/ticketing-io/ticketing/core/lock"
	"github.com/ticketing-io/ticketing/core/server"
	"github.com/ticketing-io/ticketing/internal/base/input"
	"github.com/ticketing-io/ticketing/internal/base/units"
	"github.com/ticketing-io/ticketing/internal/base/wakeup"
	"github.com/ticketing-io/ticketing/telemetry/problems"
)

const (
	// slotClients is how many clients a slot names for its open connections.
	slotClients = 8
	// A slot names slotFailures kinds of failures. One host gets hostFailures of them, so that a stranger can't hide the others.
	slotFailures = 12
	hostFailures = 6
	// maxError is how many bytes of a handshake's error are kept.
	maxError = 200
	// tickTime is how often a Meter checks that the process runs.
	tickTime = 250 * time.Millisecond
	// hungUp is the error of a client that left without saying why.
	hungUp = "the client closed the connection"
)

// Meter fills this node's current slot. Its methods are safe for concurrent use, and only Run blocks.
type Meter struct {
	mu   sync.Mutex
	slot Slot
}

// Synced measures a write to the Raft log.
func (m *Meter) Synced(took time.Duration) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.slot.Syncs.add(Timing{1, took, took})
}

// Committed measures a commit on the leader.
func (m *Meter) Committed(took time.Duration) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.slot.Commits.add(Timing{1, took, took})
}

// ClientLeft counts a connection if it has failed.
func (m *Meter) ClientLeft(c server.ClosedConnection) {
	_, failed := failureTexts[c.Reason]
	if !failed {
		return
	}
	at := units.UnixMillis(c.At)
	f := Failure{
		Client: lock.Holder{Name: cmp.Or(c.Name, c.Client)}.Program(), Host: lock.Holder{Addr: c.Address}.Program(), HTTP: c.HTTP,
		Reason: c.Reason, Error: ErrorText(c.Err), Count: 1, From: at, To: at,
	}

	m.mu.Lock()
	defer m.mu.Unlock()
	isSame := func(other Failure) bool { return other.id() == f.id() }
	list := m.slot.Failures
	if countFrom(f.Host, list) >= hostFailures && !slices.ContainsFunc(list, isSame) {
		f.Client, f.Error = "", ""
	}
	if len(list) >= slotFailures && !slices.ContainsFunc(list, isSame) {
		f.Client, f.Host, f.Error = "", "", ""
	}
	if i := slices.IndexFunc(list, isSame); i >= 0 {
		list[i].add(&f)
		return
	}
	m.slot.Failures = append(list, f)
}

func countFrom(host string, list []Failure) (n int) {
	for i := range list {
		if list[i].Host == host {
			n++
		}
	}
	return n
}

// ErrorText returns the error of a handshake without the addresses, which differ for each attempt.
func ErrorText(err error) string {
	if err == nil {
		return ""
	}
	if errors.Is(err, io.EOF) {
		return hungUp
	}
	if op, ok := errors.AsType[*net.OpError](err); ok && op.Addr != nil {
		err = op.Err
	}
	return input.Truncate(err.Error(), maxError)
}

// Run adds a slot to a store at each multiple of SlotTime, until the context ends.
func (m *Meter) Run(ctx context.Context, store *Store, node string, open func() []server.Connection) {
	ticker := wakeup.NewTicker(tickTime)
	defer ticker.Stop()
	began := time.Now()
	for last := began; ; {
		select {
		case <-ticker.C:
		case <-ctx.Done():
			return
		}
		now := time.Now()
		m.stalled(now.Sub(last)-tickTime, now)
		last = now
		if now.Truncate(SlotTime).Equal(began.Truncate(SlotTime)) {
			continue
		}

		slot := m.take()
		slot.Node, slot.From, slot.To, slot.Open = node, units.UnixMillis(began), units.UnixMillis(now), CountByClient(open(), slotClients)
		store.Add(slot)
		began, last = now, time.Now()
	}
}

func (m *Meter) stalled(d time.Duration, until time.Time) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if d > max(m.slot.Stall, tickTime) {
		m.slot.Stall, m.slot.Resumed = d, units.UnixMillis(until)
	}
}

func (m *Meter) take() Slot {
	m.mu.Lock()
	defer m.mu.Unlock()
	slot := m.slot
	m.slot = Slot{}
	return slot
}

// CountByClient counts the connections of the clients that have the most. A client without a name goes by its host.
func CountByClient(open []server.Connection, most int) map[string]int {
	counts := map[string]int{}
	for i := range open {
		c := &open[i]
		counts[lock.Holder{Name: cmp.Or(c.Name, c.Client), Addr: c.Address}.Program()]++
	}
	largest := map[string]int{}
	for _, name := range problems.ByCount(counts)[:min(most, len(counts))] {
		largest[name] = counts[name]
	}
	return largest
}
