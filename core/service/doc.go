// Package service decides every request: it grants, queues or rejects acquires, and carries out
// releases and renewals (docs/PROTOCOL.md, sections 3 and 4). Start with Service, then follow an acquire
// through waiter.go, acquire.go, seal.go, settle.go and finish.go. DESIGN.md gives the reasons.
//
// The table of grants belongs to core/lock. This package adds what is not replicated: admission
// limits, the queue of each key, sessions, and the timer for waits and leases. It changes the
// table only by proposing entries to a Proposer. On a single server, core/local applies an entry
// at once. In a cluster, core/replica applies it when a quorum has committed it.
//
//	Acquire ──────────> the key's queue ─┐
//	Release, Renew ───> the backlog ─────┼─> seal ─> Proposer ─> settle ─> finish ─> Sink.Deliver
//	timer: leases that expire ───────────┘
//
//	Lead, Elected, Follow: the serving state ─> Sink.Leader, Sink.End
//
// Every acquire ends in finish, also one that is rejected, times out, is cancelled or loses its connection.
package service
