package replica

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/raft"

	"github.com/ticketing-io/ticketing/core/lock"
	"github.com/ticketing-io/ticketing/core/service"
)

// run lets the cluster run for a while, in fake time.
func (*mesh) run(d time.Duration) { time.Sleep(d) }

// reboot stops the nodes that run, and starts all of them from their disks.
func (m *mesh) reboot(t *testing.T, nodes ...*meshNode) {
	t.Helper()
	for _, n := range nodes {
		n.end(t)
		r, err := New(n.opts)
		if err != nil {
			t.Fatal(err)
		}
		m.mu.Lock()
		n.Replica, n.service = r, service.New(r, service.Config{Limits: service.DefaultLimits(), Clustered: true})
		m.mu.Unlock()
		n.up.Store(true)
		r.Start(filteredService{n.service, n})
	}
}

// commitGrant commits an acquire on the leader.
func (m *mesh) commitGrant(t *testing.T, key string) lock.Result {
	t.Helper()
	done := make(chan lock.Result, 1)
	m.leader(t).service.ProposeCommand(lock.Command{Kind: lock.KindGrant, Key: key, Lease: GracePeriod}, func(r lock.Result, _ error) { done <- r })
	return <-done
}

// wantEqualStates checks that the nodes become ready with the same state, and returns its status.
func wantEqualStates(t *testing.T, nodes ...*meshNode) Status {
	t.Helper()
	time.Sleep(30 * time.Second)
	lags := func(n *meshNode) bool { return n.Status().State.Index != nodes[0].Status().State.Index }
	for range 1000 { // while locks are held, the leader keeps committing the time
		time.Sleep(10 * time.Millisecond)
		if synctest.Wait(); !slices.ContainsFunc(nodes, lags) {
			break
		}
	}
	digests := map[[32]byte]bool{}
	for _, n := range nodes {
		if st := n.Status(); !st.Ready || n.Stats().Diverged > 0 {
			t.Fatalf("not ready, or diverged: %+v", st)
		}
		n.view(func(m *lock.Machine) { digests[lock.Digest(m)] = true })
	}
	if len(digests) != 1 {
		t.Fatalf("the nodes have %d different states", len(digests))
	}
	return nodes[0].Status()
}

// planRecovery stops each node of on, and runs Recover there.
func planRecovery(t *testing.T, voters []*meshNode, waive bool, on ...*meshNode) {
	t.Helper()
	var peers []map[string]string
	for _, n := range voters {
		peers = append(peers, map[string]string{"id": n.opts.NodeID, "address": n.opts.Self.Raft})
	}
	file := filepath.Join(t.TempDir(), "peers.json")
	data, _ := json.Marshal(peers)
	if err := os.WriteFile(file, data, 0o600); err != nil {
		t.Fatal(err)
	}
	for _, n := range on {
		n.end(t)
		if _, err := Recover(n.opts, file, waive); err != nil {
			t.Fatal(err)
		}
	}
}

func (n *meshNode) takeSnapshot() error {
	ri, err := n.current()
	if err != nil {
		return err
	}
	return ri.snapshot()
}

func TestRepeatedRecoverSkipsTokensOnce(t *testing.T) {
	inMesh(t, 5, nil, func(t *testing.T, m *mesh) {
		first := m.commitGrant(t, "x").Token
		wantEqualStates(t, m.nodes...) // survivors without any grant would also allow for a missed restore
		m.end(t)
		left := m.nodes[:2]
		planRecovery(t, left, true, left[0], left[0], left[1])
		m.reboot(t, left...)
		last := first + lock.TokenJump
		for i := range 4 {
			wantEqualStates(t, left...)
			if err := m.leader(t).TransferLeadership(t.Context(), left[i%2].opts.NodeID); err != nil {
				t.Fatal(err)
			}
			time.Sleep(3 * time.Second)
			token := m.commitGrant(t, fmt.Sprint(i)).Token
			if token <= last || token >= first+2*lock.TokenJump {
				t.Fatalf("token %d after %d; the first was %d", token, last, first)
			}
			last = token
			planRecovery(t, left, true, left[i%2]) // again, although the cluster works
			m.reboot(t, left[i%2])
		}
	})
}

