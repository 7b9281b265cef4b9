package contention

import (
	"context"
	"sync"
	"time"
)

const (
	// collectPause is the time between two collections. It divides a minute, so one ends with each minute.
	collectPause = 500 * time.Millisecond
	// restFactor limits collecting to 0.5 % of a core: a pause is this many times as long as the work, up to restMax.
	restFactor = 200
	restMax    = 3 * time.Second
	// freshTime is how old the last collection may be for a report.
	freshTime = 20 * time.Millisecond
	// startPause replaces collectPause for startTime. Waiters return while the files are still loaded.
	startPause = 25 * time.Millisecond
	startTime  = time.Second
)

// Source is the service of a node.
type Source interface {
	// CollectContention calls each with all that its Ledger has charged since the last call. unix turns the times of
	// the batch into Unix times.
	CollectContention(each func(b *Batch, unix time.Duration))
	// MeasureKey measures the use of a key from now on, even if nobody waits for it.
	MeasureKey(key string)
	// AttendContention calls Ledger.Attend. lastServed is zero if it is unknown. The result receives when a leadership begins.
	AttendContention(lastServed time.Time) (leadershipBegan <-chan struct{})
}

// Profile moves the charges of a Source into a Store, and reports on them. It is safe for concurrent use.
type Profile struct {
	store      *Store
	source     Source
	lastLeader func(leadership time.Time) time.Time
	started    time.Time

	mu          sync.Mutex
	leadership  *leadership // nil until the node has served
	collectedAt time.Time
}

// New returns a Profile. lastLeader returns when a leader was last seen serving before a leadership, or zero. Call Run.
func New(store *Store, source Source, lastLeader func(leadership time.Time) time.Time) *Profile {
	return &Profile{store: store, source: source, lastLeader: lastLeader, started: time.Now()}
}

// Run collects until the context ends, and once more then.
func (p *Profile) Run(ctx context.Context) {
	for {
		began := time.Now()
		p.collect(0)
		leadershipBegan := p.source.AttendContention(p.lastServed())
		now := time.Now()
		rest := min(restFactor*now.Sub(began), restMax)
		toMinute := now.Truncate(time.Minute).Add(time.Minute).Sub(now)
		toNext := now.Add(rest).Truncate(collectPause).Add(collectPause).Sub(now)
		if now.Sub(p.started) < startTime {
			toNext = min(toNext, startPause)
		}
		select {
		case <-time.After(min(toNext, toMinute)):
		case <-leadershipBegan:
		case <-ctx.Done():
			p.collect(0)
			return
		}
	}
}

// lastServed returns when the leader before the current leadership was last seen serving, or zero.
func (p *Profile) lastServed() time.Time {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.leadership == nil || p.leadership.outage.lastServed == 0 {
		return time.Time{}
	}
	return time.UnixMicro(p.leadership.outage.lastServed)
}

// collect updates the store, unless that was done within the given time.
func (p *Profile) collect(unless time.Duration) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if time.Since(p.collectedAt) < unless {
		return
	}
	p.source.CollectContention(p.add)
	p.collectedAt = time.Now()
	if p.leadership != nil {
		p.leadership.publish()
		p.leadership.findOutage(p.lastLeader)
		p.leadership.chargeOutage(false)
	}
}

func (p *Profile) add(b *Batch, unix time.Duration) {
	to := (b.To + unix).Microseconds()
	switch {
	case p.leadership == nil || p.leadership.began != b.Term:
		p.startLeadership(b.Term, (b.Term + unix).Microseconds())
	case to < p.leadership.minute.Start: // the clock was set back, and a finished bucket must not be written again
		p.startLeadership(b.Term, to)
	}
	p.leadership.add(b, unix)
}

func (p *Profile) startLeadership(began time.Duration, id int64) {
	if p.leadership != nil {
		p.leadership.publish()
		p.leadership.chargeOutage(true)
	}
	p.leadership = &leadership{store: p.store, began: began, id: id}
	p.leadership.findOutage(p.lastLeader)
}
