//go:build e2e

package replica

import (
	"fmt"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/raft"

	"github.com/ticketing-io/ticketing/core/lock"
	"github.com/ticketing-io/ticketing/internal/test/released"
)

// The nodes start from different snapshots, and a's uncommitted entry is overwritten. In the second round,
// the logs have entries of both versions, and the feature level has risen.
func TestClustersOfReleasesReachOneState(t *testing.T) {
	forRecordings(t, func(t *testing.T, rec released.Recording) {
		dir := released.Files(t, rec.Name)
		var members []Member
		for i, id := range []string{"a", "b", "c"} {
			members = append(members, Member{ID: id, Raft: fmt.Sprint("127.0.0.1:2732", i), Client: fmt.Sprint("127.0.0.1:2731", i)})
		}
		for round := range 2 {
			synctest.Test(t, func(t *testing.T) {
				m := &mesh{transports: make(map[string]*raft.InmemTransport)}
				defer m.end(t)
				m.start(t, members[1], members, rightAfterTheCrash(t, below(dir)))
				m.start(t, members[2], members, rightAfterTheCrash(t, below(dir)))
				time.Sleep(3 * time.Second) // for the election
				m.start(t, members[0], members, rightAfterTheCrash(t, below(dir)))
				leader := m.leader(t)
				added := meshMember(fmt.Sprint("new", round)) // it receives the old entries from the leader
				m.start(t, added, members, nil)
				time.Sleep(3 * time.Second)
				noError(t, leader.AddMember(t.Context(), added))
				time.Sleep(15 * time.Second)
				behind := func(n *meshNode) bool { return n.Status().State.Index != leader.Status().State.Index }
				for range 1000 { // an idle leader also appends entries
					if synctest.Wait(); !slices.ContainsFunc(m.nodes, behind) {
						break
					}
					time.Sleep(10 * time.Millisecond)
				}
				var want [32]byte
				leader.view(func(m *lock.Machine) { want = lock.Digest(m) })
				for _, n := range m.nodes {
					checkRecordedLocks(t, n, contentOf(t, dir, "held"), featuresWithIdentity(rec.Level))
					n.view(func(m *lock.Machine) {
						if lock.Digest(m) != want {
							t.Errorf("the state of %s differs from the leader's", n.opts.NodeID)
						}
					})
					if st := n.Status(); !st.Ready || st.Level != lock.BaseLevel || st.GracePeriod != 0 || *st.State != *leader.Status().State {
						t.Errorf("got status %+v", st)
					}
				}
			})
		}
	})
}
