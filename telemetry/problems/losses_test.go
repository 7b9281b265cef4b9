package problems

import (
	"strings"
	"testing"
)

// expire adds a hold whose lease of ten seconds has run out.
func (s *scene) expire(client string, port uint16, from, to float64) *Hold {
	h := s.hold(client, "bin:1", from, to)
	h.Ending, h.Lease, h.Port = Expired, 10*second, port
	return h
}

func (s *scene) onlyProblem(t *testing.T) *Problem {
	t.Helper()
	s.Now = start + 300*second
	found, _ := Judge(&s.Input)
	list := Group(found)
	if len(list) != 1 {
		t.Fatalf("got %d problems", len(list))
	}
	return list[0]
}

func TestExpiriesAreExcusedOnlyIfTheirProcessLivesOnAndNeverAttendsToThem(t *testing.T) {
	limiter := func(s *scene) *Hold {
		s.expire("web", 1, 0, 10)
		s.expire("web", 1, 20, 30)
		return s.expire("web", 1, 40, 50)
	}
	burst := func(s *scene) {
		for at := range 3 {
			s.expire("web", 1, float64(at), float64(at+10))
		}
	}
	for name, c := range map[string]struct {
		play     func(*scene)
		isListed bool
	}{
		"a rate limiter":     {func(s *scene) { limiter(s) }, false},
		"a late release":     {func(s *scene) { limiter(s).Loss.Why = CameLate }, true},
		"a renewal":          {func(s *scene) { limiter(s).Renewals = 1 }, true},
		"a release in time":  {func(s *scene) { limiter(s); s.hold("web", "bin:2", 60, 61) }, true},
		"two expiries":       {func(s *scene) { limiter(s); s.Holds = s.Holds[:2] }, true},
		"one crash":          {burst, true},
		"a later failed try": {func(s *scene) { burst(s); s.harm(FailedTry, "web", "bin:2", 20, 20).Port = 1 }, false},
		"a crash loop with one name": {func(s *scene) {
			for i := range uint16(4) {
				s.expire("web", 1+i, float64(20*i), float64(20*i+10))
			}
		}, true},
	} {
		var s scene
		s.Now = start + 100*second
		c.play(&s)
		if got := len(newJudgment(&s.Input).lostHolds(s.Holds)) > 0; got != c.isListed {
			t.Errorf("%s: listed: %v", name, got)
		}
	}
}

func TestALossHasItsRecordedReason(t *testing.T) {
	for _, c := range []struct {
		loss          Loss
		cause, advice string
		since         int64
	}{
		{
			Loss{ReachedMaximum, 20_000}, "web reached its maximum hold time after 20 s, and lost its lock.",
			"raise the holder's maximum", 100,
		},
		{
			Loss{GotNoAnswer, 7000}, "web lost its lock, because no server answered its renewals for 7 s.",
			"network", 120,
		},
		{Loss{StoodStill, 0}, "web lost its lock, because its process stood still.", "CPU limit", 120},
		{
			Loss{Why: CameLate},
			"web renewed once, but then the renewals stopped and its lease of 10 s expired, " +
				"although it was still running.",
			"doesn't renew", 120,
		},
		{Loss{}, "web renewed once, but then the renewals stopped and its lease of 10 s expired.", "crashed", 120},
	} {
		var s scene
		h := s.expire("web", 1, 100, 130)
		h.Renewals, h.Loss = 1, c.loss
		p := s.onlyProblem(t)
		since := int64((p.Main().Cause.Since - start) / second)
		if got := p.Parts[0].Cause(); got != c.cause || !strings.Contains(p.Advice(), c.advice) || since != c.since {
			t.Errorf("%+v: got %q and %q, since second %d", c.loss, got, p.Advice(), since)
		}
	}
}

