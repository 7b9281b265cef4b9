package diagnosis

import "fmt"

// The states of Health, from the best to the worst.
const (
	StateHealthy     = "healthy"
	StateDegraded    = "degraded"    // locks are granted, but something needs attention
	StateUnavailable = "unavailable" // no locks are granted
)

// Health lists the problems of a server or cluster. api.Health describes its fields.
type Health struct {
	State      string
	Problems   []Notice
	Deadlocks  []Deadlock
	Warnings   []Notice
	Advisories []Notice
}

// Notice describes a problem and what to do about it. api.Notice describes its fields.
type Notice struct {
	Message     string
	Hint        string
	Name        string
	Kind        string
	Topic       string
	WithoutKeys *Notice // required if the texts name a key or a prefix
	Node        string
	Away        bool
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

// HealthOf returns the health that notifications report.
func HealthOf(s *Server) Health {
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
func ShownHealthOf(s *Server) Health {
	h := HealthOf(s)
	s.addFailedWebhook(&h)
	s.addFailedExport(&h)
	s.addApplianceWarnings(&h)
	s.addLostGrants(&h)
	s.addTokensAhead(&h)
	return h
}

// AllowsRestart reports whether a restart neither causes a problem nor makes it worse. It reads only Kind and Message.
func (n Notice) AllowsRestart() bool {
	return n.Kind == KindCertificateEnding || n.isAboutBundle() || n.IsAboutLimit() || n.Kind == kindLostRecords
}
