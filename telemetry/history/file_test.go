package history

import (
	"bytes"
	"compress/gzip"
	"context"
	"crypto/rand"
	"encoding/json"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"reflect"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/ticketing-io/ticketing/core/service"
	"github.com/ticketing-io/ticketing/core/wire"
	"github.com/ticketing-io/ticketing/internal/base/units"
	"github.com/ticketing-io/ticketing/telemetry/events"
)

// saved is a store with a file. It needs a synctest bubble.
type saved struct {
	locks
	file *File
	name string
	log  bytes.Buffer
}

// startWith starts on a directory whose history file has this content, as after kill -9.
func startWith(t *testing.T, content []byte) *saved {
	t.Helper()
	s, dir := &saved{locks: locks{Store: New(mib)}}, t.TempDir()
	s.name = filepath.Join(dir, ".history")
	if err := os.WriteFile(s.name, content, 0o600); err != nil {
		t.Fatal(err)
	}
	s.file = Open(s.Store, dir, slog.New(slog.NewTextHandler(&s.log, nil)))
	t.Cleanup(func() { s.file.Close(context.Background()) })
	synctest.Wait()
	return s
}

// content returns the file after the next write, or nil if there is none.
func (s *saved) content() []byte {
	time.Sleep(500 * time.Millisecond)
	synctest.Wait()
	data, _ := os.ReadFile(s.name)
	return data
}

func (l *locks) run(key, name string) { l.end(events.Released, key, name, l.grant(key, name, 0), 0) }

func zipped(text string) []byte {
	var b bytes.Buffer
	w := gzip.NewWriter(&b)
	w.Write([]byte(text))
	w.Close()
	return b.Bytes()
}

// format1 is a record as the first version of the file has it. Don't change it.
const format1 = `{"format":1,"history":{"began":5,"events":[{"at":30,"kind":"rejected","key":"k","client":"web","text":"denied"}],
"keys":[{"key":"k","since":5,"skips":[{"at":25,"kind":"skipped","key":"k","client":"late"}],"holders":[{"token":7,"client":"cron","address":"h:1",
"granted":10,"end":"released","ended":20,"details":{"outcome":"failed","exit_code":3,"note":"n","released_by":{"client":"x","address":"h:2"}}}]}]}}`

func TestFormat1SurvivesRestarts(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := startWith(t, startWith(t, zipped(format1)).content())
		got := s.Timeline(Query{Key: "k", Limit: 10})
		want(t, got, "rejected web, denied", "skipped late", "released cron", "granted cron")
		details := events.Details{Outcome: "failed", ExitCode: 3, Note: "n", ReleasedBy: events.Client{Client: "x", Address: "h:2"}}
		if d := got.Events[2].Details; *d != details || got.Since != 5 {
			t.Errorf("got %+v since %d", d, got.Since)
		}
		if before := s.content(); !bytes.Equal(before, s.content()) {
			t.Error("the file grows without events")
		}
	})
}

func TestCloseSavesTheLastEvents(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := &saved{locks: locks{Store: New(mib)}}
		dir := t.TempDir()
		s.file, s.name = Open(s.Store, dir, slog.New(slog.DiscardHandler)), filepath.Join(dir, ".history")
		r := events.New(s.Add)
		for _, text := range []string{"first", "last"} {
			synctest.Wait()
			r.Add(events.Event{Kind: events.Action, Text: text})
		}
		r.Close()
		s.file.Close(t.Context())
		want(t, startWith(t, s.content()).Timeline(Query{Limit: 10}), "action , last", "action , first")
	})
}

func TestFileIsBoundedAndRewritesLoseNothing(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s, size, rewrites := startWith(t, nil), 0, 0
		s.run("rare", "cron")
		for rewrites < 3 {
			for i := range 600 { // more than one part
				s.run(fmt.Sprint("k", i%100), rand.Text()+rand.Text()+rand.Text())
			}
			now := len(s.content())
			if now < size {
				rewrites++
			}
			if size = now; size > mib || s.log.Len() > 0 {
				t.Fatalf("the file has %d bytes: %s", size, &s.log)
			}
		}
		again := startWith(t, s.content())
		again.journal = s.journal // it has a file of its own
		for key := range s.keys {
			q := Query{Key: key, Limit: 100}
			if got, want := again.Timeline(q), s.Timeline(q); !reflect.DeepEqual(got, want) {
				t.Fatalf("got %+v, want %+v", got, want)
			}
		}
		want(t, again.Timeline(Query{Key: "rare", Limit: 10}), "released cron", "granted cron")
	})
}

