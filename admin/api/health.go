package api

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/ticketing-io/ticketing/core/replica"
	"github.com/ticketing-io/ticketing/internal/jobs"
	"github.com/ticketing-io/ticketing/internal/manual/explain"
)

// The states of Health, from the best to the worst.
const (
	StateHealthy     = "healthy"
	StateDegraded    = "degraded"    // locks are granted, but something needs attention
	StateUnavailable = "unavailable" // no locks are granted
)

// Health says whether a server or cluster works, and lists all problems.
type Health struct {
	State    string   `json:"state"`
	Problems []Notice `json:"problems"`
	// Deadlocks are the details of the last Problems.
	Deadlocks []Deadlock `json:"deadlocks,omitempty"`
	// Warnings don't change the State, because scripts that restart nodes wait until that is healthy.
	Warnings []Notice `json:"warnings,omitempty"`
	// Advisories are warnings that any client can cause, or that only time ends. So they are only shown: no exit code or alert depends on them.
	Advisories []Notice `json:"advisories,omitempty"`
	// Jobs don't change the State either. It is nil if none raises an alert.
	Jobs *jobs.Alerts `json:"jobs,omitempty"`
}

// Notice describes a problem and what to do about it.
type Notice struct {
	Message string `json:"message"`
	Hint    string `json:"hint"`
	// Name identifies the problem while its texts change: a cause, and for some causes a subject, as in "limit/keys" or "node/b".
	// Notices with the same name are one problem. A name contains no key. Servers before 0.6.0 send none.
	Name string `json:"name,omitempty"`
	// Kind is set for notices that programs tell from the others, such as KindCertificateEnding.
	Kind string `json:"kind,omitempty"`
	// Topic names the section of the manual that explains it. Each console leads there from manual/topic/TOPIC.
	Topic string `json:"topic,omitempty"`
	// WithoutKeys is the same notice for a reader who must not see the names of keys. Each notice that
	// names a key or a prefix must have it: a support archive relies on that.
	WithoutKeys *Notice `json:"without_keys,omitempty"`
	// Node is the ID of another member whose health the notice describes. Away means that an ordinary restart causes
	// the notice too. Only the server's own webhook reads them.
	Node string `json:"-"`
	Away bool   `json:"-"`
}

// hiddenKey replaces a key or prefix in Notice.WithoutKeys.
const hiddenKey = "(removed)"

func (h *Health) add(state, name, topic, hint, format string, args ...any) {
	h.addNotice(state, Notice{Name: name, Message: fmt.Sprintf(format, args...), Hint: hint, Topic: topic})
}

func (h *Health) addNotice(state string, n Notice) {
	if h.State != StateUnavailable {
		h.State = state
	}
	h.Problems = append(h.Problems, n)
}

// Health returns the health as this node sees it. Only the leader knows all problems.
func (a *API) Health() Health {
	stats := a.Stats()
	return a.health(&stats, a.members())
}

func (a *API) health(s *Stats, members []Member) Health {
	h := healthOf(s, members, a.Node.State().GracePeriod)
	a.addLostRecords(&h)
	a.addDisplaced(&h)
	a.addUndone(&h)
	a.addStrangers(&h)
	a.addCuts(&h, members)
	a.addLimits(&h, s.Limits)
	a.addRefusals(&h, s.Limits)
	addDifferentRules(&h, s.Node.ID, a.Node.Members())
	a.addCertificates(&h)
	a.addBundleProblems(&h)
	a.addDisagreement(&h)
	a.addDeadlocks(&h)
	a.addFailedReloads(&h)
	a.addBackupWarnings(&h)
	h.Warnings = append(h.Warnings, lowSpaceWarnings(a.knownFacts())...)
	h.Warnings = append(h.Warnings, behindWarnings(a.knownFacts())...)
	return h
}

// addFailedReloads adds a warning for each node that has rejected its last configuration.
func (a *API) addFailedReloads(h *Health) {
	warn := func(id, who string) {
		h.Warnings = append(h.Warnings, Notice{
			Name:    noticeName(causeReload, id),
			Message: "the last reload of " + who + " failed: its previous tokens, certificates and rules stay in effect",
			Hint:    "Correct the errors in the log of " + who + ", and reload it again. Until then, a restart can fail.",
			Topic:   explain.Reload,
		})
	}
	st := a.Node.State()
	switch {
	case st.ReloadFailed && st.Clustered:
		warn(st.ID, "node "+st.ID)
	case st.ReloadFailed:
		warn("", "the server")
	}
	for _, m := range a.Node.Members() {
		if m.ReloadFailed && m.ID != st.ID {
			warn(m.ID, "node "+m.ID)
		}
	}
}

