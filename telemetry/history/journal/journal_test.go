package journal

import (
	"encoding/json"
	"fmt"
	"math"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/ticketing-io/ticketing/internal/base/units"
)

const (
	mib    = 1 << 20
	second = units.Micros(1e6)
	start  = 1_800_000_000 * second
)

var samples = []Record{
	{Key: "order:1", From: start, To: start + 40_000, Token: 7, Owner: math.MaxUint64, Client: Client{"web", "10.0.0.7"}, Port: 4711},
	{
		Kind: Expired, Key: "k", From: 1, To: 2, Token: 3, Client: Client{"web", "10.0.0.7"}, Errored: true, Standby: true,
		Waited: 1, Cooldown: 2, Lease: 3, Renewals: 4, Slots: 5, ExitCode: 6, Signal: 7, Count: 8,
		Source: "a.py:1", Outcome: "failed", Note: "failed", ReleaserName: "b", ReleaserAddress: "c",
	},
}

// format1 has the samples as version 0.7.0 stores them. Don't change it.
const format1 = `[{"run":"1","number":0,
"data":"CAdvcmRlcjoxgPHIieXFsgYOwLgCAAN3ZWIIMTAuMC4wLjcBEmfx/x8Ba/vwyInlxbIGBwEAAgEIBAUCAwYHAAZhLnB5OjEBBmZhaWxlZAECAWIDAWM="}]`

func all(j *Journal, f Filter) (list []Record) {
	for r := range j.Oldest(f) {
		list = append(list, *r)
	}
	return list
}

// parts returns the changes after a stamp, and advances that.
func parts(t testing.TB, j *Journal, after *int64) (list []json.RawMessage) {
	for {
		rows, next, _ := j.Changes(*after)
		if rows == nil {
			return list
		}
		data, err := json.Marshal(rows)
		if err != nil || len(data) > 300<<10 {
			t.Fatalf("a part has %d bytes: %v", len(data), err)
		}
		list, *after = append(list, data), next
	}
}

func merged(t testing.TB, limit int, parts ...json.RawMessage) *Journal {
	j := New(limit)
	for _, p := range parts {
		if err := j.Merge(p); err != nil {
			t.Fatal(err)
		}
	}
	return j
}

func TestEveryFieldIsStored(t *testing.T) {
	j := New(mib)
	for _, r := range samples {
		j.Add(&r)
	}
	stored := parts(t, j, new(int64))[0]
	for _, part := range []json.RawMessage{stored, []byte(format1)} {
		if got := all(merged(t, mib, part), Filter{}); !slices.Equal(got, samples) {
			t.Errorf("got %+v from %s", got, part)
		}
	}
	for _, address := range []string{"", "@", "h:", "h:0", "h:01", "h:+1", "h:-1", "h:65536", "[::1]:80"} {
		var r Record
		r.SetAddress(address)
		if r.Address() != address {
			t.Errorf("got %q, want %q", r.Address(), address)
		}
	}
}

func TestAnOptionalFieldIsStoredWithoutTheOthers(t *testing.T) {
	for i := range numberFields + textFields {
		j, r := New(mib), Record{Key: "k", From: start, To: start}
		if i < numberFields {
			*r.numbers()[i] = 1
		} else {
			*r.texts()[i-numberFields] = "x"
		}
		j.Add(&r)
		if got := all(j, Filter{}); !slices.Equal(got, []Record{r}) {
			t.Errorf("got %+v, want %+v", got, r)
		}
	}
}

