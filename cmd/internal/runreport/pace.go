package runreport

import (
	"cmp"
	"context"
	"errors"
	"math/rand/v2"
	"time"

	"github.com/ticketing-io/ticketing/core/wire"
)

const (
	// quickInterval is the time between two signs of life with a lease of the author's.
	quickInterval = time.Second
	// longestQuickPause limits the pause after a failure at that pace.
	longestQuickPause = 3 * time.Second
	// firstPause and longestPause limit the other pauses after a failure, which double in between.
	firstPause   = 2 * time.Second
	longestPause = time.Minute
	// rejectedPause is the shortest pause after an error that only an admin can end, such as a rejected token, and on a crowded server.
	rejectedPause = 10 * time.Second
)

// pace says when a run sends its signs of life.
type pace struct {
	given    time.Duration // the author's lease, or 0
	signs    int           // answered so far
	failures int           // since the last answer
}

// isSlow reports whether the run reports about each wire.SignInterval, and keeps no connection in between.
func (p *pace) isSlow() bool { return p.given == 0 }

func (p *pace) lease() time.Duration { return cmp.Or(p.given, wire.SignLease) }

// next returns the time from the last sign to the next one. err is the result of the last.
func (p *pace) next(err error) time.Duration {
	if err != nil {
		p.failures++
		return p.afterFailure(err)
	}

	p.signs, p.failures = p.signs+1, 0
	switch {
	case !p.isSlow():
		return p.quickInterval()
	case p.signs == 1: // runs that have started together part here
		return between(wire.SignInterval/6, wire.SignInterval)
	}
	return between(wire.SignInterval*9/10, wire.SignInterval)
}

func (p *pace) quickInterval() time.Duration { return min(quickInterval, p.lease()/4) }

func (p *pace) afterFailure(err error) time.Duration {
	pause := backoff(p.failures, firstPause, longestPause)
	if !p.isSlow() {
		pause = backoff(p.failures, p.quickInterval(), longestQuickPause)
	}
	if isFinal(err) || errors.Is(err, errCrowded) {
		return max(pause, between(rejectedPause, 2*rejectedPause))
	}
	return pause
}

// backoff returns the pause after this many failures in a row, from 1 on. It is spread, so that machines don't retry together.
func backoff(failures int, first, longest time.Duration) time.Duration {
	const mostDoublings = 16
	limit := min(first<<min(failures-1, mostDoublings), longest)
	return between(limit/4, limit)
}

func between(low, high time.Duration) time.Duration { return low + rand.N(high-low+1) }

// sleep returns after d, or when ctx ends.
func sleep(ctx context.Context, d time.Duration) {
	select {
	case <-time.After(d):
	case <-ctx.Done():
	}
}
