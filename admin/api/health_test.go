package api

import (
	"errors"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/ticketing-io/ticketing/admin/apitypes"
	"github.com/ticketing-io/ticketing/admin/finding"
	"github.com/ticketing-io/ticketing/admin/internal/diagnosis"
	"github.com/ticketing-io/ticketing/core/node"
	"github.com/ticketing-io/ticketing/core/replica"
)

// diagnose returns the health of a ready server.
func diagnose(s diagnosis.Server) apitypes.Health {
	s.Ready = true
	return s.Findings().Health()
}

// ownHealth returns the health without the fake node's members.
func (w *world) ownHealth() apitypes.Health {
	return diagnose(*w.api.status.collectServer(&apitypes.Stats{}, nil))
}

// stateOf reverses memberForms.
func stateOf(m apitypes.Member) replica.MemberState {
	return replica.MemberState{
		Member: replica.Member{ID: m.ID}, Voter: m.Votes(), Leader: m.Role == apitypes.RoleLeader, Health: replica.Health(m.Health),
		For: time.Duration(m.For) * time.Millisecond, Why: m.Reason, Starting: m.Starting, Empty: m.Empty, Needed: m.Needed,
	}
}

// healthOf returns the health that an overview shows beside this node and these members.
func healthOf(s *apitypes.Stats, members []apitypes.Member, gracePeriod time.Duration) apitypes.Health {
	n := s.Node
	state := node.State{ID: n.ID, Role: replica.Role(n.Role), Clustered: n.Clustered, GracePeriod: gracePeriod}
	state.ReasonCode = n.WhyCode
	server := diagnosis.Server{State: state, Ready: n.Ready, Why: n.Why, Members: convertAll(members, stateOf)}
	return server.Findings().Health()
}

func TestHealth(t *testing.T) {
	a, b, c := apitypes.Member{ID: "a", Role: apitypes.RoleLeader, Health: apitypes.Healthy}, apitypes.Member{ID: "b", Role: apitypes.RoleVoter, Health: apitypes.Healthy}, apitypes.Member{ID: "c", Role: apitypes.RoleVoter, Health: apitypes.Healthy}
	with := func(m apitypes.Member, health string, of time.Duration, reason string) apitypes.Member {
		m.Health, m.For, m.Reason = health, of.Milliseconds(), reason
		return m
	}
	for name, test := range map[string]struct {
		change  func(*apitypes.Stats)
		members []apitypes.Member
		grace   time.Duration
		want    []string // the state, then a part of each problem
	}{
		"a single server":     {want: []string{apitypes.StateHealthy}},
		"a healthy cluster":   {members: []apitypes.Member{a, b, c}, want: []string{apitypes.StateHealthy}},
		"an unreachable node": {members: []apitypes.Member{a, b, with(c, apitypes.Unreachable, 5*time.Minute, "connection refused")}, want: []string{apitypes.StateDegraded, "node c is unreachable for 5m0s: connection refused", "2 of 3 voters are healthy"}},
		"a full disk":         {members: []apitypes.Member{a, b, with(c, apitypes.OutOfService, time.Second, "no space left on device")}, want: []string{apitypes.StateDegraded, "node c is out of service for 1s: no space left on device", "2 of 3 voters"}},
		"no leader": {func(s *apitypes.Stats) { s.Node.Ready, s.Node.Why, s.Node.Clustered = false, "no leader", true }, []apitypes.Member{with(a, apitypes.Healthy, 0, ""), with(b, apitypes.Unreachable, 0, "timeout"), with(c, apitypes.Unreachable, 0, "timeout")}, 0,
			[]string{apitypes.StateUnavailable, "no leader: healthy voters: 1 of 3, needed: 2", "node b is unreachable", "node c is unreachable"}},
		"an election": {func(s *apitypes.Stats) { s.Node.Ready, s.Node.Why, s.Node.Clustered = false, "no leader", true }, []apitypes.Member{a, b, with(c, apitypes.Unreachable, 0, "timeout")}, 0,
			[]string{apitypes.StateUnavailable, "no leader", "node c is unreachable"}},
		"a new cluster": {func(s *apitypes.Stats) {
			s.Node.Ready, s.Node.Why, s.Node.Clustered, s.Node.Role = false, "cluster not started yet: b: timeout", true, "waiting"
		},
			[]apitypes.Member{with(a, apitypes.NotJoined, 0, ""), with(b, apitypes.Unreachable, 0, "timeout")}, 0, []string{apitypes.StateUnavailable, "cluster not started yet: b: timeout"}},
		"a node that has just failed": {members: []apitypes.Member{a, b, with(c, apitypes.Unreachable, time.Millisecond, "timeout")},
			want: []string{apitypes.StateDegraded, "node c is unreachable: timeout", "2 of 3 voters"}},
		"two voters":            {members: []apitypes.Member{a, b}, want: []string{apitypes.StateDegraded, "2 of 2 voters are healthy"}},
		"a node without a vote": {members: []apitypes.Member{a, b, c, {ID: "d", Role: apitypes.RoleNonvoter, Health: apitypes.Healthy}}, want: []string{apitypes.StateDegraded, "node d has no vote yet"}},
		"after a restore":       {members: []apitypes.Member{a, b, c}, grace: 100 * time.Second, want: []string{apitypes.StateUnavailable, "no locks are granted for 1m40s"}},
	} {
		t.Run(name, func(t *testing.T) {
			s := apitypes.Stats{Node: apitypes.Node{ID: "a", Ready: true}}
			if test.change != nil {
				test.change(&s)
			}
			got := healthOf(&s, test.members, test.grace)
			ok := got.State == test.want[0] && len(got.Problems) == len(test.want)-1
			for i, p := range got.Problems {
				ok = ok && strings.Contains(p.Message, test.want[i+1]) && p.Hint != ""
			}
			if !ok {
				t.Errorf("got %s, want %q", fmt.Sprintf("%+v", got), test.want)
			}
		})
	}
}

