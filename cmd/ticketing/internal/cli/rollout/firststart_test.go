package rollout

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/ticketing-io/ticketing/admin/apitypes"
)

const gracePeriod = 250 * time.Second

// delayed is a cluster in which one node announces a wait of gracePeriod. While it is a member, there is no leader.
type delayed struct {
	operator
	id    string
	began time.Time
	lasts time.Duration
}

func (d delayed) waits() bool { return time.Since(d.began) < d.lasts }

func (d delayed) State(ctx context.Context, id string) (apitypes.Bundle, error) {
	state, err := d.operator.State(ctx, id)
	if id == d.id && d.waits() {
		state.FirstStart = &apitypes.FirstStart{Reason: "its files are old", Remaining: max(gracePeriod-time.Since(d.began), 0).Milliseconds()}
	}
	return state, err
}

func (d delayed) Members(ctx context.Context) ([]apitypes.Member, error) {
	if d.waits() && d.member(d.id) != nil {
		return nil, fmt.Errorf("no leader for %v", time.Since(d.began))
	}
	return d.operator.Members(ctx)
}

func TestApplyWaitsOutAFirstStartAndSaysWhyOnce(t *testing.T) {
	for name, test := range map[string]struct {
		nodes, waiting string
		lasts          time.Duration
		fails          bool
	}{
		"a new cluster":         {"a b c", "b", gracePeriod, false},
		"a waiver":              {"a b c", "b", 30 * time.Second, false},
		"a node that is added":  {"a b c d", "d", gracePeriod, false},
		"a wait without an end": {"a b c", "b", time.Hour, true},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				w := newWorld(t, "a b c")
				f := w.bundle(test.nodes, "")
				f.setting = "new"
				cluster := delayed{operator{w, f}, test.waiting, time.Now(), test.lasts}
				var said []string
				r := &Rollout{Bundle: f.Bundle, Cluster: cluster, Timeout: time.Minute, Planned: func([]Step) {}, Done: func(Step, bool) {}}
				r.Waiting = func(reason string) {
					if cluster.waits() {
						said = append(said, reason)
					}
					if !slices.Contains(w.changes, "update c") {
						t.Errorf("the files wait too: %q", w.changes)
					}
				}

				problems := r.Run(t.Context(), r.Prepare(t.Context()))
				if (problems != nil) != test.fails || slices.Contains(w.changes, "restart a") == test.fails {
					t.Errorf("got %v after %q", problems, w.changes)
				}
				if len(said) != 1 || !strings.HasSuffix(said[0], "starts in 4m10s: its files are old") {
					t.Errorf("said %q", said)
				}
				if took := time.Since(cluster.began); took > min(test.lasts, gracePeriod)+time.Minute {
					t.Errorf("took %v", took)
				}
			})
		})
	}
}
