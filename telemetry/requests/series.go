package requests

import "github.com/ticketing-io/ticketing/internal/base/units"

// cell has the sums of one step. Its durations are in µs.
type cell struct {
	Outcomes
	wait, hold, commit struct{ sum, count int64 }
	waits              histogram
}

func (c *cell) add(s *sums) {
	c.Outcomes.add(&s.Outcomes)
	c.wait.sum += s.waited
	if t := s.times; t != nil {
		c.wait.count += t.wait.count
		c.waits.add(&t.wait)
		c.hold.sum += t.hold.sum
		c.hold.count += t.hold.count
		c.commit.sum += t.commit.sum
		c.commit.count += t.commit.count
	}
}

// series has a cell for each step of a window.
type series []cell

func newSeries(w window) series { return make(series, w.length()) }

func (w window) length() int64 { return int64((w.To - w.From + w.step - 1) / w.step) }

func (w window) index(b *bucket) int { return int((b.start - w.From) / w.step) }

// counted returns how much of each step the buckets have counted.
func (w window) counted(list []*bucket) []units.Millis {
	counted := make([]units.Millis, w.length())
	for _, b := range list {
		i := w.index(b)
		counted[i] = min(w.step, counted[i]+b.To-b.From)
	}
	return counted
}

func (s series) points(counted []units.Millis) []Point {
	mean := func(d struct{ sum, count int64 }) float64 { return millis(d.sum / max(1, d.count)) }
	points := make([]Point, len(s))
	for i, c := range s {
		points[i] = Point{
			Counted: counted[i], Requests: c.Requests, Failed: c.Failed(), Expired: c.Expired,
			Wait: mean(c.wait), Hold: mean(c.hold), Commit: mean(c.commit), FailedTries: c.FailedTries, Timeouts: c.Timeouts,
			WaitP99: millis(c.waits.quantile(0.99)),
		}
	}
	return points
}
