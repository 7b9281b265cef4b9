// Package lock implements the lock table, the state machine at the center of the server. The table records who holds each lock,
// with which fencing token, and until when (docs/internals/PROTOCOL.md, section 3). Start reading at Machine.Apply.
//
// Apply doesn't use a clock, goroutines or configuration. Its result depends only on the current state and the log entry, which
// also supplies the time. So a single server and the nodes of a cluster run the same code, and nodes that have applied the same
// entries have the same state.
//
// The state also includes the other data that a cluster replicates, such as the counter for fencing tokens, the members'
// addresses, and the feature level (the number that decides which features may be used). It doesn't include waiting clients,
// which core/service keeps on the leader. DESIGN.md explains the decisions.
package lock
