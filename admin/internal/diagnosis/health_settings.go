package diagnosis

import (
	"cmp"
	"errors"
	"slices"
	"strings"
	"time"

	"github.com/ticketing-io/ticketing/admin/apitypes"
	"github.com/ticketing-io/ticketing/admin/finding"
	"github.com/ticketing-io/ticketing/core/config/revision"
	"github.com/ticketing-io/ticketing/core/replica"
	"github.com/ticketing-io/ticketing/telemetry/problems"
)

// maxDisagreement is how long nodes can have different credentials before that is a problem. They do during every
// installation.
const maxDisagreement = 3 * time.Minute

// addBundleProblems adds the nodes that don't use all of their bundle. An error in the settings can name the prefix of
// a namespace.
func (x *examination) addBundleProblems() {
	for _, n := range x.knownFacts() {
		if slices.ContainsFunc(x.Members, func(m replica.MemberState) bool { return m.ID == n.id && hasLostData(&m) }) {
			continue // it must be replaced, and an apply wouldn't help it
		}
		if n.Returned != "" {
			failure := finding.Private{Fact: finding.Original(n.Returned), Public: ""}
			x.add(finding.Returned, "", finding.Facts{"node": n.id, "error": failure})
		}
		if len(n.NeedRestart) > 0 {
			x.add(finding.RestartDue, "", finding.Facts{"node": n.id, "settings": strings.Join(n.NeedRestart, ", ")})
		}
		if n.Refused != "" {
			secret := finding.Private{Fact: finding.Reason("the Secret at " + n.Refused), Public: "a Secret"}
			x.add(finding.SecretRefused, "", finding.Facts{"node": n.id, "secret": secret})
		}
		if n.Unconfirmed != "" {
			x.add(finding.Unconfirmed, "", finding.Facts{"node": n.id, "why": finding.Reason(n.Unconfirmed)})
		}
	}
}

func (x *examination) addDisagreement() {
	if x.DisagreedFor >= maxDisagreement {
		others := strings.Join(x.Disagreeing, ", ")
		facts := finding.Facts{"node": x.State.ID, "others": others, "lasted": x.DisagreedFor}
		x.add(finding.CredentialsDiffer, "", facts)
	}
}

// addDifferentRules adds each member that answers and has other namespaces than this leader.
func (x *examination) addDifferentRules() {
	own := slices.IndexFunc(x.Members, func(m replica.MemberState) bool { return m.Leader && m.ID == x.State.ID })
	for _, m := range x.Members {
		answers := m.Health != replica.Unreachable && m.Health != replica.HealthUnknown
		if own >= 0 && answers && m.Namespaces != x.Members[own].Namespaces {
			x.add(finding.RulesDiffer, "", finding.Facts{"node": m.ID, "leader": x.State.ID})
		}
	}
}

func (x *examination) addFailedReloads() {
	if x.State.ReloadFailed {
		x.add(finding.ReloadFailed, x.ownID(), finding.Facts{"who": problems.NodeName(x.ownID())})
	}
	for _, m := range x.Members {
		if m.ReloadFailed && m.ID != x.State.ID {
			x.add(finding.ReloadFailed, m.ID, finding.Facts{"who": problems.NodeName(m.ID)})
		}
	}
}

// addBehind adds each node that lacks the newest revision among the nodes.
func (x *examination) addBehind() {
	nodes := x.knownFacts()
	var newest revision.Revision
	var ahead nodeFacts
	for _, n := range nodes {
		if n.Revision != nil && n.Revision.Number > newest.Number {
			newest, ahead = *n.Revision, n
		}
	}
	for _, n := range nodes {
		has := *cmp.Or(n.Revision, new(revision.Revision))
		if newest.IsZero() || has.ID == newest.ID {
			continue
		}
		f := x.add(finding.Behind, "", finding.Facts{"node": n.id, "has": has, "other": ahead.id, "newest": newest})
		switch {
		case has.Number == newest.Number:
			f.Case = finding.OtherCopy
		case n.CredentialRevision().ID == newest.ID:
			f.Case = finding.WithNewCredentials
		}
		if ahead.InPod {
			f.Case = finding.InPods.Or(f.Case)
		}
	}
}

// addCertificates adds one finding for the nodes whose certificates, or whose CAs, are at the same stage.
func (x *examination) addCertificates() {
	for _, e := range finding.Expiries {
		var nodes []string
		var ends []time.Time
		for _, n := range x.knownFacts() {
			for _, term := range n.Certificates {
				if term.IsCA() == e.IsCA && term.Stage(x.CertificateTime) == e.Stage {
					nodes, ends = append(nodes, n.id), append(ends, term.NotAfter)
				}
			}
		}
		nodes = slices.Compact(slices.Sorted(slices.Values(nodes)))
		whose := "nodes " + strings.Join(nodes, ", ")
		if len(nodes) == 1 {
			whose = problems.NodeName(nodes[0])
		}
		if len(nodes) > 0 {
			x.add(e.Kind, "", finding.Facts{"who": whose, "at": slices.MinFunc(ends, time.Time.Compare)})
		}
	}
}

// addFailedDeliveries adds each receiver whose last post has failed, and this node's collector. The other nodes' don't
// count, because a former leader has no more traces with which it could notice a recovery.
func (x *examination) addFailedDeliveries() {
	failures := []error{x.WebhookError}
	if joined, isJoined := x.WebhookError.(interface{ Unwrap() []error }); isJoined {
		failures = joined.Unwrap()
	}
	for _, err := range failures {
		if err == nil {
			continue
		}
		f := x.add(finding.ReceiverFails, "", finding.Facts{"why": finding.Reason(err.Error()), "answer": ""})
		failure, isKnown := errors.AsType[apitypes.WebhookFailure](err)
		if isKnown {
			f.Case, f.Facts["advice"] = finding.WithOwnAdvice, failure.Advice()
		}
		if isKnown && failure.Answer() != "" {
			f.Facts["answer"] = finding.Private{Fact: finding.Original(failure.Answer()), Public: ""}
		}
	}
	if x.ExportFailure != "" {
		x.add(finding.ExportFails, "", finding.Facts{"error": finding.Original(x.ExportFailure)})
	}
}

func (x *examination) addAppliances() {
	for _, n := range x.knownFacts() {
		facts := finding.Facts{"who": "appliance " + n.id, "build": n.FailedBuild}
		if n.id == "" {
			facts["who"] = "the appliance"
		}
		if n.FailedBuild != "" {
			x.add(finding.UpdateFailed, n.id, facts)
		}
		if n.ClockUnsynchronized {
			x.add(finding.ClockUnsynchronized, n.id, facts)
		}
	}
}
