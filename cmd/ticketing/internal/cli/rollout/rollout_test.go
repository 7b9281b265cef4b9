package rollout

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli/adminclient"
	"github.com/ticketing-io/ticketing/core/config/revision"
	"github.com/ticketing-io/ticketing/core/link"
)

// scenario is a change of a cluster.
type scenario struct {
	name    string
	cluster string
	prepare func(w *world) *files
	changes string // that apply makes, in their order
	problem string // part of the problems; empty if apply succeeds
}

func withSetting(f *files, value string) *files {
	f.setting = value
	return f
}

var successes = []scenario{
	{"new files", "a b c", func(w *world) *files { return w.bundle("c a b", "") }, "update a, update b, update c", ""},
	{"a setting that needs a restart", "a b c", func(w *world) *files { return withSetting(w.bundle("a b c", ""), "9") },
		"update a, update b, update c, restart b, restart c, restart a", ""},
	{"restart of the only node", "a", func(w *world) *files { return withSetting(w.bundle("a", ""), "9") }, "update a, restart a", ""},
	{"a dead node is replaced", "a b c", func(w *world) *files {
		w.nodes["c"].err = errDown
		return w.bundle("a b d", "c")
	}, "update a, update b, add d, remove c, promote d", ""},
	{"a dead node is replaced at its address", "a b c", func(w *world) *files {
		w.nodes["c"].err = errDown
		f := w.bundle("a b d", "c")
		f.Nodes[2].Raft = "c:5226"
		return f
	}, "update a, update b, remove c, add d, promote d", ""},
	{"the leader is replaced", "a b c", func(w *world) *files { return w.bundle("d b c", "a") },
		"update b, update c, add d, promote d, remove a", ""},
	{"all but one are replaced", "a b c", func(w *world) *files { return w.bundle("c d e", "a b") },
		"update c, add d, add e, promote d, promote e, remove a, remove b", ""},
	{"one node grows to three before it restarts", "a", func(w *world) *files {
		f := withSetting(w.bundle("a b c", ""), "9")
		for _, id := range []string{"b", "c"} {
			w.nodes[id].setting, w.nodes[id].wanted = "9", "9"
		}
		return f
	}, "update a, add b, add c, promote b, promote c, restart a", ""},
	{"three nodes restart before they shrink", "a b c", func(w *world) *files { return withSetting(w.bundle("a b", "c"), "9") },
		"update a, update b, restart b, restart a, remove c", ""},
	{"a new node was installed from an earlier revision", "a b c", func(w *world) *files {
		w.install("d", w.base)
		return w.bundle("a b d", "c")
	}, "update a, update b, add d, update d, promote d, remove c", ""},
	{"a node has moved", "a b c", func(w *world) *files {
		f := w.bundle("a b c", "")
		f.Nodes[1].Raft = "elsewhere:5226"
		return f
	}, "update a, update b, update c, move b", ""},
	{"credentials are confirmed", "a b c", func(w *world) *files {
		f := w.bundle("a b c", "")
		f.Revision = w.base
		w.nodes["b"].state.Unconfirmed = "a backup was restored"
		return f
	}, "update b", ""},
	{"a node that missed steps of rotations catches up", "a b c", func(w *world) *files {
		f := w.bundle("a b c", "")
		f.token, w.nodes["a"].token, w.nodes["b"].token = "new", "new", "new"
		w.nodes["c"].oldCA = true
		return f
	}, "update a, update b, update c", ""},
}

// spoil returns a scenario in which node c prevents all changes.
func spoil(name, problem string, change func(w *world, c *fakeNode)) scenario {
	return scenario{name, "a b c", func(w *world) *files {
		change(w, w.nodes["c"])
		return w.bundle("a b c", "")
	}, "", problem}
}

