package replica

import (
	"bytes"
	"errors"
	"reflect"
	"testing"
	"testing/synctest"
	"time"

	"github.com/ticketing-io/ticketing/core/lock"
)

var sampleMarker = marker{
	Format: markerFormat, Node: singleID, Origin: 1 << 63, Life: 7, Rank: 1798617600000,
	Skipped: lock.TokenJump, Members: []Member{{ID: "b", Raft: "b:1"}},
}

func TestDamagedMarkerOnlySaysThatTheNodeHasServed(t *testing.T) {
	intact := sampleMarker.encode()
	if got := decodeMarker(append(bytes.Clone(intact), "the end of a longer marker"...)); !reflect.DeepEqual(got, sampleMarker) {
		t.Fatalf("got %+v", got)
	}
	for i := range intact {
		damaged := bytes.Clone(intact)
		damaged[i] ^= 1
		for _, data := range [][]byte{damaged, intact[:i+1]} {
			got := decodeMarker(data)
			if !reflect.DeepEqual(got, sampleMarker) && !reflect.DeepEqual(got, marker{Format: 1}) {
				t.Errorf("%q: got %+v", data, got)
			}
		}
	}
}

func FuzzMarker(f *testing.F) {
	f.Add(sampleMarker.encode())
	f.Add([]byte("This server has served.\n"))
	f.Add(afterDrill())
	f.Fuzz(func(t *testing.T, data []byte) {
		shared := withRecord(data, productionServer, sampleMarker)
		if got := decodeMarkerRecords(shared).markerOf(productionServer, singleID); got.Rank < sampleMarker.Rank {
			t.Errorf("%q has lost the marker", shared)
		}
		first := decodeMarker(data).encode()
		if second := decodeMarker(first).encode(); !bytes.Equal(first, second) {
			t.Errorf("%q became %q", first, second)
		}
	})
}

// readOnlyMarker is a marker file that the service may not write.
type readOnlyMarker []byte

func (m readOnlyMarker) Read() ([]byte, error) { return m, nil }
func (readOnlyMarker) Write([]byte) error      { return errors.New("read-only file system") }

// A single server has no other node that could tell it that the marker is wrong.
func TestForeignMarkerThatCannotBeWrittenCostsOnlyOneGracePeriod(t *testing.T) {
	onSite(t, 1, func(s *site) {
		s.halt(0)
		s.options[0].Marker = readOnlyMarker(sampleMarker.encode())
		s.boot(0)
		if !s.safe() {
			s.t.Error("no grace period")
		}
		s.expire()
		if s.safe() {
			s.t.Error("another grace period")
		}
	}, oneSegment)
}

// For example, the machine was used for a restore drill before a cluster moved there.
func TestMarkerOfAnotherNodeOnlyRaisesTheTokens(t *testing.T) {
	onSite(t, 1, func(s *site) {
		s.halt(0)
		other := sampleMarker
		other.Node = "drill"
		s.options[0].Marker = &memoryNotes{data: other.encode()}
		s.highest = uint64(time.Now().UnixMicro()) + other.Skipped
		s.boot(0)
		if s.safe() {
			s.t.Error("a grace period")
		}
	}, oneSegment)
}

// hangingMarker is a marker file on a disk that hangs until the channel is closed.
type hangingMarker chan struct{}

func (hangingMarker) Read() ([]byte, error) { return nil, nil }
func (m hangingMarker) Write([]byte) error  { <-m; return nil }

func TestMarkerThatHangsDoesNotStopTheServer(t *testing.T) {
	onSite(t, 1, func(s *site) {
		s.halt(0)
		disk := make(hangingMarker)
		defer close(disk)
		s.options[0].Marker = disk
		s.boot(0)
		s.hold(1)
	}, oneSegment)
}

func TestMarkerOfAnOlderVersionStillRevealsAReturningMount(t *testing.T) {
	onSite(t, 1, func(s *site) {
		s.halt(0)
		mounted := s.options[0].DataDir
		s.options[0].DataDir, s.options[0].Marker = s.t.TempDir(), &memoryNotes{data: []byte("This server has served.\n")}
		s.boot(0)
		s.hold(3)

		s.halt(0)
		s.options[0].DataDir = mounted
		s.boot(0)
		if !s.safe() || s.nodes[0].Status().Undone == nil {
			s.t.Errorf("got %+v", s.nodes[0].Status())
		}
		s.expire()
		s.halt(0)
		time.Sleep(undoneTime)
		s.boot(0)
		if got := s.nodes[0].Status().Undone; got != nil {
			s.t.Errorf("a day later, it still reports %+v", got)
		}
	}, oneSegment)
}

