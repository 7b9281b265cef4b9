package service

import (
	"strings"
	"testing"
	"testing/synctest"
	"time"
	"unicode"
	"unicode/utf8"

	"github.com/ticketing-io/ticketing/core/wire"
)

func TestASourceLastsFromARenewalToTheEndOfItsGrant(t *testing.T) {
	const source = "orders.py:42"
	for name, end := range map[string]func(*world, *client, *recorder, uint64) (isReported bool){
		"release": func(w *world, c *client, rec *recorder, token uint64) bool {
			w.s.ReleaseWith(c.session, 3, "k", token, &wire.Fields{Errored: true})
			w.commitAll()
			e := rec.releases[0]
			return e.Source == source && e.Errored && e.Report.Ending == 0
		},
		"expiry": func(w *world, _ *client, rec *recorder, _ uint64) bool {
			w.sleep(2 * time.Minute)
			w.commitAll()
			return rec.ended[0].Source == source && !rec.ended[0].Errored
		},
		"lost entry": func(w *world, c *client, rec *recorder, token uint64) bool {
			c.release("k", token)
			w.lose(true)
			w.commitAll()
			return len(rec.releases) == 0
		},
		"failover": func(w *world, _ *client, rec *recorder, _ uint64) bool {
			w.s.Follow("other:1")
			return len(rec.releases) == 0
		},
	} {
		synctest.Test(t, func(t *testing.T) {
			var rec recorder
			w := newSlowWorld(t, DefaultLimits(), &rec)
			c := w.open()
			c.acquire(1, "k", 0, time.Minute)
			w.commitAll()
			token := w.s.Key("k").Token
			w.s.RenewWith(c.session, 1, "k", token, &wire.Fields{Lease: time.Minute, Source: "/srv/" + source})
			w.s.RenewWith(c.session, 2, "other", token, &wire.Fields{Lease: time.Minute, Source: "stranger.py:1"})
			w.commitAll()
			holders, _ := w.s.Holders("k", 0, 1)
			if w.s.Key("k").Source != source || holders[0].Source != source {
				t.Errorf("got %+v and %+v", w.s.Key("k"), holders)
			}
			isReported := end(w, c, &rec, token)
			if !isReported || len(w.s.sources) > 0 {
				t.Errorf("%s: got %+v and %+v, and kept %v", name, rec.releases, rec.ended, w.s.sources)
			}
		})
	}
}

func TestSourcesAreBounded(t *testing.T) {
	s := sources{}
	for token := range uint64(maxSources + 1) {
		s.note(&tokenRequest{token: token, ext: &tokenTerms{source: "a.go:1"}})
	}
	if len(s) != maxSources {
		t.Errorf("got %d sources", len(s))
	}
}

func FuzzCleanSource(f *testing.F) {
	for _, name := range []string{`C:\app\a.js`, "a\r\n\x1b.py", strings.Repeat("€", 99), strings.Repeat("\xff", 99)} {
		f.Add(name)
	}
	f.Fuzz(func(t *testing.T, name string) {
		got := cleanSource(name + ":7")
		isText := utf8.ValidString(got) && !strings.ContainsFunc(got, unicode.IsControl)
		isLocation := strings.HasSuffix(got, ":7") && !strings.ContainsAny(got, `/\`)
		if !isText || !isLocation || len(got) > wire.MaxSource {
			t.Errorf("got %q", got)
		}
	})
}
