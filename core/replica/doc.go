// Package replica stores the lock table (core/lock) on disk and replicates it to all nodes. It uses hashicorp/raft, and hides
// that library from the rest of the server. Start reading at Replica. DESIGN.md explains the decisions.
//
//	service ── Propose ──> proposing loop ── raft ──> FSM: lock.Machine, on every node
//	   ^                        │                          │
//	   └── Applied, Lost, ──────┘ <──────── outcome ───────┘
//	       Refused, Next
//	   ^
//	   └── Elected, Lead, Follow ── leading loop <── raft's leadership
//
// A Replica opens its files and starts Raft, runs until one of them fails or the node stops, and then closes them. The code calls
// each such cycle a raft instance. A full disk therefore doesn't end the process, because a new instance starts when the disk
// works again.
//
// A file's prefix names its subject, such as disk_, election_, identity_, marker_ or membership_.
package replica
