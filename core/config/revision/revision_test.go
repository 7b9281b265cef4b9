package revision

import (
	"fmt"
	"reflect"
	"strings"
	"testing"
	"time"
)

func TestOnlyLaterRevisionsOfTheSameCopyDescend(t *testing.T) {
	first := First()
	second, fork := first.Next(), first.Next()
	foreign := second
	foreign.Cluster = "other"
	for name, c := range map[string]struct {
		r, from Revision
		want    bool
	}{
		"itself":          {first, first, true},
		"grandchild":      {second.Next(), first, true},
		"older":           {first, second, false},
		"other copy":      {fork.Next(), second, false},
		"other cluster":   {foreign, first, false},
		"without any":     {first, Revision{}, false},
		"both without it": {Revision{}, Revision{}, false},
	} {
		if got := c.r.Descends(c.from); got != c.want {
			t.Errorf("%s: got %v", name, got)
		}
	}
}

func TestALongHistoryStaysReadable(t *testing.T) {
	first := First()
	r := first
	for range MaxAncestors {
		r = r.Next()
	}
	if !r.Descends(first) || r.Next().Descends(first) {
		t.Errorf("a revision must remember exactly %d ancestors", MaxAncestors)
	}
	r = r.Next()
	if got, err := Parse(r.Encode()); err != nil || !reflect.DeepEqual(got, r) {
		t.Errorf("got %v, %v", got, err)
	}
}

func TestParseSaysWhatIsWrong(t *testing.T) {
	for text, want := range map[string]string{
		`{"format":2,"cluster":"c","number":1,"id":"a"}`:       "unsupported format 2",
		`{"format":1,"cluster":"c","id":"a"}`:                  "invalid number",
		`{"format":1,"cluster":"c","number":1,"id":"a\u001b"}`: "invalid ID",
		`{"format":1,"number":1,"id":"a"}`:                     "invalid ID",
		strings.Repeat(" ", MaxBytes+1):                        "too large",
		`{`:                                                    File,
	} {
		if _, err := Parse([]byte(text)); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%.60q: got %v, want %q", text, err, want)
		}
	}
}

func FuzzParse(f *testing.F) {
	f.Add(First().Next().Encode())
	f.Fuzz(func(t *testing.T, data []byte) {
		r, err := Parse(data)
		if err != nil {
			return
		}
		if again, err := Parse(r.Encode()); err != nil || !again.Descends(r) {
			t.Errorf("got %v, %v", again, err)
		}
	})
}

func TestTheMostWithdrawalsFitIntoTheFile(t *testing.T) {
	r := First()
	for i := range MaxWithdrawn {
		r.Withdrawn = append(r.Withdrawn, Withdrawal{fmt.Sprintf("%064d", i), time.Unix(1e9, 0)})
	}
	for range MaxAncestors {
		r = r.Next()
	}
	if got, err := Parse(r.Encode()); err != nil || len(got.Withdrawn) != MaxWithdrawn {
		t.Fatalf("got %d withdrawals, %v", len(got.Withdrawn), err)
	}

	first := r.Withdrawn[0]
	for name, list := range map[string]Withdrawals{
		"too many":     append(r.Withdrawn, Withdrawal{"eve", first.Through}),
		"twice":        {first, first},
		"no time":      {{Name: "eve"}},
		"invalid name": {{"eve\n", first.Through}},
	} {
		r.Withdrawn = list
		if _, err := Parse(r.Encode()); err == nil {
			t.Errorf("%s: accepted", name)
		}
	}
}
