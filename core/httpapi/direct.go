package httpapi

import (
	"bytes"
	"time"

	"github.com/ticketing-io/ticketing/core/wire"
)

// Most requests reach the leader and have their answer after one commit. No goroutine waits for such a request: it is
// unattended until the goroutine that has committed it writes the answer. If the request has to wait for anything else,
// the connection's worker attends to it, in the same way as for package http.

// maxUnattended is how long a request may stay unattended. Only the worker observes its deadline, the revocation of its
// client token and the end of a drain. A commit usually takes a few milliseconds.
const maxUnattended = 100 * time.Millisecond

// begin checks the request that was just read, and passes it on. Only the reader may call it.
func (f *fastConn) begin() {
	s, t := f.server, &f.task
	isOperation := t.receive(&f.incoming)
	if !isOperation {
		f.work <- (*fastConn).serve
		return
	}
	mayReadFile := bytes.Contains(f.incoming.arrived, []byte(`"zone"`)) // the rules of a time zone come from the disk
	isKnown := s.recognize(t)
	if mayReadFile || !isKnown {
		f.work <- (*fastConn).serve
		return
	}
	refusal, ok := s.admit(&f.incoming, t)
	switch {
	case !ok:
		f.answer(refusal)
	case s.decidesPromptly(t):
		f.submit()
	default:
		f.work <- (*fastConn).carryOut
	}
}

// decidesPromptly reports whether this node's own service can start on a task now.
func (s *Server) decidesPromptly(t *task) bool {
	needsWorker := t.request.op == wire.OpObserve || t.request.isBatch
	isOwn := !needsWorker && s.leader().Self && !s.turnsAway(&t.request)
	if !isOwn {
		return false
	}
	id, isPrompt := s.Service.PromptIdentity()
	return isPrompt && t.accepts(id)
}

// submit passes the task to the service, and leaves it unattended.
func (f *fastConn) submit() {
	e := f.server.attempt(&f.task, f)
	f.task.begun, f.submitted = e, f.task.attempted
	f.unattended.Store(e)
	f.overdue.Reset(maxUnattended)
	f.guard(func() { e.submit(&f.submitted) }) // after a panic, the reader finds the connection closed, and calls attend
	e.Flush()                                  // the service doesn't flush the answers to a session's own call
}

// attend has the worker wait for the request, if that is unattended. Any goroutine may call it.
func (f *fastConn) attend() {
	if f.unattended.Swap(nil) != nil {
		f.work <- (*fastConn).carryOut
	}
}

// Flush implements service.Sink. It completes an unattended request whose answer has arrived.
func (e *exchange) Flush() {
	f := e.fast
	hasNews := len(e.answer) > 0 || e.place.Load() != nil
	if f == nil || !hasNews {
		return
	}
	isOwner := f.unattended.CompareAndSwap(e, nil)
	if isOwner {
		f.take((*fastConn).complete)
	}
}

// complete writes the answer of an unattended request. It leaves a waiter, and a request that must be repeated at
// another leader, to the worker.
func (f *fastConn) complete() {
	f.overdue.Stop()
	s, t := f.server, &f.task
	e := t.begun
	if !e.isFinal.Load() {
		f.work <- (*fastConn).carryOut
		return
	}
	s.dismiss(t)
	f.answer(s.conclude(t, e, e.leave()))
}

// WillBlock implements service.BlockingSink.
func (e *exchange) WillBlock() {
	if e.fast != nil {
		e.fast.attend()
		e.fast.conn.detach()
	}
}

// Polled implements replica.Polled.
func (e *exchange) Polled() bool { return e.fast != nil && e.fast.conn.polled != nil }