var failures = []scenario{
	spoil("invalid files", "node c rejects its files: rejected\nAsk the node.", func(_ *world, c *fakeNode) { c.rejects = true }),
	spoil("invalid files hold up a revocation", "To revoke something first, undo", func(_ *world, c *fakeNode) { c.rejects = true }),
	spoil("a version that is too old", "Upgrade a cluster to 0.11.0 first", func(_ *world, c *fakeNode) { c.err = adminclient.ErrTooOld }),
	spoil("not allowed", "cluster.allow_apply is off", func(_ *world, c *fakeNode) { c.state.Allowed = false }),
	spoil("no revision", "not installed from a bundle", func(_ *world, c *fakeNode) { c.state.Revision = nil }),
	spoil("another cluster", "from another bundle", func(_ *world, c *fakeNode) { c.state.Revision = new(revision.First()) }),
	spoil("a diverged copy", "from another copy", func(w *world, c *fakeNode) { c.state.Revision = new(w.base.Next()) }),
	spoil("a diverged copy with more changes", "ticketing generate pull locks", func(w *world, c *fakeNode) {
		c.state.Revision = new(w.base.Next().Next())
	}),
	{"an outdated copy", "a b c", func(w *world) *files {
		f := w.bundle("a b c", "")
		w.nodes["c"].state.Revision = new(f.Revision.Next())
		return f
	}, "", "newer than this bundle"},
	{"a skipped step of rotate-token", "a b c", func(w *world) *files {
		f := w.bundle("a b c", "")
		f.token = "new"
		return f
	}, "", "a step of rotate-token was skipped"},
	{"a skipped step of the service CA", "a", func(w *world) *files {
		w.nodes["a"].oldCA = true
		return w.bundle("a", "")
	}, "", "a step of rotate-ca was skipped"},
	{"a skipped step of the cluster CA", "a", func(w *world) *files {
		w.nodes["a"].err = fmt.Errorf("%w: tls: unknown certificate authority", link.ErrRefused)
		return w.bundle("a", "")
	}, "", "a step of rotate-ca was skipped"},
	{"a node is down", "a b c", func(w *world) *files {
		w.nodes["a"].err, w.leader = errDown, "b"
		return withSetting(w.bundle("a b c", ""), "9")
	}, "update b, update c", "postponed to keep the majority safe: restart b, restart c"},
	{"no leader", "a b c", func(w *world) *files {
		w.nodes["b"].err, w.nodes["c"].err = errDown, errDown
		return w.bundle("a b d", "c")
	}, "", "node d rejects its files"},
	{"a replacement doesn't run yet", "a b c", func(w *world) *files {
		f := w.bundle("a b d", "c")
		w.nodes["c"].err, w.nodes["d"].err = errDown, errDown
		return f
	}, "update a, update b", "apply again:\ninstall d"},
	{"only one of two new nodes runs", "a", func(w *world) *files {
		f := w.bundle("a b c", "")
		w.nodes["c"].err = errDown
		return f
	}, "update a", "No member is changed"},
	{"a healthy node stays while another one is down", "a b c d e", func(w *world) *files {
		w.nodes["b"].err = errDown
		return w.bundle("a b c d", "e")
	}, "update a, update c, update d", "postponed to keep the majority safe: remove e"},
	{"a member that the bundle never had stays", "a b c", func(w *world) *files { return w.bundle("a b", "") },
		"update a, update b", "node c is a member, but not in the bundle"},
	{"two voters can't restart", "a b", func(w *world) *files { return withSetting(w.bundle("a b", ""), "9") },
		"update a, update b", "needs both of its voters"},
	{"a node can't start", "a b c", func(w *world) *files { return withSetting(w.bundle("a b c", ""), "bad") },
		"update a, update b, update c, restart b", "node b could not start with the new settings, and returned to its previous ones: address"},
}

func textOf(problems []Problem) string {
	var b strings.Builder
	for _, p := range problems {
		fmt.Fprintf(&b, "%s\n%s\n", p.Message, p.Hint)
	}
	return b.String()
}

func (s *scenario) check(t *testing.T, w *world, problems []Problem) {
	t.Helper()
	if got := strings.Join(w.changes, ", "); got != s.changes {
		t.Errorf("got the changes %q, want %q", got, s.changes)
	}
	if got := textOf(problems); !strings.Contains(got, s.problem) || (got == "") != (s.problem == "") {
		t.Errorf("got the problems %q, want %q", got, s.problem)
	}
}

func TestStepsAndTheirOrder(t *testing.T) {
	each(t, append(successes, failures...), func(t *testing.T, s *scenario) {
		w := newWorld(t, s.cluster)
		s.check(t, w, w.apply(t.Context(), s.prepare(w), false))
	})
}

func TestRepeatingChangesNothing(t *testing.T) {
	each(t, successes, func(t *testing.T, s *scenario) {
		w := newWorld(t, s.cluster)
		f := s.prepare(w)
		w.apply(t.Context(), f, false)
		s.check(t, w, w.apply(t.Context(), f, false))
	})
}

// atEachRequest calls test with a new world in which fault runs after the first request, then after the second, and so on.
func atEachRequest(t *testing.T, s *scenario, fault func() error, test func(w *world, f *files)) {
	for at, reached := 1, true; reached && !t.Failed(); at++ {
		w := newWorld(t, s.cluster)
		requests := 0
		w.after = func() error {
			requests++
			if requests == at {
				return fault()
			}
			return nil
		}
		test(w, s.prepare(w))
		reached = requests >= at
	}
}

// checkOnce fails the test unless the changes of a scenario were made, each only once.
func (s *scenario) checkOnce(t *testing.T, w *world, problems []Problem) {
	t.Helper()
	want := strings.Split(s.changes, ", ")
	got := slices.Sorted(slices.Values(w.changes))
	if slices.Sort(want); problems != nil || !slices.Equal(got, want) {
		t.Errorf("got the changes %q and the problems %q, want %s", w.changes, textOf(problems), s.changes)
	}
}