func TestEachMissingHoldIsInAGap(t *testing.T) {
	const holds = 6000
	endOf := func(token int) units.Micros { return start + units.Micros(token)*second/50 }
	leader := New(mib)
	leader.Served(units.MicroSpan{From: start, To: start}, false)
	var sent []json.RawMessage
	var cursor int64
	for token := 1; token <= holds; token++ {
		leader.Add(&Record{Key: fmt.Sprintf("%060d", token), From: endOf(token), To: endOf(token), Token: uint64(token)})
		if token%100 == 0 {
			leader.Served(units.MicroSpan{From: start, To: endOf(token)}, false)
			sent = append(sent, parts(t, leader, &cursor)...)
		}
	}
	now := endOf(holds)
	if gaps := leader.Gaps(OfHolds, start, now); gaps != nil {
		t.Errorf("the leader has the gaps %v", gaps)
	}
	twice := merged(t, mib, slices.Concat(sent, sent)...)
	lastSecond := []units.MicroSpan{{From: now - second, To: now}}
	if gaps := twice.Gaps(OfHolds, start, now); len(all(twice, Filter{})) != holds || !slices.Equal(gaps, lastSecond) {
		t.Errorf("a whole copy has %d holds, and the gaps %v", len(all(twice, Filter{})), gaps)
	}

	for seed := range uint64(8) {
		random := rand.New(rand.NewPCG(seed, 0))
		some := slices.DeleteFunc(slices.Clone(sent), func(json.RawMessage) bool { return random.IntN(5) == 0 })
		if seed%2 == 0 {
			random.Shuffle(len(some), func(a, b int) { some[a], some[b] = some[b], some[a] })
		}
		follower := merged(t, mib>>(seed%3), some...)
		next := merged(t, mib, parts(t, follower, new(int64))...)
		copies := make([]int, holds+1)
		for r := range next.Newest(Filter{}) {
			copies[r.Token]++
		}
		gaps := next.Gaps(OfHolds, start, now)
		for token := 1; token <= holds; token++ {
			inGap := slices.ContainsFunc(gaps, func(g units.MicroSpan) bool { return g.Has(endOf(token)) })
			if copies[token] > 1 || copies[token] == 0 && !inGap {
				t.Fatalf("seed %d: hold %d has %d copies, and the gaps are %v", seed, token, copies[token], gaps)
			}
		}
	}
}

func TestASlowClockDoesNotHideAFailover(t *testing.T) {
	old := New(mib)
	old.Served(units.MicroSpan{From: start, To: start + 61*second}, false)
	next := merged(t, mib, parts(t, old, new(int64))...)
	next.Served(units.MicroSpan{From: start + 55*second, To: start + 70*second}, false)
	want := []units.MicroSpan{{From: start + 55*second, To: start + 60*second}}
	if gaps := next.Gaps(OfHolds, start, start+70*second); !slices.Equal(gaps, want) {
		t.Errorf("got %v", gaps)
	}
}

func packed(list []Record) (data []byte) {
	var e encoder
	e.reset()
	for _, r := range list {
		data = append(data, e.pack(&r)...)
	}
	return data
}

func FuzzUnpack(f *testing.F) {
	f.Add(packed(samples))
	f.Add(packed(samples)[:60])
	f.Fuzz(func(t *testing.T, data []byte) {
		var first, again []Record
		_ = unpack(string(data), func(r *Record) { first = append(first, *r) }) // the records before any damage count
		err := unpack(string(packed(first)), func(r *Record) { again = append(again, *r) })
		if err != nil || !slices.Equal(first, again) {
			t.Errorf("got %+v, want %+v: %v", again, first, err)
		}
	})
}

func FuzzMerge(f *testing.F) {
	f.Add([]byte(format1))
	f.Add([]byte(`[{"run":"1","offset":-1},{"run":"2","series":2},{"run":"3","data":"/w=="},{"run":"4","from":5,"until":1,"closed":true}]`))
	f.Fuzz(func(t *testing.T, data []byte) {
		j := New(16 * mib)
		_ = j.Merge(data) // it keeps the intact pieces
		j.Gaps(OfHolds, 0, start)
		copied := merged(t, 16*mib, parts(t, j, new(int64))...)
		if got, want := len(all(copied, Filter{})), len(all(j, Filter{})); got != want {
			t.Errorf("a copy has %d of %d records", got, want)
		}
	})
}
