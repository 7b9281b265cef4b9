package api

import (
	"fmt"
	"net/http"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/ticketing-io/ticketing/admin/access"
	"github.com/ticketing-io/ticketing/admin/audit"
	"github.com/ticketing-io/ticketing/core/node"
	"github.com/ticketing-io/ticketing/core/replica"
	"github.com/ticketing-io/ticketing/core/service"
	"github.com/ticketing-io/ticketing/telemetry/events"
)

func TestForceReleaseNeedsTheCurrentToken(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t)
		c, answers := w.session()
		w.acquire(c, "k", 0)
		w.acquire(c, "k", time.Minute)
		if status, code := w.act("force-release", `{"key":"k","token":"99","reason":"why"}`); status != http.StatusConflict || code != "stale_token" {
			t.Errorf("wrong token: got %d %s", status, code)
		}
		if status, code := w.act("force-release?now=1", "\ufeff"+`{"key":"k","token":"100","reason":"why"}`); status != http.StatusOK {
			t.Errorf("current token: got %d %s", status, code)
		}
		if list := answers.list(); len(list) != 2 || list[1].Outcome != service.Granted || list[1].Token != 101 {
			t.Errorf("answers to the clients: got %+v", list)
		}
		if status, code := w.act("force-release", `{"key":"nobody-has-it","token":"100","reason":"why"}`); status != http.StatusConflict || code != "stale_token" {
			t.Errorf("free key: got %d %s", status, code)
		}
		if past := w.past("k"); past.End != "forced" || past.Token != "100" {
			t.Errorf("last grant: got %+v", past)
		}
	})
}

func TestDropWaiter(t *testing.T) {
	w := newWorld(t)
	c, answers := w.session()
	w.acquire(c, "k", 0)
	w.acquire(c, "k", time.Minute)
	var k struct{ Queue []struct{ ID string } }
	w.get("/key?key=k", &k)
	body := fmt.Sprintf(`{"key":"k","waiter":%q,"reason":"why"}`, k.Queue[0].ID)
	if status, code := w.act("drop-waiter", body); status != http.StatusOK {
		t.Errorf("got %d %s", status, code)
	}
	if list := answers.list(); list[1].Outcome != service.Busy {
		t.Errorf("answers to the client: got %+v", list)
	}
	if status, code := w.act("drop-waiter", body); status != http.StatusNotFound || code != "not_found" {
		t.Errorf("the same waiter again: got %d %s", status, code)
	}
}

func TestADroppedWaiterIsNotRejected(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t)
		c, _ := w.session()
		w.acquire(c, "k", 0)
		w.acquire(c, "k", time.Minute)
		queue, _ := w.service.Queue("k", 0, 1)
		w.service.DropWaiter("k", queue[0].ID)
		time.Sleep(2 * time.Second)
		get := func(path string) string { return w.as(access.Admin, http.MethodGet, path, "").Body.String() }
		wantAll(t, get("/timeline?key=k"), `"kind":"waiter_dropped"`, `"rejected":0`)
		wantAll(t, get("/contention/requests"), `"rejected":0,"cancelled":1`)
	})
}

