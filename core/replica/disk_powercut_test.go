package replica

import (
	"bytes"
	"encoding/binary"
	"encoding/json"
	"hash/crc32"
	"os"
	"runtime"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/raft"

	"github.com/ticketing-io/ticketing/core/lock"
)

const sector = 512

// newBoot makes the mark of a stopped node look like one from before a power cut.
func (s *site) newBoot(i int) {
	if runtime.GOOS != "linux" {
		s.t.Skip("needs a boot ID")
	}
	const closed, boot = 28, 29 // offsets
	s.edit(s.path(i, "log/mark"), func(b []byte) []byte {
		b = b[:len(b)-crc32.Size]
		b[closed] = 0
		b[boot] ^= 1
		return binary.LittleEndian.AppendUint32(b, crc32.Checksum(b, crc32.MakeTable(crc32.Castagnoli)))
	})
}

// cutPower gives stopped nodes the first sectors of another batch.
func (s *site) cutPower(nodes ...int) {
	for _, i := range nodes {
		s.edit(s.path(i, "log/*.wal"), func(b []byte) []byte {
			end := (len(bytes.TrimRight(b, "\x00")) + 7) &^ 7
			copy(b[end:(end/sector+2)*sector], append([]byte{1, 0, 0, 0, 0, 8, 0, 0}, bytes.Repeat([]byte("x"), 2*sector)...))
			return b
		})
		s.newBoot(i)
	}
}

// jumped checks that all locks are held without a grace period, and that the tokens have jumped.
func (s *site) jumped() {
	s.t.Helper()
	if s.safe() {
		s.t.Error("a grace period")
	}
	if st := s.leader(s.t).Status(); st.Next < s.highest+lock.TailJump || st.Held != len(s.held) {
		s.t.Errorf("got %d locks and token %d, after %d and %d", st.Held, st.Next, len(s.held), s.highest)
	}
	s.hold(1)
}

func TestAnOrdinaryPowerCutCostsNoGracePeriod(t *testing.T) {
	for _, c := range []struct{ nodes, cut, absent int }{{1, 1, 0}, {3, 3, 0}, {3, 2, 0}, {3, 1, 1}, {5, 2, 2}} {
		onSite(t, c.nodes, func(s *site) {
			s.hold(3)
			time.Sleep(time.Second)
			s.halt(s.all()...)
			s.cutPower(s.all()[:c.cut]...)
			start := time.Now()
			s.boot(s.all()[:c.nodes-c.absent]...)
			s.jumped()
			if took := time.Since(start); took > intactTimeout+outdoneTimeout {
				s.t.Errorf("%+v: it took %v", c, took)
			}
			s.boot(s.all()[c.nodes-c.absent:]...)
			if c.nodes > 1 {
				s.mended()
			}
		}, oneSegment)
	}
}

func TestAPowerCutEndsNoGracePeriod(t *testing.T) {
	onSite(t, 1, func(s *site) {
		s.hold(2)
		s.halt(0)
		s.tear(0)
		s.boot(0)
		time.Sleep(10 * time.Second)
		s.halt(0)
		s.cutPower(0)
		s.boot(0)
		s.safe()
		if left := s.leader(s.t).Status().GracePeriod; left < GracePeriod-11*time.Second || left > GracePeriod-5*time.Second {
			s.t.Errorf("got %v of the grace period, want the rest", left)
		}
	}, oneSegment)
}

// The first loss is only recorded. The power cut must not make the node forget it.
func TestAPowerCutDoesNotHideAnEarlierLoss(t *testing.T) {
	onSite(t, 3, func(s *site) {
		leader, torn, behind := s.loseLastGrant()
		s.halt(leader)
		s.boot(torn)
		s.halt(torn)
		s.cutPower(torn)
		s.boot(torn, behind)
		if !s.safe() {
			s.t.Error("no grace period")
		}
	}, oneSegment)
}

// Only the absent leader has the last grant. The node that has merely lost power must not waive the grace period.
func TestOneRealLossInTheQuorumCostsAGracePeriod(t *testing.T) {
	onSite(t, 3, func(s *site) {
		leader, torn, behind := s.loseLastGrant()
		s.halt(leader)
		s.cutPower(behind)
		s.boot(torn, behind)
		s.noLeaderFor(bootTimeout - 2*time.Second)
		if !s.safe() {
			s.t.Error("no grace period")
		}
	}, oneSegment)
}

func TestAQuorumWithoutLossElectsWithoutTheDamagedNode(t *testing.T) {
	onSite(t, 3, func(s *site) {
		leader, torn, behind := s.loseLastGrant()
		s.halt(leader)
		s.cutPower(leader, behind)
		s.boot(torn, behind)
		time.Sleep(bootTimeout / 2)
		s.boot(leader)
		s.jumped()
		s.mended()
	}, oneSegment)
}

