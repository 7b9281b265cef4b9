package api

import (
	"fmt"
	"os"
	"testing"
	"testing/synctest"
	"time"

	"github.com/ticketing-io/ticketing/admin/audit"
	"github.com/ticketing-io/ticketing/telemetry/history"
)

// auditWorld is node n1 of a cluster. Node n2 has an empty log.
func auditWorld(t *testing.T) *world {
	w := newWorld(t)
	w.node.state.ID, w.node.state.Clustered, w.node.state.Serving = "n1", true, true
	w.other = `{"file":"audit.jsonl"}`
	return w
}

// actAndWait returns the Unix time of an action in ms, an hour after it.
func (w *world) actAndWait(name, body string) int64 {
	at := time.Now().UnixMilli()
	w.act(name, body)
	time.Sleep(time.Hour)
	synctest.Wait()
	return at
}

// readAudit returns an answer, the logs and reasons of its lines, and its nodes with an error.
func (w *world) readAudit(query string, args ...any) (f auditForm, reasons, missing string) {
	w.t.Helper()
	w.get("/audit?"+fmt.Sprintf(query, args...), &f)
	for _, line := range f.Lines {
		reasons += line.Log + " " + line.Reason + ", "
	}
	for _, n := range f.Nodes {
		if n.Error != "" {
			missing += fmt.Sprintf("%s (removed: %t) ", n.ID, n.Removed)
		}
	}
	return f, reasons, missing
}

// The log of all nodes is sorted by time. It lists the nodes whose entries are missing.
func TestAuditLogOfAllNodes(t *testing.T) {
	w := auditWorld(t)
	w.act("drain", `{"reason":"here"}`)
	for _, other := range []string{"", `{"file":""}`} {
		w.other = other
		if _, got, missing := w.readAudit(""); got != "n1 here, n1 here, " || missing != "n2 (removed: false) " {
			t.Errorf("n2 answers %q: got %s %s", other, got, missing)
		}
	}
	w.other = `{"file":"f","lines":[{"log":"n2","at":"2999-01-01T00:00:00Z","reason":"later"},{"log":"n2","at":"2001-01-01T00:00:00Z","reason":"earlier"}]}`
	if f, got, missing := w.readAudit("limit=4"); got != "n2 later, n1 here, n1 here, n2 earlier, " || missing != "" || f.CompleteSince != 0 {
		t.Errorf("with n2: got %s %+v", got, f)
	}
	w.requests = nil
	if _, got, _ := w.readAudit("local=1"); got != "n1 here, n1 here, " || len(w.requests) > 0 {
		t.Errorf("only this node: got %s, requests %v", got, w.requests)
	}
}

func TestAuditSaysWhereItIsCutOff(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := auditWorld(t)
		first, second := w.actAndWait("drain", `{"reason":"first"}`), w.actAndWait("drain", `{"reason":"second"}`)
		if f, _, _ := w.readAudit("limit=4"); f.CompleteSince != 0 || f.More {
			t.Errorf("all: got %+v", f)
		}
		if f, got, _ := w.readAudit("limit=2"); got != "n1 second, n1 second, " || f.CompleteSince != first+1 || !f.More {
			t.Errorf("the limit: got %+v", f)
		}
		if f, got, _ := w.readAudit("limit=2&to=%d", second-1); got != "n1 first, n1 first, " || f.CompleteSince != 0 {
			t.Errorf("the older page: got %+v", f)
		}

		// A node has only its newest lines in memory.
		later := time.Now().UnixMilli()
		for range 1000 {
			if err := w.api.Audit.Write(audit.Line{}); err != nil {
				t.Fatal(err)
			}
		}
		if f, got, _ := w.readAudit("local=1&to=%d", later-1); got != "" || f.CompleteSince != later || f.More {
			t.Errorf("before the lines in memory: got %+v", f)
		}
	})
}

func TestAuditNamesARemovedNode(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := auditWorld(t)
		w.api.RemovedMembers = func() []string { return []string{"n3"} }
		check := func(when string, from int64, want string) {
			t.Helper()
			if _, _, missing := w.readAudit("from=%d", from); missing != want {
				t.Errorf("%s: got %q, want %q", when, missing, want)
			}
		}
		const named = "n3 (removed: true) "
		check("removed at an unknown time", time.Now().UnixMilli(), named)
		removed := w.actAndWait("remove-member", `{"id":"n3","reason":"dead"}`)
		check("up to the removal", removed, named)
		check("after the removal", removed+1, "")

		w.api.Memory.History = history.New(1 << 20)
		time.Sleep(time.Hour)
		w.api.Memory.History.Add(nil, 1)
		check("the history has dropped the removal", removed, named)
		check("after what the history has dropped", time.Now().UnixMilli()+1, "")
	})
}

// An empty disk under the same ID is the same as a file that was moved away.
func TestAuditSaysThatALogWasLost(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := auditWorld(t)
		lost := w.actAndWait("drain", `{"reason":"lost"}`)
		if err := os.Remove(w.api.Audit.Name()); err != nil {
			t.Fatal(err)
		}
		kept := w.actAndWait("drain", `{"reason":"kept"}`)
		if f, got, _ := w.readAudit(""); got != "n1 kept, n1 kept, " || f.CompleteSince != lost+1 {
			t.Errorf("got %+v", f)
		}
		if f, _, _ := w.readAudit("from=%d", lost+1); f.CompleteSince != 0 {
			t.Errorf("after the lost action: got %+v", f)
		}

		// A server in memory loses its history in a restart.
		w.api.Memory.History = history.New(1 << 20)
		w.other = fmt.Sprintf(`{"file":"f","nodes":[{"began_ms":%d}]}`, lost)
		if f, _, _ := w.readAudit(""); f.CompleteSince != kept {
			t.Errorf("without the history: got %+v", f)
		}
	})
}
