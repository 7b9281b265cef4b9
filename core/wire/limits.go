package wire

import "time"

// Limits of a frame and of the handshake (docs/internals/PROTOCOL.md, sections 1 and 2).
const (
	// DefaultPort is the default TCP port of a server.
	DefaultPort = 5225

	// MaxFrame is the longest frame in bytes without its newline. It limits the memory that
	// a decoder needs for an incomplete frame.
	MaxFrame = 192

	// MaxKey is the longest key in bytes. The largest frame with a key has 145 bytes without
	// its newline, so it fits in MaxFrame.
	MaxKey = 128

	// MaxAddr is the longest address in bytes that fits in a frame after the op.
	MaxAddr = MaxFrame - 1

	// MaxHandshakeLine is the longest handshake line in bytes without its newline. It
	// limits the memory that an unauthenticated peer can use.
	MaxHandshakeLine = 256

	// NonceLen is the length of a nonce in base64url characters (48 random bits).
	NonceLen = 8

	// DigestLen is the length of a digest: SHA-256 in base64url without padding.
	DigestLen = 43
)

// Ranges of the times in an acquire, in whole seconds (section 2).
const (
	// MaxWait is the longest wait in the queue. 0 requests one immediate attempt.
	MaxWait = 255
	// MinLease is the shortest lease. 0 is reserved.
	MinLease = 1
	// MaxLease is the longest lease. 251 to 255 are reserved.
	MaxLease = 250
)

// Timeouts of a session (sections 1, 2 and 4).
const (
	// HandshakeTimeout limits the handshake, including TLS. So a silent client can't occupy
	// a connection.
	HandshakeTimeout = 10 * time.Second
	// RefusalDelay is the time between an invalid digest and its answer. It slows down
	// clients that reconnect at once.
	RefusalDelay = 250 * time.Millisecond
	// FrameTimeout is the longest time between two bytes of a frame.
	FrameTimeout = 5 * time.Second
	// WriteTimeout is how long a write may make no progress.
	WriteTimeout = 5 * time.Second
	// SlowWrite is how long a write may take while MaxPendingReplies replies wait behind
	// it.
	SlowWrite = time.Second
	// LingerTimeout is how long the server discards input after it has sent an error. If it
	// closed the connection at once, a TCP reset could destroy the error before the client
	// reads it.
	LingerTimeout = time.Second
)

// Fixed limits of a server (section 4).
const (
	// LingerBytes is how many bytes the server discards at most after it has sent an error.
	LingerBytes = 64 << 10
	// ReadBuffer is how many bytes the server reads from a connection at once. That is
	// enough for a hundred requests, and small enough for one buffer per active connection.
	ReadBuffer = 4096
	// MaxWriteBatch is the largest number of replies in one write. So a write has less than
	// 10 KiB.
	MaxWriteBatch = 64
	// MaxPendingReplies is how many replies can wait on a connection before the server
	// stops reading from it.
	MaxPendingReplies = 256
	// MaxAcquiresInFlight is how many acquires can be in flight on all connections:
	// decoded, but not yet granted, queued or rejected.
	MaxAcquiresInFlight = 4096
	// MaxReleasesInFlight is how many releases can be unanswered on all connections. It is
	// separate from the limit for acquires, so that acquires never delay a release.
	MaxReleasesInFlight = 512
	// MaxRenewalsInFlight is how many renewals can be unanswered on all connections. They fill
	// the log entry that is being committed and the next one. More would only wait longer.
	MaxRenewalsInFlight = 2048
	// MaxKeysSingle is the largest number of active keys on a server with its locks in memory.
	MaxKeysSingle = 1 << 20
	// MaxKeysCluster is the largest number of active keys in a cluster, or with locks on disk.
	MaxKeysCluster = 1 << 16
)

// Limits that an operator can set: the default and the highest value of each (section 4).
const (
	DefaultWaitersPerKey = 2048
	MaxWaitersPerKey     = 16384

	DefaultWaiters = 16384
	MaxWaiters     = 65536

	DefaultConnections = 1024
	MaxConnections     = 8192

	// UnauthenticatedShare limits the connections without a completed handshake to a
	// quarter of all connections. Beyond that, a new one waits, or displaces one that has stalled.
	UnauthenticatedShare = 4
)
