package diagnosis

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/ticketing-io/ticketing/admin/apitypes"
	"github.com/ticketing-io/ticketing/admin/manual/explain"
	"github.com/ticketing-io/ticketing/core/replica"
)

// maxDisagreement is how long nodes can have different credentials before that is a problem. They do during every
// installation.
const maxDisagreement = 3 * time.Minute

// addBundleProblems adds a problem for each node that has returned to its previous settings, or that can't know
// which credentials were revoked. A restart that is due is only a warning, because restarts wait for health.
func (s *Server) addBundleProblems(h *apitypes.Health) {
	for _, n := range s.knownFacts() {
		if slices.ContainsFunc(s.Members, func(m replica.MemberState) bool { return m.ID == n.id && hasLostData(&m) }) {
			continue // it must be replaced, and an apply wouldn't help it
		}
		if n.Returned != "" {
			h.AddProblem(apitypes.StateDegraded, apitypes.Notice{
				Name:    apitypes.KindReturned,
				Kind:    apitypes.KindReturned,
				Topic:   explain.Apply,
				Message: "node " + n.id + " could not start with its new settings, and uses earlier ones: " + n.Returned,
				Hint:    "Correct the setting or its cause, and run ticketing apply again. The node does use its new tokens and certificates.",
				// An error in the settings can name the prefix of a namespace.
				WithoutKeys: &apitypes.Notice{Kind: apitypes.KindReturned, Message: "node " + n.id + " could not start with its new settings", Hint: "Read its log."},
			})
		}
		if len(n.NeedRestart) > 0 {
			h.Warnings = append(h.Warnings, apitypes.Notice{
				Name:    apitypes.KindRestartDue,
				Kind:    apitypes.KindRestartDue,
				Topic:   explain.Restart,
				Message: "node " + n.id + " needs a restart to apply " + strings.Join(n.NeedRestart, ", "),
				Hint:    "If ticketing apply was interrupted, run it again. Otherwise restart one node after the other.",
			})
		}
		if n.Refused != "" {
			h.AddProblem(apitypes.StateDegraded, refusedSecret(n))
		}
		if n.Unconfirmed != "" {
			h.AddProblem(apitypes.StateDegraded, apitypes.Notice{
				Name:    apitypes.KindUnconfirmed,
				Kind:    apitypes.KindUnconfirmed,
				Topic:   explain.Bundle,
				Message: "node " + n.id + " may accept credentials that were revoked, because " + n.Unconfirmed,
				Hint:    "Run ticketing apply with the newest bundle, even if it has not changed.",
			})
		}
	}
}

// refusedSecret returns the problem of a pod that doesn't use a mounted Secret. Its kind doesn't stop restarts.
func refusedSecret(n nodeFacts) apitypes.Notice {
	what := "node " + n.id + " keeps its previous credentials or certificates, and refuses "
	return apitypes.Notice{
		Name:    causeSecret,
		Kind:    apitypes.KindUnconfirmed,
		Topic:   explain.Credentials,
		Message: what + "the Secret at " + n.Refused,
		Hint:    "Revocations in that Secret are not in effect. Correct the newest copy of the bundle, render it, and run kubectl apply -k.",
		// An error in the settings can name the prefix of a namespace.
		WithoutKeys: &apitypes.Notice{Kind: apitypes.KindUnconfirmed, Message: what + "a Secret", Hint: "Read its log."},
	}
}

// addDisagreement adds a problem if nodes have had different credentials for too long. Its kind is one that
// "status --can-restart" tolerates, because in Kubernetes, a restart is the fix.
func (s *Server) addDisagreement(h *apitypes.Health) {
	if s.DisagreedFor < maxDisagreement {
		return
	}
	h.AddProblem(apitypes.StateDegraded, apitypes.Notice{
		Name:  causeCredentials,
		Kind:  apitypes.KindUnconfirmed,
		Topic: explain.Credentials,
		Message: fmt.Sprintf("the credentials of node %s have differed from those of %s for %s: a failover can bring back revoked ones",
			s.State.ID, strings.Join(s.Disagreeing, ", "), s.DisagreedFor.Round(time.Second)),
		Hint: "Give all nodes the newest files: ticketing apply BUNDLE, their installers, or restart.sh in Kubernetes. " +
			"Without a bundle, give them the same client tokens, and reload each. See the runbook: TicketingCredentialsDiffer.",
	})
}

// addDifferentRules adds a problem for each member that answers and has other namespaces than this leader.
func (s *Server) addDifferentRules(h *apitypes.Health) {
	self := s.State.ID
	i := slices.IndexFunc(s.Members, func(m replica.MemberState) bool { return m.Leader && m.ID == self })
	if i < 0 {
		return
	}
	for _, m := range s.Members {
		if m.Health != replica.Unreachable && m.Health != replica.HealthUnknown && m.Namespaces != s.Members[i].Namespaces {
			h.AddProblem(apitypes.StateDegraded, apitypes.Notice{
				Name:  causeNamespaces,
				Kind:  apitypes.KindUnconfirmed, // it must not stop the restarts that bring the new rules
				Topic: explain.Rules,
				Message: "node " + m.ID + " has different namespace settings from the leader " + self +
					": a failover would change the rules",
				Hint: "Give all nodes the same [[namespace]] sections, and reload each: ticketing reload",
			})
		}
	}
}

// addFailedReloads adds a warning for each node that has rejected its last configuration.
func (s *Server) addFailedReloads(h *apitypes.Health) {
	warn := func(id, who string) {
		h.Warnings = append(h.Warnings, apitypes.Notice{
			Name:    noticeName(causeReload, id),
			Message: "the last reload of " + who + " failed: its previous tokens, certificates and rules stay in effect",
			Hint:    "Correct the errors in the log of " + who + ", and reload it again. Until then, a restart can fail.",
			Topic:   explain.Reload,
		})
	}
	st := &s.State
	switch {
	case st.ReloadFailed && st.Clustered:
		warn(st.ID, "node "+st.ID)
	case st.ReloadFailed:
		warn("", "the server")
	}
	for _, m := range s.Members {
		if m.ReloadFailed && m.ID != st.ID {
			warn(m.ID, "node "+m.ID)
		}
	}
}