// WebhookFailure is the last request to a receiver, which has failed. None of its texts contains a secret.
type WebhookFailure interface {
	error
	// Answer returns the start of the response, or "". It can repeat the keys in the request.
	Answer() string
	// Advice says what to do.
	Advice() string
}

// addFailedWebhook adds a warning for each receiver whose last post has failed. That is not part of Health, which the
// webhook posts.
func (a *API) addFailedWebhook(h *Health) {
	if a.WebhookError == nil {
		return
	}
	err := a.WebhookError()
	if err == nil {
		return
	}
	failures := []error{err}
	if joined, ok := err.(interface{ Unwrap() []error }); ok {
		failures = joined.Unwrap()
	}
	for _, failure := range failures {
		n := webhookNotice(failure)
		n.Name, n.Topic = causeReceiver, explain.Notifications
		h.Warnings = append(h.Warnings, n)
	}
}

func webhookNotice(err error) Notice {
	n := Notice{Message: "the last notification could not be delivered: " + err.Error(), Hint: "To see why: ticketing webhook test"}
	failure, ok := errors.AsType[WebhookFailure](err)
	if !ok {
		return n
	}
	n.Hint = failure.Advice()
	if failure.Answer() == "" {
		return n
	}
	return Notice{Message: n.Message + ": " + failure.Answer(), Hint: n.Hint, WithoutKeys: &n}
}

// healthOf derives the health from the state of this node and the members.
func healthOf(s *Stats, members []Member, gracePeriod time.Duration) Health {
	h := Health{State: StateHealthy, Problems: []Notice{}}
	healthy, voters := healthyVoters(members)
	quorum := voters/2 + 1
	if !s.Node.Ready {
		message, hint := notReady(&s.Node, healthy, voters)
		topic := notReadyTopic(&s.Node)
		if slices.ContainsFunc(members, func(m Member) bool { return m.ID == s.Node.ID && m.Health == Diverged }) {
			hint, topic = hintsMember[Diverged], explain.Diverged
		}
		if slices.ContainsFunc(members, func(m Member) bool { return m.ID == s.Node.ID && m.Starting }) {
			hint, topic = startingHint, explain.OutOfService
		}
		if slices.ContainsFunc(members, func(m Member) bool { return m.ID == s.Node.ID && m.hasLostData() }) {
			hint, topic = emptyVoterHint(s.Node.ID, true), explain.NodeDown
		}
		h.add(StateUnavailable, causeUnavailable, topic, hint, "%s", message)
		if s.Node.Role == string(replica.Waiting) {
			return h // the message names the members that are missing
		}
	}
	if gracePeriod > 0 {
		h.add(StateUnavailable, causeGracePeriod, explain.GracePeriod,
			"Wait. Earlier holders may still be working, so acquires fail as busy until then.",
			"grace period after a restore or recovery: no locks are granted for %s", gracePeriod.Round(time.Second))
	}
	for _, m := range members {
		if hint := hintsMember[m.Health]; hint != "" && m.ID != s.Node.ID {
			if m.Health == Unreachable && s.Node.Ready { // without a leader, no member can be replaced
				hint += " If the node is gone for good, remove it, and then add a node with a new ID."
			}
			if m.Starting {
				hint = startingHint
			}
			isEmptyVoter := m.hasLostData() || m.Empty && m.Votes() && s.Node.Ready
			if isEmptyVoter {
				hint = emptyVoterHint(m.ID, s.Node.Ready)
			}
			n := Notice{Name: noticeName(causeNode, m.ID), Message: memberProblem(&m), Hint: hint, Topic: memberTopic(m.Health), Node: m.ID}
			n.Away = mayBeRestarting(&m) && !isEmptyVoter
			h.addNotice(StateDegraded, n)
		}
		if m.Health == Healthy && !m.Votes() {
			h.add(StateDegraded, noticeName(causeNonvoter, m.ID), explain.NodeDown, "Make it a voter: ticketing members promote "+m.ID,
				"node %s has no vote yet", m.ID)
		}
	}
	if s.Node.Ready && voters > 1 && healthy == quorum {
		hint := "Don't restart any of the healthy nodes before another one is healthy again."
		if healthy == voters {
			hint = "Add a node: a cluster of three tolerates one failure."
		}
		h.add(StateDegraded, causeQuorum, explain.Quorum, hint,
			"%d of %d voters are healthy: if one more fails, no locks are granted", healthy, voters)
	}
	return h
}

// hasLostData reports whether a member has stopped because it found its data directory empty.
func (m *Member) hasLostData() bool {
	return m.Empty && (m.Health == Unreachable || m.Health == OutOfService)
}

