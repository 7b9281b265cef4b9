package contention

import (
	"math"
	"math/bits"
)

// KeyUse is the use of one key while it was measured. Times are in µs.
type KeyUse struct {
	Key, Namespace string

	Measured int64
	Busy     int64 // the part of Measured in which it had a holder
	Held     int64 // the time of all holders together
	Wait     int64 // the time of all waiters together
	Grants   int64
	Timeouts int64
	Waits    Histogram // of the acquires that had to wait
	Holds    Histogram
}

func (k *KeyUse) add(other *KeyUse) {
	k.Key, k.Namespace = other.Key, other.Namespace
	k.Measured += other.Measured
	k.Busy += other.Busy
	k.Held += other.Held
	k.Wait += other.Wait
	k.Grants += other.Grants
	k.Timeouts += other.Timeouts
	k.Waits.merge(&other.Waits)
	k.Holds.merge(&other.Holds)
}

const (
	// binBits gives a Histogram 8 bins for each power of two, so a percentile is off by at most 12.5 %.
	binBits = 3
	// maxBins is enough for nine years in µs.
	maxBins = 46 << binBits
)

// Histogram counts durations in µs.
type Histogram struct {
	Count, Max int64
	bins       []uint32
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

func (h *Histogram) observe(value int64) {
	value = max(0, value)
	h.addToBin(binOf(value), 1)
	h.Max = max(h.Max, value)
}

func (h *Histogram) addToBin(bin int, count uint32) {
	if bin >= len(h.bins) {
		h.bins = append(h.bins, make([]uint32, bin+1-len(h.bins))...)
	}
	h.bins[bin] += count
	h.Count += int64(count)
}

func (h *Histogram) merge(other *Histogram) {
	for bin, count := range other.bins {
		if count > 0 {
			h.addToBin(bin, count)
		}
	}
	h.Max = max(h.Max, other.Max)
}

// Quantile estimates the duration that this part of all doesn't exceed. It is 0 for an empty Histogram.
func (h *Histogram) Quantile(part float64) int64 {
	rank := int64(math.Ceil(part * float64(h.Count)))
	for bin, count := range h.bins {
		if count > 0 && rank <= int64(count) {
			start, end := binStart(bin), min(binStart(bin+1), h.Max)
			return start + (end-start)*rank/(int64(count)+1)
		}
		rank -= int64(count)
	}
	return h.Max
}
