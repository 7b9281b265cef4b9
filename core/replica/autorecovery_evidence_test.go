package replica

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/ticketing-io/ticketing/core/lock"
)

func wantEvidence(t *testing.T, ri *raftInstance, want recoveryEvidence) {
	t.Helper()
	if got := ri.collectEvidence(); got != want {
		t.Fatalf("\n got %+v\nwant %+v", got, want)
	}
}

func (r *Replica) setMarker(m marker) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.marker = m
}

func TestEvidenceHasTheStateAndTheGrantedFile(t *testing.T) {
	onSite(t, 1, func(s *site) {
		ri := s.nodes[0].running(s.t)
		want := recoveryEvidence{fullGrace: GracePeriod, generation: 1, reached: ri.r.Status().Next - 1}
		wantEvidence(s.t, ri, want)

		s.must(ri.r.hints.granted.raise(0))
		want.hasGrantedFile = true
		wantEvidence(s.t, ri, want)

		s.must(ri.r.hints.granted.raiseBoth(lock.TokenJump, reachedStep))
		want.grantedSkipped = lock.TokenJump
		want.grantedReached = reachedStep
		wantEvidence(s.t, ri, want)

		entry := lock.Entry{Commands: []lock.Command{{Kind: lock.KindRecover, Recovery: &lock.Recovery{Grace: time.Minute, Jump: lock.TailJump}}}}
		_, err := ri.apply(lock.AppendEntry(nil, &entry), func() {})
		s.must(err)
		want.skipped = lock.TailJump
		want.graceLeft = time.Minute
		wantEvidence(s.t, ri, want)
	}, oneSegment)
}

func TestEvidenceHasWhatTheNodeRemembers(t *testing.T) {
	alone(t, 2, func(o *Options) { o.Timers.Grace = time.Hour }, func(t *testing.T, l lonely) {
		want := l.collectEvidence()
		want.fullGrace = time.Hour
		for _, state := range []tailState{tornWithLoss, tornWithoutLoss, recoveringWithLoss, recoveringLossless, intactTail} {
			l.r.setTail(t, state)
			want.isTorn = state != intactTail
			want.isLossless = state.lossless
			wantEvidence(t, l.raftInstance, want)
		}

		noError(t, l.r.updateNote(func(n *note) { n.LongTail = true }))
		want.lostSeveralWrites = true
		wantEvidence(t, l.raftInstance, want)

		noError(t, l.r.updateNote(func(n *note) { n.Skipped = new(uint64(9)) }))
		want.servedSkipped = 9
		wantEvidence(t, l.raftInstance, want)

		l.r.learnFounding(Founding{LostAt: 1, OwesWait: true, Skipped: 3})
		want.owesWait = true
		want.markerSkipped = 3
		wantEvidence(t, l.raftInstance, want)

		l.r.leasesEnded.Store(true)
		want.leasesEnded = true
		wantEvidence(t, l.raftInstance, want)

		l.r.setMarker(marker{Rank: 7, Skipped: 4})
		want.undoneRank = 7
		want.markerSkipped = 4
		wantEvidence(t, l.raftInstance, want)
	})
}

func TestEvidenceHasTheLastStatusOfEachMember(t *testing.T) {
	alone(t, 3, nil, func(t *testing.T, l lonely) {
		for _, id := range append(l.others, nonVoter) {
			want := l.collectEvidence()
			l.r.recordAnswer(answer{member: Member{ID: id}, status: Status{MarkerSkipped: 4, Undoes: 7, LongTail: true}}, 0)
			want.markerSkipped = 4
			if id != nonVoter {
				want.undoneRank = 7
				want.lostSeveralWrites = true
			}
			wantEvidence(t, l.raftInstance, want)

			time.Sleep(2 * peerFresh)
			synctest.Wait()
			wantEvidence(t, l.raftInstance, want)
			l.r.recordAnswer(answer{member: Member{ID: id}}, 0)
		}
	})
}
