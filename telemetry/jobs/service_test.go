package jobs

import (
	"testing"
	"time"

	"github.com/ticketing-io/ticketing/core/lock"
)

// service is a job with the flag of "Run a standby" in docs/jobs/running-jobs.md, and the incidents that its verdicts open.
type service struct {
	memory Memory
	*timeline
	isOpen    bool
	incidents int
}

// withService runs a test an hour after the start of a service's only copy. The second flag is another way to make it a job.
func withService(t *testing.T, test func(*service)) {
	for flag, alerts := range map[string]lock.Alerts{"warn-after": {WarnAfter: 365 * day}, "alert-after": {AlertAfter: 1}} {
		t.Run(flag, func(t *testing.T) {
			s := &service{timeline: newTimeline(t, lock.Level, 0)}
			s.alerts = alerts
			s.begin()
			s.pass(time.Hour)
			test(s)
		})
	}
}

// pass lets time pass, and looks at each change of the verdict.
func (s *service) pass(d time.Duration) {
	end := s.now + d
	for s.now < end {
		clock := At(time.Unix(0, int64(s.now)))
		var status Status
		status, s.memory = Evaluate(s.record(), s.memory, &Leader{}, clock)
		if status.Incident != nil && !s.isOpen {
			s.incidents++
		}
		s.isOpen = status.Incident != nil
		s.now = min(end, clock.Until())
	}
}

// restart ends the current run, and starts the next after a gap.
func (s *service) restart(e lock.Ending, gap time.Duration) {
	s.finish(e)
	s.pass(gap)
	s.begin()
}

func (s *service) expect(state State, incidents int, isOpen bool) {
	s.t.Helper()
	s.pass(time.Second)
	got := statusAt(s.record(), Time(s.now))
	if got.State != state || got.Alerting() != state.Bad() || s.incidents != incidents || s.isOpen != isOpen {
		s.t.Fatalf("got %s with %d incidents (open: %t), want %s with %d (%t)", got.State, s.incidents, s.isOpen, state, incidents, isOpen)
	}
}

func TestRestartsOfAServiceAreNeitherRedNorAnIncident(t *testing.T) {
	withService(t, func(s *service) {
		for range 2 * lock.MaxRuns {
			s.restart(lock.Interrupted, 0) // to the standby, which is restarted next
			s.expect(Running, 0, false)
			s.restart(lock.Interrupted, retryWait-time.Second)
			s.expect(Running, 0, false)
			s.pass(minSteady)
		}
	})
}

func TestOneCrashOfAServiceIsRedForFiveMinutesAndNoIncident(t *testing.T) {
	withService(t, func(s *service) {
		s.restart(lock.Failed, 5*time.Second)
		s.expect(Failing, 0, false)
		s.pass(minSteady)
		s.expect(Running, 0, false)
	})
}

func TestACrashLoopIsOneIncident(t *testing.T) {
	for _, life := range []time.Duration{time.Second, 10 * time.Minute, 2 * time.Hour} {
		for _, gap := range []time.Duration{100 * time.Millisecond, 10 * time.Second} {
			withService(t, func(s *service) {
				for range 2 * lock.MaxRuns {
					s.restart(lock.Failed, gap)
					s.pass(life)
				}
				s.expect(Failing, 1, true)
				s.pass(max(minSteady, steadyFactor*life))
				s.expect(Running, 1, false)
				s.restart(lock.Interrupted, gap)
				s.expect(Running, 1, false)
			})
		}
	}
}

func TestAServiceThatIsInterruptedAgainAndAgainIsOneIncident(t *testing.T) {
	withService(t, func(s *service) {
		for range 2 * lock.MaxRuns {
			s.restart(lock.Interrupted, time.Second)
			s.pass(time.Minute)
		}
		s.expect(Failing, 1, true)
	})
}

func TestTheEndOfTheLastCopyIsOneIncident(t *testing.T) {
	for _, e := range []lock.Ending{lock.Interrupted, lock.Failed, lock.Signalled} {
		withService(t, func(s *service) {
			s.finish(e)
			s.pass(retryWait - time.Second)
			s.expect(Failing, 0, false)
			s.expect(Failing, 1, true)
			s.pass(3 * day)
			s.begin()
			s.pass(minSteady)
			s.expect(Running, 1, false)
		})
	}
}

func TestALongLimitKeepsAServiceThatOnceExitedWithZero(t *testing.T) {
	s := &service{timeline: newTimeline(t, lock.Level, 0)}
	s.alerts.WarnAfter = 365 * day
	s.begin()
	s.pass(time.Minute)
	s.restart(lock.Succeeded, time.Second)
	s.pass(30 * day)
	s.restart(lock.Interrupted, time.Second)
	s.expect(Running, 0, false)
}

func TestAJobThatUsuallyEndsStaysFailingDuringItsRetry(t *testing.T) {
	s := &service{timeline: newTimeline(t, lock.Level, 0)}
	s.begin()
	s.pass(time.Hour)
	s.restart(lock.Succeeded, time.Second)
	s.restart(lock.Interrupted, retryWait+time.Second)
	s.pass(time.Hour)
	s.expect(Failing, 1, true)
}