func TestActionsOnTheNode(t *testing.T) {
	w := newWorld(t)
	for _, test := range []struct{ name, body, call string }{
		{"drain", `{"reason":"why"}`, "drain"},
		{"waive-grace-period", `{"confirm":"no-lease-is-live","reason":"why"}`, "waive"},
		{"transfer", `{"reason":"why"}`, "transfer "},
		{"transfer", `{"to":"n2","reason":"why"}`, "transfer n2"},
		{"add-member", `{"id":"n4","raft":"h:1","client":"h:2","reason":"why"}`, "add n4 h:1"},
		{"promote-member", `{"id":"n4","reason":"why"}`, "promote n4"},
		{"remove-member", `{"id":"n4","reason":"why"}`, "remove n4"},
		{"finalize-upgrade", `{"reason":"why"}`, "finalize"},
		{"snapshot", `{"reason":"why"}`, "snapshot"},
	} {
		w.node.calls = nil
		if status, code := w.act(test.name, test.body); status != http.StatusOK || !slices.Equal(w.node.calls, []string{test.call}) {
			t.Errorf("%s: got %d %s, calls to the node: %q", test.name, status, code, w.node.calls)
		}
	}
	if answer := w.as(access.Admin, http.MethodPost, "/actions/snapshot", `{"reason":"why"}`); answer.Body.String() != "the snapshot" {
		t.Errorf("snapshot: got %q", answer.Body)
	}
	for err, want := range map[error]string{
		node.ErrSingle: "409 rejected", error(&replica.Refusal{Text: "it is behind"}): "409 rejected",
		replica.ErrNotLeader: "503 unavailable", replica.ErrUnknown: "502 unknown", errDisk: "502 unknown",
	} {
		w.node.err = err
		if status, code := w.act("remove-member", `{"id":"n4","reason":"why"}`); fmt.Sprint(status, " ", code) != want {
			t.Errorf("%v: got %d %s, want %s", err, status, code, want)
		}
	}
	if status, code := w.act("close-connection", `{"connection":"`+w.api.locks.idOf(13)+`","reason":"why"}`); status != http.StatusNotFound {
		t.Errorf("unknown connection: got %d %s", status, code)
	}
}

func TestRestoreSnapshot(t *testing.T) {
	for query, want := range map[string]string{
		"?reason=a+move":                         "restore the file, waive false",
		"?reason=a+move&without_grace_period=1":  "restore the file, waive true",
		"?reason=a+move&without_grace_period=0":  "restore the file, waive false",
		"?reason=a+move&without_grace_period=no": "",
		"?reason=":                               "",
		"":                                       "",
	} {
		w := newWorld(t)
		got := w.as(access.Admin, http.MethodPost, "/actions/restore-snapshot"+query, "the file")
		if strings.Join(w.node.calls, "") != want || (got.Code == http.StatusOK) != (want != "") {
			t.Errorf("%q: got status %d, calls to the node: %q", query, got.Code, w.node.calls)
		}
		lines := w.api.Audit.Last(2)
		if want != "" && (len(lines) != 2 || lines[0].Action != "restore-snapshot" || lines[0].Reason != "a move") {
			t.Errorf("audit log: got %+v", lines)
		}
	}
}

// Viewers receive these events, but may not read the audit log.
func TestActionEventsDontNameTheOperator(t *testing.T) {
	w := newWorld(t)
	watch := w.api.Events.Watch(events.Filter{})
	defer watch.Close()
	w.act("drain", `{"reason":"the disk is old"}`)
	if e := <-watch.Events(); e.Kind != events.Action || e.Text != "drain, done: the disk is old" {
		t.Errorf("got %+v", e)
	}
}

// The same numbers may belong to other connections and waiters here.
func TestActionsRejectIDsOfOtherNodes(t *testing.T) {
	before, w := newWorld(t), newWorld(t)
	for _, w := range []*world{before, w} {
		c, _ := w.session()
		w.acquire(c, "k", 0)
		w.acquire(c, "k", time.Minute)
	}
	var seen struct{ Queue []struct{ ID string } }
	before.get("/key?key=k", &seen)
	var conns struct{ Open []struct{ ID string } }
	before.get("/connections", &conns)
	for name, body := range map[string]string{
		"drop-waiter":      fmt.Sprintf(`{"key":"k","waiter":%q,"reason":"why"}`, seen.Queue[0].ID),
		"close-connection": fmt.Sprintf(`{"connection":%q,"reason":"why"}`, conns.Open[0].ID),
	} {
		if status, code := w.act(name, body); status != http.StatusNotFound || code != "not_found" {
			t.Errorf("%s: got %d %s", name, status, code)
		}
		if status, code := before.act(name, body); status != http.StatusOK {
			t.Errorf("%s on its own node: got %d %s", name, status, code)
		}
	}
	if len(w.conns.closed) > 0 || w.service.Stats().Waiters != 1 {
		t.Errorf("closed connections: %v, waiters: %d, want none closed and 1 waiter", w.conns.closed, w.service.Stats().Waiters)
	}
}