func TestAClusterThatWaitsForAFounderNamesTheWayOut(t *testing.T) {
	s := apitypes.Stats{Node: apitypes.Node{Clustered: true, Why: "any words", WhyCode: replica.ReasonAbsentMember}}
	members := []apitypes.Member{{ID: "b", Health: apitypes.Behind}, {ID: "c", Health: apitypes.Unreachable}}
	got := healthOf(&s, members, 0).Problems
	if len(got) != 1 || !strings.Contains(got[0].Hint, "ticketing recover") {
		t.Errorf("got %+v", got)
	}
}

func TestASlowElectionIsNotPromisedWithinSeconds(t *testing.T) {
	s := apitypes.Stats{Node: apitypes.Node{Clustered: true, Why: "slow disk on b", WhyCode: replica.ReasonSlowElection}}
	got := healthOf(&s, []apitypes.Member{{Health: apitypes.Healthy}, {Health: apitypes.Healthy}, {Health: apitypes.Unreachable}}, 0).Problems[0]
	if !strings.HasSuffix(got.Message, "slow disk on b") || !strings.Contains(got.Hint, "a minute") {
		t.Errorf("got %q with the hint %q", got.Message, got.Hint)
	}
}

type failedPost struct{ error }

func (failedPost) Answer() string { return "invalid job payroll" }
func (failedPost) Advice() string { return "Repair it." }

func TestEachFailingReceiverIsAWarning(t *testing.T) {
	err := errors.Join(failedPost{errors.New("receiver chat: 410")}, failedPost{errors.New("receiver pager: 400")})
	h := diagnose(diagnosis.Server{WebhookError: err})
	if len(h.Warnings) != 2 {
		t.Fatalf("got %+v", h.Warnings)
	}
	n := h.Warnings[1]
	if !strings.HasSuffix(n.Message, "receiver pager: 400: invalid job payroll") || n.Hint != "Repair it." {
		t.Errorf("got %+v", n)
	}
	if !strings.HasSuffix(n.WithoutKeys.Message, "receiver pager: 400") {
		t.Errorf("without keys: got %+v", n.WithoutKeys)
	}
}

