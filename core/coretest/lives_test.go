package coretest

import (
	"testing"
	"time"
)

func TestReplacedNodesDoNotServeWhileTheirSuccessorIsSlowToAnswer(t *testing.T) {
	const (
		delay    = 1900 * time.Millisecond // just within the limit of a status request
		attempts = 5                       // after a split vote, the election takes longer than that
	)
	for range attempts {
		inScene(t, func(s scene) {
			successor, old := s.existing()[0], s.existing()[1:]
			stopAll(old)
			s.must(s.plan(successor))
			successor.restart()
			s.Run(settleTime)

			s.Network.setMishaps(func(to string, _ any) mishap {
				if to == successor.raftAddr() {
					return mishap{lateReply, delay}
				}
				return mishap{}
			})
			periods := s.periods.Load()
			restartAll(old)
			s.Run(settleTime)
			if s.periods.Load() != periods {
				s.t.Error("the old nodes have served")
			}
			for _, n := range old {
				s.must(n.hasYieldedTo(successor))
			}
		})
	}
}

// The other three would be a majority without the witness.
func TestReplacedNodesStopIfOnlyOneOfThemReachesTheSuccessor(t *testing.T) {
	inScene(t, func(s scene) {
		o := &operator{c: s.Cluster, deadline: time.Now().Add(time.Hour)}
		s.must(o.grow())
		s.must(o.grow())
		s.settle()
		successor, old := s.existing()[0], s.existing()[1:]
		stopAll(old)
		s.must(s.plan(successor))
		successor.restart()
		s.Run(settleTime)

		witness, cutOff := old[0], old[1:]
		witness.restart()
		s.Run(settleTime)
		s.Isolate(successor)
		periods := s.periods.Load()
		restartAll(cutOff)
		s.Run(settleTime)
		if s.periods.Load() != periods {
			s.t.Error("the old nodes have served")
		}
		for _, n := range old {
			s.must(n.hasYieldedTo(successor))
		}
	})
}
