package httpapi

import (
	"context"
	"sync"
	"time"

	"github.com/ticketing-io/ticketing/core/service"
)

// copies lets a batch of renewals borrow results from the batches that are in progress. Clients resend an overdue
// batch, and a slow disk that had to commit every copy would fall further behind with each.
//
// Invariant: each source in lent belongs to a batch whose channel decided is open.
type copies struct {
	mu   sync.Mutex
	lent map[renewalID]source
}

// renewalID is what an entry has in common with its copies.
type renewalID struct {
	client service.TokenSum
	name   string
	entry  value
}

// source is one of the own entries of a batch.
type source struct {
	batch *renewalBatch
	index int
}

// renewalBatch is a batch that passes only its own entries to the service, which are those that it hasn't borrowed.
type renewalBatch struct {
	id      renewalID // without an entry
	arrived time.Time
	own     []value
	sources []source               // of all its entries
	lenders map[*renewalBatch]bool // the batches of those sources

	stop    context.CancelFunc // stops submitting the own entries
	readers int                // the waiting requests that have it among their lenders; guarded by copies.mu

	decided chan struct{}
	results []entry // of the own entries, once decided is closed
}

// decideRenewals is decideEntries for a batch of renewals. It goes on after ctx has ended while a copy needs it.
func (s *Server) decideRenewals(ctx context.Context, t *task) []entry {
	needed, stop := context.WithCancel(s.running)
	defer stop()
	b := s.copies.join(t, stop)
	leave := sync.OnceFunc(func() { s.copies.leave(b) })
	defer leave()
	defer context.AfterFunc(ctx, leave)()

	if len(b.own) > 0 {
		own := *t
		own.request.locks = b.own
		b.results = s.decideEntries(needed, &own)
	}
	s.copies.finish(b)
	if len(b.own) == len(b.sources) {
		return b.results
	}
	return b.collect(ctx, s.Service)
}

// join finds the source of each entry, and offers the batch's own entries to later ones. The caller must call finish
// and leave.
func (c *copies) join(t *task, stop context.CancelFunc) *renewalBatch {
	all := t.request.locks
	b := &renewalBatch{id: renewalID{client: t.from.sum, name: t.request.name}, arrived: t.arrived, stop: stop}
	b.own, b.sources = make([]value, 0, len(all)), make([]source, len(all))
	b.lenders, b.decided = map[*renewalBatch]bool{}, make(chan struct{})

	c.mu.Lock()
	defer c.mu.Unlock()
	if c.lent == nil {
		c.lent = map[renewalID]source{}
	}
	id := b.id
	for i := range all {
		id.entry = all[i]
		from, isLent := c.lent[id]
		if !isLent || from.batch == b || from.batch.readers == 0 {
			from = source{b, len(b.own)}
			b.own, c.lent[id] = append(b.own, id.entry), from
		}
		b.sources[i], b.lenders[from.batch] = from, true
	}
	for lender := range b.lenders {
		lender.readers++
	}
	return b
}

// leave notes that nobody waits for the reply to a batch any longer.
func (c *copies) leave(b *renewalBatch) {
	c.mu.Lock()
	defer c.mu.Unlock()
	for lender := range b.lenders {
		lender.readers--
		if lender.readers == 0 {
			lender.stop()
		}
	}
}

// finish publishes the results of a batch. An entry that arrives afterward is a new renewal.
func (c *copies) finish(b *renewalBatch) {
	c.mu.Lock()
	defer c.mu.Unlock()
	id := b.id
	for _, id.entry = range b.own {
		if c.lent[id].batch == b {
			delete(c.lent, id)
		}
	}
	close(b.decided)
}

// collect returns the results of all entries. Those that aren't decided when ctx ends are unknown. So is a borrowed
// success that a release or a stop has outdated, because its client must learn of those from its next renewal.
func (b *renewalBatch) collect(ctx context.Context, locks *service.Service) []entry {
	for lender := range b.lenders {
		select {
		case <-lender.decided:
		case <-ctx.Done():
		}
	}
	entries := make([]entry, len(b.sources))
	for i, from := range b.sources {
		if !isClosed(from.batch.decided) {
			continue
		}
		e := from.batch.results[from.index]
		isBorrowedSuccess := from.batch != b && e.answer.Outcome == service.Renewed
		isOutdated := isBorrowedSuccess && locks.HasNews(e.key, e.token, e.answer.Ext.Stop)
		if !isOutdated {
			submitted := from.batch.arrived.Add(e.delay)
			entries[i] = e.olderBy(b.arrived.Sub(submitted))
		}
	}
	return entries
}

// olderBy returns the result for a request that arrived this long after the service got the renewal. Its client counts
// the validity from when it sent that request, so the validity must be shorter.
func (e entry) olderBy(age time.Duration) entry {
	if age <= 0 || e.answer.Outcome != service.Renewed {
		return e
	}
	valid := &e.lease
	if e.answer.Ext.Reserve > 0 {
		e.answer.Ext = new(*e.answer.Ext)
		valid = &e.answer.Ext.Reserve
	}
	*valid -= age + age/driftShare
	if *valid < time.Millisecond {
		return entry{}
	}
	return e
}
