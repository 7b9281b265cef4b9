package listing

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/ticketing-io/ticketing/admin/events"
	"github.com/ticketing-io/ticketing/admin/history"
	"github.com/ticketing-io/ticketing/core/lock"
	"github.com/ticketing-io/ticketing/core/wire"
	"github.com/ticketing-io/ticketing/internal/observe/problems"
)

// losses records events of the key "k", and judges them. It needs a synctest bubble.
type losses struct{ Evidence }

func newLosses() *losses { return &losses{Evidence{Sources: sourcesOf(history.New(1 << 20))}} }

// after records an event after a pause. Its client is "web" unless it names one.
func (l *losses) after(pause time.Duration, e events.Event) {
	time.Sleep(pause)
	e.At, e.Key, e.Unusual = time.Now(), "k", e.Kind != events.Released
	if e.Holder.Name == "" {
		e.Holder = lock.Holder{Name: "web php[1]", Addr: "10.0.0.1:5000"}
	}
	l.History.Add([]events.Event{e}, 0)
}

func (l *losses) expire(token uint64) {
	l.after(2*time.Second, events.Event{Kind: events.Expired, Token: token, Held: time.Second, Lease: time.Second})
}

// judged returns the stored episodes of a symptom after another judgment.
func (l *losses) judged(symptom problems.Symptom) []*problems.Episode {
	time.Sleep(30 * time.Second)
	l.Store.Record(l.Judge(time.Now().UnixMilli(), 0))
	return filtered(l.Store.Episodes(), func(e *problems.Episode) bool { return e.Symptom == symptom })
}

func TestALateReleaseShowsThatLeasesDidNotRunOutOnPurpose(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		l := newLosses()
		for token := range uint64(3) {
			l.expire(1 + token)
		}
		if got := l.judged(problems.Lost); len(got) > 0 {
			t.Fatalf("a rate limiter got %+v", got[0])
		}
		stalled := &events.Details{GaveUp: true, Loss: events.Loss(wire.LossStalled), LossTime: 31_000}
		for token := range uint64(3) {
			l.after(0, events.Event{Kind: events.NotCurrent, Token: 1 + token, Text: "release", Details: stalled})
		}
		for range 3 { // the later judgments no longer read the releases
			got := l.judged(problems.Lost)
			if len(got) != 1 || got[0].Cause.Loss != (problems.Loss{Why: problems.StoodStill, Lasted: 31_000}) {
				t.Fatalf("got %+v", got)
			}
		}
	})
}

func TestOnlyWorkThatHadEndedInTimeRefutesAnOverlap(t *testing.T) {
	for idle, want := range map[uint32]int{0: 1, 31_000: 1, 32_500: 0} {
		synctest.Test(t, func(t *testing.T) {
			l := newLosses()
			l.expire(1)
			next := events.Event{Kind: events.Released, Token: 2, Held: 900 * time.Millisecond}
			next.Holder.Name = "other php[1]"
			l.after(time.Second, next)
			l.after(time.Second, events.Event{Kind: events.NotCurrent, Token: 1, Text: "renewal"})
			if got := l.judged(problems.Overlap); len(got) != 1 || got[0].Cause.Since == 0 {
				t.Fatalf("got %+v", got)
			}
			said := &events.Details{Idle: idle}
			l.after(0, events.Event{Kind: events.NotCurrent, Token: 1, Text: "release", Details: said})
			if got := l.judged(problems.Overlap); len(got) != want {
				t.Errorf("idle for %d ms: got %+v", idle, got)
			}
		})
	}
}
