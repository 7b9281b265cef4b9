package diagnosis

import (
	"fmt"
	"slices"
	"time"

	"github.com/ticketing-io/ticketing/admin/apitypes"
	"github.com/ticketing-io/ticketing/admin/manual/explain"
	"github.com/ticketing-io/ticketing/core/replica"
)

// healthOfNodes derives the health from the state of this node and the members.
func (s *Server) healthOfNodes() apitypes.Health {
	h := apitypes.Health{State: apitypes.StateHealthy, Problems: []apitypes.Notice{}}
	healthy, voters := HealthyVoters(s.Members)
	quorum := voters/2 + 1
	if !s.Ready {
		message, hint := s.notReady(healthy, voters)
		topic := s.notReadyTopic()
		if slices.ContainsFunc(s.Members, func(m replica.MemberState) bool { return m.ID == s.State.ID && m.Health == replica.Diverged }) {
			hint, topic = hintsMember[replica.Diverged], explain.Diverged
		}
		if slices.ContainsFunc(s.Members, func(m replica.MemberState) bool { return m.ID == s.State.ID && m.Starting }) {
			hint, topic = startingHint, explain.OutOfService
		}
		if slices.ContainsFunc(s.Members, func(m replica.MemberState) bool { return m.ID == s.State.ID && hasLostData(&m) }) {
			hint, topic = emptyVoterHint(s.State.ID, true), explain.NodeDown
		}
		h.AddProblemf(apitypes.StateUnavailable, causeUnavailable, topic, hint, "%s", message)
		if s.State.Role == replica.Waiting || s.State.ReasonCode == replica.ReasonAbsentMember {
			return h // the message names the members that are missing
		}
	}
	if s.State.AfterCrash {
		h.AddProblemf(apitypes.StateUnavailable, causeGracePeriod, explain.PowerCut,
			"Wait. If the disks were rolled back to a snapshot, clients may still hold locks that the data lacks. "+
				"If they weren't, you can end the wait: ticketing waive-grace-period "+apitypes.Waiver,
			"grace period after a crash, because the data may be outdated: no locks are granted or renewed for %s",
			s.State.GracePeriod.Round(time.Second))
	} else if s.State.GracePeriod > 0 {
		h.AddProblemf(apitypes.StateUnavailable, causeGracePeriod, explain.GracePeriod,
			"Wait. Earlier holders may still be working, so acquires fail as busy until then.",
			"grace period after a restore or recovery: no locks are granted for %s", s.State.GracePeriod.Round(time.Second))
	}
	for _, m := range s.Members {
		if hint := hintsMember[m.Health]; hint != "" && m.ID != s.State.ID {
			if m.Health == replica.Unreachable && s.Ready { // without a leader, no member can be replaced
				hint += " If it is gone for good, " + replacementHint(m.ID)
			}
			if m.Starting {
				hint = startingHint
			}
			isEmptyVoter := hasLostData(&m) || m.Empty && votes(&m) && s.Ready
			if isEmptyVoter {
				hint = emptyVoterHint(m.ID, s.Ready)
			}
			n := apitypes.Notice{Name: noticeName(causeNode, m.ID), Message: memberProblem(&m), Hint: hint, Topic: memberTopic(m.Health), Node: m.ID}
			n.Away = mayBeRestarting(&m) && !isEmptyVoter
			h.AddProblem(apitypes.StateDegraded, n)
		}
		if m.Health == replica.Healthy && !votes(&m) {
			h.AddProblemf(apitypes.StateDegraded, noticeName(causeNonvoter, m.ID), explain.NodeDown, "Make it a voter: ticketing members promote "+m.ID,
				"node %s has no vote yet", m.ID)
		}
	}
	if s.Ready && voters > 1 && healthy == quorum {
		hint := "Don't restart any of the healthy nodes before another one is healthy again."
		if healthy == voters {
			hint = "Add a node: a cluster of three tolerates one failure."
		}
		h.AddProblemf(apitypes.StateDegraded, causeQuorum, explain.Quorum, hint,
			"%d of %d voters are healthy: if one more fails, no locks are granted", healthy, voters)
	}
	return h
}

// hasLostData reports whether a member has stopped because it found its data directory empty.
func hasLostData(m *replica.MemberState) bool {
	return m.Empty && (m.Health == replica.Unreachable || m.Health == replica.OutOfService)
}

// emptyVoterHint returns the advice for a voter without data. Only a cluster with a leader can replace it.
func emptyVoterHint(id string, hasLeader bool) string {
	const cause = "Its data directory is empty, and a voter can't rejoin without its data. " +
		"If only a mount is missing, mount it and restart the node. "
	if !hasLeader {
		return cause + "Otherwise, replace the node when the others have a leader again. " +
			"If most nodes have lost their data, see: ticketing help recover"
	}
	return cause + "Otherwise, " + replacementHint(id)
}

