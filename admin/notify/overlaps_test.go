package notify

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/ticketing-io/ticketing/core/config"
	"github.com/ticketing-io/ticketing/core/lock"
	"github.com/ticketing-io/ticketing/internal/base/units"
	"github.com/ticketing-io/ticketing/telemetry/events"
	"github.com/ticketing-io/ticketing/telemetry/history"
)

// lose records a lock that expired 5 s ago and has a new holder, and a late renewal of it. release adds its release.
func (w *world) lose(key, client string) (release func(idle time.Duration)) {
	w.token += 2
	expired := time.Now().Add(-5 * time.Second)
	e := events.Event{At: expired, Kind: events.Expired, Key: key, Token: w.token - 1, Holder: lock.Holder{Name: client}, Unusual: true}
	w.history.Add([]events.Event{e}, 0)
	w.holders[key] = []history.Holding{{Holder: history.Holder{Token: w.token, Client: "next"}, Granted: units.UnixMicros(expired)}}
	e.At, e.Kind, e.Text = time.Now(), events.NotCurrent, "renewal"
	w.history.Add([]events.Event{e}, 0)
	return func(idle time.Duration) {
		e.At, e.Text, e.Details = time.Now(), "release", &events.Details{Idle: uint32(idle.Milliseconds())}
		w.history.Add([]events.Event{e}, 0)
	}
}

// wantOverlaps lets time pass, and expects one note in the chat for each text.
func (w *world) wantOverlaps(d time.Duration, texts ...string) {
	w.t.Helper()
	w.during(d)
	var got []string
	for _, m := range decoded[slackMessage](w, "chat") {
		for _, e := range m.Events {
			if e.Kind == kindOverlap {
				got = append(got, e.Text)
			}
		}
	}
	if !slices.EqualFunc(got, texts, strings.Contains) {
		w.t.Fatalf("got %q, want %q", got, texts)
	}
}

func TestAProgramGetsOneOverlapNoteAnHourWhicheverNodeLeads(t *testing.T) {
	for name, change := range map[string]func(*world){
		"one leader": func(*world) {},
		"a restart":  func(w *world) { w.kill("a"); w.start("a") },
		"a failover": func(w *world) { w.kill("a"); w.leader = "b" },
	} {
		t.Run(name, func(t *testing.T) {
			withChat(t, func(w *world) {
				w.start("b")
				release := w.lose("order:1", "web-1 shop[7]")
				w.wantOverlaps(time.Minute, "web-* shop lost a lock, and")
				release(time.Millisecond) // not another overlap
				w.lose("order:2", "web-2 shop[7]")
				w.wantOverlaps(time.Minute)
				w.lose("mail", "web-2 mailer[8]")
				change(w)
				w.wantOverlaps(time.Minute, "web-2 mailer[8] lost mail.")
				w.lose("order:3", "web-3 shop[7]")
				w.wantOverlaps(57 * time.Minute)
				w.wantOverlaps(2*time.Minute, "web-* shop lost 2 locks since the last note")
				w.wantOverlaps(61 * time.Minute)
			})
		})
	}
}

func TestAHolderThatStoppedInTimeCausesNoOverlapNote(t *testing.T) {
	withChat(t, func(w *world) {
		release := w.lose("k", "shop")
		w.wantOverlaps(20 * time.Second)
		release(26 * time.Second)
		w.wantOverlaps(2 * time.Minute)
	})
}

func TestOverlapNotesWaitForRoomInTheOutbox(t *testing.T) {
	withChat(t, func(w *world) {
		var want []string
		for letter := 'a'; letter <= 'a'+maxNotes; letter++ {
			program := fmt.Sprintf("shop%c", letter)
			w.lose(program, program)
			want = append(want, program)
		}
		w.wantOverlaps(3*time.Minute, want...)
	})
}

func TestAnOverlapNeverPagesAndStaysInItsNamespace(t *testing.T) {
	receivers := []config.Target{
		receiver("chat", config.FormatSlack, "billing/"), receiver("other", config.FormatTeams, ""),
		receiver("pager", config.FormatPagerDuty), receiver("alerts", config.FormatAlertmanager),
	}
	inWorld(t, receivers, func(w *world) {
		w.lose("billing/1", "shop")
		w.lose("data/1", "shop")
		w.wantOverlaps(2*time.Minute, "shop lost a lock,")
		if len(w.requests) != 1 || strings.Contains(string(w.requests[0].body), "data/1") {
			w.t.Errorf("got %s", w.requests)
		}
	})
}

func TestAnOverlapIsMailedWithoutWaitingForADigest(t *testing.T) {
	inWorld(t, []config.Target{mailReceiver("smtp://relay.example", "ops@example.com")}, func(w *world) {
		w.lose("k", "shop")
		w.wantMails(time.Minute, "possible overlap: shop lost a lock")
	})
}

func TestALeaderKeepsOnlyTheNewestOverlapsOfItsOwnTerm(t *testing.T) {
	now, c := time.Unix(1e9, 0), Config{History: history.New(1 << 20)}
	found := func(count int, age time.Duration) []overlap {
		return slices.Repeat([]overlap{{Event: &history.Event{At: units.UnixMicros(now.Add(-age))}}}, count)
	}
	for name, test := range map[string]struct {
		leads bool
		term  uint64
		found []overlap
		want  int
	}{
		"just young enough": {true, 1, found(1, maxEventAge), 1},
		"too old":           {true, 1, found(1, maxEventAge+time.Second), 0},
		"too many":          {true, 1, found(maxOverlaps+1, 0), maxOverlaps},
		"another term":      {true, 2, found(1, 0), 0},
		"a follower":        {false, 1, found(1, 0), 0},
	} {
		s := overlapSearch{term: 1, began: now.Add(-time.Hour), found: test.found}
		var v view
		v.now, v.leads, v.state.Term = now, test.leads, test.term
		s.advance(c, &v)
		if len(s.found) != test.want {
			t.Errorf("%s: kept %d, want %d", name, len(s.found), test.want)
		}
		if s.advance(c, &v) != nil {
			t.Errorf("%s: searched again at once", name)
		}
	}
}

func TestOverlapNotesDoNotGrowAFullLedger(t *testing.T) {
	hints := map[string]time.Duration{lastOverlapNote + "shop": 1}
	for i := range maxHints + overlapHints - 1 {
		hints[fmt.Sprint(i)] = 1
	}
	f := finder{ledger: new(ledger), view: &view{now: time.Unix(1e9, 0)}}
	f.Hints = hints
	f.noteOverlaps("mailer", []overlap{{&history.Event{Late: new(history.Late)}, "mailer"}})
	if len(hints) > maxHints+overlapHints {
		t.Errorf("the ledger has grown to %d hints", len(hints))
	}
}
