package notify

import (
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/ticketing-io/ticketing/admin/apitypes"
	"github.com/ticketing-io/ticketing/admin/finding"
	"github.com/ticketing-io/ticketing/admin/manual/explain"
)

// findingsOf returns findings that have some health. Each has the kind of its notice's name, if the table has that.
func findingsOf(h apitypes.Health) (list finding.List) {
	if h.State != apitypes.StateHealthy && len(h.Problems) == 0 {
		h.Problems = []apitypes.Notice{{Message: "something is wrong"}}
	}
	for i, n := range slices.Concat(h.Problems, h.Warnings) {
		f := finding.Finding{Kind: &finding.Kind{Name: n.Name, Level: finding.Degraded}}
		if i >= len(h.Problems) {
			f.Kind.Level = finding.Warning
		}
		name, subject, _ := strings.Cut(n.Name, "/")
		for _, k := range []*finding.Kind{finding.Member, finding.Quorum, finding.Behind, finding.RestartDue, finding.Deadlock} {
			if k.Name == name {
				f.Kind, f.Node = k, subject
			}
		}
		f.Token, _ = strconv.ParseUint(subject, 10, 64)
		f.IsUnplanned = name == "node" && n.Topic != explain.Restart
		f.Case = finding.Words{Says: strings.TrimPrefix(n.Message, f.Kind.Prefix), Advice: n.Hint}
		list = append(list, f)
	}
	return list
}

func degraded(problems ...apitypes.Notice) apitypes.Health {
	return apitypes.Health{State: apitypes.StateDegraded, Problems: problems}
}

func TestANewLeaderEndsNoDeadlockBeforeItsWaitersAreBack(t *testing.T) {
	warned := wellAgain
	warned.Warnings = []apitypes.Notice{{Name: "reload", Message: "a reload failed"}}
	for name, rest := range map[string]apitypes.Health{"alone": wellAgain, "beside a warning": warned} {
		t.Run(name, func(t *testing.T) {
			inWorld(t, chatAndPager, func(w *world) {
				deadlock := degraded(apitypes.Notice{Name: "deadlock/7", Message: "deadlock: a cycle"})
				deadlock.Warnings = rest.Warnings
				w.start("b")
				w.health = deadlock
				w.during(2 * time.Minute)
				w.leader, w.health = "b", rest
				w.wantSilence(reliefTime - 2*time.Second)
				w.health = deadlock
				w.wantSilence(time.Minute)
			})
		})
	}
}

func TestAHealthProblemIsIdentifiedByItsNameAndNotByItsAdvice(t *testing.T) {
	inWorld(t, allPagers, func(w *world) {
		keys := apitypes.Notice{Name: "limit/keys", Message: "keys limit reached", Hint: "Release the locks of client a."}
		w.health = degraded(keys)
		w.during(pageTime - 5*time.Second)
		first := w.lastIncident("trigger")
		if first.labels["problem"] != "limit/keys" {
			t.Errorf("got %v", first.labels)
		}

		keys.Hint = "Release some locks."
		w.health = degraded(keys)
		incidents{}.want(w, aWhile)
		w.health = degraded(keys, apitypes.Notice{Name: "limit/waiters", Message: "waiters limit reached", Hint: keys.Hint})
		open := incidents{}
		open.want(w, 2*pageTime, "waiters limit reached")
		w.health = degraded(keys)
		open.want(w, time.Minute)
		w.closeIncident(first)
	})
}

// Version 0.5.0 has written the files in testdata after a failed reload, and has sent this key and these labels.
func TestAHealthProblemOfAReleaseClosesUnderItsOldKey(t *testing.T) {
	released := incident{"ticketing-e506533bd6d2c63fb47cc1ac1c2a8d04", map[string]string{
		"alertname": "TicketingDegraded", "cluster": "locks", "cluster_id": "7a929d5e680a78ac", "problem": "fac82819", "severity": "warning",
	}}
	const releasedHint = "Correct the errors in the log of the server, and reload it again. Until then, a restart can fail."
	upgrade := func(w *world, hint string) {
		w.kill("a")
		for name, recorded := range map[string]string{"pager": "pager", "alerts": "alerts", "alerts2": "alerts"} {
			data, err := os.ReadFile("testdata/0.5.0/notified-" + recorded + ".json")
			if err == nil {
				err = os.WriteFile(filepath.Join(w.dir, "a-"+name), data, 0o600)
			}
			if err != nil {
				t.Fatal(err)
			}
		}
		w.health.Warnings = []apitypes.Notice{{Name: "reload", Message: "the last reload failed", Hint: hint}}
		w.start("a")
	}

	inWorld(t, allPagers, func(w *world) {
		upgrade(w, releasedHint)
		open := incidents{}
		open.want(w, aWhile, "reload failed") // the receiver's address is not the recorded one, so it gets the incident again
		if keys := slices.Collect(maps.Keys(open)); keys[0] != released.key {
			t.Errorf("got the keys %q", keys)
		}
		w.closeIncident(released)
	})

	inWorld(t, allPagers, func(w *world) {
		upgrade(w, "Advice in other words.")
		if got := w.lastIncident("resolve"); !got.equal(released) {
			t.Errorf("got %+v", got)
		}
		incidents{}.want(w, pageTime, "reload failed")
	})
}
