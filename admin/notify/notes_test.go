package notify

import (
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/ticketing-io/ticketing/core/config"
	"github.com/ticketing-io/ticketing/core/lock"
)

const (
	noteText = "possible overlap"
	// longestPause is the time within which a note is tried again.
	longestPause = 5 * time.Minute
)

func (r request) hasNote() bool { return strings.Contains(string(r.body), noteText) }

// awaitNote returns within a second after the next attempt to post a note has begun.
func (w *world) awaitNote() {
	w.t.Helper()
	for start := time.Now(); time.Since(start) < 30*time.Minute; {
		w.during(time.Second)
		if slices.ContainsFunc(w.requests, request.hasNote) {
			return
		}
	}
	w.t.Fatal("no note was posted")
}

// wantAlertAtOnce lets a job fail, and expects its alert without a note, as soon as on an idle server.
func (w *world) wantAlertAtOnce(key string) {
	w.t.Helper()
	w.run(key, lock.Failed)
	w.during(2 * pollInterval)
	isAlert := func(r request) bool { return strings.Contains(string(r.body), key) && !r.hasNote() }
	if !slices.ContainsFunc(w.requests, isAlert) {
		w.t.Fatalf("no alert about %s in %s", key, w.requests)
	}
}

func TestAlertsOvertakeANoteThatTheReceiverDoesNotAccept(t *testing.T) {
	slack, teams := receiver("chat", config.FormatSlack), receiver("chat", config.FormatTeams)
	for name, c := range map[string]struct {
		to         config.Target
		status     int
		retryAfter string
	}{
		"slack accepts it":       {slack, http.StatusOK, ""},
		"slack fails":            {slack, http.StatusInternalServerError, ""},
		"slack asks for a pause": {slack, http.StatusServiceUnavailable, "600"},
		"slack hangs":            {slack, hangs, ""},
		"teams rejects it":       {teams, http.StatusBadRequest, ""},
		"a mail server hangs":    {mailReceiver("smtp://relay.example", "ops@example.com"), hangs, ""},
	} {
		t.Run(name, func(t *testing.T) {
			inWorld(t, []config.Target{c.to}, func(w *world) {
				w.noteStatus = c.status
				w.header.Set("Retry-After", c.retryAfter)
				w.lose("k", "shop")
				w.awaitNote()
				w.wantAlertAtOnce("backup")
				w.during(10 * time.Minute)
				w.wantAlertAtOnce("export")
				if c.status == http.StatusOK {
					return
				}

				w.during(time.Hour)
				w.awaitNote()
				w.during(mailTimeout)
				w.noteStatus = 0
				w.during(2 * maxRetryAfter)
				if got := w.toldOf(noteText); len(got) != 1 {
					w.t.Errorf("the repaired receiver got %d notes", len(got))
				}
			})
		})
	}
}

func TestARejectedNoteIsShownButRaisesNoAlarm(t *testing.T) {
	inWorld(t, chatAndPager, func(w *world) {
		w.settings.HeartbeatURL, w.noteStatus = "https://secret.invalid/beat/secret", http.StatusInternalServerError
		w.reload()
		w.lose("k", "shop")
		beats := w.beatsDuring(time.Hour)
		if told := w.toldOf("the receiver "); beats != 60 || told != nil {
			t.Errorf("got %d heartbeats, and reports at %q", beats, told)
		}
		if attempts := len(w.toldOf(noteText)); attempts < 12 || attempts > 20 {
			t.Errorf("got %d attempts in an hour", attempts)
		}
		n := w.nodes["a"]
		if err := n.LastError(); err != nil {
			t.Errorf("the health has %v", err)
		}
		if last := n.Inventory()[0].Last; last.Error != "HTTP status 500" || !strings.Contains(w.log, kindOverlap) {
			t.Errorf("the last delivery is %+v, and the log has:\n%s", last, w.log)
		}
	})
}

func TestRejectedNotesTakeNoRoomFromAlerts(t *testing.T) {
	withChat(t, func(w *world) {
		w.noteStatus = http.StatusInternalServerError
		for letter := 'a'; letter <= 'a'+maxNotes; letter++ {
			program := fmt.Sprintf("shop%c", letter)
			w.lose(program, program)
		}
		w.during(10 * time.Minute)
		w.run("cleanup", lock.CutShort) // its hint is in the last lane
		w.during(time.Minute)
		if got := w.toldOf(kindCutShort); len(got) != 1 {
			t.Errorf("got %s", w.requests)
		}
		if got := len(w.savedLedger("a").Outbox.Waiting); got != maxNotes {
			t.Errorf("%d notes are stored, want %d", got, maxNotes)
		}
	})
}

