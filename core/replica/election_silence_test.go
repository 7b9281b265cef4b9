package replica

import "testing"

func TestFollowersNoticeASilentLeaderOnTime(t *testing.T) {
	for range 5 { // raft's own timer is early enough now and then
		inMesh(t, 3, nil, func(t *testing.T, m *mesh) {
			old := m.leader(t)
			old.end(t)
			timeout := DefaultTimers().Heartbeat
			m.run(timeout + timeout/silenceJitter + 1)
			for _, n := range m.others(old) {
				if st := n.Status(); st.Leader.ID == old.opts.NodeID {
					t.Errorf("still follows: %+v", st)
				}
			}
		})
	}
}
