package coretest

import (
	"testing"
	"time"
)

func TestAgeOutlastsARollingRestartButIsNotStored(t *testing.T) {
	inScene(t, func(s scene) {
		age := func() time.Duration {
			leader := s.Leader().Replica()
			return leader.OriginAge(leader.Identity().Origin)
		}
		before, measured := age(), time.Now()
		for _, n := range s.Nodes() {
			n.stop()
			s.Run(settleTime)
			n.restart()
			s.settle()
		}
		if got, want := age(), before+time.Since(measured); (got - want).Abs() > time.Second {
			s.t.Errorf("after a rolling restart: got %v, want %v", got, want)
		}

		stopAll(s.Nodes())
		started := time.Now()
		restartAll(s.Nodes())
		s.settle()
		if got, most := age(), time.Since(started); got <= 0 || got > most {
			s.t.Errorf("after a restart of all nodes: got %v, want up to %v", got, most)
		}
	})
}
