package stores

import "github.com/ticketing-io/ticketing/core/service"

var _ service.Observer = (*Stores)(nil)

// Acquired records the result of an acquire. Here and below, trace is the ID of its trace, or "".
func (s *Stores) Acquired(e *service.AcquireEvent, trace string) {
	s.Events.Acquired(e, trace)
	s.Runs.Acquired(e, trace)
	s.Requests.Acquired(e)
	s.Stuck.Acquired(e)
}

// Released records the result of a release.
func (s *Stores) Released(e *service.ReleaseEvent, trace string) {
	s.Events.Released(e, trace)
	s.Runs.Released(e, trace)
	s.Requests.Released(e)
}

// Expired records the end of a lease.
func (s *Stores) Expired(e *service.LeaseEvent, trace string) {
	s.Events.Expired(e, trace)
	s.Requests.Expired(e)
}

// RunTraced records the end of a run.
func (s *Stores) RunTraced(e *service.RunEvent, trace string) {
	s.Events.RunTraced(e, trace)
	s.Runs.Ended(e, trace)
}

// AcquireDecided implements service.Observer.
func (s *Stores) AcquireDecided(e *service.AcquireEvent) (answered func()) {
	s.Acquired(e, "")
	return nil
}

// ReleaseDecided implements service.Observer.
func (s *Stores) ReleaseDecided(e *service.ReleaseEvent) { s.Released(e, "") }

// LeaseEnded implements service.Observer.
func (s *Stores) LeaseEnded(e *service.LeaseEvent) { s.Expired(e, "") }

// LeaseRenewed implements service.Observer.
func (s *Stores) LeaseRenewed(e *service.RenewEvent) { s.Events.LeaseRenewed(e) }

// GateChanged implements service.Observer.
func (s *Stores) GateChanged(g service.Gate, closed bool) { s.Events.GateChanged(g, closed) }

// RunEnded implements service.Observer.
func (s *Stores) RunEnded(e *service.RunEvent) { s.RunTraced(e, "") }

// AttemptRefused implements service.Observer. Only the history has a rejection that the client has retried,
// because the admin API promises that the request counts have each call once.
func (s *Stores) AttemptRefused(e *service.AcquireEvent) { s.Events.Acquired(e, "") }

// ReleaseRepeated implements service.Observer.
func (s *Stores) ReleaseRepeated(e *service.RepeatEvent) { s.Runs.Repeated(e) }
