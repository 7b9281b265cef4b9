// Package history stores the past events that the console and "ticketing history" show: who held each lock, who waited for it,
// which leases expired, and when the cluster was down. Start reading at Store.
//
// Its memory is limited, so it keeps unusual events and a journal of all holds for hours, the last holders of recently used locks,
// and counts for each minute. Nodes copy the history from each other so that it survives a failover, and a File saves it
// across restarts.
package history