// emptyVoterHint returns the advice for a voter without data. Only a cluster with a leader can replace it.
func emptyVoterHint(id string, hasLeader bool) string {
	const cause = "Its data directory is empty, and a voter can't rejoin without its data. " +
		"If only a mount is missing, mount it and restart the node. "
	if !hasLeader {
		return cause + "Otherwise, replace the node when the others have a leader again. " +
			"If most nodes have lost their data, see: ticketing help recover"
	}
	return cause + "Otherwise, replace the node: ticketing generate add-node BUNDLE --id NEW --host HOST --replace " + id +
		". Without a bundle, remove it, then add a node with a new ID."
}

// mayBeRestarting reports whether a member's health is one that it passes through in a restart.
func mayBeRestarting(m *Member) bool {
	return m.Starting || slices.Contains([]string{Draining, Unreachable, NotJoined, Behind}, m.Health)
}

// notReady returns why a node can't serve clients, and a hint.
func notReady(n *nodeForm, healthy, voters int) (message, hint string) {
	quorum := voters/2 + 1
	switch {
	case n.Draining:
		return n.Why, "Restart this node to let it serve again."
	case n.Role == string(replica.Waiting):
		return n.Why, waitingHint
	case n.Role == string(replica.Stopped):
		return n.Why, hintsMember[OutOfService]
	case !n.Clustered:
		return n.Why, "If the server is starting, wait. Otherwise fix the reason: the server then continues by itself."
	case n.Leader.ID != "":
		return n.Why, "Wait. If this lasts longer than a minute, read the log of this node."
	case healthy >= quorum && strings.HasPrefix(n.Why, replica.ReasonSlowElection):
		return n.Why, "Wait, because a restart would begin the election again. It can take a minute. Start any node that is down, and find out what slows the disk."
	case healthy >= quorum:
		return n.Why, "Wait. The nodes elect a new leader within seconds."
	}
	return fmt.Sprintf("%s: healthy voters: %d of %d, needed: %d", n.Why, healthy, voters, quorum),
		"Make the nodes below healthy again. If too many of them are lost for good, see: ticketing help recover"
}

// notReadyTopic returns the manual's topic for a node that can't serve clients.
func notReadyTopic(n *nodeForm) string {
	switch {
	case n.Draining:
		return explain.Restart
	case n.Role == string(replica.Waiting):
		return explain.FirstStart
	case n.Role == string(replica.Stopped) || !n.Clustered:
		return explain.OutOfService
	}
	return explain.NoLeader
}

// memberTopic returns the manual's topic for the health of a member.
func memberTopic(health string) string {
	switch health {
	case OutOfService:
		return explain.OutOfService
	case Diverged:
		return explain.Diverged
	case Draining:
		return explain.Restart
	case Behind:
		return explain.NodeBehind
	}
	return explain.NodeDown
}

const waitingHint = "A new or recovered cluster starts when all its members run and reach each other. " +
	"If nodes were added, removed or moved since this one was installed, run ticketing apply to give it the current members. " +
	"Without a bundle, make sure that the former members are stopped for good, then correct cluster.members and restart the node. " +
	"To add this node to a running cluster: ticketing members add"

const startingHint = "Wait. It continues by itself when it has read its log."

var hintsMember = map[string]string{
	Unreachable:  "Start the node, or check the network.",
	OutOfService: "Fix the reason on that node. It continues by itself.",
	Diverged:     "Its locks can't be trusted. Keep its data directory, and replace the node. See the runbook: TicketingStateDiverged.",
	Draining:     "Restart it to let it serve again, or remove it from the cluster.",
	NotJoined:    "Wait. If it doesn't join within a minute, read its log.",
	Behind:       "Wait until it has caught up. If that takes longer than a minute, check its disk and network.",
}

func memberProblem(m *Member) string {
	if m.Starting {
		return "node " + m.ID + " is starting"
	}
	if m.hasLostData() {
		return "node " + m.ID + " has lost its data"
	}
	text := "node " + m.ID + " is "
	switch m.Health {
	case OutOfService:
		text += "out of service"
	case Diverged:
		return "node " + m.ID + " has diverged: its state differs after the same log entry"
	case NotJoined:
		text += "waiting to join the cluster"
	case Behind:
		text += fmt.Sprintf("%d log entries behind", m.Lag)
	default:
		text += m.Health
	}
	lasted := (time.Duration(m.For) * time.Millisecond).Round(time.Second)
	if lasted > 0 {
		text += " for " + lasted.String()
	}
	if m.Reason != "" {
		text += ": " + m.Reason
	}
	return text
}
