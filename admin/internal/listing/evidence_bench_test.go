package listing

import (
	"fmt"
	"math/rand/v2"
	"runtime"
	"slices"
	"testing"
	"time"

	"github.com/ticketing-io/ticketing/admin/finding"
	"github.com/ticketing-io/ticketing/core/grouping"
	"github.com/ticketing-io/ticketing/core/lock"
	"github.com/ticketing-io/ticketing/internal/base/scope"
	"github.com/ticketing-io/ticketing/internal/base/units"
	"github.com/ticketing-io/ticketing/telemetry/events"
	"github.com/ticketing-io/ticketing/telemetry/history"
	"github.com/ticketing-io/ticketing/telemetry/problems"
	"github.com/ticketing-io/ticketing/telemetry/requests"
	"github.com/ticketing-io/ticketing/telemetry/stuck"
)

func sourcesOf(h *history.Store) *Sources {
	return &Sources{
		Store:   problems.NewStore(problems.MaxEpisodes),
		History: h, Wildcards: requests.New().Wildcards, Holdings: func(string) []history.Holding { return nil },
		Stuck:     stuck.New(nil).Report,
		HasOutput: func(string, uint64) bool { return false },
		Past: func(from, to units.Millis) *Past {
			p := &Past{From: from, To: to, Now: to}
			p.Events = h.Unusual(p.HistoryQuery()).Events
			return p
		},
	}
}

// addTraffic records one period of 100 pods of ten programs, on 20 patterns. One request in 200 times out, and one
// hold in 50 ends in an error.
func addTraffic(h *history.Store, from time.Time, perSecond int, random *rand.Rand) {
	batch := make([]events.Event, perSecond)
	for second := range problems.Period / 1000 {
		for i := range batch {
			pattern := random.IntN(20)
			program := string(rune('a' + pattern/2))
			batch[i] = events.Event{
				At: from.Add(time.Duration(second)*time.Second +
					time.Duration(i)*time.Second/time.Duration(perSecond)),
				Kind: events.Released, Key: fmt.Sprintf("order%c:%d", 'a'+pattern, random.IntN(1000)),
				Token:  random.Uint64() >> 40,
				Holder: lock.Holder{Name: fmt.Sprintf("web-%d shop%s[7]", random.IntN(10), program)},
				Held:   time.Duration(20+random.IntN(100)) * time.Millisecond, PlainLease: 15_000,
			}
			switch e := &batch[i]; {
			case random.IntN(200) == 0:
				e.Kind, e.Waited, e.Held, e.Token, e.Unusual = events.Timeout, 2*time.Second, 0, 0, true
			case random.IntN(50) == 0:
				e.Details = &events.Details{Errored: true}
			}
		}
		h.Add(batch, 0)
	}
}

// BenchmarkJudge measures one judgment with a full window and a history of the default size. It reports the share of a
// core that one judgment per period takes.
func BenchmarkJudge(b *testing.B) {
	for _, perSecond := range []int{200, 100_000} {
		b.Run(fmt.Sprint(perSecond, "-locks-a-second"), func(b *testing.B) {
			h, random := history.New(64<<20), rand.New(rand.NewPCG(1, 2))
			e, at := Evidence{Sources: sourcesOf(h)}, time.Now().Add(-24*time.Hour)
			next := func(rate int) (took time.Duration) {
				addTraffic(h, at, rate, random)
				at = at.Add(problems.Period.Duration())
				began := time.Now()
				e.Store.Record(e.Judge(units.UnixMillis(at), 0))
				return time.Since(began)
			}
			for range int64(problems.Lookback / problems.Period) {
				next(200)
			}
			var judging time.Duration
			for b.Loop() {
				judging += next(perSecond)
			}
			each := judging.Seconds() / float64(b.N)
			b.ReportMetric(1000*each, "ms/judgment")
			b.ReportMetric(100*each/problems.Period.Duration().Seconds(), "%core")
			with := liveHeap()
			e.window = problems.Window{}
			b.ReportMetric((with-liveHeap())/(1<<20), "window-MiB")
			runtime.KeepAlive(&e)
		})
	}
}

func liveHeap() float64 {
	var m runtime.MemStats
	runtime.GC()
	runtime.ReadMemStats(&m)
	return float64(m.HeapAlloc)
}

// fullStore returns sources with as many episodes as are kept, and a function that changes one of them.
func fullStore(now units.Millis) (j *Sources, change func()) {
	j = sourcesOf(history.New(1 << 20))
	i := 0
	change = func() {
		i++
		to := now - units.Millis(i%problems.MaxEpisodes)*problems.Kept/problems.MaxEpisodes
		pattern := grouping.Pattern(fmt.Sprintf("order%c%c:1", 'a'+i%26, 'a'+i/26%10), "")
		e := &problems.Episode{
			Symptom: []problems.Symptom{problems.Timeout, problems.Wait, problems.Lost}[i%3],
			Pattern: pattern, Keys: []string{pattern},
			Span: units.Span{From: to - 600_000, To: to}, Longest: units.Millis(i),
			Cause: problems.Cause{Kind: problems.Blocker, Culprit: problems.Culprit{Program: "batch"}},
		}
		for at := e.From; at < e.To; at += 60_000 {
			e.Counts = append(e.Counts, problems.Count{Span: units.Span{From: at, To: at + 59_999}, N: 5})
		}
		judged := []units.Span{{From: now - problems.Kept, To: now}}
		j.Store.Record(&problems.Verdict{Episodes: []*problems.Episode{e}, Coverage: problems.Coverage{Judged: judged}})
	}
	for range problems.MaxEpisodes {
		change()
	}
	return j, change
}

// BenchmarkListing measures the list for 30 days, from a full store that has just changed.
func BenchmarkListing(b *testing.B) {
	now := units.UnixMillis(time.Now())
	j, change := fullStore(now)
	for b.Loop() {
		change()
		month := units.Span{From: now - problems.Kept, To: now}
		rows := j.Listing(month, scope.Scope{}, now).Problems(nil)
		b.ReportMetric(float64(len(rows)), "rows")
	}
}

// BenchmarkPoll compares the polls of the list and of a page, with a full store and 20 current warnings.
func BenchmarkPoll(b *testing.B) {
	now := units.UnixMillis(time.Now())
	j, _ := fullStore(now)
	attention := slices.Repeat(finding.List{{Kind: finding.Undone}}, 20)
	for _, length := range []time.Duration{time.Hour, 30 * 24 * time.Hour} {
		during := units.Span{From: now - units.MillisOf(length), To: now}
		rows := j.Listing(during, scope.Scope{}, now).Problems(attention)
		b.Run(fmt.Sprint("list-", length), func(b *testing.B) {
			for b.Loop() {
				j.Listing(during, scope.Scope{}, now).Problems(attention)
			}
		})
		b.Run(fmt.Sprint("page-", length), func(b *testing.B) {
			for b.Loop() {
				if j.Page(rows[len(rows)-1].ID, during, attention, now) == nil {
					b.Fatal("the row has no page")
				}
			}
		})
	}
}
