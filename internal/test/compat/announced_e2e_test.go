//go:build e2e

package compat

import (
	"regexp"
	"strings"
)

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

// removedNames matches the names of the latest release whose removal the changelog's upgrade steps announce.
var removedNames = regexp.MustCompile("^(" + strings.Join([]string{
	`metric ticketing_(admission_(close_ratio|open_ratio|refusals_total|state)|lane_(in_use|limit))`,
	`metric ticketing_certificate_not_after_seconds`,
	`described admin .*\.(gaps\[]\.partial|changes\[]\.whole_program)`,
	`field /admission \.(lanes|refused|rejected\.quiet|in_flight\.\w+\.use)`,
	`field (/admission|/overview|status) \.(gates|limits\[]\.(close_at|closed|open_below|refused|use))`,
	`field (/overview|status) \.(longest|longest_waits\[]\.(left_ms|under_way)|contended\[]\.under_way|node\.why)`,
	`field /cluster \.members\[]\.(applied|healthy_ms|reachable|why)`,
	`field /connections \.(ended|closed\[]\.lasted_ms)`,
	`field /keys? \S+\.(left_ms|under_way)`,
	`field /node \.why`,
	`field /traces\S* \S*\.(kept_for|took_ms)`,
	`field error \.error\.todo`,
	`field bench \.falling_tokens`,
	`field check-config \.faults`,
	`field generate verify \.skipped`,
	`field members (add|remove) \.member`,
	`field members list \.members\[]\.(healthy|healthy_for|leader|reachable|voter|why)`,
	`field snapshot restore \.quiet_period_waived`,
}, "|") + `)\b`)
