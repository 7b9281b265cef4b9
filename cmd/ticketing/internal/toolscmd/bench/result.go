package bench

import "time"

// Result is the result of a benchmark.
type Result struct {
	Workers        int              `json:"workers"`
	Keys           int              `json:"keys"`
	Connections    int              `json:"connections"`
	Pipeline       int              `json:"pipeline"`
	Seconds        float64          `json:"seconds"`
	Pairs          int64            `json:"pairs"`
	PairsPerSecond int64            `json:"pairs_per_second"`
	Acquire        Latency          `json:"acquire_us"`
	Errors         map[string]int64 `json:"errors"`
	DoubleGrants   int64            `json:"double_grants"`
	FallingTokens  int64            `json:"non_increasing_tokens"`
}

// Latency has the quantiles of a latency in microseconds.
type Latency struct {
	P50  float64 `json:"p50"`
	P99  float64 `json:"p99"`
	P999 float64 `json:"p999"`
	Max  float64 `json:"max"`
}

// result adds up the results of all loops. Call it after run.
func (b *benchmark) result() Result {
	r := Result{
		Workers:     b.plan.Workers,
		Keys:        len(b.keys),
		Connections: b.plan.Connections,
		Pipeline:    b.plan.Pipeline,
		Seconds:     b.took.Round(time.Millisecond).Seconds(),
		Pairs:       b.pairs(),
		Errors:      map[string]int64{},
	}
	r.PairsPerSecond = int64(float64(r.Pairs) / b.took.Seconds())
	for i := range b.loops {
		l := &b.loops[i]
		for kind, n := range l.errors {
			r.Errors[kind] += n
		}
		r.DoubleGrants += l.double
		r.FallingTokens += l.falling
	}
	var all histogram
	for i := range b.latency {
		all.merge(&b.latency[i])
	}
	r.Acquire = Latency{micros(all.quantile(.5)), micros(all.quantile(.99)), micros(all.quantile(.999)), micros(all.longest())}
	return r
}

func micros(d time.Duration) float64 { return float64(d) / float64(time.Microsecond) }
