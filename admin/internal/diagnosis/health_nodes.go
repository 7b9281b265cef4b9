package diagnosis

import (
	"fmt"
	"slices"
	"time"

	"github.com/ticketing-io/ticketing/admin/finding"
	"github.com/ticketing-io/ticketing/admin/manual/explain"
	"github.com/ticketing-io/ticketing/core/replica"
)

// addNodes adds what follows from the state of this node and the members.
func (x *examination) addNodes() {
	healthy, voters := HealthyVoters(x.Members)
	quorum := voters/2 + 1
	facts := finding.Facts{
		"node": x.State.ID, "why": finding.Reason(x.Why), "left": x.State.GracePeriod,
		"healthy": healthy, "voters": voters, "needed": quorum,
	}
	if x.State.Role == replica.Stopped || !x.State.Clustered {
		facts["why"] = x.Why // its first words only name the step that failed, and the cause comes last
	}
	if !x.Ready {
		x.add(finding.NotReady, "", facts).Case = x.ownTrouble().Or(x.whyNotReady(healthy >= quorum))
		if x.State.Role == replica.Waiting || x.State.ReasonCode == replica.ReasonAbsentMember {
			return // the reason names the members that are missing
		}
	}
	switch {
	case x.State.AfterCrash:
		x.add(finding.GracePeriod, "", facts).Case = finding.AfterCrash
	case x.State.GracePeriod > 0:
		x.add(finding.GracePeriod, "", facts)
	}
	for _, m := range x.Members {
		if _, isUnwell := finding.MemberCases[m.Health]; isUnwell && m.ID != x.State.ID {
			x.addMember(&m)
		}
		if m.Health == replica.Healthy && !votes(&m) {
			x.add(finding.Nonvoter, m.ID, finding.Facts{"node": m.ID})
		}
	}
	if x.Ready && voters > 1 && healthy == quorum {
		f := x.add(finding.Quorum, "", facts)
		if healthy == voters {
			f.Case = finding.TooFewVoters
		}
	}
}

func (s *Server) whyNotReady(hasMajority bool) finding.Words {
	switch {
	case s.Draining:
		return finding.Draining
	case s.State.Role == replica.Waiting:
		return finding.FirstStart
	case s.State.Role == replica.Stopped:
		return finding.MemberCases[replica.OutOfService]
	case !s.State.Clustered:
		return finding.SingleServer
	case s.State.ReasonCode == replica.ReasonAbsentMember:
		return finding.AbsentMember
	case s.State.Leader.ID != "":
		return finding.CatchingUp
	case !hasMajority:
		return finding.NoMajority
	case s.State.ReasonCode == replica.ReasonSlowElection:
		return finding.SlowElection
	}
	return finding.Election
}

// ownTrouble returns the advice that this node's entry among the members calls for, if any.
func (s *Server) ownTrouble() finding.Words {
	for _, m := range s.Members {
		switch {
		case m.ID != s.State.ID:
		case hasLostData(&m):
			return finding.Words{Topic: explain.NodeDown, Advice: finding.EmptyVoter.Advice}
		case m.Starting:
			return finding.Words{Topic: explain.OutOfService, Advice: finding.Starting.Advice}
		case m.Health == replica.Diverged:
			return finding.Words{Topic: explain.Diverged, Advice: finding.MemberCases[replica.Diverged].Advice}
		}
	}
	return finding.Words{}
}

func (x *examination) addMember(m *replica.MemberState) {
	state := []any{memberState(m)}
	if m.For.Round(time.Second) > 0 {
		state = append(state, " for ", m.For)
	}
	f := x.add(finding.Member, m.ID, finding.Facts{"node": m.ID, "state": state, "why": finding.Original(m.Why)})
	f.Case, f.IsUnplanned = finding.MemberCases[m.Health], !mayBeRestarting(m)
	if m.Health == replica.Unreachable && x.Ready { // without a leader, no member can be replaced
		f.Case = finding.Replaceable
	}
	if hasLostData(m) {
		f.Case, f.IsUnplanned = finding.LostData.Or(f.Case), true
	}
	if m.Starting {
		f.Case = finding.Starting.Or(f.Case)
	}
	if x.Ready && (hasLostData(m) || m.Empty && votes(m)) {
		f.Case, f.IsUnplanned = finding.EmptyVoter.Or(f.Case), true
	}
}

func memberState(m *replica.MemberState) string {
	switch {
	case m.Health == replica.OutOfService:
		return "out of service"
	case m.Health == replica.NotJoined:
		return "waiting to join the cluster"
	case m.Health == replica.Behind && m.Lag == 1:
		return "1 log entry behind"
	case m.Health == replica.Behind:
		return fmt.Sprintf("%d log entries behind", m.Lag)
	}
	return string(m.Health)
}

// hasLostData reports whether a member has stopped because it found its data directory empty.
func hasLostData(m *replica.MemberState) bool {
	return m.Empty && (m.Health == replica.Unreachable || m.Health == replica.OutOfService)
}

// mayBeRestarting reports whether a member's health is one that it passes through in a restart.
func mayBeRestarting(m *replica.MemberState) bool {
	passing := []replica.Health{replica.Draining, replica.Unreachable, replica.NotJoined, replica.Behind}
	return m.Starting || slices.Contains(passing, m.Health)
}

// cutSettles is how long after a member's return the others may still report it as unreachable: a status
// request that times out, the next one, and the leader's.
const cutSettles = 5 * time.Second

// addCuts tells the cuts with which one more stopped node can stop the cluster from those that need delay no restart.
func (x *examination) addCuts() {
	for _, cut := range x.Cuts {
		hasJustReturned := func(m replica.MemberState) bool { return m.ID == cut.To && !m.Leader && m.For < cutSettles }
		isNeeded := func(m replica.MemberState) bool { return m.Needed != "" && m.ID != cut.From && m.ID != cut.To }
		switch needed := slices.IndexFunc(x.Members, isNeeded); {
		case slices.ContainsFunc(x.Members, hasJustReturned):
		case needed < 0:
			x.add(finding.Cut, "", finding.Facts{"cut": cut})
		default:
			x.add(finding.DangerousCut, "", finding.Facts{"cut": cut, "needed": x.Members[needed].ID})
		}
	}
}

// addStrangers adds the nodes that the cluster refuses. One with a member's address makes that member unreachable too.
func (x *examination) addStrangers() {
	if x.State.Superseded {
		return
	}
	for _, s := range x.Strangers {
		f := x.add(finding.Stranger, s.ID, finding.Facts{"node": s.ID, "relation": s.Relation(x.State.Identity)})
		if x.State.Identity.Supersedes(s.Identity) {
			f.Case = finding.OutdatedStranger
		}
	}
}

// HealthyVoters counts the voters, and those of them that are healthy or draining.
func HealthyVoters(members []replica.MemberState) (healthy, voters int) {
	for m := range slices.Values(members) {
		if votes(&m) {
			voters++
			if m.Health == replica.Healthy || m.Health == replica.Draining {
				healthy++
			}
		}
	}
	return healthy, voters
}

// votes reports whether a member counts towards the quorum.
func votes(m *replica.MemberState) bool { return m.Voter || m.Leader }
