package api

import (
	"cmp"
	"context"
	"slices"
	"sync"
	"time"

	"github.com/ticketing-io/ticketing/internal/base/scope"
	"github.com/ticketing-io/ticketing/telemetry/jobs"
	"github.com/ticketing-io/ticketing/telemetry/requests"
)

const (
	// A review is reused for reviewRest times as long as it took, so that open consoles can't slow a leader down.
	reviewRest = 100
	// maxReviewAge limits that for a review that ends now and covers at most latestRange, and maxLongReviewAge for all others.
	maxReviewAge     = 20 * time.Second
	maxLongReviewAge = 2 * time.Minute
	latestRange      = time.Hour
	// maxReviews is how many reviews are kept for reuse.
	maxReviews = 16
)

// reviewQuery selects the keys and the time range of a review.
type reviewQuery struct {
	within     scope.Scope
	length     time.Duration
	start, end time.Time // zero for a range that ends now
}

// review has the request counts of a time range. It never changes, so callers can share it.
type review struct {
	requests *requests.Report
	onlyJobs bool // there are jobs, and nothing else seems to acquire locks
}

func (a *statusRoutes) review(q reviewQuery) *review {
	from, to := q.start, q.end
	if to.IsZero() {
		to = time.Now()
		from = to.Add(-q.length)
	}
	report := a.history.requestsWithJobs(requests.Query{From: from, To: to, Within: q.within, Trim: true})
	usesOtherKey := func(row requests.Row) bool {
		key := cmp.Or(row.Current.Hold.Key, row.Current.Wait.Key, row.Previous.Hold.Key)
		return key != "" && !a.reader.isJob(key)
	}
	isInScope := func(j *jobs.Status) bool { return q.within.Contains(j.Key) }
	hasJobs := slices.ContainsFunc(a.Board.Look(), isInScope)
	return &review{report, hasJobs && !slices.ContainsFunc(report.Rows, usesOtherKey)}
}

// reviewCache shares reviews between callers, and computes one at a time.
type reviewCache struct {
	computing sync.Mutex // callers whose review is kept never wait for it
	mu        sync.Mutex
	kept      []keptReview // the oldest first
}

type keptReview struct {
	*review
	query reviewQuery
	until time.Time
}

// lookUp returns nil if no fresh review is kept.
func (c *reviewCache) lookUp(q reviewQuery) *review {
	c.mu.Lock()
	defer c.mu.Unlock()
	now := time.Now()
	c.kept = slices.DeleteFunc(c.kept, func(k keptReview) bool { return !now.Before(k.until) })
	at := slices.IndexFunc(c.kept, func(k keptReview) bool { return k.query == q })
	if at < 0 {
		return nil
	}
	return c.kept[at].review
}

// get fails only if ctx has ended when it is the caller's turn to compute.
func (c *reviewCache) get(ctx context.Context, q reviewQuery, compute func(reviewQuery) *review) (*review, error) {
	if kept := c.lookUp(q); kept != nil {
		return kept, nil
	}
	c.computing.Lock()
	defer c.computing.Unlock()
	if kept := c.lookUp(q); kept != nil {
		return kept, nil
	}
	if ctx.Err() != nil {
		return nil, ctx.Err()
	}

	began := time.Now()
	found := compute(q)
	c.mu.Lock()
	defer c.mu.Unlock()
	if len(c.kept) == maxReviews {
		c.kept = slices.Delete(c.kept, 0, 1)
	}
	rest := min(reviewRest*time.Since(began), q.maxAge(began))
	c.kept = append(c.kept, keptReview{found, q, time.Now().Add(rest)})
	return found, nil
}

func (q reviewQuery) maxAge(now time.Time) time.Duration {
	isOver := !q.end.IsZero() && q.end.Before(now)
	if isOver || q.length > latestRange {
		return maxLongReviewAge
	}
	return maxReviewAge
}
