package replica

import (
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/ticketing-io/ticketing/core/lock"
)

// The outcome is unknown after outcomeTimeout, so the epoch must end. The raft instance ends only without progress.
func TestASlowCommitEndsTheEpoch(t *testing.T) {
	for _, step := range []uint64{0, 1} {
		var slow sync.Map
		s := new(script)
		inMesh(t, 3, func(o *Options) {
			s.install(o)
			open := o.Transport
			o.Transport = func(g Guard) (Transport, error) { t, err := open(g); return starved{t, &slow}, err }
		}, func(t *testing.T, m *mesh) {
			leader := m.leader(t)
			m.commitGrant(t, "first") // so that the next grant needs no entry for the clock
			ri, epoch := leader.running(t), leader.Status().Epoch
			var progress atomic.Uint64
			s.set(func(_ string, st Status, err error) (Status, error) {
				st.Progress = progress.Add(step)
				return st, err
			})
			for _, n := range m.others(leader) {
				slow.Store(n.opts.NodeID, true)
			}
			outcome := make(chan error, 1)
			leader.service.ProposeCommand(lock.Command{Kind: lock.KindGrant, Key: "x", Lease: GracePeriod}, func(_ lock.Result, err error) { outcome <- err })
			time.Sleep(outcomeTimeout + progressCheck)
			synctest.Wait()
			if len(outcome) == 0 || <-outcome == nil || leader.serving.Load() {
				t.Fatalf("with steps of %d: the leader still serves, or the caller has no error", step)
			}
			time.Sleep(2 * serveTimeout)
			if now, _ := leader.current(); (now == ri) != (step > 0) {
				t.Errorf("with steps of %d: the raft instance still runs: got %t", step, now == ri)
			}
			slow.Clear()
			if st := m.leader(t).Status(); st.Epoch <= epoch {
				t.Errorf("with steps of %d: got %+v after epoch %d", step, st, epoch)
			}
			if r := m.commitGrant(t, "x"); step > 0 && r.Status != lock.Held {
				t.Errorf("the late grant is forgotten: got %+v", r)
			}
		})
	}
}