func TestContinuesAfterAnInterruptionAtAnyRequest(t *testing.T) {
	each(t, successes, func(t *testing.T, s *scenario) {
		var interrupt context.CancelFunc
		fault := func() error {
			interrupt()
			return context.Canceled
		}
		atEachRequest(t, s, fault, func(w *world, f *files) {
			ctx, cancel := context.WithCancel(t.Context())
			defer cancel()
			interrupt = cancel
			w.apply(ctx, f, false)
			w.after = noFault
			time.Sleep(restartTime)
			s.checkOnce(t, w, w.apply(t.Context(), f, false))
		})
	})
}

func TestALostAnswerRepeatsNoChange(t *testing.T) {
	each(t, successes, func(t *testing.T, s *scenario) {
		lost := func() error { return errors.New("connection reset") }
		atEachRequest(t, s, lost, func(w *world, f *files) {
			problems := w.apply(t.Context(), f, false)
			if problems != nil { // a node seemed to be unreachable
				w.after = noFault
				problems = w.apply(t.Context(), f, false)
			}
			s.checkOnce(t, w, problems)
		})
	})
}

func TestTwoOperatorsApplyTheSameBundleAtOnce(t *testing.T) {
	each(t, successes, func(t *testing.T, s *scenario) {
		for _, delay := range []time.Duration{0, 3 * time.Millisecond, time.Second, 5 * time.Second, 11 * time.Second} {
			w := newWorld(t, s.cluster)
			f := s.prepare(w)
			var wg sync.WaitGroup
			wg.Go(func() { w.apply(t.Context(), f, false) })
			time.Sleep(delay)
			w.apply(t.Context(), f, false)
			wg.Wait()
			s.checkOnce(t, w, w.apply(t.Context(), f, false))
		}
	})
}

func TestOfTwoDivergedCopiesOneReachesAllNodes(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		for delay := time.Duration(0); delay < 8*time.Millisecond; delay += time.Millisecond / 2 {
			w := newWorld(t, "a b c")
			copies := []*files{w.bundle("a b c", ""), w.bundle("c b a", "")}
			var problems [2][]Problem
			var wg sync.WaitGroup
			wg.Go(func() { problems[0] = w.apply(t.Context(), copies[0], false) })
			time.Sleep(delay)
			problems[1] = w.apply(t.Context(), copies[1], false)
			wg.Wait()

			winner := slices.IndexFunc(problems[:], func(list []Problem) bool { return list == nil })
			if winner < 0 || problems[1-winner] == nil {
				t.Fatalf("after %s: want one success, got %v", delay, problems)
			}
			for id, n := range w.nodes {
				if n.state.Revision.ID != copies[winner].Revision.ID {
					t.Errorf("after %s: node %s has the other copy", delay, id)
				}
			}
		}
	})
}

func TestABadSettingStopsOnlyOneNodeHoweverOftenItIsApplied(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t, "a b c")
		bad := withSetting(w.bundle("a b c", ""), "bad")
		w.apply(t.Context(), bad, false)
		w.leader = "b" // would be last otherwise
		if w.apply(t.Context(), bad, false) == nil || w.nodes["a"].restarts+w.nodes["c"].restarts > 0 {
			t.Fatalf("got %v, want restarts only of b, and a problem", w.changes)
		}

		w.base, w.changes = bad.Revision, nil
		corrected := scenario{changes: "update a, update b, update c"}
		corrected.check(t, w, w.apply(t.Context(), w.bundle("a b c", ""), false))
	})
}

func TestSkipStepsReplacesATokenAtOnce(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t, "a")
		f := w.bundle("a", "")
		f.token = "new"
		if problems := w.apply(t.Context(), f, true); problems != nil || w.nodes["a"].token != "new" {
			t.Errorf("got the token %q and %v", w.nodes["a"].token, problems)
		}
	})
}

func TestOnlyAnIntendedRevocationGoesThroughAndNamesItsConnections(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t, "a b c")
		w.open = []Connection{{Token: "old", Client: "web1"}, {Token: "app", Client: "web2"}}
		f := w.bundle("a b c", "")
		f.revokes = true
		check := func(name string, mayRevoke func(string) bool, refusals, affected int) {
			p := (&Rollout{Bundle: f.Bundle, Cluster: operator{w, f}, MayRevoke: mayRevoke}).Prepare(t.Context())
			if len(p.Refusals) != refusals || !slices.Equal(p.Affected, w.open[:affected]) {
				t.Errorf("%s: got the refusals %v and the connections %v", name, p.Refusals, p.Affected)
			}
		}
		none := func(string) bool { return false }

		check("apply", nil, 0, 1)
		check("the change removes the client", func(token string) bool { return token == "old" }, 0, 1)
		check("an unrelated change", none, 1, 1)
		w.nodes["a"].revoked = true
		check("followers catch up", none, 0, 0)
	})
}

func TestALiveNodeStaysIfAnotherFailsBeforeItsRemoval(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t, "a b c")
		w.after = func() error {
			if w.voters() == "a b c d" {
				w.nodes["b"].err = errDown
			}
			return nil
		}
		want := scenario{changes: "update a, update b, add d, promote d", problem: "cannot remove node c: node b"}
		want.check(t, w, w.apply(t.Context(), w.bundle("a b d", "c"), false))
	})
}
