//go:build e2e

package compat

// announced are the breaks of the latest release's APIs that have an upgrade step in the changelog.
var announced = []string{
	"missing: default ticketing_locks.Locks.hold lease 15", // a scheduled job gets a longer one

	// frozen_after=None replaces it.
	"missing: default ticketing_locks.fence.PostgreSQL.__init__ connect Ellipsis",
	"missing: keyword ticketing_locks.fence.PostgreSQL.__init__ connect",
	"missing: position ticketing_locks.fence.PostgreSQL.__init__ connect 1",

	// These were deprecated.
	"client - Config.MaxSessions: removed",
	"client - Config.ReplyGrace: removed",
	"client - DefaultMaxSessions: removed",
	"client - DefaultReplyGrace: removed",
	"client - ErrAuthRefused: removed",
	"client - MaxMaxPending: removed",
	"client - MaxMaxSessions: removed",
	"client - MaxReplyGrace: removed",

	// They let a check pass that came too late to protect its transaction.
	"client/fence - (*Fence).Check: removed",
	"client/fence - (*Fence).CheckOnce: removed",
}
