package raftfix

import (
	"errors"
	"io"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/raft"
)

var start = position{1, 1}

func TestLateSnapshotDeletesNothing(t *testing.T) {
	withNode(t, func(t *testing.T, n *node) {
		n.mustInstall(position{10, 2})
		n.mustAppend(position{10, 2}, position{20, 2}, 0)
		for _, index := range []uint64{5, 10, 15, 20} {
			n.mustInstall(position{index, 2})
			if last, _ := n.store.LastIndex(); last != 20 {
				t.Fatalf("after a snapshot up to %d, the log ends at %d, want 20", index, last)
			}
		}
	})
}

func TestSnapshotOfAFormerLeaderIsRejected(t *testing.T) {
	withNode(t, func(t *testing.T, n *node) {
		n.mustAppend(start, position{5, 2}, 0)
		n.mustAppend(position{5, 2}, position{9, 3}, 0)
		for _, index := range []uint64{4, 7, 12} {
			if accepted(n.send(snapshotUpTo(position{index, 2}))) {
				t.Errorf("the snapshot up to %d was accepted", index)
			}
		}
		n.mustAppend(position{9, 3}, position{10, 3}, 10)
	})
}

func TestRepeatedEntriesAfterASnapshotAreAccepted(t *testing.T) {
	withNode(t, func(t *testing.T, n *node) {
		n.mustInstall(position{10, 2})
		n.mustAppend(position{10, 2}, position{12, 2}, 0)
		n.mustAppend(position{10, 2}, position{13, 2}, 0)
		must(t, n.restart())
		n.mustAppend(position{4, 2}, position{8, 2}, 8)
		n.mustAppend(position{8, 2}, position{14, 2}, 0)
		n.mustAppend(position{10, 2}, position{11, 3}, 11)
		if n.LastIndex() != 11 || n.AppliedIndex() != 11 {
			t.Errorf("got entries up to %d, applied up to %d, want 11", n.LastIndex(), n.AppliedIndex())
		}
	})
}

// Otherwise, the leader would send its snapshot again and again.
func TestOnlyACurrentLeaderCanContradictASnapshot(t *testing.T) {
	for last, want := range map[position]bool{{12, 2}: false, {9, 4}: true, {12, 4}: true} {
		withNode(t, func(t *testing.T, n *node) {
			n.mustInstall(position{10, 3})
			if accepted(n.send(entries(position{8, 2}, last, 0), nil)) {
				t.Errorf("the entries up to %v were accepted", last)
			}
			if got := len(n.failed) > 0 && errors.Is(<-n.failed, ErrContradicted); got != want {
				t.Errorf("entries up to %v: contradicted is %t", last, got)
			}
		})
	}
}

func TestSnapshotReplacesALongerLog(t *testing.T) {
	withNode(t, func(t *testing.T, n *node) {
		n.mustAppend(start, position{20, 2}, 0)
		n.mustInstall(position{10, 3})
		if len(n.failed) > 0 && errors.Is(<-n.failed, ErrRestart) {
			must(t, n.restart())
		}
		n.mustAppend(position{10, 3}, position{11, 3}, 11)
	})
}

func TestInterruptedInstallIsFinished(t *testing.T) {
	withNode(t, func(t *testing.T, n *node) {
		n.store.undeletable.Store(true)
		n.mustInstall(position{10, 2})
		n.store.undeletable.Store(false)
		must(t, n.restart())
		n.mustAppend(position{10, 2}, position{11, 2}, 11)
	})
}

// Earlier versions left such logs behind.
func TestLogThatDoesNotFitItsSnapshot(t *testing.T) {
	for entry, want := range map[position]error{{15, 2}: ErrInconsistent, {10, 3}: ErrInconsistent, {10, 1}: nil} {
		withNode(t, func(t *testing.T, n *node) {
			n.mustInstall(position{10, 2})
			must(t, n.store.StoreLog(&raft.Log{Index: entry.index, Term: entry.term}))
			err := n.restart()
			if last, _ := n.store.LastIndex(); !errors.Is(err, want) || (last == 0) != (want == nil) {
				t.Errorf("entry %v: got %v and a log up to %d, want %v", entry, err, last, want)
			}
		})
	}
}

func TestFrozenLeaderDoesNotBlockAnElection(t *testing.T) {
	withNode(t, func(t *testing.T, n *node) {
		request, _ := snapshotUpTo(position{10, 2})
		if accepted(n.send(request, strings.NewReader(""))) {
			t.Error("an incomplete snapshot was accepted")
		}
		data, leader := io.Pipe()
		defer time.AfterFunc(time.Minute, func() { leader.Close() }).Stop()
		defer leader.Close()
		n.send(request, data)
		if frozen := time.Now(); !n.votes("c", 3, position{10, 2}) || time.Since(frozen) > 0 {
			t.Error("the node does not vote while it waits for a snapshot")
		}
	})
}

