package charts

import "time"

// early is how much too early a sample may be, because the clock can be adjusted.
const early = shortStep / 4

// aheadMax is how far in the future a point may lie. A later one comes from a wrong clock, and would hide all current
// points until its time has come.
const aheadMax = time.Minute

// Point has the statistics of one step of a span.
type Point struct {
	Step        int64 `json:"step"` // the number of the step since 1970
	Rates       Rates `json:"rates"`
	Waits       Waits `json:"waits"`
	Waiters     int   `json:"waiters"` // at the end of the step, like the next two
	Held        int   `json:"held"`
	Connections int   `json:"connections"`
	PeakWaiters int   `json:"peak_waiters"` // among the step's samples, without standbys
}

// span is a ring of the last points. The step number of a point determines its slot, and missing
// points are gaps.
type span struct {
	step   time.Duration
	points []Point
	last   int64  // number of the newest point
	before *timed // first sample of the current step; nil while this node doesn't serve
	peak   int    // the most waiters in the current step
}

func newSpan(step time.Duration, points int) span {
	return span{step: step, points: make([]Point, points)}
}

// number returns the number of the step that contains a time.
func (s *span) number(at time.Time) int64 { return at.Add(early).UnixNano() / int64(s.step) }

func (s *span) take(sample *timed) {
	s.dropAfter(s.number(sample.at.Add(aheadMax)))
	s.peak = max(s.peak, sample.Waiters-sample.Standbys)
	switch {
	case !sample.Serving:
		s.before = nil
		s.peak = 0
	case s.before == nil:
		s.before = sample
	case s.number(sample.at) != s.number(s.before.at):
		p := Point{Step: s.number(sample.at) - 1, Rates: rates(s.before, sample), Waits: waits(s.before, sample)}
		p.Waiters, p.Held, p.Connections = sample.Waiters, sample.Held, sample.Connections
		p.PeakWaiters = s.peak
		s.put(p)
		s.before = sample
		s.peak = 0
	}
}

// dropAfter removes the points after a step.
func (s *span) dropAfter(step int64) {
	if s.last <= step {
		return
	}
	s.last = 0
	for i := range s.points {
		if s.points[i].Step > step {
			s.points[i] = Point{}
		}
		s.last = max(s.last, s.points[i].Step)
	}
}

// put stores a point, unless its slot already has the same or a later one.
func (s *span) put(p Point) {
	if slot := s.slot(p.Step); slot.Step < p.Step {
		*slot = p
		s.last = max(s.last, p.Step)
	}
}

func (s *span) slot(step int64) *Point { return &s.points[step%int64(len(s.points))] }

// each calls do with all points after a step, the oldest first, and with nil for each gap.
func (s *span) each(behind int64, do func(*Point)) {
	for step := max(behind, s.last-int64(len(s.points))) + 1; step <= s.last; step++ {
		p := s.slot(step)
		if p.Step != step {
			p = nil
		}
		do(p)
	}
}

// Part is a part of the charts that another node copies.
type Part struct {
	Next  int64   `json:"next"` // pass this to the next call of Part: the end of the newest point as Unix time in µs
	Short []Point `json:"short"`
	Long  []Point `json:"long"`
}

// Part returns the points that ended after a Unix time in µs.
func (c *Charts) Part(after int64) Part {
	c.mu.Lock()
	defer c.mu.Unlock()
	return Part{(c.short.last + 1) * shortStep.Microseconds(), c.short.after(after), c.long.after(after)}
}

func (s *span) after(at int64) (list []Point) {
	s.each(at/s.step.Microseconds()-1, func(p *Point) {
		if p != nil {
			list = append(list, *p)
		}
	})
	return list
}

// Merge fills gaps with the points of another node.
func (c *Charts) Merge(p *Part) {
	c.mu.Lock()
	defer c.mu.Unlock()
	for _, point := range p.Short {
		c.short.put(point)
	}
	for _, point := range p.Long {
		c.long.put(point)
	}
}
