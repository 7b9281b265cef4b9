package replica

import (
	"errors"
	"fmt"
	"slices"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/raft"

	"github.com/ticketing-io/ticketing/core/lock"
)

// interruptedLog fails to store one entry of the lock table. The node then starts again from what it has stored.
type interruptedLog struct {
	raft.LogStore
	countdown *atomic.Int64
}

func (l interruptedLog) StoreLogs(logs []*raft.Log) error {
	if logs[0].Type == raft.LogCommand {
		left := l.countdown.Add(-1)
		if left == 0 {
			return errors.New("input/output error")
		}
	}
	return l.LogStore.StoreLogs(logs)
}

// interruptAt makes a node fail at its nth entry, or never if n is 0.
func interruptAt(n int64, o *Options) {
	countdown := new(atomic.Int64)
	countdown.Store(n)
	open := o.Stores
	o.Stores = func() (*Stores, error) {
		stores, err := open()
		stores.Log = interruptedLog{stores.Log, countdown}
		return stores, err
	}
}

// atEachEntry runs a test without an interruption, and with one at each entry that a new leader may write.
func atEachEntry(t *testing.T, test func(t *testing.T, entry int64)) {
	for entry := range int64(4) {
		t.Run(fmt.Sprint(entry), func(t *testing.T) { test(t, entry) })
	}
}

// loggedRecoveries returns the entries of a node's log that have a recovery, the newest first.
func loggedRecoveries(t *testing.T, log raft.LogStore) (entries []lock.Entry) {
	noError(t, searchBackward(log, func(stored *raft.Log) bool {
		var e lock.Entry
		if stored.Type == raft.LogCommand {
			noError(t, lock.DecodeEntry(stored.Data, &e))
		}
		if slices.ContainsFunc(e.Commands, func(c lock.Command) bool { return c.Kind == lock.KindRecover }) {
			entries = append(entries, e)
		}
		return false
	}))
	return entries
}

// wantOneRecovery checks the only recovery in a log, and returns the commands that follow it in its entry.
func wantOneRecovery(t *testing.T, log raft.LogStore, want lock.Recovery) []lock.Command {
	t.Helper()
	entries := loggedRecoveries(t, log)
	if len(entries) != 1 || entries[0].First == 0 {
		t.Fatalf("got %+v, want one recovery that starts an epoch", entries)
	}
	commands := entries[0].Commands
	i := slices.IndexFunc(commands, func(c lock.Command) bool { return c.Kind == lock.KindRecover })
	if got := *commands[i].Recovery; got != want {
		t.Fatalf("got %+v, want %+v", got, want)
	}
	return commands[i+1:]
}

func TestOlderDataGetsItsWholeRecoveryWhereverTheLeaderFails(t *testing.T) {
	atEachEntry(t, func(t *testing.T, entry int64) {
		inMesh(t, 1, nil, func(t *testing.T, m *mesh) {
			old := m.leader(t)
			before := old.Identity()
			old.end(t)
			later := marker{Format: markerFormat, Node: "a", Origin: before.Origin, Life: 7, Rank: 1 << 60, Skipped: lock.TokenJump}
			n := m.start(t, old.opts.Self, old.opts.Members, func(o *Options) {
				o.Notes = old.notes
				o.Stores = old.opts.Stores
				o.Marker = &memoryNotes{data: later.encode()}
				interruptAt(entry, o)
			})
			time.Sleep(20 * time.Second)
			synctest.Wait()

			rest := wantOneRecovery(t, old.disk, lock.Recovery{Grace: GracePeriod, Jump: lock.TokenJump, Skipped: later.Skipped})
			after := n.Identity()
			if len(rest) != 1 || after.Origin != before.Origin || after.Generation <= later.Rank {
				t.Errorf("got the identity %+v from the commands %+v", after, rest)
			}
			st := m.leader(t).Status()
			countsDown := st.GracePeriod > 0 && st.GracePeriod < GracePeriod
			if !countsDown || st.Tail != TailIntact || st.Undone == nil {
				t.Errorf("got %+v", st)
			}
			if e := n.running(t).collectEvidence(); e.servedSkipped != e.skipped || e.markerSkipped != e.skipped {
				t.Errorf("the skipped tokens are not recorded outside the log: %+v", e)
			}
		})
	})
}

func TestUnfinishedWaitIsKeptWhereverTheFirstLeaderFails(t *testing.T) {
	atEachEntry(t, func(t *testing.T, entry int64) {
		owingWait := func(o *Options) {
			noError(t, note{NodeID: o.NodeID, Founding: Founding{OwesWait: true}}.write(o.Notes))
			interruptAt(entry, o)
		}
		inMesh(t, 1, owingWait, func(t *testing.T, m *mesh) {
			n := m.leader(t)
			wantOneRecovery(t, n.disk, lock.Recovery{Grace: GracePeriod})
			if st := n.Status(); st.Level != lock.Level || n.Identity().Generation != 1 {
				t.Errorf("got %+v", st)
			}
		})
	})
}