func TestOwnSnapshotDoesNotReplaceANewerOne(t *testing.T) {
	withNode(t, func(t *testing.T, n *node) {
		n.mustAppend(start, position{5, 2}, 5)
		own := n.Snapshot()
		synctest.Wait()
		answer := n.send(snapshotUpTo(position{10, 2}))
		must(t, own.Error())
		if !accepted(answer) {
			t.Fatal("the leader's snapshot was rejected")
		}
		if n.votes("c", 3, position{7, 2}) {
			t.Error("the node votes for a candidate that lacks entries of its snapshot")
		}
	})
}

func TestHalfWrittenVoteElectsNoStaleCandidate(t *testing.T) {
	withNode(t, func(t *testing.T, n *node) {
		if !n.votes("c", 2, start) {
			t.Fatal("no vote")
		}
		n.mustAppend(start, position{5, 3}, 5)
		n.store.failVote.Store(2)
		if n.votes("b", 4, position{5, 3}) {
			t.Error("the node gives a vote that it has not stored")
		}
		must(t, n.restart())
		if n.votes("c", 4, start) {
			t.Error("the node votes for a candidate that lacks committed entries")
		}
		if !n.votes("b", 4, position{5, 3}) || n.restart() != nil || n.votes("c", 4, position{5, 3}) {
			t.Error("want exactly one vote in a term")
		}
	})
}

func TestUnreadableEntryCausesNoPanic(t *testing.T) {
	withNode(t, func(t *testing.T, n *node) {
		n.mustAppend(start, position{5, 2}, 0)
		n.store.unreadable.Store(true)
		if accepted(n.send(entries(position{5, 2}, position{5, 2}, 5), nil)) || !errors.Is(<-n.failed, errDisk) {
			t.Error("want a rejection, and the disk's error")
		}
		if err := n.restart(); !errors.Is(err, errDisk) {
			t.Errorf("start: got %v, want %v", err, errDisk)
		}
		n.store.unreadable.Store(false)
		must(t, n.store.DeleteRange(1, 2))
		if err := n.restart(); !errors.Is(err, ErrInconsistent) {
			t.Errorf("start without the first entries: got %v, want %v", err, ErrInconsistent)
		}
	})
}

func TestBusyFollowerAnswersHeartbeats(t *testing.T) {
	withNode(t, func(t *testing.T, n *node) {
		n.store.slow.Store(true)
		n.send(entries(start, position{2, 2}, 0), nil)
		if !accepted(n.send(&raft.AppendEntriesRequest{RPCHeader: from("b"), Term: 2}, nil)) {
			t.Error("the heartbeat waits for the disk")
		}
	})
}

func TestNonVoterStartsNoElection(t *testing.T) {
	withNode(t, func(t *testing.T, n *node) {
		demoted := members.Clone()
		demoted.Servers[0].Suffrage = raft.Nonvoter
		must(t, n.store.StoreLog(&raft.Log{Index: 2, Term: 1, Type: raft.LogConfiguration, Data: raft.EncodeConfiguration(demoted)}))
		must(t, n.restart())
		if n.send(&raft.TimeoutNowRequest{RPCHeader: from("b")}, nil); n.CurrentTerm() != 1 {
			t.Errorf("the non-voter is now %v in term %d", n.State(), n.CurrentTerm())
		}
	})
}

func TestUnknownCandidateNeedsANewerLog(t *testing.T) {
	withNode(t, func(t *testing.T, n *node) {
		n.mustInstall(position{10, 2})
		for _, last := range []position{{20, 1}, {9, 2}, {10, 2}} {
			if n.votes("removed", 3, last) || n.CurrentTerm() != 2 {
				t.Errorf("a candidate with a log up to %v has disturbed the node", last)
			}
		}
		if !n.votes("added", 3, position{11, 2}) {
			t.Error("no vote for a candidate with a newer log")
		}
		if n.votes("another", 3, position{12, 2}) || n.votes("b", 3, position{12, 2}) {
			t.Error("two votes in one term")
		}
	})
}

func TestCandidateForgetsASilentLeader(t *testing.T) {
	withNode(t, func(t *testing.T, n *node) {
		n.peers.refusing.Store(true)
		n.send(&raft.TimeoutNowRequest{RPCHeader: from("c")}, nil)
		n.mustAppend(start, position{2, 2}, 0)
		time.Sleep(2 * n.ReloadableConfig().ElectionTimeout)
		synctest.Wait()
		if _, leader := n.LeaderWithID(); leader != "" {
			t.Errorf("the node is a %v, and still has the leader %s", n.State(), leader)
		}
		if term := n.CurrentTerm(); term != 2 {
			t.Errorf("forgetting the leader has raised the term to %d", term)
		}
		request := &raft.RequestVoteRequest{RPCHeader: from("c"), Term: 3, LastLogIndex: 3, LastLogTerm: 2}
		if !accepted(n.send(request, nil)) {
			t.Error("no vote for a candidate with a newer log")
		}
	})
}