// If the assumption about disks fails, the grant is lost, but its token is not granted again.
func TestTokensRiseIfDamageLooksLikeAPowerCut(t *testing.T) {
	onSite(t, 1, func(s *site) {
		used := func() int { return len(bytes.TrimRight(s.read(0, "log/*.wal"), "\x00")) }
		var mark []byte
		for before := used(); before/sector == (used()-16)/sector || used()%sector < 16 || mark == nil; s.hold(1) {
			before, mark = used(), s.read(0, "log/mark")
		}
		s.halt(0)
		blank := used() / sector * sector
		s.edit(s.path(0, "log/*.wal"), func(b []byte) []byte { clear(b[blank:]); return b })
		s.must(os.WriteFile(s.path(0, "log/mark"), mark, 0o600))
		s.newBoot(0)
		s.boot(0)
		s.held = s.held[:len(s.held)-1]
		s.jumped()
	}, oneSegment)
}

func (s *site) read(i int, pattern string) []byte {
	data, err := os.ReadFile(s.path(i, pattern))
	s.must(err)
	return data
}

// A node that has voted for a leader with lost entries owes the grace period, whoever leads next.
func TestElectionsWithAndWithoutLossAreSeparate(t *testing.T) {
	onSite(t, 1, func(s *site) {
		ri, _ := s.nodes[0].current()
		admits := func(candidacy string) bool {
			//lint:ignore SA1019 see recoveringCandidate
			return MayVote(ri, raft.RPC{Command: &raft.RequestVoteRequest{Term: 9, Candidate: []byte(candidacy)}})
		}
		asks := func(term uint64, other Status) bool {
			ri.r.recordAnswer(answer{member: Member{ID: "x"}, status: other}, 0)
			_, allowed := campaign{ri: ri}.recordBallot("x", term)
			return allowed
		}
		lossless, lossy := Status{Tail: TailRecovering, Lossless: true}, Status{Tail: TailRecovering}
		if admits(losslessCandidate) {
			s.t.Error("an intact node votes without the duty to raise the tokens")
		}
		s.must(ri.joinRecovery(true))
		if !admits(losslessCandidate) || admits(recoveringCandidate) || admits("") || !asks(10, lossless) || asks(10, lossy) {
			s.t.Error("wrong votes without a loss")
		}
		s.must(ri.joinRecovery(false), ri.joinRecovery(true))
		if admits(losslessCandidate) || !admits(recoveringCandidate) || asks(10, lossy) || asks(11, lossless) || !asks(11, lossy) {
			s.t.Error("wrong votes after joining a loss")
		}
	})
}

// starved passes only heartbeats to some nodes, as to a follower with a long way to catch up.
type starved struct {
	Transport
	nodes *sync.Map
}

func (t starved) AppendEntries(id raft.ServerID, a raft.ServerAddress, args *raft.AppendEntriesRequest, resp *raft.AppendEntriesResponse) error {
	if _, ok := t.nodes.Load(string(id)); ok && len(args.Entries) > 0 {
		return errWithheld
	}
	return t.Transport.AppendEntries(id, a, args, resp)
}

func TestATornNodeVotesOnlyWhenItHasTheLeadersLog(t *testing.T) {
	var slow sync.Map
	onSite(t, 3, func(s *site) {
		leader, torn, behind := s.roles()
		slow.Store(s.options[behind].NodeID, true)
		s.hold(2)
		synctest.Wait()
		s.halt(torn)
		s.tear(torn)
		slow.Store(s.options[torn].NodeID, true)
		s.boot(torn)
		time.Sleep(2 * time.Second)
		s.halt(leader)
		slow.Clear()
		s.safe()
	}, oneSegment, func(o *Options) {
		open := o.Transport
		o.Transport = func(g Guard) (Transport, error) { t, err := open(g); return starved{t, &slow}, err }
	})
}

// A version that doesn't know lossless_tail writes the note only if one of its own fields changes.
func TestAnOlderVersionCannotLeaveALosslessNoteBehind(t *testing.T) {
	for _, tail := range []Tail{TailTorn, TailRecovering} {
		notes, want := new(memoryNotes), note{NodeID: "a", Tail: tail, Lossless: true}
		if err := want.write(notes); err != nil {
			t.Fatal(err)
		}
		data, _ := notes.Read()
		var older struct{ Tail Tail }
		if err := json.Unmarshal(data, &older); err != nil || older.Tail != TailIntact {
			t.Errorf("an older version reads the tail %q (%v), so a loss would change nothing", older.Tail, err)
		}
		if got, err := readNote(notes); got != want || err != nil {
			t.Errorf("got %+v, %v, want %+v", got, err, want)
		}
	}
}
