package charts

import "time"

// Form is the JSON form of a span, the oldest point first.
type Form struct {
	Step   int64  `json:"step_ms"`
	Age    int64  `json:"age_ms"` // age of the newest point
	Points int    `json:"points"` // the maximum number of points
	Series Series `json:"series"`
}

// Series are the points by metric. Unknown values are null.
type Series struct {
	Granted     []*float64 `json:"granted"`
	Released    []*float64 `json:"released"`
	Expired     []*float64 `json:"expired"`
	Timeout     []*float64 `json:"timeout"`
	Busy        []*float64 `json:"busy"`
	Waiters     []*float64 `json:"waiters"`
	Held        []*float64 `json:"held"`
	Connections []*float64 `json:"connections"`
	P50         []*float64 `json:"wait_p50_ms"`
	P99         []*float64 `json:"wait_p99_ms"`
	PeakWaiters []*float64 `json:"peak_waiters"`
}

// Span returns the span "15m" or "24h", and false for any other name.
func (c *Charts) Span(name string) (Form, bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	switch name {
	case "15m":
		return c.short.form(time.Now()), true
	case "24h":
		return c.long.form(time.Now()), true
	}
	return Form{}, false
}

func (s *span) form(now time.Time) Form {
	f := Form{Step: s.step.Milliseconds(), Points: len(s.points)}
	for _, list := range f.Series.all() {
		*list = []*float64{}
	}
	// Omit a gap before the first point, but show one after the last point.
	s.each(0, func(p *Point) {
		if p != nil || len(f.Series.Held) > 0 {
			f.Series.add(p)
		}
	})
	over, last := s.number(now)-1, s.last
	if len(f.Series.Held) == 0 {
		return f
	}
	for ; last < over-1 && last < s.last+int64(len(s.points)); last++ { // the newest point may not have arrived yet
		f.Series.add(nil)
	}
	for _, list := range f.Series.all() {
		*list = (*list)[max(0, len(*list)-len(s.points)):]
	}
	f.Age = max(0, now.UnixMilli()-(last+1)*f.Step)
	return f
}

func (s *Series) all() []*[]*float64 {
	return []*[]*float64{
		&s.Granted, &s.Released, &s.Expired, &s.Timeout, &s.Busy, &s.Waiters, &s.Held, &s.Connections, &s.P50, &s.P99,
		&s.PeakWaiters,
	}
}

func (s *Series) add(p *Point) {
	values := make([]*float64, len(s.all()))
	if p != nil {
		point := *p // a copy, because the caller reads it without the lock
		waiters, held, connections := float64(p.Waiters), float64(p.Held), float64(p.Connections)
		peak := float64(p.PeakWaiters)
		r := &point.Rates
		values = []*float64{
			&r.Granted, &r.Released, &r.Expired, &r.Timeout, &r.Busy, &waiters, &held, &connections, point.Waits.P50, point.Waits.P99,
			&peak,
		}
	}
	for i, list := range s.all() {
		*list = append(*list, values[i])
	}
}
