package rollout

import (
	"context"
	"errors"
	"maps"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/ticketing-io/ticketing/admin/apitypes"
)

// emptied is a cluster whose nodes have lost their data. A node has the members of its installation until it restarts with
// the bundle's files. The nodes begin their wait when all have the same members.
type emptied struct {
	operator
	installed map[string]string // the members of each empty node, such as "a b c". "c=old" has another address
	hasServed bool
	isCutOff  bool // the nodes can't reach each other
}

func (e emptied) founders(id string) map[string]string {
	if n := e.nodes[id]; n.restarts > 0 && n.state.Revision.ID == e.files.Revision.ID {
		return e.files.founders()
	}
	addresses := map[string]string{}
	for member := range strings.FieldsSeq(e.installed[id]) {
		name, _, _ := strings.Cut(member, "=")
		addresses[name] = member + ":5226"
	}
	return addresses
}

func (e emptied) agree() bool {
	for _, m := range e.files.Nodes {
		if !maps.Equal(e.founders(m.ID), e.files.founders()) {
			return false
		}
	}
	return true
}

func (e emptied) State(ctx context.Context, id string) (apitypes.Bundle, error) {
	state, err := e.operator.State(ctx, id)
	if e.installed[id] != "" {
		state.Founders, state.LostData = e.founders(id), e.hasServed
	}
	if e.agree() && !e.isCutOff {
		state.FirstStart = &apitypes.FirstStart{Reason: "restore a backup", Remaining: gracePeriod.Milliseconds()}
	}
	return state, err
}

func (e emptied) Members(context.Context) ([]apitypes.Member, error) {
	return nil, errors.New("no leader")
}

func TestApplyPreparesEmptyNodesForARestore(t *testing.T) {
	type lists = map[string]string
	for name, test := range map[string]struct {
		nodes                  string
		installed              lists
		setting                string
		mayBeNew, areCutOff    bool
		wantRestarts, wantHint string
	}{
		"unchanged": {nodes: "a b c", installed: lists{"a": "a b c", "b": "a b c", "c": "a b c"}},
		"one node":  {nodes: "a", installed: lists{"a": "a"}},
		"a setting": {nodes: "a", installed: lists{"a": "a"}, setting: "new", wantRestarts: "a"},
		"replaced":  {nodes: "a b d", installed: lists{"a": "a b c", "b": "a b c", "d": "a b d"}, wantRestarts: "a b"},
		"added":     {nodes: "a b c", installed: lists{"a": "a b", "b": "a b", "c": "a b c"}, wantRestarts: "a b"},
		"removed":   {nodes: "a b", installed: lists{"a": "a b c", "b": "a b c"}, wantRestarts: "a b"},
		"moved":     {nodes: "a b c", installed: lists{"a": "a b c=old", "b": "a b c=old", "c": "a b c"}, wantRestarts: "a b"},
		"new machines with old files": {
			nodes: "a b d", installed: lists{"a": "a b c", "b": "a b c", "d": "a b d"}, mayBeNew: true,
			wantRestarts: "a b", wantHint: "the next apply waits",
		},
		"the former members could be a majority": {
			nodes: "a d e", installed: lists{"a": "a b c", "d": "a b d", "e": "a d e"}, setting: "new",
			wantRestarts: "d e", wantHint: "stopped for good, or two clusters could grant the same locks.\nThen restart the node",
		},
		"a former member could have been the only voter": {nodes: "b", installed: lists{"b": "a b"}, wantHint: "restart b"},
		"one node has its data": {
			nodes: "a b d", installed: lists{"a": "a b c", "b": "a b c"}, wantHint: "from the others (d)",
		},
		"a firewall": {
			nodes: "a b", installed: lists{"a": "a b", "b": "a b"}, areCutOff: true, wantHint: "Check DNS",
		},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				w := newWorld(t, test.nodes)
				w.grantsNothing = true
				f := w.bundle(test.nodes, "")
				f.setting = test.setting
				cluster := emptied{operator{w, f}, test.installed, !test.mayBeNew, test.areCutOff}
				r := &Rollout{Bundle: f.Bundle, Cluster: cluster, Timeout: time.Minute}
				r.Planned, r.Done, r.Waiting = func([]Step) {}, func(Step, bool) {}, func(string) {}

				began := time.Now()
				problems := r.Run(t.Context(), r.Prepare(t.Context()))
				if took := time.Since(began); took > time.Minute {
					t.Errorf("took %v of the time for a restore", took)
				}
				var restarted []string
				for _, change := range w.changes {
					if id, ok := strings.CutPrefix(change, "restart "); ok {
						restarted = append(restarted, id)
					}
				}
				if !slices.Equal(restarted, strings.Fields(test.wantRestarts)) {
					t.Errorf("got %q, want restarts of %q", w.changes, test.wantRestarts)
				}
				if test.wantHint == "" && (problems != nil || !cluster.agree()) {
					t.Errorf("the nodes can't take a restore: %v", problems)
				}
				if test.wantHint != "" && (len(problems) != 1 || !strings.Contains(problems[0].Hint, test.wantHint)) {
					t.Errorf("got %q, want the hint %q", problems, test.wantHint)
				}
			})
		})
	}
}

// The plan has no turns, so its restarts could cost the majority of a cluster that has started in the meantime.
func TestApplyRestartsNoNodeThatHasJoinedAClusterSinceThePlan(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t, "a")
		w.grantsNothing = true
		f := w.bundle("a", "")
		f.setting = "new"
		cluster := emptied{operator: operator{w, f}, installed: map[string]string{"a": "a"}, hasServed: true}
		r := &Rollout{Bundle: f.Bundle, Cluster: cluster, Timeout: time.Minute}
		r.Planned, r.Done, r.Waiting = func([]Step) {}, func(Step, bool) {}, func(string) {}
		plan := r.Prepare(t.Context())
		if !slices.Contains(plan.Steps, Step{Restart, "a"}) {
			t.Fatalf("got the steps %v, want a restart", plan.Steps)
		}

		clear(cluster.installed)
		r.Run(t.Context(), plan)
		if slices.Contains(w.changes, "restart a") {
			t.Errorf("got %q, want no restart", w.changes)
		}
	})
}
