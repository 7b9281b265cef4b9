package replica

import (
	"bytes"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/raft"

	"github.com/ticketing-io/ticketing/core/lock"
	"github.com/ticketing-io/ticketing/internal/test/released"
)

// withGranted returns a directory for below, in which one node has nothing but a grantedFile.
func withGranted(t *testing.T, id string, content []byte) string {
	dir := t.TempDir()
	noError(t, os.Mkdir(filepath.Join(dir, id), 0o700))
	noError(t, os.WriteFile(filepath.Join(dir, id, grantedFile), content, 0o600))
	return dir
}

func TestClusterAfterDiscardedLocksStartsWithGraceAndHigherTokens(t *testing.T) {
	backup := contentOf(t, released.Files(t, released.V0_1, "backup"), "backup")
	single := t.TempDir()
	inMesh(t, 1, singleIn(single), func(t *testing.T, m *mesh) {
		if _, err := os.Stat(filepath.Join(single, grantedFile)); err == nil {
			t.Errorf("a server that never had a lock has %s", grantedFile)
		}
		noError(t, m.leader(t).RestoreSnapshot(t.Context(), bytes.NewReader(backup), true))
	})
	for content, skipped := range map[string]uint64{string(contentOf(t, single, grantedFile)): lock.TokenJump, "": unknownSkipped} {
		dir := withGranted(t, "c", []byte(content))
		options := func(o *Options) {
			if below(dir)(o); o.NodeID == "c" { // another node becomes the leader
				o.Timers.Heartbeat, o.Timers.Election = time.Minute, time.Minute
			}
		}
		inMesh(t, 3, options, func(t *testing.T, m *mesh) {
			if st := m.leader(t).Status(); st.GracePeriod < GracePeriod-5*time.Second || st.Next < uint64(time.Now().UnixMicro())+skipped {
				t.Errorf("file %q: got grace period %v and next token %d", content, st.GracePeriod, st.Next)
			}
			noError(t, m.leader(t).RestoreSnapshot(t.Context(), bytes.NewReader(backup), true))
		})
		inMesh(t, 3, options, func(t *testing.T, m *mesh) {
			if grace := m.leader(t).Status().GracePeriod; grace != 0 {
				t.Errorf("a restart started a grace period of %v", grace)
			}
		})
	}
}

// The former clients of a node must not reach the cluster through it while one of them may hold a lock.
func TestNodeWithDiscardedLocksJoinsOnlyAfterTheirLeases(t *testing.T) {
	dir := withGranted(t, "b", []byte("0\n"))
	inMesh(t, 1, nil, func(t *testing.T, m *mesh) {
		leader := m.leader(t)
		used := m.start(t, meshMember("b"), leader.opts.Members, below(dir))
		unused := m.start(t, meshMember("c"), leader.opts.Members, below(dir))
		noError(t, leader.AddMember(t.Context(), used.Self()))
		noError(t, leader.AddMember(t.Context(), unused.Self()))
		time.Sleep(GracePeriod - time.Second)
		synctest.Wait()
		if st := used.Status(); st.Ready || st.Leader != (Member{}) || !strings.Contains(st.Reason, signDiscarded) {
			t.Errorf("before the end of the longest lease: got %+v", st)
		}
		if leader.PromoteMember(t.Context(), "b") == nil {
			t.Error("the waiting node became a voter")
		}
		noError(t, leader.PromoteMember(t.Context(), "c"))
		if grace := leader.Status().GracePeriod; grace != 0 {
			t.Errorf("the running cluster grants nothing for %v", grace)
		}
		time.Sleep(30 * time.Second)
		noError(t, leader.PromoteMember(t.Context(), "b"))
	})
}

func TestLevelFileRisesBeforeAnythingIsApplied(t *testing.T) {
	for _, c := range []struct {
		command lock.Command
		want    int
	}{
		{lock.Command{Kind: lock.KindGrant, Key: "\x05\x00\x00\x00\x02"}, 1},
		{lock.Command{Kind: lock.KindLevel, Level: 2}, 2},
		{lock.Command{Kind: lock.KindRecover, Recovery: &lock.Recovery{}}, 2},
	} {
		e := lock.Entry{First: 1, Commands: []lock.Command{c.command}}
		var byEntry, bySnapshot hints
		noError(t, byEntry.load(t.TempDir()))
		noError(t, levelLog{raft.NewInmemStore(), &byEntry.level}.StoreLog(&raft.Log{Index: 1, Data: lock.AppendEntry(nil, &e)}))

		m := lock.New()
		m.Apply(&e, new(lock.Outcome))
		var encoded bytes.Buffer
		m.Snapshot().WriteTo(&encoded)
		noError(t, bySnapshot.load(t.TempDir()))
		sink, err := levelSnapshots{raft.NewInmemSnapshotStore(), &bySnapshot.level}.Create(1, 1, 1, raft.Configuration{}, 1, nil)
		noError(t, err)
		for _, b := range encoded.Bytes() { // the network may split it anywhere
			sink.Write([]byte{b})
		}
		for _, path := range []string{byEntry.level.path, bySnapshot.level.path} {
			if got := string(contentOf(t, path)); got != fmt.Sprintln(c.want) {
				t.Errorf("%+v: got level %q, want %d", c.command, got, c.want)
			}
		}
	}
}

func TestADamagedGrantedFileLowersNoToken(t *testing.T) {
	const skipped uint64 = 3*lock.TokenJump + 5*lock.TailJump
	dir := t.TempDir()
	for bit := range 8 * len(fmt.Sprintln(skipped)) {
		content := fmt.Appendln(nil, skipped)
		content[bit/8] ^= 1 << (bit % 8)
		noError(t, os.WriteFile(filepath.Join(dir, grantedFile), content, 0o600))
		var h hints
		noError(t, h.load(dir))
		if got := *h.granted.value.Load(); got != unknownSkipped {
			t.Fatalf("%q: got %d", content, got)
		}
	}
}

// Replacing the file takes two syncs. With the entry's own, they would exceed outcomeTimeout at two seconds each.
func TestTheReachedTimeIsRecordedInPlace(t *testing.T) {
	var h hints
	noError(t, h.load(t.TempDir()))
	noError(t, h.granted.raiseBoth(0, 100*reachedStep))
	before, err := os.Stat(h.granted.path)
	noError(t, err)
	noError(t, h.granted.raiseBoth(0, 101*reachedStep))
	after, err := os.Stat(h.granted.path)
	noError(t, err)
	noError(t, h.load(filepath.Dir(h.granted.path)))
	if got := h.granted.reached.Load(); got != 101*reachedStep || !os.SameFile(before, after) {
		t.Errorf("got %d, or a new file", got)
	}
}

// The jump may cover tokens that only the marker knew, and a reset of the host keeps only grantedFile.
func TestAnExistingGrantedFileRecordsAJumpBeforeTheNextGrant(t *testing.T) {
	onSite(t, 1, func(s *site) {
		s.halt(0)
		s.must(os.WriteFile(filepath.Join(s.options[0].DataDir, grantedFile), []byte("0\n"), 0o600))
		s.options[0].Marker = &memoryNotes{data: sampleMarker.encode()}
		s.boot(0)
		if got := *s.leader(s.t).Status().Skipped; got < sampleMarker.Skipped {
			s.t.Errorf("it has %d skipped tokens", got)
		}
	}, oneSegment)
}
