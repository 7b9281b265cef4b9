// Package service decides what happens to each lock request. It grants, queues or rejects acquires, and carries out releases and
// renewals (docs/internals/PROTOCOL.md, sections 3 and 4). Start reading at Service, and then follow an acquire through waiter.go,
// acquire.go, seal.go, settle.go and finish.go. DESIGN.md explains the decisions.
//
// The table of held locks belongs to core/lock. This package adds the state that isn't replicated: the limits on new requests,
// each lock's queue, the clients' sessions, and the timer for waits and leases. It changes the table only by passing log entries
// to a Proposer. For a server in memory, that is core/local, which applies an entry immediately. Otherwise it is core/replica,
// which applies an entry once a majority of the nodes has stored it.
//
//	Acquire ──────────> the key's queue ─┐
//	Release, Renew ───> the backlog ─────┼─> seal ─> Proposer ─> settle ─> finish ─> Sink.Deliver
//	timer: leases that expire ───────────┘
//
//	Lead, Elected, Follow: the serving state ─> Sink.Leader, Sink.End
//
// Every acquire ends in finish, even if it is rejected, times out, is canceled or loses its connection.
package service
