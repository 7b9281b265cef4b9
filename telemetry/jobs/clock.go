package jobs

import (
	"math"
	"sort"
	"time"
)

// Never is the Unix time of something that doesn't happen.
const Never = time.Duration(math.MaxInt64)

// lookAhead is how far Clock.turned searches.
const lookAhead = time.Hour

// Clock answers questions about one instant, and notes when the first of its answers will change.
//
// Invariant: code that learns the time only from a Clock has the same result at each instant before Until. So a rule
// needs no second rule that says when it applies. That is why no method returns the time without ending its validity.
type Clock struct {
	instant time.Duration // Unix time
	until   time.Duration
}

// At returns a clock that stands at an instant.
func At(now time.Time) *Clock { return &Clock{instant: unix(now), until: Never} }

// Until returns the first Unix time at which an earlier answer may be wrong, or Never.
func (c *Clock) Until() time.Duration { return c.until }

// Reached reports whether a Unix time is now, or in the past.
func (c *Clock) Reached(t time.Duration) bool {
	if c.instant >= t {
		return true
	}
	c.until = min(c.until, t)
	return false
}

// Passed reports whether a Unix time is in the past.
func (c *Clock) Passed(t time.Duration) bool { return c.Reached(t + 1) }

// Read returns the Unix time. That answer is wrong at the next instant.
func (c *Clock) Read() time.Duration {
	c.until = min(c.until, c.instant+1)
	return c.instant
}

// notAfter returns a stored Unix time, or the present if a clock that was ahead has stored it.
func (c *Clock) notAfter(t time.Duration) time.Duration {
	if c.Reached(t) {
		return t
	}
	return c.Read()
}

// turned answers a question about the time that is too complex for Reached. Once true, the answer must stay true.
func (c *Clock) turned(isTrue func(now time.Time) bool) bool {
	after := func(ms int) bool {
		return isTrue(time.Unix(0, int64(c.instant)).Add(time.Duration(ms) * time.Millisecond))
	}
	if after(0) {
		return true
	}
	stillFalse := int(lookAhead.Milliseconds())
	if after(stillFalse) {
		stillFalse = sort.Search(stillFalse, after) - 1
	}
	c.until = min(c.until, c.instant+time.Duration(stillFalse)*time.Millisecond+1)
	return false
}

// shown drops the part of a record's time that Time drops. States change at the times that people are shown.
func shown(t time.Duration) time.Duration { return t.Truncate(time.Millisecond) }
