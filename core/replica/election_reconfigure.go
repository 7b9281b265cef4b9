package replica

import "github.com/hashicorp/raft"

// reconfigure changes raft's configuration while it runs, and reports whether that made a difference.
func (ri *raftInstance) reconfigure(change func(*raft.ReloadableConfig)) (changed bool) {
	ri.configuring.Lock()
	defer ri.configuring.Unlock()
	before := ri.raft.ReloadableConfig()
	after := before
	change(&after)
	if after == before {
		return false
	}
	ri.reload(after)
	return true
}

// checkTimeouts makes a follower check its last contact at once, and a candidate adopt a new election
// timeout. Raft does both whenever its heartbeat timeout is lowered.
func (ri *raftInstance) checkTimeouts() {
	ri.configuring.Lock()
	defer ri.configuring.Unlock()
	usual := ri.raft.ReloadableConfig()
	longer := usual
	longer.HeartbeatTimeout++
	longer.ElectionTimeout++
	ri.reload(longer)
	ri.reload(usual)
}

func (ri *raftInstance) reload(c raft.ReloadableConfig) {
	if err := ri.raft.ReloadConfig(c); err != nil {
		ri.r.log.Debug("cannot change raft's configuration", "error", err)
	}
}
