package table

import (
	"fmt"
	"net/url"
	"slices"
	"sort"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"go.uber.org/goleak"
	"pgregory.net/rapid"

	"github.com/ticketing-io/ticketing/core/lock"
	"github.com/ticketing-io/ticketing/core/service"
)

func TestMain(m *testing.M) { goleak.VerifyTestMain(m) }

// fakeLocks has keys that the test sets, and marks changes like the service.
type fakeLocks struct {
	mu     sync.Mutex // guards on, which a timer changes
	keys   map[string]service.Key
	until  map[string]time.Time // when the lease expires
	on     bool
	missed bool
	marked []string
}

func newLocks() *fakeLocks {
	return &fakeLocks{keys: map[string]service.Key{}, until: map[string]time.Time{}}
}

func (l *fakeLocks) set(k service.Key) {
	l.keys[k.Key], l.until[k.Key] = k, time.Now().Add(k.Left)
	l.mark(k.Key)
}

func (l *fakeLocks) drop(key string) {
	delete(l.keys, key)
	l.mark(key)
}

func (l *fakeLocks) mark(key string) {
	if l.on {
		l.marked = append(l.marked, key)
	}
}

func (l *fakeLocks) Mark(on bool) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.on, l.missed, l.marked = on, on, nil
}

func (l *fakeLocks) isOn() bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.on
}

func (l *fakeLocks) Marked(buf []string) ([]string, bool) {
	keys, missed := l.marked, l.missed
	l.marked, l.missed = buf[:0], false
	return keys, missed
}
func (l *fakeLocks) Views(keys []string, each func(service.Key)) {
	for _, key := range keys {
		k := l.keys[key]
		k.Key = key
		if k.Held {
			k.Left = time.Until(l.until[key])
			k.HeldFor = k.Lease - k.Left
		}
		each(k)
	}
}
func (l *fakeLocks) EachKey(each func(service.Key)) {
	for key := range l.keys {
		l.Views([]string{key}, each)
	}
}

// naive returns the keys that a query matches, by checking and sorting all keys.
func naive(t *Table, l *fakeLocks, q Query) (keys []string) {
	now := t.Now()
	var rows []*Row
	for key := range l.keys {
		l.Views([]string{key}, func(k service.Key) {
			r := rowOf(&k, now)
			within := q.Expiring
			if r.Renewals > 0 {
				within = min(within, r.Lease/2)
			}
			switch {
			case q.Held && !r.Held, q.Contended && r.Waiters == 0, q.Expiring > 0 && (!r.Held || r.Deadline-now > within):
			case q.Q != "" && q.Match == Substring && !strings.Contains(key, q.Q), q.Match == Prefix && !strings.HasPrefix(key, q.Q):
			default:
				rows = append(rows, r)
			}
		})
	}
	sort.Slice(rows, func(i, j int) bool { return q.less(rows[i], rows[j]) })
	for _, r := range rows {
		keys = append(keys, r.Key)
	}
	return keys
}

// This must hold after any sequence of changes and any time: on pages and in windows.
func TestQueriesMatchTheKeys(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		rapid.SyncTest(t, func(t *rapid.T) {
			l := newLocks()
			table := New(l)
			defer table.Close()
			var watches []*Watch
			var queries []Query
			token := uint64(0)
			key := rapid.SampledFrom([]string{"a", "ab", "b", "ba", "c", "é", "z/1", "z/2"})
			t.Repeat(map[string]func(*rapid.T){
				"held": func(t *rapid.T) {
					token++
					lease := time.Duration(rapid.IntRange(1, 20).Draw(t, "lease")) * time.Second
					l.set(service.Key{
						Key: key.Draw(t, "key"), Held: true, Token: token, Owner: 1, Holder: lock.Holder{Name: "web", Addr: "h:1"}, Lease: lease, Left: lease,
						Waiters: rapid.IntRange(0, 3).Draw(t, "waiters"),
					})
				},
				"renewed": func(t *rapid.T) {
					k, ok := l.keys[key.Draw(t, "key")]
					if !ok || !k.Held {
						return
					}
					k.Renewals++
					k.Left = k.Lease
					l.set(k)
				},
				"grant in progress": func(t *rapid.T) {
					l.set(service.Key{Key: key.Draw(t, "key"), InProgress: true, Waiters: rapid.IntRange(0, 3).Draw(t, "waiters")})
				},
				"free": func(t *rapid.T) { l.drop(key.Draw(t, "key")) },
				"missed": func(t *rapid.T) {
					delete(l.keys, key.Draw(t, "key")) // without a mark
					l.missed = true
				},
				"time": func(t *rapid.T) {
					time.Sleep(time.Duration(rapid.IntRange(1, 3000).Draw(t, "ms")) * time.Millisecond)
					for key, until := range l.until { // expired leases
						if k := l.keys[key]; k.Held && !until.After(time.Now()) {
							l.drop(key)
						}
					}
				},
				"look": func(t *rapid.T) {
					q := Query{
						Q: rapid.SampledFrom([]string{"", "a", "z/"}).Draw(t, "q"), Match: rapid.SampledFrom([]Match{Substring, Prefix}).Draw(t, "match"),
						Held: rapid.Bool().Draw(t, "held"), Contended: rapid.Bool().Draw(t, "contended"),
						Expiring: rapid.SampledFrom([]int64{0, 0, 5000}).Draw(t, "expiring"),
						Sort:     rapid.SampledFrom([]Sort{ByKey, ByToken, ByWaiters, ByHeldFor, ByExpires}).Draw(t, "sort"),
						Order:    rapid.SampledFrom([]string{"asc", "desc"}).Draw(t, "order"),
					}
					if err := q.Check(); err != nil {
						t.Fatal(err)
					}
					w, err := table.Watch(q)
					if err != nil {
						t.Fatal(err)
					}
					watches, queries = append(watches, w), append(queries, q)
				},
				"": func(t *rapid.T) {
					for i, w := range watches {
						table.Page(queries[i], "", 1) // updates the table
						want := naive(table, l, queries[i])
						window := w.Window(0, 100)
						if got := keysOf(window.Rows); !slices.Equal(got, want) || window.Matched != len(want) || window.Total != len(l.keys) {
							t.Fatalf("%+v\ngot  %v (%d of %d)\nwant %v", queries[i], got, window.Matched, window.Total, want)
						}
						if part := keysOf(w.Window(1, 2).Rows); len(want) > 1 && !slices.Equal(part, want[1:min(3, len(want))]) {
							t.Fatalf("window: got %v, all are %v", part, want)
						}
						var paged []string
						for after := ""; ; {
							p, err := table.Page(queries[i], after, 2)
							if err != nil {
								t.Fatal(err)
							}
							paged = append(paged, keysOf(p.Rows)...)
							if after = p.Next; after == "" {
								break
							}
						}
						if !slices.Equal(paged, want) {
							t.Fatalf("%+v\npages: got %v\nwant       %v", queries[i], paged, want)
						}
					}
				},
			})
			for _, w := range watches {
				w.Close()
			}
		})
	})
}

