package replica

import (
	"errors"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/raft"

	"github.com/ticketing-io/ticketing/core/lock"
)

// appendFaults can disturb the replication of all nodes in a mesh. Heartbeats still get through.
type appendFaults struct {
	dropsEntries atomic.Bool
	hidesCommits atomic.Bool // followers store entries, but don't apply them
}

// install is an argument for inMesh.
func (f *appendFaults) install(o *Options) {
	open := o.Transport
	o.Transport = func(g Guard) (Transport, error) {
		t, err := open(g)
		return faultyTransport{t, f}, err
	}
}

type faultyTransport struct {
	Transport
	faults *appendFaults
}

func (t faultyTransport) AppendEntries(
	id raft.ServerID, a raft.ServerAddress, args *raft.AppendEntriesRequest, resp *raft.AppendEntriesResponse,
) error {
	if t.faults.dropsEntries.Load() && len(args.Entries) > 0 {
		return errors.New("the request was dropped")
	}
	request := *args
	if t.faults.hidesCommits.Load() {
		request.LeaderCommitIndex = 0
	}
	return t.Transport.AppendEntries(id, a, &request, resp)
}

// commitCommand has the leader commit a command, and waits until the followers have stored it too.
func (m *mesh) commitCommand(t *testing.T, c lock.Command) {
	t.Helper()
	done := make(chan error, 1)
	m.leader(t).service.ProposeCommand(c, func(_ lock.Result, err error) { done <- err })
	noError(t, <-done)
	synctest.Wait()
}

func TestAnOrdinaryFailoverBeginsOneEpoch(t *testing.T) {
	inMesh(t, 3, nil, func(t *testing.T, m *mesh) {
		old := m.leader(t)
		want := old.Status().Epoch + 1
		old.end(t)
		if got := m.leader(t).Status().Epoch; got != want {
			t.Errorf("got the epoch %d, want %d", got, want)
		}
	})
}

// Holders can't renew while the leader waits for that entry.
func TestTheWaitForALateEpochDoesNotCountAgainstLeases(t *testing.T) {
	var faults appendFaults
	inMesh(t, 3, faults.install, func(t *testing.T, m *mesh) {
		old := m.leader(t)
		next := m.others(old)[0]
		m.commitCommand(t, lock.Command{Kind: lock.KindGrant, Key: "k", Lease: outcomeTimeout})

		faults.dropsEntries.Store(true)
		noError(t, old.TransferLeadership(t.Context(), next.opts.NodeID))
		for start := time.Now(); time.Since(start) <= outcomeTimeout; time.Sleep(progressCheck) {
			next.progress.Add(1) // as during a replay; the leader would otherwise give up
		}
		faults.dropsEntries.Store(false)
		if m.leader(t, old) != next {
			t.Fatal("the new leader has given up")
		}

		m.commitGrant(t, "other") // its entry advances the time
		var isHeld bool
		next.view(func(state *lock.Machine) { _, isHeld = state.Current("k") })
		if !isHeld {
			t.Error("the lock has expired")
		}
	})
}

func TestANewLeaderAddsTheCommandsThatItsUnappliedEntriesRequire(t *testing.T) {
	var faults appendFaults
	inMesh(t, 3, faults.install, func(t *testing.T, m *mesh) {
		old := m.leader(t)
		next := m.others(old)[0]
		self := next.opts.Self
		storedAddress := func() (address string) {
			next.view(func(state *lock.Machine) {
				member, _ := memberOf(state, self.ID)
				address = member.Client
			})
			return address
		}

		faults.hidesCommits.Store(true)
		m.commitCommand(t, lock.Command{Kind: lock.KindMember, Member: &lock.Member{ID: self.ID, Client: "former:2"}})
		if storedAddress() != self.Client {
			t.Fatal("the follower has applied the entry already")
		}
		noError(t, old.TransferLeadership(t.Context(), self.ID))
		faults.hidesCommits.Store(false)

		if m.leader(t, old) != next {
			t.Fatal("another node serves")
		}
		if got := storedAddress(); got != self.Client {
			t.Errorf("the leader serves with the address %s, want %s", got, self.Client)
		}
	})
}
