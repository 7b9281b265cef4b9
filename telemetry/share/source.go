package share

import (
	"cmp"
	"context"
	"encoding/json"
	"net/url"
	"sync"
	"sync/atomic"
	"time"

	"github.com/ticketing-io/ticketing/core/replica"
	"github.com/ticketing-io/ticketing/internal/base/units"
	"github.com/ticketing-io/ticketing/internal/base/wakeup"
	"github.com/ticketing-io/ticketing/telemetry/history"
)

const (
	// pause is how often a follower asks the leader. That much history is lost if the leader fails.
	pause = 500 * time.Millisecond
	// morePause is the pause between two parts while a node catches up. A full history has about 300 parts, which
	// then take a minute, and about 5 % of a CPU core.
	morePause = 200 * time.Millisecond
	// catchUpParts ends the catching up with a node that records more than can be copied.
	catchUpParts = 3000
	// restFactor limits all later copying to 1 % of a CPU core: the pause is this many times as long as the
	// last part took, up to pauseMax.
	restFactor = 100
	pauseMax   = 2 * time.Second
	// settleTime is how long the catching up goes on after a node first had no more parts. That node may still have
	// been loading its files, or recording the end of its leadership.
	settleTime = 5 * time.Second
	// askTime is the timeout of a request.
	askTime = 5 * time.Second
	// retryTime is when a leader asks a node again that did not answer.
	retryTime = 5 * time.Second
	// overlap is how far a copy goes back when it continues from another node, because a change reaches the nodes at
	// different times, and their clocks may differ.
	overlap = time.Minute
)

// progress says what the last answer of a source was.
type progress int32

const (
	unanswered progress = iota
	behind
	caughtUp
)

// source is another node, and what was copied from it.
type source struct {
	*copier
	member   replica.Member
	cancel   context.CancelFunc // nil unless it was started
	running  sync.WaitGroup
	progress atomic.Int32

	// Only the goroutine of run uses these.
	at       Cursor
	isPlaced bool // at was compared with the node's clock, and no request has failed since
}

// start starts to copy, unless it has since the last stop.
func (s *source) start(ctx context.Context, m replica.Member) {
	if s.cancel != nil {
		return
	}
	s.member, s.isPlaced = m, false
	ctx, s.cancel = context.WithCancel(ctx)
	leads := s.leads
	s.running.Go(func() { s.run(ctx, leads) })
}

func (s *source) stop() {
	if s.cancel == nil {
		return
	}
	s.cancel()
	s.running.Wait()
	s.cancel = nil
	s.progress.Store(int32(unanswered))
}

// run catches up with the node. A leader is then done, and a follower continues slowly until the context ends.
func (s *source) run(ctx context.Context, leads bool) {
	var firstCaughtUp time.Time
	quickParts := catchUpParts
	for wait := time.Duration(0); sleep(ctx, wait); {
		began := time.Now()
		more, err := s.copyPart(ctx)
		wait = restAfter(began, more)
		switch {
		case err != nil:
			s.Logger.Debug("cannot copy the history from another node", "node", s.member.ID, "error", err)
			s.isPlaced = false
			if leads {
				wait = retryTime
			}
		case more:
			s.progress.Store(int32(behind))
			if quickParts > 0 {
				quickParts--
				wait = morePause
			}
		default:
			s.progress.Store(int32(caughtUp))
			firstCaughtUp = cmp.Or(firstCaughtUp, began)
			hasSettled := began.Sub(firstCaughtUp) >= settleTime
			if hasSettled && leads {
				s.Logger.Debug("copied the history of another node", "node", s.member.ID)
				return
			}
			if hasSettled {
				quickParts = 0
			}
			if !leads {
				s.markComplete(began)
			}
		}
	}
}

// restAfter returns the usual pause after a part. Without more parts, it ends at a shared tick. That only shortens it,
// so no more history is lost with a leader.
func restAfter(began time.Time, more bool) time.Duration {
	rest := min(restFactor*time.Since(began), pauseMax)
	switch {
	case more:
		return max(rest, morePause)
	case rest > pause:
		return rest
	}
	return wakeup.Until(pause)
}

// copyPart copies the next part.
func (s *source) copyPart(ctx context.Context) (more bool, err error) {
	if !s.isPlaced {
		if err := s.place(ctx); err != nil {
			return false, err
		}
	}
	p, err := s.ask(ctx, s.at)
	if err != nil {
		return false, err
	}
	s.History.Merge(&p.History)
	s.Charts.Merge(&p.Charts)
	if s.Totals != nil && !s.State().Leads() {
		s.Totals.Inherit(p.Totals)
	}
	tables, more := s.mergeTables(p.Tables)
	s.at = Cursor{p.History.Next, p.Charts.Next, &tables}
	return more || p.History.More, nil
}

// place moves the cursor past what other nodes have supplied, and back from the node's future, where a clock that has
// since been corrected can have left it.
func (s *source) place(ctx context.Context) error {
	own := time.Now().UnixMicro()
	p, err := s.ask(ctx, Cursor{Cursor: history.Cursor{Events: units.Micros(own), Keys: units.Micros(own)}, Points: own})
	if err != nil {
		return err
	}
	now := p.Now
	complete := s.completeUntil(now)
	placed := func(stamp int64) int64 {
		if stamp > now {
			return complete
		}
		return max(stamp, complete)
	}

	tables := ByName[int64]{}
	for name := range s.Tables.all() {
		tables[name] = placed(s.at.Tables.all()[name])
	}
	keys := placed(int64(s.at.Keys))
	keysComplete := min(placed(int64(s.at.Keys-s.at.Backlog)), keys)
	past := history.Cursor{Events: units.Micros(placed(int64(s.at.Events))), Keys: units.Micros(keys), Backlog: units.Micros(keys) - units.Micros(keysComplete)}
	s.at, s.isPlaced = Cursor{past, placed(s.at.Points), &tables}, true
	return nil
}

func (s *source) ask(ctx context.Context, after Cursor) (*Part, error) {
	text, err := json.Marshal(after)
	if err != nil {
		return nil, err
	}
	ctx, cancel := context.WithTimeout(ctx, askTime)
	defer cancel()
	p := new(Part)
	err = s.Ask(ctx, s.member, "/memory", url.Values{"after": {string(text)}}, p)
	return p, err
}
