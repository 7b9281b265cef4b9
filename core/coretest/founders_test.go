package coretest

import (
	"bytes"
	"testing"

	"github.com/ticketing-io/ticketing/core/replica"
)

func TestFounderThatNeverHadALeaderNoticesItsOlderData(t *testing.T) {
	inScene(t, func(s scene) {
		nodes := s.existing()
		stopAll(nodes)
		before := *nodes[0].marker.Load()
		mount := s.unmount(nodes)
		s.hasServed.Store(true)
		restartAll(nodes)
		for nodes[0].Replica().Status().Storage != replica.Prepared && nodes[0].isNew() {
			s.Run(latency)
		}
		nodes[0].stop()
		if bytes.Equal(before, *nodes[0].marker.Load()) {
			t.Error("the founder has prepared the new cluster, and its marker is unchanged")
		}

		stopAll(nodes)
		mount()
		nodes[0].restart()
		s.Run(settleTime)
		if st := nodes[0].Replica().Status(); st.Undoes == 0 || st.Tail != replica.TailTorn {
			t.Errorf("got %+v", st)
		}
	})
}
