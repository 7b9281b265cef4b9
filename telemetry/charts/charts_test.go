package charts

import (
	"fmt"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"go.uber.org/goleak"
)

func TestMain(m *testing.M) { goleak.VerifyTestMain(m) }

// busy returns the source of a server that grants 10 locks per second. Each of them waited between
// 0.1 and 1 s.
func busy() func() Sample {
	start := time.Now()
	return func() Sample {
		n := uint64(time.Since(start) / (100 * time.Millisecond))
		return Sample{Serving: true, Granted: n, Released: n / 2, Waits: []uint64{0, n, n}, Bounds: []float64{0.1, 1}, Waiters: 3, Held: 5, Connections: 7}
	}
}

func TestSpansHaveTheirResolution(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		h := New(busy())
		time.Sleep(time.Minute + time.Millisecond)
		synctest.Wait()
		f, ok := h.Span("15m")
		if !ok || f.Step != 2000 || f.Points != 450 || len(f.Series.Granted) != 30 || f.Age > 100 {
			t.Fatalf("%v %+v", ok, f)
		}
		s := f.Series
		for i := range s.Granted {
			if *s.Granted[i] != 10 || *s.Released[i] != 5 || *s.Expired[i] != 0 || *s.Waiters[i] != 3 || *s.Held[i] != 5 || *s.Connections[i] != 7 {
				t.Errorf("point %d: got %v granted, %v released", i, *s.Granted[i], *s.Released[i])
			}
			if p := *s.P50[i]; p != 1000 {
				t.Errorf("median wait: got %v ms", p)
			}
		}
		if f, _ := h.Span("24h"); len(f.Series.Granted) != 0 || f.Step != 120000 || f.Points != 720 {
			t.Errorf("24h after a minute: got %+v", f)
		}
		time.Sleep(2 * time.Hour)
		synctest.Wait()
		if f, _ := h.Span("15m"); len(f.Series.Granted) != 450 {
			t.Errorf("15m: got %d points", len(f.Series.Granted))
		}
		if f, _ := h.Span("24h"); len(f.Series.Granted) != 60 || *f.Series.Granted[59] != 10 {
			t.Errorf("24h: got %d points after two hours", len(f.Series.Granted))
		}
		if _, ok := h.Span("1h"); ok {
			t.Error("the span 1h exists")
		}
		h.Close()
	})
}

func TestCurrentRatesAndWaits(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		start := time.Now()
		h := New(func() Sample {
			n := uint64(time.Since(start) / time.Second) // one per second
			if n > 60 {
				n += 20 * (n - 60) // 21 per second after a minute
			}
			return Sample{Serving: true, Granted: n, Waits: []uint64{0, 0}, Bounds: []float64{1}}
		})
		rates, waits := h.Now()
		if rates.Granted != 0 || waits.P50 != nil {
			t.Errorf("at the start: got %+v, %+v", rates, waits)
		}
		time.Sleep(59 * time.Second)
		synctest.Wait()
		if rates, _ := h.Now(); rates.Granted != 1 {
			t.Errorf("got %v grants per second, want 1", rates.Granted)
		}
		time.Sleep(13 * time.Second)
		synctest.Wait()
		if rates, waits := h.Now(); rates.Granted < 20 || waits.P99 != nil {
			t.Errorf("got %v grants per second, and waits of %v without any waits", rates.Granted, waits.P99)
		}
		if len(h.samples) > 32 {
			t.Errorf("got %d samples for one minute", len(h.samples))
		}
		h.Close()
	})
}

func held(f Form) (list []int) {
	for _, v := range f.Series.Held {
		if v == nil {
			list = append(list, -1)
		} else {
			list = append(list, int(*v))
		}
	}
	return list
}

// Unknown values are gaps, not zero: before the first point, while the machine slept, and while
// this node did not serve.
func TestGaps(t *testing.T) {
	s := newSpan(shortStep, 10)
	at := time.Date(2030, 1, 1, 0, 0, 0, 0, time.UTC)
	take := func(second, held int, serving bool) {
		s.take(&timed{at.Add(time.Duration(second) * time.Second), Sample{Serving: serving, Held: held}})
	}
	take(0, 1, true)
	take(2, 2, true)
	take(9, 3, true)
	take(10, 4, true)
	take(12, 5, false)
	take(14, 6, true)
	take(16, 7, true)
	for after, want := range map[int]string{16: "[2 -1 -1 3 4 -1 -1 7]", 18: "[2 -1 -1 3 4 -1 -1 7]", 24: "[-1 -1 3 4 -1 -1 7 -1 -1 -1]"} {
		f := s.form(at.Add(time.Duration(after) * time.Second))
		if got := fmt.Sprint(held(f)); got != want {
			t.Errorf("after %d s: got %v, want %s", after, got, want)
		}
	}
}

