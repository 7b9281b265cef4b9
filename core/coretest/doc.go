// Package coretest tests the core packages by simulating whole clusters in one process, in simulated time. It injects faults into
// their network, disks and processes while random clients acquire and release locks. It records what the clients receive
// (History) and what the nodes apply (Ledger), and checks both against section 3 of docs/internals/PROTOCOL.md. Start reading at
// Simulation.
//
//	clients ──> service ──> replica ──> raft ──> Disk
//	   │                       │          └────> Network
//	   v                       v
//	History ── Check ──     Ledger ── Check ──
//
// A simulation must run inside testing/synctest. It does no real I/O, and waits only for timers and channels. DESIGN.md explains
// the decisions.
package coretest
