package service

import (
	"github.com/ticketing-io/ticketing/core/lock"
	"github.com/ticketing-io/ticketing/core/wire"
	"github.com/ticketing-io/ticketing/internal/base/limits"
)

// maxJobRequests bounds the queued reports and declarations.
const maxJobRequests = 4096

// jobRequest is a client's request that changes only a job's record: the report of a watched run, or a declaration.
//
// Invariant: it is in the backlog or in the entry in flight, until settleJobRequest or refuse answers it. It is safe
// to repeat, so Busy is the answer also if its outcome is unknown, and its session goes on.
type jobRequest struct {
	session *Session
	id      uint64
	key     string // of the answer
	command lock.Command
	then    *lock.Command // describes the job in the same entry; may be nil
	fields  wire.Fields   // of the answer, as far as they are known before the entry
	remarks remarks       // of a watched run
}

func (r *jobRequest) isReport() bool { return r.command.Notice != nil }

func (r *jobRequest) refuse(why Refusal, out *outbox) {
	out.deliver(r.session, &Answer{Outcome: Busy, Key: r.key, Owner: r.id, Ext: &wire.Fields{Code: why.String()}})
}

// admitJobRequest blocks like a probe. It answers the request and returns false if the node or the rules don't allow it.
func (s *Service) admitJobRequest(r *jobRequest) bool {
	c := r.session
	served := s.await(c, kindProbe)
	switch {
	case !served:
		s.turnAway(c)
	case r.key != "" && !s.usage.spaces.of(r.key).mayLock(c):
		s.deny(c, r.id, r.key, "acquire")
	case len(s.backlog.jobRequests) >= maxJobRequests:
		s.noteRefusal(limits.Reports)
		r.refuse(RefusedAcquires, &s.out)
	default:
		return true
	}
	return false
}

func (s *Service) proposeJobRequest(r *jobRequest) {
	s.backlog.jobRequests = append(s.backlog.jobRequests, r)
	s.proposeNext()
}

func (s *Service) settleJobRequest(r *jobRequest, result *lock.Result) {
	a := Answer{Outcome: Declared, Key: r.key, Owner: r.id, Ext: &r.fields}
	switch {
	case result.Status == lock.JobsFull:
		a.Outcome, a.Ext = Failed, jobsFull(&r.command)
		s.noteFullRoom(a.Ext)
	case result.Status == lock.Exhausted:
		s.end(r.session, EndNotActive, "")
		return
	case r.isReport() && result.Status == lock.NoRecord:
		a.Outcome, a.Ext = Failed, removedJobFields
	case r.isReport() && result.Status == lock.Refused:
		a.Outcome, a.Ext = Failed, displacedRunFields
	case r.isReport():
		a.Outcome, a.Token, a.Ext = Watched, result.Token, s.settleWatch(r, result)
	}
	s.out.deliver(r.session, &a)
}
