package service

import "github.com/ticketing-io/ticketing/core/wire"

// Outcome is the result of a request.
type Outcome uint8

const (
	// Granted means that the client holds the key, with the token in the answer.
	Granted Outcome = iota + 1
	// TimedOut means that the key was not granted during the wait, that an immediate attempt found
	// it taken, that its job is paused, or that the client cancelled the acquire.
	TimedOut
	// Busy means that the server rejected the acquire without granting it. Refusal lists the
	// reasons.
	Busy
	// Released means that this release ended the grant.
	Released
	// Renewed means that the grant lasts at least for the new lease.
	Renewed
	// NotCurrent means that the token is not the key's current one. Nothing has changed.
	NotCurrent
	// Queued gives a waiting claim its stamp. Its answer follows later.
	Queued
	// Failed means that an extended request had no effect.
	Failed
	// State tells a session after Extend whether the node serves, and the identity of its cluster.
	State
	// Skipped means that the acquire's job has already succeeded in its period.
	Skipped
	// Observed has the holders of a key, or the state of a watched grant.
	Observed
	// Watched means that the job's record has the report of a watched run.
	Watched
	// Declared means that the job's record has the declaration, or no longer has a withdrawn one.
	Declared
)

// Answer is the answer to one request.
type Answer struct {
	Outcome Outcome
	Attempt uint32 // only for Granted with a claim, for AbandonAttempt
	Key     string
	Token   uint64       // only for Granted, Released, Renewed, NotCurrent, Watched, and Observed for WatchGrant
	Owner   uint64       // the owner of an acquire, or the ID of an extended request
	Ext     *wire.Fields // set for an extended request; it must not be changed
	// Blocker completes the Ext of TimedOut. It is separate so that a failed try needs no Fields of its own.
	Blocker wire.Blocker
	// Sent must be called once the answer has been written, or when it never will be. It may be
	// nil. It does not block and does not call the service.
	Sent func()
}

// noFields marks an answer as extended.
var noFields = new(wire.Fields)

// Sink receives the answers of one session. A connection implements it.
type Sink interface {
	// Deliver queues an answer. The service's lock is held, so Deliver must not block and must not
	// call the service.
	Deliver(Answer)
	// Flush sends the queued answers. The goroutine that caused them calls it without the lock,
	// once for any number of answers. Flush must not wait for the peer.
	//
	// The service does not flush the answers to a session's own call. The connection does that
	// after the last of its calls. The service may still call Flush after Leave has returned.
	Flush()
	// Leader queues the leader's client address, or "" on a single server. The first call produces
	// the ready frame (docs/internals/PROTOCOL.md, section 1), and later ones report a change. It is called
	// like Deliver, and must keep the order of the calls.
	Leader(addr string)
	// End ends the session after the queued answers have been sent. It is called at most once, with
	// the lock held. addr is the leader's address for EndMoved, and otherwise "".
	End(reason EndReason, addr string)
}

// BlockingSink is a Sink that must know when a call of its session blocks.
type BlockingSink interface {
	// WillBlock is called in the session's own call, before that waits. The service is locked, so it must not call
	// the service. It may return in another thread.
	WillBlock()
}

// EndReason says why the service ends a session.
type EndReason uint8

const (
	// EndMoved means that another node is the leader.
	EndMoved EndReason = iota + 1
	// EndNoLeader means that this node can't answer a request and knows no other leader. It does not
	// serve, or the entry with the request was lost or refused.
	EndNoLeader
	// EndNotActive means that this node can't serve the request: it is draining, it was elected but
	// did not serve in time, or its tokens are used up.
	EndNotActive
	// EndSilent means that the client has sent nothing for a whole lease, and that its lock has expired.
	EndSilent
)
