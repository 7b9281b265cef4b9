package diagnosis

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/ticketing-io/ticketing/admin/apitypes"
	"github.com/ticketing-io/ticketing/admin/manual/explain"
	"github.com/ticketing-io/ticketing/internal/base/certs"
)

// ending is a group of nodes whose certificates, or whose CAs, are at the same stage.
type ending struct {
	stage certs.Stage
	ca    bool
	nodes []string
	first time.Time
}

// addCertificates reports the certificates and CAs of all nodes that end soon, or have ended.
func (s *Server) addCertificates(h *apitypes.Health) {
	for _, e := range endings(s.certificateFacts(), s.CertificateTime) {
		n := e.notice()
		n.Name, n.Topic = e.name(), explain.Certificates
		if e.stage == certs.Ending {
			h.Warnings = append(h.Warnings, n)
		} else {
			h.AddProblem(apitypes.StateDegraded, n)
		}
	}
}

// certificateFacts returns the validity periods of certificates by node.
func (s *Server) certificateFacts() map[string][]certs.Term {
	periods := map[string][]certs.Term{}
	for _, node := range s.knownFacts() {
		periods[node.id] = node.Certificates
	}
	return periods
}

// endings groups the periods that need attention. The worst come first, and a CA before the certificates that it signed.
func endings(periods map[string][]certs.Term, now time.Time) (list []ending) {
	for _, stage := range []certs.Stage{certs.Expired, certs.Urgent, certs.Ending} {
		for _, ca := range []bool{true, false} {
			e := ending{stage: stage, ca: ca}
			for id, ofNode := range periods {
				e.include(id, ofNode, now)
			}
			if e.nodes != nil {
				slices.Sort(e.nodes)
				list = append(list, e)
			}
		}
	}
	return list
}

// include adds a node to the group if one of its periods belongs there.
func (e *ending) include(id string, periods []certs.Term, now time.Time) {
	for _, period := range periods {
		if period.IsCA() != e.ca || period.Stage(now) != e.stage {
			continue
		}
		if e.nodes == nil || period.NotAfter.Before(e.first) {
			e.first = period.NotAfter
		}
		if !slices.Contains(e.nodes, id) {
			e.nodes = append(e.nodes, id)
		}
	}
}

// name returns the group's Notice.Name. Each stage is a problem of its own, so that the next one alerts again.
func (e *ending) name() string {
	stage := map[certs.Stage]string{certs.Ending: "ending", certs.Urgent: "urgent", certs.Expired: "expired"}[e.stage]
	if e.ca {
		return noticeName(causeCA, stage)
	}
	return noticeName(causeCertificate, stage)
}

// notice describes the group.
func (e *ending) notice() apitypes.Notice {
	what, hint := "a certificate", certs.Cure(e.ca, e.stage)
	if e.ca {
		what = "a CA"
	}
	switch {
	case len(e.nodes) > 1:
		what += " of nodes " + strings.Join(e.nodes, ", ")
	case e.nodes[0] != "":
		what += " of node " + e.nodes[0]
	default:
		what += " of the server"
	}
	at := e.first.UTC().Format(time.RFC3339)
	switch e.stage {
	case certs.Expired:
		return apitypes.Notice{Kind: apitypes.KindCertificateExpired, Message: fmt.Sprintf("%s expired at %s: new connections fail", what, at), Hint: hint}
	case certs.Urgent:
		return apitypes.Notice{Kind: apitypes.KindCertificateEnding, Message: fmt.Sprintf("%s expires at %s: connections fail from then on", what, at), Hint: hint}
	}
	return apitypes.Notice{Kind: apitypes.KindCertificateEnding, Message: fmt.Sprintf("%s expires at %s", what, at), Hint: hint}
}
