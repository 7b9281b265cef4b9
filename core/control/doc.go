// Package control lets the nodes of a cluster request each other's status and credentials. Client sends
// GET /status or /credentials to a Server, over the authenticated streams of core/link. Operators use the
// admin API (admin/api) instead.
package control

import "time"

const (
	requestTimeout = 5 * time.Second  // callers usually set a shorter one
	idleTimeout    = 30 * time.Second // of a connection; nodes send a request every few seconds
	maxHeader      = 8 << 10          // bytes
	maxResponse    = 64 << 10         // bytes; a status has at most 15 voter IDs
)
