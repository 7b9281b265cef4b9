package client

import "time"

// ErrAuthRefused is the old name of ErrAuthFailed.
//
// Deprecated: Use ErrAuthFailed.
var ErrAuthRefused = ErrAuthFailed

// MaxMaxPending is the old name of MaxPendingLimit.
//
// Deprecated: Use MaxPendingLimit.
const MaxMaxPending = MaxPendingLimit

// Defaults and limits of Config.MaxSessions and Config.ReplyGrace.
//
// Deprecated: The broker needs neither setting.
const (
	DefaultMaxSessions = 8
	MaxMaxSessions     = 64
	DefaultReplyGrace  = 250 * time.Millisecond
	MaxReplyGrace      = time.Minute
)
