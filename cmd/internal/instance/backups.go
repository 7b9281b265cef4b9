package instance

import "github.com/ticketing-io/ticketing/core/replica"

// replicaMetrics returns the replica's figures with the time of the last stored backup. The replica only knows when it has sent one.
func (i *Instance) replicaMetrics() replica.Stats {
	st := i.node.ReplicaStats()
	st.SavedAt = 0
	if stored := i.backups.Status().StoredAt; !stored.IsZero() {
		st.SavedAt = stored.Unix()
	}
	return st
}