func keysOf(rows []*Row) (keys []string) {
	for _, r := range rows {
		keys = append(keys, r.Key)
	}
	return keys
}

func TestTableIsOnlyUpdatedWhileInUse(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		l := newLocks()
		table := New(l)
		if l.isOn() {
			t.Error("the table tracks the keys before its first use")
		}
		w, err := table.Watch(Query{})
		if err != nil || !l.isOn() {
			t.Fatal(err)
		}
		time.Sleep(time.Hour)
		synctest.Wait()
		if !l.isOn() {
			t.Error("the table stopped despite a live query")
		}
		w.Window(0, 1)
		w.Close()
		time.Sleep(30 * time.Second)
		if !l.isOn() {
			t.Error("the table stopped too early")
		}
		time.Sleep(2 * time.Minute)
		synctest.Wait()
		if l.isOn() || table.rows != nil {
			t.Error("the table still tracks the keys after two minutes without use")
		}
		l.set(service.Key{Key: "later", Held: true, Lease: time.Second, Left: time.Second})
		if p, err := table.Page(Query{}, "", 10); err != nil || p.Total != 1 {
			t.Errorf("in use again: got %+v, %v", p, err)
		}
		table.Close()
		if p, err := table.Page(Query{}, "", 10); err != nil || p.Total != 0 || l.isOn() {
			t.Errorf("closed: got %+v, %v", p, err)
		}
	})
}

func TestViewsAreSharedAndLimited(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		table := New(newLocks())
		defer table.Close()
		one, _ := table.Watch(Query{Q: "watched"})
		two, _ := table.Watch(Query{Q: "watched"})
		if one.view != two.view {
			t.Error("equal queries have two views")
		}
		for i := range 3 * viewsMax {
			if _, err := table.Page(Query{Q: fmt.Sprint(i)}, "", 1); err != nil {
				t.Fatal(err)
			}
		}
		if n := len(table.views); n > viewsMax {
			t.Errorf("got %d views", n)
		}
		if table.views[one.view.query] != one.view {
			t.Error("a watched view was removed")
		}
		one.Close()
		two.Close()
	})
}

func FuzzQuery(f *testing.F) {
	f.Add("q=a*b&match=glob&sort=token&order=desc&held=1&expiring_ms=10", "", "ab")
	f.Fuzz(func(t *testing.T, query, after, key string) {
		v, err := url.ParseQuery(query)
		if err != nil {
			return
		}
		q, err := ParseQuery(v)
		if err != nil {
			return
		}
		q.matches(&Row{Key: key, Held: true})
		if r, err := parseCursor(after, q.Sort); err == nil {
			q.less(r, &Row{Key: key})
			if again, err := parseCursor(cursorOf(r, q.Sort), q.Sort); err != nil || q.less(r, again) || q.less(again, r) {
				t.Errorf("the cursor %+v was decoded as %+v, %v", r, again, err)
			}
		}
	})
}

// BenchmarkChanges measures 3,000 changes among 65,536 keys, with ten consoles that show the same
// keys. That is one interval of the feed at 20,000 changes per second.
func BenchmarkChanges(b *testing.B) {
	l := newLocks()
	for i := range 65536 {
		l.set(service.Key{Key: fmt.Sprintf("key-%05d", i), Held: true, Token: uint64(i), Lease: time.Minute, Left: time.Minute})
	}
	table := New(l)
	defer table.Close()
	var watches []*Watch
	for range 10 {
		w, err := table.Watch(Query{})
		if err != nil {
			b.Fatal(err)
		}
		watches = append(watches, w)
	}
	n := 0
	for b.Loop() {
		for range 3000 {
			n++
			l.set(service.Key{Key: fmt.Sprintf("key-%05d", n*7919%65536), Held: true, Token: uint64(n), Lease: time.Minute, Left: time.Minute})
		}
		table.mu.Lock()
		table.updated = -freshTime
		table.mu.Unlock()
		for _, w := range watches {
			w.Window(0, 200)
		}
	}
	for _, w := range watches {
		w.Close()
	}
}