func TestRecoveryThatCannotCommitStaysDue(t *testing.T) {
	alone(t, 3, nil, func(t *testing.T, l lonely) {
		l.r.hints.granted.reached.Store(lock.MaxClockToken)
		for _, state := range []tailState{intactTail, recoveringLossless, recoveringWithLoss} {
			l.r.setTail(t, state)
			_, err := l.recoverAutomatically(1)
			if !errors.Is(err, raft.ErrNotLeader) || l.r.tailState() != state {
				t.Errorf("%+v: got %v and %+v", state, err, l.r.tailState())
			}
		}
	})
}

// Raft rejects a vote request while it has a leader, and keeps its term. If the rival then dies, nothing ends that term.
func TestLeaderRecoversOnceAndServesDespiteALaterCandidate(t *testing.T) {
	inMesh(t, 1, nil, func(t *testing.T, m *mesh) {
		n := m.leader(t)
		ri := n.running(t)
		n.setServing(false)
		n.setTail(t, recoveringWithLoss)
		rival := raft.RequestVoteRequest{Term: ri.raft.CurrentTerm() + 1}
		rival.Candidate = []byte(recoveringCandidate) //lint:ignore SA1019 see recoveringCandidate
		admitted := MayVote(ri, raft.RPC{Command: &rival})
		if !admitted {
			t.Fatal("the rival's request was withheld")
		}

		_, change := ri.leadership.get()
		noError(t, ri.begin(change))
		wantOneRecovery(t, n.disk, lock.Recovery{Grace: GracePeriod, Jump: lock.TailJump})
		if st := n.Status(); !st.Ready || st.Tail != TailRecovering {
			t.Errorf("got %+v, want a leader that serves, and still owes the later term a recovery", st)
		}
	})
}

func TestRecoveryBeginsALifeAfterTheOneThatAnotherVoterUndoes(t *testing.T) {
	inMesh(t, 1, nil, func(t *testing.T, m *mesh) {
		n := m.leader(t)
		before := n.Identity()
		d := recoveryDecision{cause: lostEntries, lifeAfter: 1 << 60}
		_, err := n.running(t).commitRecovery(d)
		noError(t, err)
		if got := n.currentNote().lineage(); got.Generation <= d.lifeAfter || !slices.Contains(got.Continues, before.Life) {
			t.Errorf("got %+v after %+v", got, before)
		}
	})
}

func TestCounterRegainsItsTimeAfterARecovery(t *testing.T) {
	inMesh(t, 1, nil, func(t *testing.T, m *mesh) {
		ri := m.leader(t).running(t)
		ahead := uint64(time.Now().Add(clockError).UnixMicro())
		ri.r.hints.granted.reached.Store(ahead)
		ri.r.setMarker(marker{Skipped: lock.TokenJump})

		epoch, err := ri.recoverAutomatically(ri.r.Status().Epoch)
		noError(t, err)
		if st := ri.r.Status(); st.Epoch != epoch || st.Next != ahead+lock.TokenJump+lock.TailJump+1 {
			t.Errorf("got epoch %d and %+v", epoch, st)
		}
	})
}

func TestFirstEpochSkipsOnlyTheRoundingOfTheGrantedFile(t *testing.T) {
	inEmptyMesh(t, func(t *testing.T, m *mesh) {
		self := meshMember("a")
		n := m.start(t, self, []Member{self}, nil)
		n.hints.granted.value.Store(new(uint64(lock.TokenJump))) // while the founder still listens
		n.hints.granted.reached.Store((uint64(time.Now().UnixMicro())/reachedStep + 2) * reachedStep)
		wantOneRecovery(t, m.leader(t).disk, lock.Recovery{Grace: GracePeriod, Jump: reachedStep, Skipped: lock.TokenJump})
	})
}

func TestSkippingTokensDoesNotMendATail(t *testing.T) {
	inMesh(t, 1, nil, func(t *testing.T, m *mesh) {
		n := m.leader(t)
		n.setServing(false)
		n.setTail(t, recoveringWithLoss) // after the evidence was collected
		_, err := n.running(t).commitRecovery(recoveryDecision{cause: skippedElsewhere})
		if err != nil || n.tailState() != recoveringWithLoss {
			t.Errorf("got %v and %+v", err, n.tailState())
		}
	})
}
