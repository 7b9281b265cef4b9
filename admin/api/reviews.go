package api

import (
	"slices"
	"sync"
	"time"

	"github.com/ticketing-io/ticketing/internal/base/scope"
	"github.com/ticketing-io/ticketing/internal/recent"
	"github.com/ticketing-io/ticketing/internal/requests"
)

const (
	// A review is reused for reviewRest times as long as it took, so that open consoles can't slow a leader down.
	reviewRest = 100
	// maxReviewAge limits that for a review that must show new problems soon, and maxLongReviewAge for all others.
	maxReviewAge     = 20 * time.Second
	maxLongReviewAge = 2 * time.Minute
	// maxReviews is how many reviews are kept for reuse.
	maxReviews = 16
)

// reviewQuery selects the keys and the time range of a review.
type reviewQuery struct {
	within scope.Scope
	length time.Duration
	end    time.Time // zero for a range that ends now
}

// review is what the records say about a time range. It never changes, so callers can share it.
type review struct {
	recent.Report
	requests *requests.Report
	onlyJobs bool
}

// reviewCache shares reviews between callers, and computes one at a time.
type reviewCache struct {
	mu   sync.Mutex
	kept []keptReview // the oldest first
}

type keptReview struct {
	*review
	query reviewQuery
	until time.Time
}

func (c *reviewCache) get(q reviewQuery, compute func(reviewQuery) *review) *review {
	c.mu.Lock()
	defer c.mu.Unlock()
	began := time.Now()
	c.kept = slices.DeleteFunc(c.kept, func(k keptReview) bool { return !began.Before(k.until) })
	at := slices.IndexFunc(c.kept, func(k keptReview) bool { return k.query == q })
	if at >= 0 {
		return c.kept[at].review
	}

	found := compute(q)
	if len(c.kept) == maxReviews {
		c.kept = slices.Delete(c.kept, 0, 1)
	}
	rest := min(reviewRest*time.Since(began), q.maxAge(began))
	c.kept = append(c.kept, keptReview{found, q, time.Now().Add(rest)})
	return found
}

func (q reviewQuery) maxAge(now time.Time) time.Duration {
	isOver := !q.end.IsZero() && q.end.Before(now)
	if isOver || q.length > latestRange {
		return maxLongReviewAge
	}
	return maxReviewAge
}