// The new leader has copied the points of the old one.
func TestChartsContinueAfterAChangeOfLeader(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var bLeads atomic.Bool
		node := func(isB bool, held int) *Charts {
			return New(func() Sample { return Sample{Serving: bLeads.Load() == isB, Held: held} })
		}
		a, b := node(false, 1), node(true, 2)
		var copied int64
		for range 10 {
			time.Sleep(time.Second)
			synctest.Wait()
			p := a.Part(copied)
			copied = p.Next
			b.Merge(&p)
		}
		bLeads.Store(true)
		time.Sleep(10 * time.Second)
		synctest.Wait()
		if f, _ := b.Span("15m"); fmt.Sprint(held(f)) != "[1 1 1 1 1 -1 2 2 2 2]" {
			t.Errorf("got %v", held(f))
		}
		a.Close()
		b.Close()
	})
}

func TestQuantiles(t *testing.T) {
	bounds := []float64{0.1, 0.2, 1}
	for _, test := range []struct {
		from, to []uint64
		part     float64
		want     float64 // ms; -1 for none
	}{
		{[]uint64{0, 0, 0, 0}, []uint64{0, 0, 0, 0}, 0.5, -1},
		{[]uint64{0, 0, 0, 0}, []uint64{10, 10, 10, 10}, 0.5, 100},
		{[]uint64{0, 0, 0, 0}, []uint64{0, 10, 10, 10}, 0.5, 200},
		{[]uint64{10, 10, 10, 10}, []uint64{10, 10, 20, 20}, 0.5, 1000},
		{[]uint64{0, 0, 0, 0}, []uint64{98, 100, 100, 100}, 0.99, 200},
		{[]uint64{0, 0, 0, 0}, []uint64{0, 0, 0, 4}, 0.99, 1000}, // above the last bound
		{nil, []uint64{0, 0, 0, 4}, 0.5, -1},
	} {
		got := quantile(test.part, &timed{Sample: Sample{Waits: test.from}}, &timed{Sample: Sample{Waits: test.to, Bounds: bounds}})
		if (got == nil) != (test.want < 0) || got != nil && (*got-test.want > 0.001 || test.want-*got > 0.001) {
			t.Errorf("%+v: got %v", test, got)
		}
	}
}

func TestRatesAreNeverNegative(t *testing.T) {
	at := time.Now()
	if r := rates(&timed{at, Sample{Granted: 9}}, &timed{at.Add(time.Second), Sample{Granted: 3}}); r.Granted != 0 {
		t.Errorf("got %v", r.Granted)
	}
}

func TestAShortPileUpShowsInItsLongStepWithoutStandbys(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var waiters atomic.Int32
		h := New(func() Sample { return Sample{Serving: true, Waiters: 2 + int(waiters.Swap(0)), Standbys: 2} })
		defer h.Close()
		time.Sleep(31 * time.Second)
		waiters.Store(9)
		time.Sleep(2 * longStep)
		f, _ := h.Span("24h")
		got := [...]float64{*f.Series.Waiters[0], *f.Series.PeakWaiters[0], *f.Series.PeakWaiters[1]}
		if got != [...]float64{2, 9, 0} {
			t.Errorf("got %v", got)
		}
	})
}

func TestAPointFromAFastClockDoesNotHideTheCurrentOnes(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		h := New(busy())
		defer h.Close()
		h.Merge(&Part{Short: []Point{{Step: h.short.number(time.Now().Add(time.Hour))}}})
		time.Sleep(time.Minute + time.Millisecond)
		synctest.Wait()
		f, _ := h.Span("15m")
		if p := h.Part(0); len(f.Series.Granted) != 30 || len(p.Short) != 30 || p.Next > time.Now().UnixMicro() {
			t.Errorf("%d points are shown and %d are copied, up to %d", len(f.Series.Granted), len(p.Short), p.Next)
		}
	})
}
