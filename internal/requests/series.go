package requests

// figure is something that can change.
type figure int

const (
	expiredFigure figure = iota
	failedFigure
	commitFigure
	holdFigure
	waitFigure
	cancelledFigure
	rateFigure

	// These are parts of failedFigure, and have no rule of their own.
	triesFigure
	timeoutsFigure
	longTimeoutsFigure
	figureCount
)

// ratio is a mean duration in µs, or a rate per ms.
type ratio struct{ sum, per float64 }

func (r ratio) plus(other ratio) ratio { return ratio{r.sum + other.sum, r.per + other.per} }

func (r ratio) value() float64 {
	if r.per == 0 {
		return 0
	}
	return r.sum / r.per
}

// isEmpty reports whether a step is unknown, or has no durations.
func (r ratio) isEmpty() bool { return r.per <= negligible }

func sumOf(values []ratio) (sum ratio) {
	for _, v := range values {
		sum = sum.plus(v)
	}
	return sum
}

// cell has the figures of one step. Its rates lack their time.
type cell [figureCount]struct{ sum, count int64 }

func (c *cell) add(s *sums) {
	c[expiredFigure].sum += s.Expired
	c[failedFigure].sum += s.Failed()
	c[triesFigure].sum += s.FailedTries
	c[timeoutsFigure].sum += s.Timeouts
	c[cancelledFigure].sum += s.Cancelled
	c[rateFigure].sum += s.Requests
	c[waitFigure].sum += s.waited
	if t := s.times; t != nil {
		c[longTimeoutsFigure].sum += longTimeouts(s)
		c[waitFigure].count += t.wait.count
		c[holdFigure].sum += t.hold.sum
		c[holdFigure].count += t.hold.count
		c[commitFigure].sum += t.commit.sum
		c[commitFigure].count += t.commit.count
	}
}

// longWait separates a wait of a second from the short ones that request handlers use instead of a try. It is in µs, and leaves room
// for the time that a client needs to connect.
const longWait = 900_000

// longTimeouts returns how many of a row's timeouts can have followed a long wait.
func longTimeouts(s *sums) int64 {
	if s.Timeouts == 0 {
		return 0
	}
	var long int64
	for i, n := range s.times.wait.bins {
		if s.times.wait.first+i >= binOf(longWait) {
			long += n
		}
	}
	return min(long, s.Timeouts)
}

// amountOf returns a row's part of the sum of a figure.
func amountOf(s *sums, f figure) int64 {
	var c cell
	c.add(s)
	return c[f].sum
}

// series has a cell for each step of a window.
type series []cell

func newSeries(w window) series { return make(series, w.length()) }

func (w window) length() int64 { return (w.To - w.From + w.step - 1) / w.step }

func (w window) index(b *bucket) int { return int((b.start - w.From) / w.step) }

// counted returns how much of each step the buckets have counted.
func (w window) counted(list []*bucket) []int64 {
	counted := make([]int64, w.length())
	for _, b := range list {
		i := w.index(b)
		counted[i] = min(w.step, counted[i]+b.To-b.From)
	}
	return counted
}

func (s series) points(counted []int64) []Point {
	points := make([]Point, len(s))
	for i, c := range s {
		mean := func(f figure) float64 { return millis(c[f].sum / max(1, c[f].count)) }
		points[i] = Point{
			Counted: counted[i], Requests: c[rateFigure].sum, Failed: c[failedFigure].sum, Expired: c[expiredFigure].sum,
			Wait: mean(waitFigure), Hold: mean(holdFigure), Commit: mean(commitFigure),
			FailedTries: c[triesFigure].sum, Timeouts: c[timeoutsFigure].sum,
		}
	}
	return points
}

// negligible is the weight of a step that is known, but must not move a mean.
const negligible = 1e-9

// ratios returns one figure in each step. It is zero where the figure is unknown.
func (s series) ratios(f figure, counted []int64, step int64) []ratio {
	enough := step * 3 / 4 // requests come in batches, so a shorter part of a step says little about its rate
	list := make([]ratio, len(s))
	for i := range s {
		sum, count := float64(s[i][f].sum), float64(s[i][f].count)
		isTooShort := f == rateFigure && counted[i] < enough
		switch {
		case count > 0:
			list[i] = ratio{sum, count}
		case counted[i] == 0, isTooShort:
		case f == waitFigure: // nobody waited, so the waits for a new pattern are a change too
			list[i] = ratio{0, negligible}
		case !rules[f].isDuration():
			list[i] = ratio{sum, float64(max(counted[i], enough))}
		}
	}
	return list
}