func TestAReservationThatEndsIsNoFailedRenewal(t *testing.T) {
	var s scene
	h := s.expire("ci", 1, 10, 280)
	h.Renewals, h.Lease = 1, 270*second
	p := s.onlyProblem(t)
	const want = "ci neither released nor extended its reservation, so it ended after 4 min 30 s."
	if got := p.Parts[0].Cause(); got != want || !strings.Contains(p.Advice(), "pipeline") {
		t.Errorf("got %q and %q", got, p.Advice())
	}
}

func TestTheReasonIsThatOfMostOfTheCulpritsLosses(t *testing.T) {
	for name, c := range map[string]struct {
		reasons []LossReason
		want    LossReason
	}{
		"the last release hasn't arrived": {[]LossReason{StoodStill, ""}, StoodStill},
		"a crash, and then a pause":       {[]LossReason{"", "", StoodStill}, ""},
	} {
		var s scene
		for i, why := range c.reasons {
			s.expire("web", 1, float64(i), float64(i+10)).Loss.Why = why
		}
		if got := s.onlyProblem(t).Main().Cause.Why; got != c.want {
			t.Errorf("%s: got %q", name, got)
		}
	}
}

func TestAnOutageTakesNoLossThatItsHolderExplainsOtherwise(t *testing.T) {
	for why, want := range map[LossReason]CauseKind{
		"": Outage, GotNoAnswer: Outage, ReachedMaximum: NoRenewal, StoodStill: NoRenewal,
	} {
		var s scene
		h := s.expire("web", 1, 100, 110)
		h.Loss.Why = why
		s.Now, s.Faults, s.Victims = h.To, []Fault{{Span: h.Span, Kind: Outage}}, map[uint64]bool{h.Token: true}
		if found, _ := Judge(&s.Input); len(found) != 1 || found[0].Cause.Kind != want {
			t.Errorf("%q: got %+v", why, found)
		}
	}
}

func TestAFailedRunExplainsItsEndingAndItsHosts(t *testing.T) {
	for _, c := range []struct {
		hosts         string
		ending        Cause
		cause, advice string
	}{
		{
			"a", Cause{Reason: "signalled", Code: 9},
			"On a, the last run was ended by SIGKILL (signal 9) after 2 s.", "memory",
		},
		{
			"a", Cause{Reason: "signalled", Code: 30},
			"On a, the last run was ended by signal 30 after 2 s.", "--keep-output",
		},
		{
			"a a", Cause{Reason: "failed", Code: 137},
			"All failures were on a, and the last run ended with exit code 137 after 2 s, " +
				"which usually means that a process got SIGKILL.", "memory",
		},
		{
			"a a a b", Cause{Reason: "failed", Code: 9, HasOutput: true},
			"Most failures were on a, and the last run ended with exit code 9 after 2 s.", "Read the run's output",
		},
		{"a b", Cause{Reason: "failed", Code: 1}, "The last run ended with exit code 1 after 2 s.", "--keep-output"},
	} {
		var s scene
		c.ending.Kind, c.ending.Is = Exit, 2000
		for i, host := range strings.Fields(c.hosts) {
			h := s.harm(FailedRun, host+" backup", "bin:1", float64(60*i), float64(60*i+2))
			h.Program, h.Known = "backup", &c.ending
		}
		p := s.onlyProblem(t)
		if got := p.Parts[0].Cause(); got != c.cause || !strings.Contains(p.Advice(), c.advice) {
			t.Errorf("%s: got %q and %q", c.hosts, got, p.Advice())
		}
	}
}

func TestAnOverlapSaysForHowLongAndWithWhom(t *testing.T) {
	var s scene
	lost := s.expire("web", 1, 100, 110)
	late := s.harm(Overlap, "web", "bin:1", 110, 114)
	late.Token, late.Known = lost.Token, &Cause{LateBy: 4 * second, OtherClient: "batch"}
	const want = "web didn't renew in time, so its lease of 10 s expired; " +
		"it was still alive 4 s after its lock had ended, and batch had the lock meanwhile."
	if got := s.onlyProblem(t).Parts[0].Cause(); got != want {
		t.Errorf("got %q", got)
	}
}