// Two survivors that lag are a majority, but the third has a newer snapshot.
func TestRecoveryContinuesFromTheNewestLog(t *testing.T) {
	inMesh(t, 7, nil, func(t *testing.T, m *mesh) {
		ahead := m.leader(t)
		left := append(m.others(ahead)[:2], ahead)
		left[0].end(t)
		left[1].end(t)
		m.commitGrant(t, "x")
		if err := ahead.takeSnapshot(); err != nil {
			t.Fatal(err)
		}
		m.end(t)
		planRecovery(t, left, false, left[:2]...)
		m.reboot(t, left...)
		time.Sleep(time.Minute)
		if st := left[0].Status(); st.Ready || !strings.Contains(st.Reason, ahead.opts.NodeID+`: stop it, and run "ticketing recover"`) {
			t.Fatalf("before recover ran on all nodes: %+v", st)
		}
		planRecovery(t, left, true, ahead) // the others have not waived the grace period
		m.reboot(t, ahead)
		for range 2 {
			if st := wantEqualStates(t, left...); st.Held != 1 || len(st.Voters) != 3 || m.commitGrant(t, "y").Status != lock.InGracePeriod {
				t.Fatalf("want one lock, three voters and the grace period: %+v", st)
			}
			m.reboot(t, left...)
		}
	})
}

// Only the survivor that begins a recovery may forget its torn tail. The others must first catch up with a leader.
func TestASurvivorThatJoinsARecoveryKeepsItsTornTail(t *testing.T) {
	inMesh(t, 1, nil, func(t *testing.T, m *mesh) {
		n := m.leader(t)
		n.end(t)
		store := raft.NewInmemStore()
		rec := &recovery{plan: &plan{}, log: store, stable: store}
		for want, entries := range map[Tail][]*raft.Log{
			TailTorn:   rec.placeholder(termJump),
			TailIntact: rec.entries(termJump, false),
		} {
			if err := n.updateNote(func(n *note) { n.Tail = TailTorn }); err != nil {
				t.Fatal(err)
			}
			if err := n.finishPlan(rec, entries, nil); err != nil || n.tail() != want {
				t.Errorf("%d entries: got the tail %q and %v, want %q", len(entries), n.tail(), err, want)
			}
		}
	})
}

func TestRecoveryFromANonVoter(t *testing.T) {
	inMesh(t, 3, nil, func(t *testing.T, m *mesh) {
		left := []*meshNode{m.others(m.leader(t))[0], m.start(t, meshMember("d"), nil, nil)}
		left[0].end(t)
		if err := m.leader(t).AddMember(t.Context(), meshMember("d")); err != nil {
			t.Fatal(err)
		}
		m.commitGrant(t, "x")
		time.Sleep(5 * time.Second)
		m.end(t)
		planRecovery(t, left, false, left...)
		m.reboot(t, left...)
		if st := wantEqualStates(t, left...); st.Held != 1 || st.GracePeriod == 0 {
			t.Errorf("want one lock and the grace period: %+v", st)
		}
	})
}

// An interrupted recovery has left a non-voter with a term that is far ahead, and the leader is the only voter. If its
// entries had a recovery's term, a later recovery would assume that the tokens were already skipped.
func TestASoleVoterLeadsAfterTheTermOfAnInterruptedRecovery(t *testing.T) {
	for _, term := range []uint64{termJump, termJump - 1} { // of a recovery, and of a placeholder
		inMesh(t, 1, nil, func(t *testing.T, m *mesh) {
			m.commitGrant(t, "x")
			ri, _ := m.leader(t).current()
			other := m.start(t, meshMember("d"), nil, nil)
			if err := ri.raft.AddNonvoter("d", "d:1", 0, 0).Error(); err != nil {
				t.Fatal(err)
			}
			time.Sleep(300 * time.Millisecond)
			other.end(t)
			if err := other.disk.SetUint64(raftTermKey, term); err != nil {
				t.Fatal(err)
			}
			m.reboot(t, other)
			time.Sleep(20 * time.Second)
			if got := m.leader(t).Status().Term; got <= termJump {
				t.Errorf("after term %d: got a leader in term %d, want one after the recovery's term", term, got)
			}

			before := other.Status().Next
			m.end(t)
			planRecovery(t, []*meshNode{other}, false, other)
			m.reboot(t, other)
			if skipped := wantEqualStates(t, other).Next - before; skipped < lock.TokenJump {
				t.Errorf("after term %d: the recovery has skipped only %d tokens", term, skipped)
			}
		})
	}
}

func TestVotersLeaveOutTheTermOfAnInterruptedRecovery(t *testing.T) {
	for _, voters := range []int{2, 3, 5} {
		inMesh(t, voters, nil, func(t *testing.T, m *mesh) {
			first := m.commitGrant(t, "x").Token
			other := m.others(m.leader(t))[0]
			other.end(t)
			if err := other.disk.SetUint64(raftTermKey, termJump-1); err != nil {
				t.Fatal(err)
			}
			m.reboot(t, other)
			time.Sleep(20 * time.Second)

			if got := wantEqualStates(t, m.nodes...).Term; got <= termJump {
				t.Errorf("%d voters: got term %d, want one after the recovery's", voters, got)
			}
			if next := m.commitGrant(t, "y").Token; next <= first {
				t.Errorf("%d voters: got token %d after %d", voters, next, first)
			}
			for _, n := range m.nodes {
				ri, _ := n.current()
				searchBackward(ri.stores.Log, func(e *raft.Log) bool {
					if isRecoveryTerm(e.Term) {
						t.Errorf("%d voters: entry %d has term %d", voters, e.Index, e.Term)
					}
					return false
				})
			}
		})
	}
}