// An action has an audit entry before it starts, and another one with its result. If the first
// can't be written, the action is rejected.
func TestActionsAreAudited(t *testing.T) {
	w := newWorld(t)
	w.node.err = error(&replica.Refusal{Text: "it is behind"})
	w.act("promote-member", `{"id":"n4","reason":"the reason <b>"}`)
	lines := w.api.Audit.Last(2)
	first, done := lines[1], lines[0]
	if first.Outcome != audit.Requested || first.User != "alice" || first.Role != "admin" || first.Address != "10.0.0.7" || first.Via != access.ViaBearer ||
		first.Action != "promote-member" || first.Target["id"] != "n4" || first.Reason != "the reason <b>" {
		t.Errorf("first entry: got %+v", first)
	}
	if done.Outcome != audit.Rejected || done.Error != "it is behind" || done.Previous != first.Hash {
		t.Errorf("second entry: got %+v", done)
	}
	w.node.calls = nil
	w.api.Audit.Close()
	if status, code := w.act("drain", `{"reason":"why"}`); status != http.StatusInternalServerError || code != "audit_failed" || len(w.node.calls) > 0 {
		t.Errorf("without a log: got %d %s, calls to the node: %v", status, code, w.node.calls)
	}
}

func TestInvalidActions(t *testing.T) {
	w := newWorld(t)
	for _, test := range []struct{ name, body string }{
		{"drain", ``},
		{"waive-grace-period", `{"reason":"why"}`},
		{"waive-grace-period", `{"confirm":"yes","reason":"why"}`},
		{"drain", `[]`},
		{"drain", `{}`},
		{"drain", `{"reason":""}`},
		{"drain", `{"reason":"  "}`},
		{"drain", `{"reason":7}`},
		{"drain", `{"reason":"two\nlines"}`},
		{"drain", `{"reason":"` + strings.Repeat("é", 501) + `"}`},
		{"drain", `{"reason":"why","key":"k"}`},
		{"force-release", `{"key":"k","reason":"why"}`},
		{"force-release?now=yes", `{"key":"k","token":"1","reason":"why"}`},
		{"force-release", `{"key":"k","token":"0","reason":"why"}`},
		{"force-release", `{"key":"k","token":"-1","reason":"why"}`},
		{"force-release", `{"key":"k","token":1,"reason":"why"}`},
		{"force-release", `{"key":"a b","token":"1","reason":"why"}`},
		{"force-release", `{"key":"` + strings.Repeat("k", 129) + `","token":"1","reason":"why"}`},
		{"drop-waiter", `{"key":"k","waiter":"x","reason":"why"}`},
		{"close-connection", `{"connection":"","reason":"why"}`},
		{"add-member", `{"id":"n4","raft":"no address","client":"h:2","reason":"why"}`},
		{"remove-member", `{"reason":"why"}`},
	} {
		if status, code := w.act(test.name, test.body); status != http.StatusBadRequest || code != "bad_request" {
			t.Errorf("%s %.60s: got %d %s", test.name, test.body, status, code)
		}
	}
	if status, code := w.act("drain", `{"reason":"`+strings.Repeat("x", maxBody)+`"}`); status != http.StatusRequestEntityTooLarge || code != "too_large" {
		t.Errorf("large body: got %d %s", status, code)
	}
	if len(w.node.calls) > 0 || len(w.api.Audit.Last(1)) > 0 {
		t.Errorf("invalid actions were carried out: %v", w.node.calls)
	}
}