func TestDamageIsReported(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := startWith(t, nil)
		var data []byte
		for _, key := range []string{"a", "b", "c"} {
			s.run(key, "web")
			data = s.content()
		}
		torn := startWith(t, data[:len(data)-1])
		if got := torn.Timeline(Query{}); got.Since != ago(0) || !strings.Contains(torn.log.String(), "damaged") {
			t.Errorf("the damage is not reported: %+v, %s", got, &torn.log)
		}
		torn.run("d", "web")
		if again := startWith(t, torn.content()); len(again.keys)-again.clients.Len() != 3 || again.keys["c"] != nil || again.log.Len() > 0 {
			t.Errorf("got %v, %s", again.Keys(), &again.log)
		}
	})
}

func TestNewerFormatIsLeftAlone(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		newer := zipped(`{"history":[],"format":99}`)
		s := startWith(t, newer)
		if s.run("k", "web"); !bytes.Equal(s.content(), newer) || !strings.Contains(s.log.String(), "newer version") {
			t.Errorf("the file has changed, or the warning is missing: %s", &s.log)
		}
	})
}

// FuzzPart uses its input as the part in a record of the file.
func FuzzPart(f *testing.F) {
	f.Add([]byte(format1[strings.Index(format1, `{"began"`) : len(format1)-1]))
	f.Add([]byte(`{"background":[{"at":9,"kind":"pile_up","key":"k","cause":{"kind":"queue"},"tally":{"waiters":3}}],"lost_by_room":[1,2,3]}`))
	f.Fuzz(func(t *testing.T, data []byte) {
		l := locks{Store: New(16 << 10)}
		(&saver{store: l.Store}).Merge(data)
		for _, use := range l.Keys() {
			l.run(use.Key, "web")
			l.timeout(use.Key, "web", time.Second)
			l.Timeline(Query{Key: use.Key, Limit: 100, View: View{Group: true}})
		}
		if l.inKeys+l.log.size() > l.limit {
			t.Errorf("%d bytes are used", l.inKeys+l.log.size())
		}
	})
}

// BenchmarkLoad reads and rewrites the file of a full store with the default size.
func BenchmarkLoad(b *testing.B) {
	l := locks{Store: New(64 * mib)}
	for i := range 250_000 {
		l.run(fmt.Sprint("order-", i/holdersMax), fmt.Sprintf("web-%d billing[%d]", i%20, i%30_000))
	}
	var file []byte
	parts, _ := l.snapshot()
	for p := range parts {
		data, err := json.Marshal(map[string]any{"format": fileFormat, "history": p})
		if err != nil {
			b.Fatal(err)
		}
		file = append(file, zipped(string(data))...)
	}
	dir := b.TempDir()
	for b.Loop() {
		if err := os.WriteFile(filepath.Join(dir, ".history"), file, 0o600); err != nil {
			b.Fatal(err)
		}
		Open(New(64*mib), dir, slog.New(slog.DiscardHandler)).Close(b.Context())
	}
	b.ReportMetric(float64(len(file))/mib, "MiB")
}

func TestWhatAWaiterHeldAndWhyALockWasLostSurviveARestart(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := startWith(t, nil)
		r := events.New(s.Add)
		r.AcquireDecided(&service.AcquireEvent{
			Key: "b", Result: service.AcquireTimedOut, At: time.Now().Add(-time.Second), Wait: time.Second, Waited: time.Second,
			Holding: wire.Tokens("").With(7).With(1 << 63),
		})
		r.ReleaseDecided(&service.ReleaseEvent{
			Key: "a", Current: true, End: service.End{Token: 7, At: time.Now(), GaveUp: true}, Loss: wire.LossMaximum, LossTime: time.Minute,
		})
		r.Close()

		got := startWith(t, s.content()).Evidence(0, units.UnixMicros(time.Now())).Events
		if len(got) != 2 {
			t.Fatalf("got %+v", got)
		}
		if why := got[0].WhyLost(); why != "The holder reached its maximum hold time after 1 min." {
			t.Errorf("got the reason %q", why)
		}
		if held := got[1].HeldTokens(); !reflect.DeepEqual(held, []uint64{7, 1 << 63}) {
			t.Errorf("got the tokens %v", held)
		}
	})
}
