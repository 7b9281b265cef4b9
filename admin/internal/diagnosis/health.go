package diagnosis

import "github.com/ticketing-io/ticketing/admin/apitypes"

// hiddenKey replaces a key or prefix in Notice.WithoutKeys.
const hiddenKey = "(removed)"

// HealthOf returns the health that notifications report.
func HealthOf(s *Server) apitypes.Health {
	h := s.healthOfNodes()
	s.addLostRecords(&h)
	s.addDisplaced(&h)
	s.addUndone(&h)
	s.addStrangers(&h)
	s.addCuts(&h)
	s.addLimits(&h)
	s.addRefusals(&h)
	s.addDifferentRules(&h)
	s.addCertificates(&h)
	s.addBundleProblems(&h)
	s.addDisagreement(&h)
	s.addDeadlocks(&h)
	s.addFailedReloads(&h)
	s.addBackupWarnings(&h)
	h.Warnings = append(h.Warnings, lowSpaceWarnings(s.knownFacts())...)
	h.Warnings = append(h.Warnings, behindWarnings(s.knownFacts())...)
	return h
}

// ShownHealthOf returns the health for people. It adds the notices that must not cause a notification.
func ShownHealthOf(s *Server) apitypes.Health {
	h := HealthOf(s)
	s.addFailedWebhook(&h)
	s.addFailedExport(&h)
	s.addApplianceWarnings(&h)
	s.addLostGrants(&h)
	s.addTokensAhead(&h)
	return h
}