func TestOverlapsDuringAnOutageOfTheReceiverAreAllCounted(t *testing.T) {
	withChat(t, func(w *world) {
		w.status["chat"] = http.StatusBadGateway
		for range 3 {
			w.lose("k", "shop")
			w.during(overlapPause + time.Minute)
		}
		clear(w.status)
		w.wantOverlaps(2*longestPause, "shop lost a lock,", "shop lost 2 locks since the last note")
	})
}

func TestARejectedNoteKeepsItsIDWhicheverNodeLeads(t *testing.T) {
	for name, change := range map[string]func(*world){
		"a restart":   func(w *world) { w.kill("a"); w.start("a") },
		"a failover":  func(w *world) { w.kill("a"); w.leader = "b" },
		"a hand-over": func(w *world) { w.leader = "b" },
	} {
		t.Run(name, func(t *testing.T) {
			withChat(t, func(w *world) {
				w.start("b")
				w.noteStatus = hangs
				w.lose("k", "shop")
				w.awaitNote()
				first := decoded[slackMessage](w, "chat")[0]
				change(w)
				w.lose("mail", "mailer")
				w.during(2 * time.Minute)
				w.wantAlertAtOnce("backup")

				w.noteStatus = 0
				got := w.want(2*longestPause, "shop lost", "mailer lost")
				if got[0].ID != first.ID || got[1].ID == first.ID {
					w.t.Errorf("got the IDs %s and %s after %s", got[0].ID, got[1].ID, first.ID)
				}
			})
		})
	}
}

func TestADeferredRecipientGetsANoteLater(t *testing.T) {
	to := mailReceiver("smtp://relay.example", "grey@example.com", "ops@example.com")
	inWorld(t, []config.Target{to}, func(w *world) {
		w.lose("k", "shop")
		first := w.wantMails(time.Minute, noteText)[0]
		w.noteStatus = hangs
		w.awaitNote()
		if got := w.envelopesOf(first); !slices.Equal(got, []string{"<grey@example.com>"}) {
			t.Errorf("the email was repeated to %q", got)
		}
		w.wantAlertAtOnce("backup")
	})
}

// savedLedger reads the chat's ledger from a node's file, as any version does.
func (w *world) savedLedger(node string) ledger {
	_, cluster, err := readLedgers(filepath.Join(w.dir, node+"-chat"))
	if err != nil {
		w.t.Fatal(err)
	}
	return cluster
}

// A stored batch may have a note among its other events.
func TestANoteIsTakenOutOfAStoredBatch(t *testing.T) {
	alert := event{Subject: subject{topicJob, "backup"}, Phase: passed, Kind: kindFailed, Text: "backup failed"}
	for name, alerts := range map[string][]event{"alone": nil, "with an alert": {alert}} {
		t.Run(name, func(t *testing.T) {
			withChat(t, func(w *world) {
				w.noteStatus = http.StatusInternalServerError
				w.lose("k", "shop")
				w.during(time.Minute)
				w.kill("a")
				l := w.savedLedger("a")
				note := l.Outbox.Waiting[0]
				note.MessageID = ""
				l.Outbox = outbox{Sending: &batch{ID: "old", Events: append(alerts, note), Omitted: 7}}
				file := encode(snapshot{Format: fileFormat, Own: encode(ledger{}), Cluster: encode(l)})
				if err := os.WriteFile(filepath.Join(w.dir, "a-chat"), file, 0o600); err != nil {
					w.t.Fatal(err)
				}

				w.start("a")
				w.run("export", lock.Failed)
				w.during(time.Minute)
				w.requests = slices.DeleteFunc(w.requests, request.hasNote)
				events, omitted := 0, 0
				for _, m := range decoded[slackMessage](w, "chat") {
					events, omitted = events+len(m.Events), omitted+m.Omitted
				}
				if events != len(alerts)+1 || omitted != 7 {
					w.t.Errorf("got %s", w.requests)
				}
				w.noteStatus = 0
				w.wantOverlaps(longestPause, "shop lost a lock")
			})
		})
	}
}
