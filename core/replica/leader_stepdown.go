package replica

import (
	"fmt"
	"time"

	"github.com/ticketing-io/ticketing/core/replica/internal/raftfix"
	"github.com/ticketing-io/ticketing/internal/base/wakeup"
)

const (
	// serveTimeout is how long a leader may neither serve nor make progress with a replay or a restore.
	serveTimeout = 10 * time.Second
	// serveCheck is how often that is checked. giveWay counts the checks, so its phase doesn't matter.
	serveCheck = time.Second
)

var errNotServing = fmt.Errorf("%w: this node was elected, but did not serve as a voter within %v", raftfix.ErrRestart, serveTimeout)

// giveWay ends the raft instance of a leader that doesn't serve, whatever the cause. Its heartbeats would keep
// the other nodes from electing one that does. A removed leader gives way too: see raftfix.Raft.Campaign.
func (ri *raftInstance) giveWay() {
	if ri.r.opts.Single {
		return
	}
	check := wakeup.NewTicker(serveCheck)
	defer check.Stop()
	var term uint64
	for idle := time.Duration(0); idle < serveTimeout; {
		select {
		case <-check.C:
		case <-ri.stop:
			return
		}
		if now := ri.raft.CurrentTerm(); now != term {
			term, idle = now, 0
		}
		idle += serveCheck
		if leads, _ := ri.leadership.get(); ri.progress.Swap(false) || !leads || ri.r.serving.Load() && ri.votes(ri.r.opts.NodeID) {
			idle = 0
		}
	}
	ri.fail(errNotServing)
}

// progressed gives a leader that doesn't serve another serveTimeout.
func (ri *raftInstance) progressed() { ri.progress.Store(true) }
