package charts

import "math"

func rates(from, to *timed) Rates {
	seconds := to.at.Sub(from.at).Seconds()
	if seconds <= 0 {
		return Rates{}
	}
	rate := func(from, to uint64) float64 {
		if to < from {
			return 0
		}
		return math.Round(float64(to-from)/seconds*100) / 100
	}
	return Rates{
		Granted: rate(from.Granted, to.Granted), Released: rate(from.Released, to.Released), Renewed: rate(from.Renewed, to.Renewed),
		Expired: rate(from.Expired, to.Expired), Timeout: rate(from.Timeout, to.Timeout),
		Busy: rate(from.Busy, to.Busy), Unknown: rate(from.Unknown, to.Unknown),
	}
}

func waits(from, to *timed) Waits {
	return Waits{P50: quantile(0.5, from, to), P99: quantile(0.99, from, to)}
}

// quantile returns an upper limit for a quantile of the waits between two samples, in ms: the bound of its
// bucket. Show it as "up to". It returns nil if there were no waits.
func quantile(part float64, from, to *timed) *float64 {
	n := len(to.Waits)
	if n == 0 || len(from.Waits) != n || len(to.Bounds) != n-1 {
		return nil
	}
	count := func(i int) float64 { return float64(to.Waits[i] - from.Waits[i]) }
	all := count(n - 1)
	if all <= 0 {
		return nil
	}
	rank := part * all
	ms := 0.0
	for i, bound := range to.Bounds { // above the last bound, the value is unknown
		ms = 1000 * bound
		if count(i) >= rank {
			break
		}
	}
	return &ms
}
