package replica

import (
	"bytes"
	"errors"
	"io"
	"log/slog"
	"maps"
	"slices"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/raft"

	"github.com/ticketing-io/ticketing/core/link"
	"github.com/ticketing-io/ticketing/core/lock"
	"github.com/ticketing-io/ticketing/core/service"
)

// originWatcher is a client with a session on each node. It fails the test if it sees two origins at once.
type originWatcher struct {
	t *testing.T

	mu      sync.Mutex
	origins map[string]uint64 // of the nodes that announce one
}

func watchOrigins(t *testing.T, nodes []*meshNode) *originWatcher {
	w := &originWatcher{t: t, origins: make(map[string]uint64)}
	for _, n := range nodes {
		session := n.service.Open(originSink{w, n.opts.NodeID}, lock.Holder{})
		n.service.Extend(session)
	}
	return w
}

// want checks that exactly these nodes announce an origin, and that it is the given one.
func (w *originWatcher) want(origin uint64, nodes []*meshNode) {
	w.t.Helper()
	synctest.Wait()
	want := make(map[string]uint64)
	for _, n := range nodes {
		want[n.opts.NodeID] = origin
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	if !maps.Equal(w.origins, want) {
		w.t.Errorf("announced origins: got %x, want %x", w.origins, want)
	}
}

type originSink struct {
	*originWatcher
	node string
}

func (s originSink) Deliver(a service.Answer) {
	s.mu.Lock()
	defer s.mu.Unlock()
	delete(s.origins, s.node)
	if a.Ext.Origin != 0 {
		s.origins[s.node] = a.Ext.Origin
	}
	origins := slices.Sorted(maps.Values(s.origins))
	distinct := slices.Compact(origins)
	if len(distinct) > 1 {
		s.t.Errorf("two origins at once: %x", s.origins)
	}
}

func (originSink) Flush()                        {}
func (originSink) Leader(string)                 {}
func (originSink) End(service.EndReason, string) {}

// foreignBackup returns a backup of a cluster of its own, and its origin.
func foreignBackup(t *testing.T) (backup *bytes.Buffer, origin uint64) {
	backup = new(bytes.Buffer)
	inMesh(t, 1, nil, func(t *testing.T, m *mesh) {
		noError(t, m.leader(t).SaveSnapshot(t.Context(), backup))
		origin = m.leader(t).Identity().Origin
	})
	return backup, origin
}

func TestRestoreNeverShowsTwoOrigins(t *testing.T) {
	// The entries of the restore are its only part, a barrier, and the one that adopts it.
	for name, delayedEntry := range map[string]uint64{"late part": 1, "late barrier": 2, "late adoption": 3} {
		t.Run(name, func(t *testing.T) {
			backup, origin := foreignBackup(t)
			inMesh(t, 3, nil, func(t *testing.T, m *mesh) {
				leader := m.leader(t)
				slow := m.others(leader)[0]
				slow.disk.blockFrom.Store(leader.Status().Last + delayedEntry)
				time.AfterFunc(time.Second, slow.disk.unblock)
				watcher := watchOrigins(t, m.nodes)

				noError(t, leader.RestoreSnapshot(t.Context(), backup, true))
				m.leader(t) // it holds requests until its epoch has begun
				watcher.want(origin, m.nodes)
			})
		})
	}
}

func TestRestoreDoesNotWaitForAStoppedMember(t *testing.T) {
	backup, _ := foreignBackup(t)
	inMesh(t, 3, nil, func(t *testing.T, m *mesh) {
		leader := m.leader(t)
		m.others(leader)[0].end(t)
		began := time.Now()
		noError(t, leader.RestoreSnapshot(t.Context(), backup, true))
		if took := time.Since(began); took > time.Second {
			t.Errorf("the restore took %v", took)
		}
	})
}

func TestRestoreSucceedsWhileTheDiskOfAMemberHangs(t *testing.T) {
	backup, origin := foreignBackup(t)
	inMesh(t, 3, nil, func(t *testing.T, m *mesh) {
		leader := m.leader(t)
		m.others(leader)[0].disk.blockFrom.Store(leader.Status().Last + 1)
		began := time.Now()
		noError(t, leader.RestoreSnapshot(t.Context(), backup, true))
		if took := time.Since(began); took > 2*switchoverTimeout+time.Second {
			t.Errorf("the restore took %v", took)
		}
		if m.leader(t).Identity().Origin != origin {
			t.Errorf("the leader doesn't serve the backup: %+v", leader.Status())
		}
	})
}

func TestFollowersAnnounceTheirOriginAgainAfterAnInterruptedRestore(t *testing.T) {
	backup, _ := foreignBackup(t)
	inMesh(t, 3, nil, func(t *testing.T, m *mesh) {
		leader := m.leader(t)
		followers := m.others(leader)
		origin := leader.Identity().Origin
		followers[0].disk.blockFrom.Store(leader.Status().Last + 1) // so that the restore waits
		watcher := watchOrigins(t, followers)
		done := make(chan error, 1)
		go func() { done <- leader.RestoreSnapshot(t.Context(), backup, true) }()
		time.Sleep(time.Second)
		watcher.want(origin, followers[:1])

		leader.end(t)
		err := <-done
		if !errors.Is(err, errRestoreInterrupted) {
			t.Errorf("got %v, want %v", err, errRestoreInterrupted)
		}
		followers[0].disk.unblock()
		m.leader(t)
		time.Sleep(time.Second)
		watcher.want(origin, followers)
	})
}

// A follower that has missed a restore takes the new life from the introduction of its leader's stream: see Screen.
func TestRequestsAfterARestoreCarryTheNewIntroduction(t *testing.T) {
	a, b := newTestTransport(t, "a"), newTestTransport(t, "b")
	a.link.SetScreen(linkScreen{a.node})
	b.guard.votes.Store(true)
	b.grantVotes(t)
	empty := firstLife(nil)
	restored := a.node.nextLife(lock.Identity{Origin: drawID()}, []uint64{empty.Life})
	b.link.SetScreen(linkScreen{&Replica{note: note{Lineage: empty}}})

	for _, life := range []*lock.Lineage{empty, restored} {
		a.node.mu.Lock()
		a.node.note.Lineage = life
		a.node.mu.Unlock()
		noError(t, vote(a, b, "b", "a"))

		from := sender{"a", string(linkScreen{a.node}.Introduce())}
		b.mu.Lock()
		stream := b.incoming[from]
		b.mu.Unlock()
		if stream == nil {
			t.Errorf("no stream has introduced the life %v", life.Identity)
		}
	}
}

// Idle streams count toward the limit of the other node, which would refuse all further ones.
func TestStreamsOfEarlierLivesAreClosed(t *testing.T) {
	a, b := newTestTransport(t, "a"), newTestTransport(t, "b")
	b.guard.votes.Store(true)
	b.grantVotes(t)
	for range 2 * link.MaxStreams {
		next := a.node.nextLife(a.node.Identity(), nil)
		a.node.mu.Lock()
		a.node.note.Lineage = next
		a.node.mu.Unlock()
		noError(t, vote(a, b, "b", "a"))
	}
}

func TestRestoreEndsWhenTheLeadershipIsLostDuringItsWait(t *testing.T) {
	backup, _ := foreignBackup(t)
	inMesh(t, 3, nil, func(t *testing.T, m *mesh) {
		leader := m.leader(t)
		followers := m.others(leader)
		followers[0].disk.blockFrom.Store(leader.Status().Last + 1) // so that the restore waits
		done := make(chan error, 1)
		go func() { done <- leader.RestoreSnapshot(t.Context(), backup, true) }()
		time.Sleep(time.Second)

		followers[1].end(t)
		m.isolate(leader)
		began := time.Now()
		err := <-done
		if !errors.Is(err, errRestoreInterrupted) {
			t.Errorf("got %v, want %v", err, errRestoreInterrupted)
		}
		if took := time.Since(began); took > time.Second {
			t.Errorf("the former leader held requests for %v", took)
		}
	})
}

// stagingFSM returns an fsm that has staged all parts of a backup, and a function that applies an entry to it.
func stagingFSM(t *testing.T) (f *fsm, apply func(lock.Entry)) {
	f = newFSM(nil, func(err error) { t.Fatal(err) }, func() {})
	apply = func(e lock.Entry) {
		f.Apply(&raft.Log{Index: f.applied.Load() + 1, Data: lock.AppendEntry(nil, &e)})
	}
	apply(lock.Entry{Commands: []lock.Command{{Kind: lock.KindStage, Part: backupOf(t, 1).String()}}})
	if !f.restoring.Load() {
		t.Fatal("the parts did not silence the node")
	}
	return f, apply
}

func TestFollowerIsSilentUntilItHasStoredTheRestoredIdentity(t *testing.T) {
	f, apply := stagingFSM(t)
	wasSilent := false
	f.learned = func(lock.Lineage) error {
		wasSilent = f.restoring.Load()
		return nil
	}
	restore := lock.Command{Kind: lock.KindRestore, Recovery: Timers{}.operatorRecovery(true)}
	life := lock.Command{Kind: lock.KindLife, Lineage: firstLife(nil)}
	apply(lock.Entry{First: 1, Commands: []lock.Command{restore, life}})
	if !wasSilent {
		t.Error("the node announced its old identity while it stored the new one")
	}
	if f.restoring.Load() {
		t.Error("the node stays silent")
	}
}

// An idle cluster sends no entry after the snapshot.
func TestInstalledSnapshotEndsTheSilence(t *testing.T) {
	f, _ := stagingFSM(t)
	isSilent := true
	f.changed = func() { isSilent = f.restoring.Load() }
	noError(t, f.Restore(io.NopCloser(backupOf(t, 1))))
	if isSilent {
		t.Error("the node stays silent")
	}
}

func TestRestoreReturnsWhenTheMembersHaveTheNewIdentity(t *testing.T) {
	backup, origin := foreignBackup(t)
	inMesh(t, 3, nil, func(t *testing.T, m *mesh) {
		leader := m.leader(t)
		slow := m.others(leader)[0]
		slow.disk.blockFrom.Store(leader.Status().Last + 3) // after the part and the barrier
		time.AfterFunc(time.Second, slow.disk.unblock)
		noError(t, leader.RestoreSnapshot(t.Context(), backup, true))
		for _, n := range m.others(leader) {
			st := n.Status()
			isRestored := st.Ready && st.Introduction.Origin == origin
			if !isRestored {
				t.Errorf("%s doesn't announce the restored origin: %+v", n.opts.NodeID, st)
			}
		}
	})
}

// writerFunc is an io.Writer.
type writerFunc func([]byte) (int, error)

func (w writerFunc) Write(p []byte) (int, error) { return w(p) }

// Each heartbeat needs the identity. A leader would lose its lease if that waited for a slow log.
func TestIdentityDoesNotWaitForTheLog(t *testing.T) {
	r := &Replica{peers: make(map[string]peerState)}
	lines := 0
	sink := func(line []byte) (int, error) {
		lines++
		isFree := r.mu.TryLock()
		if !isFree {
			t.Errorf("logged under the lock of the identity: %s", line)
			return len(line), nil
		}
		r.mu.Unlock()
		return len(line), nil
	}
	r.log = slog.New(slog.NewTextHandler(writerFunc(sink), nil))
	r.recordAnswer(answer{err: io.EOF}, 0)
	r.recordAnswer(answer{}, 0)
	if lines != 2 {
		t.Errorf("got %d lines, want 2", lines)
	}
}
