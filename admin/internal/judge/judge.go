// Package judge decides when the leader looks for problems, and for which time.
// telemetry/problems/DESIGN.md explains it.
package judge

import (
	"context"
	"log/slog"
	"runtime/debug"
	"sync"
	"time"

	"github.com/ticketing-io/ticketing/admin/internal/listing"
	"github.com/ticketing-io/ticketing/internal/base/units"
	"github.com/ticketing-io/ticketing/internal/base/wakeup"
	"github.com/ticketing-io/ticketing/telemetry/problems"
)

// The durations of a Judge, in ms.
const (
	// settling is how long a new leader may need to load and copy the records of the earlier ones.
	settling = 2 * units.MinuteMillis
	// A judgment for a reader or of earlier time waits for restFactor times as long as the last one took.
	restFactor = 100
	maxRest    = problems.Period
	// Time that no leader has judged is taken in pieces, and each piece in strides.
	piece  = units.HourMillis
	stride = 5 * units.MinuteMillis
)

// Judge finds problems while its node serves, and records them in a store. It is safe for concurrent use.
type Judge struct {
	*listing.Sources
	Serves func() bool
	Logger *slog.Logger

	catchesUpAt time.Time // only Run uses it

	mu        sync.Mutex
	isRunning bool
	live      *listing.Evidence // nil while the node doesn't serve
	since     units.Millis      // when live began
	judgedAt  units.Millis
	restsTill time.Time
}

// Run judges once per period until the context ends. It also catches up on the time that no leader has judged.
func (j *Judge) Run(ctx context.Context) {
	j.mu.Lock()
	j.isRunning = true
	j.mu.Unlock()
	ticker := wakeup.NewTicker(problems.Period.Duration())
	defer ticker.Stop()
	for {
		select {
		case <-ctx.Done():
			return
		case <-ticker.C:
		}
		j.judgeOnce(ctx)
	}
}

// judgeOnce survives a panic, because a fault in the diagnosis must not stop a node that grants locks.
func (j *Judge) judgeOnce(ctx context.Context) {
	defer func() {
		if fault := recover(); fault != nil {
			j.Logger.Error("cannot judge the problems: please report this",
				"error", fault, "stack", string(debug.Stack()))
		}
	}()
	hasSettled := j.judgeAsLeader()
	if began := time.Now(); hasSettled && !began.Before(j.catchesUpAt) {
		j.judgeEarlierPiece(ctx)
		j.catchesUpAt = began.Add(restFactor * time.Since(began))
	}
}

// judgeAsLeader reports whether the node has served for long enough to know the earlier records.
func (j *Judge) judgeAsLeader() (hasSettled bool) {
	j.mu.Lock()
	defer j.mu.Unlock()
	j.judgePresent()
	return j.live != nil && units.UnixMillis(time.Now())-j.since > settling
}

// Refresh judges the last seconds for a reader, unless that has just been done. Without Run, it judges all time.
func (j *Judge) Refresh(ctx context.Context) {
	j.mu.Lock()
	defer j.mu.Unlock()
	if time.Now().Before(j.restsTill) {
		return
	}
	j.judgePresent()
	for hasMore := !j.isRunning && j.live != nil; hasMore; {
		hasMore = j.judgeEarlierPiece(ctx)
	}
}

func (j *Judge) judgePresent() {
	began := time.Now()
	now := units.UnixMillis(began)
	if !j.Serves() {
		j.live = nil
		return
	}
	hadBreak := j.live == nil || now < j.judgedAt || now-j.judgedAt > stride
	if hadBreak {
		j.since = now
	}
	mayHaveLackedRecords := j.judgedAt-j.since < settling
	if hadBreak || mayHaveLackedRecords {
		j.live = &listing.Evidence{Sources: j.Sources}
	}
	j.Store.Record(j.live.Judge(now, now))
	j.judgedAt = now
	j.restsTill = began.Add(min(restFactor*time.Since(began), maxRest.Duration()))
}

// judgeEarlierPiece judges the last piece of time that has records but no judgment, and reports whether there was one.
func (j *Judge) judgeEarlierPiece(ctx context.Context) (wasFound bool) {
	now := units.UnixMillis(time.Now())
	gaps := j.Store.Coverage().Unjudged(units.Span{From: j.RecordedSince(now), To: now - problems.Revisable})
	if len(gaps) == 0 {
		return false
	}
	gap := gaps[len(gaps)-1]
	from := max(gap.From, gap.To-piece)
	e := listing.Evidence{Sources: j.Sources}
	for at := from + stride; at < gap.To+2*stride && ctx.Err() == nil; at += stride {
		v := e.Judge(at, now)
		v.Final.From = max(v.Final.From, from)
		v.Final.To = min(v.Final.To, gap.To)
		j.Store.Record(v)
	}
	return ctx.Err() == nil
}