// slowMarker is a marker file whose writes take a while.
type slowMarker struct {
	memoryNotes
	delay time.Duration
}

func (m *slowMarker) Write(data []byte) error {
	time.Sleep(m.delay)
	return m.memoryNotes.Write(data)
}

func TestLeaderWritesItsMarkerBeforeItServes(t *testing.T) {
	onSite(t, 1, func(s *site) {
		s.halt(0)
		file := &slowMarker{delay: time.Second}
		s.options[0].Marker = file
		s.boot(0)
		time.Sleep(file.delay / 2)
		if s.nodes[0].Status().Ready {
			s.t.Error("the node serves while its marker is being written")
		}

		time.Sleep(file.delay)
		synctest.Wait()
		data, _ := file.Read()
		if got := decodeMarker(data); !s.nodes[0].Status().Ready || got.Life != s.nodes[0].Identity().Life {
			s.t.Errorf("got the marker %+v, and the status %+v", got, s.nodes[0].Status())
		}
	}, oneSegment)
}

func TestSkippingAMarkersTokensKeepsTheGracePeriod(t *testing.T) {
	onSite(t, 1, func(s *site) {
		s.halt(0)
		s.options[0].Marker = readOnlyMarker(sampleMarker.encode())
		s.boot(0)
		if !s.safe() {
			s.t.Fatal("no grace period")
		}
		s.halt(0)
		higher := sampleMarker
		higher.Node, higher.Skipped = "drill", 4*sampleMarker.Skipped
		s.options[0].Marker = &memoryNotes{data: higher.encode()}
		s.boot(0)
		if !s.safe() {
			s.t.Error("the grace period has ended early")
		}
	}, oneSegment)
}

func TestMarkerIsNotRewrittenByOlderOrUnchangedData(t *testing.T) {
	file := new(memoryNotes)
	inMesh(t, 1, func(o *Options) { o.Marker = file }, func(t *testing.T, m *mesh) {
		ri := m.leader(t).running(t)
		unchanged := ri.r.currentMarker()
		moreSkipped := unchanged
		moreSkipped.Skipped += lock.TokenJump
		laterLife := unchanged
		laterLife.Life++
		laterLife.Rank++
		for _, known := range []marker{unchanged, moreSkipped, laterLife} {
			ri.r.setMarker(known)
			noError(t, file.Write(nil))
			ri.updateMarker()
			if data, _ := file.Read(); len(data) > 0 {
				t.Errorf("%+v was replaced by %s", known, data)
			}
		}
	})
}

// stoppedNode returns a replica that only has a note and a marker.
func stoppedNode(own note, file Notes) *Replica {
	return &Replica{note: own, opts: Options{NodeID: "a", Notes: new(memoryNotes), Marker: file, WallClock: time.Now}}
}

func TestOverlappingWritesOfTheMarkerKeepTheHighestNumbers(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := stoppedNode(note{}, &slowMarker{delay: time.Second})
		go r.writeMarker(marker{Rank: 1, Skipped: 9})
		synctest.Wait()
		r.writeMarker(marker{Rank: 5})
		r.writeMarker(marker{Rank: 2})
		if got := r.currentMarker(); got.Rank != 5 || got.Skipped != 9 {
			t.Errorf("got %+v", got)
		}
	})
}

func TestFounderThatHasNotServedOutranksItsCopiesWithoutAMarker(t *testing.T) {
	r := stoppedNode(note{HadState: true, Rank: 7}, new(memoryNotes))
	r.outrankCopies()
	if r.currentNote().Rank <= 7 || r.currentMarker().Format != 0 {
		t.Errorf("got %+v and %+v", r.currentNote(), r.currentMarker())
	}
}

func TestMarkerKeepsTheMembersOfAClusterWithoutAnIdentity(t *testing.T) {
	r := stoppedNode(note{HadState: true, Rank: 7}, new(memoryNotes))
	r.writeMarker(marker{Rank: 7, Members: []Member{{ID: "b"}}})
	r.outrankCopies()
	if got := r.currentMarker(); got.Rank <= 7 || len(got.Members) != 1 {
		t.Errorf("got %+v", got)
	}
}

func TestDataWithoutARankGetsOne(t *testing.T) {
	r := stoppedNode(note{HadState: true, Lineage: firstLife(nil)}, new(memoryNotes))
	r.hints.level.value.Store(new(uint64(lock.IdentityLevel)))
	r.outrankCopies()
	if got := r.currentNote().Rank; got == 0 || got != r.currentMarker().Rank {
		t.Errorf("got the rank %d, and the marker %+v", got, r.currentMarker())
	}
}