func TestAVoterWithoutDataIsToBeReplaced(t *testing.T) {
	s := apitypes.Stats{Node: apitypes.Node{ID: "a", Ready: true}}
	for role, want := range map[string]string{apitypes.RoleVoter: "--replace c", apitypes.RoleNonvoter: "Wait."} {
		got := healthOf(&s, []apitypes.Member{{ID: "c", Role: role, Health: apitypes.NotJoined, Empty: true}}, 0)
		if !strings.Contains(got.Problems[0].Hint, want) {
			t.Errorf("%s: got %+v, want %q", role, got.Problems, want)
		}
	}
}

func TestAVoterThatHasExitedWithoutDataIsNotToBeStarted(t *testing.T) {
	for name, test := range map[string]struct {
		node         apitypes.Node
		health, want string
	}{
		"before its exit":  {apitypes.Node{ID: "a", Ready: true}, apitypes.OutOfService, "--replace c"},
		"after its exit":   {apitypes.Node{ID: "a", Ready: true}, apitypes.Unreachable, "--replace c"},
		"its own status":   {apitypes.Node{ID: "c", Role: string(replica.Stopped)}, apitypes.OutOfService, "--replace c"},
		"without a leader": {apitypes.Node{ID: "a", Clustered: true}, apitypes.Unreachable, "help recover"},
	} {
		got := healthOf(&apitypes.Stats{Node: test.node}, []apitypes.Member{{ID: "c", Role: apitypes.RoleVoter, Health: test.health, Empty: true}}, 0).Problems
		last := got[len(got)-1]
		if !strings.Contains(last.Hint, test.want) || !strings.Contains(last.Hint, "mount") {
			t.Errorf("%s: got %+v, want %q", name, got, test.want)
		}
	}
}

func TestAStartingVoterIsNotToBeReplaced(t *testing.T) {
	s := apitypes.Stats{Node: apitypes.Node{ID: "a", Ready: true}}
	for says, want := range map[bool]string{true: "node c is starting", false: "node c is waiting to join the cluster"} {
		got := healthOf(&s, []apitypes.Member{{ID: "c", Role: apitypes.RoleVoter, Health: apitypes.NotJoined, Starting: says}}, 0).Problems[0]
		if got.Message != want || !strings.HasPrefix(got.Hint, "Wait.") {
			t.Errorf("got %+v, want %q", got, want)
		}
	}
}

func TestACutDegradesTheHealthOnlyIfTheMajorityDependsOnOneNode(t *testing.T) {
	for name, test := range map[string]struct {
		needed             string
		back               time.Duration // since c has returned
		problems, warnings int
	}{
		"a is needed":          {"why", time.Minute, 1, 0},
		"any node may stop":    {"", time.Minute, 0, 1},
		"c has just restarted": {"why", time.Second, 0, 0},
	} {
		members := []apitypes.Member{{ID: "a", Needed: test.needed}, {ID: "b"}, {ID: "c", For: test.back.Milliseconds()}}
		h := diagnose(diagnosis.Server{Cuts: []replica.Cut{{From: "b", To: "c"}}, Members: convertAll(members, stateOf)})
		if len(h.Problems) != test.problems || len(h.Warnings) != test.warnings || finding.AllowsRestart(h) != (test.problems == 0) {
			t.Errorf("%s: got %+v", name, h)
		}
	}
}

func TestOnlyTheStatesOfARestartAreMarkedAsAway(t *testing.T) {
	for m, want := range map[*apitypes.Member]bool{
		{Health: apitypes.Draining}: true, {Health: apitypes.Unreachable}: true, {Health: apitypes.OutOfService, Starting: true}: true, {Health: apitypes.Behind}: true,
		{Health: apitypes.OutOfService}: false, {Health: apitypes.Diverged}: false, {Health: apitypes.NotJoined, Empty: true}: false,
	} {
		m.ID, m.Role = "b", apitypes.RoleVoter
		server := diagnosis.Server{Ready: true, Members: []replica.MemberState{stateOf(*m)}}
		if got := server.Findings()[0]; got.Node != "b" || (got.HeldFor() > 0) != want {
			t.Errorf("%+v: got %+v", *m, got)
		}
	}
}
