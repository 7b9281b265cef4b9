package replica

import "github.com/hashicorp/raft"

// reconfigure changes raft's configuration while it runs, and reports whether that made a difference.
func (g *generation) reconfigure(change func(*raft.ReloadableConfig)) (changed bool) {
	g.configuring.Lock()
	defer g.configuring.Unlock()
	before := g.raft.ReloadableConfig()
	after := before
	change(&after)
	if after == before {
		return false
	}
	g.reload(after)
	return true
}

// checkTimeouts makes a follower check its last contact at once, and a candidate adopt a new election
// timeout. Raft does both whenever its heartbeat timeout is lowered.
func (g *generation) checkTimeouts() {
	g.configuring.Lock()
	defer g.configuring.Unlock()
	usual := g.raft.ReloadableConfig()
	longer := usual
	longer.HeartbeatTimeout++
	longer.ElectionTimeout++
	g.reload(longer)
	g.reload(usual)
}

func (g *generation) reload(c raft.ReloadableConfig) {
	if err := g.raft.ReloadConfig(c); err != nil {
		g.r.log.Debug("cannot change raft's configuration", "error", err)
	}
}
