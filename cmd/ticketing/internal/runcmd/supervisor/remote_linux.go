package supervisor

import (
	"slices"
	"time"
)

// The search for remote work delays a signal by at most a share of the time until the guard's deadline, within these
// limits. It normally takes a millisecond.
const (
	shortestSearch = 100 * time.Millisecond
	longestSearch  = 2 * time.Second
	searchShare    = 4
)

// findRemoteWork sets End.Remote. Call it right before a signal to the job. killed means that the signal is KILL.
func (s *supervisor) findRemoteWork(killed bool) {
	if s.end.Remote {
		return
	}
	f := s.family.clone()
	isRemote := func(p process) bool { return s.IsRemote(argumentsOf(p.pid), killed) }
	found := make(chan bool, 1)
	go func() { found <- slices.ContainsFunc(f.scan().running, isRemote) }() // abandoned if it hangs

	left := min(s.guard.killAt-bootTime(), s.Remaining())
	select {
	case s.end.Remote = <-found:
	case <-time.After(min(max(left/searchShare, shortestSearch), longestSearch)):
	}
}
