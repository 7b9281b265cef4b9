package requests

import (
	"math"
	"math/bits"
	"slices"

	"github.com/ticketing-io/ticketing/internal/base/packed"
)

// Outcomes count how calls and their locks have ended. Requests is the sum of all others except Expired.
type Outcomes struct {
	Requests    int64 `json:"requests"`
	Granted     int64 `json:"granted"`
	FailedTries int64 `json:"failed_tries"`
	Timeouts    int64 `json:"timeouts"`
	Rejected    int64 `json:"rejected"`
	Cancelled   int64 `json:"cancelled"` // by the client or an admin, or by the end of its connection
	Skipped     int64 `json:"skipped"`   // standbys and jobs, which expect not to get the lock
	Expired     int64 `json:"expired"`   // whether or not the holder came back
}

// Failed returns how many requests wanted a lock and were denied it.
func (o *Outcomes) Failed() int64 { return o.FailedTries + o.Timeouts + o.Rejected }

func (o *Outcomes) add(other *Outcomes) {
	o.Requests += other.Requests
	o.Granted += other.Granted
	o.FailedTries += other.FailedTries
	o.Timeouts += other.Timeouts
	o.Rejected += other.Rejected
	o.Cancelled += other.Cancelled
	o.Skipped += other.Skipped
	o.Expired += other.Expired
}

// counts are the outcomes of some calls, and how long they have waited together, in µs.
type counts struct {
	Outcomes
	waited int64
}

func (c *counts) add(other *counts) {
	c.Outcomes.add(&other.Outcomes)
	c.waited += other.waited
}

// What counts as much as one request, when a full table decides which rows keep their names.
const (
	failureWeight = 20
	expiryWeight  = 1000
	timePerWeight = 100_000 // µs
)

func (c *counts) weight() int64 {
	return c.Requests + failureWeight*c.Failed() + expiryWeight*c.Expired + c.waited/timePerWeight
}

// sums are the values of a table's row.
type sums struct {
	counts
	times *timings // only in a tableSet's clients
}

// timings are the durations of a row.
type timings struct{ wait, hold, commit histogram }

func (t *timings) all() [3]*histogram { return [...]*histogram{&t.wait, &t.hold, &t.commit} }

func (s *sums) add(other *sums) {
	s.counts.add(&other.counts)
	if other.times == nil {
		return
	}
	if s.times == nil {
		s.times = new(timings)
	}
	for i, h := range other.times.all() {
		s.times.all()[i].add(h)
	}
}

func (s *sums) weight() int64 {
	if s.times == nil {
		return s.counts.weight()
	}
	return s.counts.weight() + s.times.hold.sum/timePerWeight
}

func (s *sums) pack(w *packed.Writer) {
	w.Number(s.Requests, s.Granted, s.FailedTries, s.Timeouts, s.Rejected, s.Cancelled, s.Skipped, s.Expired, s.waited)
	if s.times != nil {
		for _, h := range s.times.all() {
			h.pack(w)
		}
	}
}

// unpack replaces the sums. It reads timings if s has some.
func (s *sums) unpack(r *packed.Reader) {
	s.Outcomes = Outcomes{r.Number(), r.Number(), r.Number(), r.Number(), r.Number(), r.Number(), r.Number(), r.Number()}
	s.waited = r.Number()
	if s.times != nil {
		for _, h := range s.times.all() {
			h.unpack(r)
		}
	}
}

const (
	// binBits gives a histogram 8 bins for each power of two, so a percentile is off by at most 12.5 %.
	binBits = 3
	// maxBins is enough for nine years in µs.
	maxBins = 46 << binBits
)

// histogram counts durations in µs. It has only the bins between its least and its largest value, and none for zeros.
type histogram struct {
	count, sum, max int64
	maxKey          string // the key with the longest duration; without one, it can be any key of the row
	first           int    // the number of bins[0]
	bins            []int64
}

func binOf(value int64) int {
	shift := max(0, bits.Len64(uint64(value))-binBits-1)
	return min(shift<<binBits+int(value>>shift), maxBins-1)
}

// binStart returns the smallest value of a bin.
func binStart(bin int) int64 {
	shift := max(0, bin>>binBits-1)
	return int64(bin-shift<<binBits) << shift
}

func (h *histogram) observe(value int64, key string) {
	h.count++
	if value <= 0 {
		return
	}
	h.sum += value
	if value > h.max {
		h.max, h.maxKey = value, key
	}
	h.addToBin(binOf(value), 1)
}

func (h *histogram) addToBin(bin int, n int64) {
	if uint(bin-h.first) >= uint(len(h.bins)) {
		h.extend(bin)
	}
	h.bins[bin-h.first] += n
}

// noBins is what extend copies from.
var noBins [maxBins]int64

func (h *histogram) extend(bin int) {
	if len(h.bins) == 0 {
		h.first = bin
	}
	if bin < h.first {
		h.bins, h.first = slices.Insert(h.bins, 0, noBins[bin:h.first]...), bin
		return
	}
	h.bins = append(h.bins, noBins[h.first+len(h.bins):bin+1]...)
}

func (h *histogram) add(other *histogram) {
	h.count += other.count
	h.sum += other.sum
	if other.max > h.max || h.max == 0 && h.maxKey == "" {
		h.max, h.maxKey = other.max, other.maxKey
	}
	for i, n := range other.bins {
		if n > 0 {
			h.addToBin(other.first+i, n)
		}
	}
}

// coarsen moves the counts of each run of width bins into its middle, and forgets the key.
func (h *histogram) coarsen(width int) {
	first, bins := h.first, h.bins
	h.bins, h.maxKey = nil, ""
	for i, n := range bins {
		if n > 0 {
			middle := (first+i)/width*width + width/2
			h.addToBin(min(middle, binOf(h.max)), n)
		}
	}
}

// reset keeps the memory.
func (h *histogram) reset() { *h = histogram{bins: h.bins[:0]} }

// quantile estimates the duration that this part of all doesn't exceed.
func (h *histogram) quantile(part float64) int64 {
	longer := h.count - int64(math.Ceil(part*float64(h.count)))
	if longer == 0 {
		return h.max
	}
	for i, n := range slices.Backward(h.bins) {
		if 0 <= longer && longer < n {
			start, end := binStart(h.first+i), min(binStart(h.first+i+1), h.max)
			return end - int64(float64(end-start)*float64(longer+1)/float64(n+1))
		}
		longer -= n
	}
	return 0
}

// pack ends the used bins with a count of 0.
func (h *histogram) pack(w *packed.Writer) {
	w.Number(h.count, h.sum, h.max)
	w.Names(h.maxKey)
	for i, n := range h.bins {
		if n > 0 {
			w.Number(n, int64(h.first+i))
		}
	}
	w.Number(0)
}

func (h *histogram) unpack(r *packed.Reader) {
	*h = histogram{count: r.Number(), sum: r.Number(), max: r.Number(), maxKey: r.Name(), bins: h.bins[:0]}
	for n := r.Number(); n > 0; n = r.Number() {
		h.addToBin(int(r.NumberBelow(maxBins)), n)
	}
}