// replacementHint returns the end of a sentence that says how to replace a node.
func replacementHint(id string) string {
	return "replace the node: ticketing generate add-node BUNDLE --id NEW --host HOST --replace " + id +
		". Without a bundle, remove it, then add a node with a new ID."
}

// mayBeRestarting reports whether a member's health is one that it passes through in a restart.
func mayBeRestarting(m *replica.MemberState) bool {
	return m.Starting || slices.Contains([]replica.Health{replica.Draining, replica.Unreachable, replica.NotJoined, replica.Behind}, m.Health)
}

// notReady returns why a node can't serve clients, and a hint.
func (s *Server) notReady(healthy, voters int) (message, hint string) {
	quorum := voters/2 + 1
	switch {
	case s.Draining:
		return s.Why, "Restart this node to let it serve again."
	case s.State.Role == replica.Waiting:
		return s.Why, waitingHint
	case s.State.Role == replica.Stopped:
		return s.Why, hintsMember[replica.OutOfService]
	case !s.State.Clustered:
		return s.Why, "If the server is starting, wait. Otherwise fix the reason: the server then continues by itself."
	case s.State.ReasonCode == replica.ReasonAbsentMember:
		return s.Why, absentMemberHint
	case s.State.Leader.ID != "":
		return s.Why, "Wait. If this lasts longer than a minute, read the log of this node."
	case healthy >= quorum && s.State.ReasonCode == replica.ReasonSlowElection:
		return s.Why, "Wait, because a restart would begin the election again. It can take a minute. Start any node that is down, and find out what slows the disk."
	case healthy >= quorum:
		return s.Why, "Wait. The nodes elect a new leader within seconds."
	}
	return fmt.Sprintf("%s: healthy voters: %d of %d, needed: %d", s.Why, healthy, voters, quorum),
		"Make the nodes below healthy again. If too many of them are lost for good, see: ticketing help recover"
}

// notReadyTopic returns the manual's topic for a node that can't serve clients.
func (s *Server) notReadyTopic() string {
	switch {
	case s.Draining:
		return explain.Restart
	case s.State.Role == replica.Waiting, s.State.ReasonCode == replica.ReasonAbsentMember:
		return explain.FirstStart
	case s.State.Role == replica.Stopped || !s.State.Clustered:
		return explain.OutOfService
	}
	return explain.NoLeader
}

// memberTopic returns the manual's topic for the health of a member.
func memberTopic(health replica.Health) string {
	switch health {
	case replica.OutOfService:
		return explain.OutOfService
	case replica.Diverged:
		return explain.Diverged
	case replica.Draining:
		return explain.Restart
	case replica.Behind:
		return explain.NodeBehind
	}
	return explain.NodeDown
}

const waitingHint = "A new or recovered cluster starts when all its members run and reach each other. " +
	"If nodes were added, removed or moved since this one was installed, run ticketing apply to give it the current members. " +
	"Without a bundle, make sure that the former members are stopped for good, then correct cluster.members and restart the node. " +
	"To add this node to a running cluster: ticketing members add"

const absentMemberHint = "Start the missing node, and check its mount and its network. " +
	"If it has a new address, restart all nodes with the new cluster.members. " +
	"If it is lost for good or has lost its data, stop the others and run ticketing recover on them."

const startingHint = "Wait. It continues by itself when it has read its log."

var hintsMember = map[replica.Health]string{
	replica.Unreachable:  "Start the node, or check the network.",
	replica.OutOfService: "Fix the reason on that node. It continues by itself.",
	replica.Diverged:     "Its locks can't be trusted. Keep its data directory, and replace the node. See the runbook: TicketingStateDiverged.",
	replica.Draining:     "Restart it to let it serve again, or remove it from the cluster.",
	replica.NotJoined:    "Wait. If it doesn't join within a minute, read its log.",
	replica.Behind:       "Wait until it has caught up. If that takes longer than a minute, check its disk and network.",
}

func memberProblem(m *replica.MemberState) string {
	if m.Starting {
		return "node " + m.ID + " is starting"
	}
	if hasLostData(m) {
		return "node " + m.ID + " has lost its data"
	}
	text := "node " + m.ID + " is "
	switch m.Health {
	case replica.OutOfService:
		text += "out of service"
	case replica.Diverged:
		return "node " + m.ID + " has diverged: its state differs after the same log entry"
	case replica.NotJoined:
		text += "waiting to join the cluster"
	case replica.Behind:
		text += fmt.Sprintf("%d log entries behind", m.Lag)
	default:
		text += string(m.Health)
	}
	lasted := m.For.Round(time.Second)
	if lasted > 0 {
		text += " for " + lasted.String()
	}
	if m.Why != "" {
		text += ": " + m.Why
	}
	return text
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