func TestInterruptedRecoveryCanBeRepeated(t *testing.T) {
	for after := time.Duration(0); after < 4*time.Second; after += 400 * time.Millisecond {
		for _, voters := range []int{0, 1, 2} { // of the second plan, if any
			inMesh(t, 5, nil, func(t *testing.T, m *mesh) {
				token := m.commitGrant(t, "x").Token
				time.Sleep(time.Second)
				m.end(t)
				left := m.nodes[:2]
				planRecovery(t, left, false, left...)
				m.reboot(t, left...)
				time.Sleep(after)
				m.end(t)
				if voters > 0 {
					left = left[2-voters:]
					planRecovery(t, left, false, left...)
				}
				m.reboot(t, left...)
				if st := wantEqualStates(t, left...); st.Held != 1 || st.GracePeriod == 0 || st.Next < token+lock.TokenJump {
					t.Errorf("interrupted after %v: %+v", after, st)
				}
			})
		}
	}
}

// backupOf returns a backup with the given number of locks.
func backupOf(t *testing.T, locks int) *bytes.Buffer {
	e := lock.Entry{First: 1}
	for i := range locks {
		e.Commands = append(e.Commands, lock.Command{Kind: lock.KindGrant, Key: fmt.Sprint(i), Lease: GracePeriod})
	}
	m := lock.New()
	m.Apply(&e, &lock.Outcome{})
	var file bytes.Buffer
	if _, err := m.Snapshot().WriteTo(&file); err != nil {
		t.Fatal(err)
	}
	return &file
}

func TestInterruptedRestoreIsAllOrNothing(t *testing.T) {
	const locks = 1000 // four parts
	for entries := range uint64(7) {
		inMesh(t, 3, nil, func(t *testing.T, m *mesh) {
			old := m.leader(t)
			for _, n := range m.others(old) {
				n.disk.blockFrom.Store(old.Status().Last + 1 + entries)
			}
			done := make(chan error, 1)
			go func() { done <- old.RestoreSnapshot(t.Context(), backupOf(t, locks), false) }()
			time.Sleep(100 * time.Millisecond)
			if err := old.takeSnapshot(); err == nil && 0 < entries && entries < 4 {
				t.Errorf("a snapshot was taken after %d parts", entries)
			}
			old.end(t)
			first := <-done
			for _, n := range m.nodes {
				n.disk.unblock()
			}
			m.leader(t)
			m.reboot(t, old)
			st := wantEqualStates(t, m.nodes...)
			restored := st.Held == locks && st.GracePeriod > 0
			if !restored && (st.Held > 0 || st.GracePeriod > 0) || restored != (first == nil) && !errors.Is(first, ErrUnknown) {
				t.Fatalf("interrupted after %d entries with %v: %+v", entries, first, st)
			}
			if err := m.leader(t).RestoreSnapshot(t.Context(), backupOf(t, locks), false); err != nil {
				t.Errorf("repeated after %d entries: %v", entries, err)
			}
			if st := wantEqualStates(t, m.nodes...); st.Held != locks || st.GracePeriod == 0 {
				t.Errorf("repeated after %d entries: %+v", entries, st)
			}
		})
	}
}

// An older version keeps the plan in the note, and ignores it. The next upgrade must not split the cluster.
func TestAPlanIsVoidIfTheNodeHasRunSince(t *testing.T) {
	inMesh(t, 3, nil, func(t *testing.T, m *mesh) {
		n := m.others(m.leader(t))[0]
		without, _ := n.notes.Read()
		n.end(t) // it reads its options while it runs
		ask := n.opts.Ask
		n.opts.Ask = nil // as in a partition
		planRecovery(t, []*meshNode{n}, false, n)
		n.opts.Ask = ask
		with, _ := n.notes.Read()
		noError(t, n.notes.Write(without))
		m.reboot(t, n)
		m.commitGrant(t, "x")
		wantEqualStates(t, m.nodes...)
		n.end(t)
		noError(t, n.notes.Write(with))
		m.reboot(t, n)
		if m.run(100 * time.Millisecond); len(n.Status().Voters) != 3 || n.currentNote().Plan != nil {
			t.Errorf("got %+v", n.Status())
		}
	})
}
