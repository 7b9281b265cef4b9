package history

import (
	"fmt"
	"testing"
	"testing/synctest"
	"time"

	"github.com/ticketing-io/ticketing/internal/base/units"
	"github.com/ticketing-io/ticketing/telemetry/events"
)

// serve lets a node serve for some time, and then die.
func (l *locks) serve(node string, d time.Duration) {
	leadership := Term{Node: node, From: ago(0), First: true}
	for range d / time.Second {
		time.Sleep(time.Second)
		leadership.Until = ago(0)
		l.Served(leadership)
	}
}

func outageLines(s *Store) (list []string) {
	for _, o := range s.Outages(0) {
		list = append(list, fmt.Sprintf("%ds %s", (o.To-o.From)/1e6, o.Text))
	}
	return list
}

func TestOutageCorrectsItselfWhenLeadershipsArrive(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		a, b := locks{Store: New(mib)}, locks{Store: New(mib)}
		a.serve("a", time.Minute)
		b.serve("b", time.Minute)
		time.Sleep(80 * time.Second)
		a.serve("a", time.Second)
		copyAll(b.Store, a.Store, Cursor{})
		if got := fmt.Sprint(outageLines(a.Store)); got != "[80s b stopped serving without notice, and a took over]" {
			t.Errorf("got %s", got)
		}
		a.Merge(&Part{Minutes: []Minute{{Minute: minuteOf(ago(time.Minute))}}})
		if got := outageLines(a.Store); len(got) > 0 {
			t.Errorf("an earlier release served meanwhile, but got %s", got)
		}
	})
}

func TestRestartIsAnOutage(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := startWith(t, nil)
		s.serve("", 56*time.Second)
		file := s.content()
		time.Sleep(20 * time.Second)
		again := startWith(t, file)
		again.serve("", time.Second)
		got := again.Outages(0)
		if len(got) != 1 || got[0].To-got[0].From < 20e6 || got[0].To-got[0].From > 21e6+heartbeat {
			t.Fatalf("got %+v", got)
		}
		if want := "the server stopped serving without notice, and served again after a restart"; got[0].Text != want {
			t.Errorf("got %q", got[0].Text)
		}
	})
}

// format2 has what format 2 adds. Don't change it.
const format2 = `{"format":2,"history":{"began":5,"events":[{"at":30,"kind":"action","operator":{"user":"ann"}}],
"minutes":[{"minute":0,"writer":3,"released":2,"succeeded":1,"failed":1},{"minute":0,"writer":5,"released":1,"failed":1}],
"clients":[{"key":"h web","since":5,"minutes":[{"minute":0,"writer":3,"released":2}]}],
"terms":[{"node":"a","from":5,"until":1000000,"ended":true,"why":"no leader"},{"node":"a","from":9000000,"until":9500000}]}}`

func TestFormat2SurvivesRestarts(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := startWith(t, startWith(t, zipped(format2)).content())
		all := s.Timeline(Query{Limit: 10})
		want(t, all, "outage , a stopped serving (no leader), and served again", "action ")
		if got := total(all); got.Released != 3 || got.Failed != 2 || all.Events[1].Operator.User != "ann" || s.keys["h web"] == nil {
			t.Errorf("got %+v", all)
		}
	})
}

// BenchmarkActivity searches a full store of the default size.
func BenchmarkActivity(b *testing.B) {
	s, now := New(64*mib), time.Now()
	kinds := []events.Kind{events.Granted, events.Timeout, events.Expired, events.Rejected}
	for i := range 80_000 {
		s.Add([]events.Event{{
			At: now.Add(time.Duration(i-80_000) * time.Second), Kind: kinds[i%4], Key: fmt.Sprint("order-", i%5000), Token: uint64(i * (1 - i%2)),
			Holder: client(fmt.Sprintf("web-%d billing[%d]", i%20, i)), Waited: time.Second, Unusual: true,
		}}, 0)
	}
	for _, text := range []string{"", "web-7"} {
		b.Run("text="+text, func(b *testing.B) {
			for b.Loop() {
				s.Activity(ActivityQuery{To: units.UnixMicros(now), Text: text, Limit: 100})
			}
			b.ReportMetric(float64(len(s.log.byTime)), "events")
		})
	}
	b.Run("last hour", func(b *testing.B) {
		for b.Loop() {
			s.Activity(ActivityQuery{From: units.UnixMicros(now.Add(-time.Hour)), To: units.UnixMicros(now), Limit: 100, View: View{Group: true}})
		}
	})
	b.Run("timeline", func(b *testing.B) {
		for b.Loop() {
			s.Timeline(Query{Limit: 200})
		}
	})
}
