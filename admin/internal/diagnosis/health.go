package diagnosis

import (
	"github.com/ticketing-io/ticketing/admin/finding"
)

// examination collects the findings about a server.
type examination struct {
	*Server
	found finding.List
}

// Findings returns what the health consists of.
func (s *Server) Findings() finding.List {
	x := examination{Server: s}
	if s.State.Superseded { // its view of the members is outdated, and would blame them
		x.add(finding.Superseded, "", finding.Facts{"why": finding.Reason(s.State.Reason)})
	} else {
		x.addDisplaced() // first, because the advice for other problems can be a restart
		x.addNodes()
		x.addLostRecords()
	}
	x.addUndone()
	x.addStrangers()
	x.addCuts()
	x.addLimits()
	x.addRefusals()
	x.addDifferentRules()
	x.addCertificates()
	x.addBundleProblems()
	x.addDisagreement()
	for _, cycle := range s.Deadlocks { // commands expect them after all other problems
		x.found = append(x.found, DeadlockOf(cycle))
	}
	x.addFailedReloads()
	x.addBackups()
	x.addLowSpace()
	x.addBehind()
	x.addFailedDeliveries()
	x.addAppliances()
	x.addLostGrants()
	x.addTokensAhead()
	return x.found
}

// add adds a finding, which is valid until the next one. node is "" unless each node has its own incident.
func (x *examination) add(kind *finding.Kind, node string, facts finding.Facts) *finding.Finding {
	x.found = append(x.found, finding.Finding{Kind: kind, Subject: finding.Subject{Node: node}, Facts: facts})
	return &x.found[len(x.found)-1]
}

// ownID returns "" on a single server.
func (s *Server) ownID() string {
	if !s.State.Clustered {
		return ""
	}
	return s.State.ID
}
