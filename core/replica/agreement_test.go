package replica

import (
	"context"
	"testing"
	"time"

	"github.com/ticketing-io/ticketing/core/lock"
)

// diverge changes a node's state outside the log.
func (n *meshNode) diverge() {
	f := n.fsm.Load()
	f.mu.Lock()
	defer f.mu.Unlock()
	f.machine.Recover(0)
}

func TestDivergedNodeGoesOutOfService(t *testing.T) {
	for _, role := range []string{"leader", "follower", "follower that loads its snapshot in an idle cluster"} {
		inMesh(t, 3, nil, func(t *testing.T, m *mesh) {
			bad := m.leader(t)
			if role != "leader" {
				bad = m.others(bad)[0]
			}
			bad.diverge()
			if role == "leader" || role == "follower" {
				m.commitGrant(t, "x")
			} else {
				if err := bad.takeSnapshot(); err != nil {
					t.Fatal(err)
				}
				m.reboot(t, bad)
			}
			for range 2 {
				m.run(10 * time.Second)
				leader := m.leader(t, bad)
				if st := bad.Status(); st.Ready || !st.Diverged || bad.serving.Load() || bad.Stats().Diverged != 1 || leader.Stats().Diverged != 1 {
					t.Fatalf("%s: %+v", role, st)
				}
				for _, member := range leader.Members() {
					if (member.Health == Diverged) != (member.ID == bad.opts.NodeID) {
						t.Errorf("%s: the leader reports %+v", role, member)
					}
				}
				m.reboot(t, bad)
			}
		})
	}
}

// With one node down, the other two can't know which of them is right.
func TestUnconfirmedLeaderNeverServes(t *testing.T) {
	inMesh(t, 3, nil, func(t *testing.T, m *mesh) {
		old := m.leader(t)
		bad, good := m.others(old)[0], m.others(old)[1]
		bad.diverge()
		if err := bad.takeSnapshot(); err != nil { // otherwise, replaying the log cures it
			t.Fatal(err)
		}
		old.end(t)
		for i := range 6000 {
			if i == 3000 {
				m.reboot(t, old)
			}
			if m.run(10 * time.Millisecond); bad.serving.Load() || i < 3000 && good.serving.Load() {
				t.Fatalf("after %d steps, an unconfirmed node serves:\n%+v\n%+v", i, bad.Status(), good.Status())
			}
		}
		if m.leader(t, bad); !bad.Status().Diverged || good.Status().Diverged {
			t.Errorf("diverged: the wrong node %t, the right one %t", bad.Status().Diverged, good.Status().Diverged)
		}
	})
}

func TestVersionsWithoutHashRaiseNoAlarm(t *testing.T) {
	inMesh(t, 3, func(o *Options) {
		ask := o.Ask
		o.Ask = func(ctx context.Context, m Member) (Status, error) {
			st, err := ask(ctx, m)
			st.State = nil
			return st, err
		}
	}, func(t *testing.T, m *mesh) {
		if r := m.commitGrant(t, "x"); r.Status != lock.Granted {
			t.Errorf("got %+v", r)
		}
		wantEqualStates(t, m.nodes...)
	})
}
