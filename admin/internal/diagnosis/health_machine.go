package diagnosis

import (
	"fmt"

	"github.com/ticketing-io/ticketing/admin/apitypes"
	"github.com/ticketing-io/ticketing/admin/manual/explain"
)

// addFailedExport adds a warning if this node's last traces didn't reach the collector. Other nodes don't count, because a former
// leader has no more traces with which it could notice a recovery.
func (s *Server) addFailedExport(h *apitypes.Health) {
	if s.ExportFailure == "" {
		return
	}
	h.Warnings = append(h.Warnings, apitypes.Notice{
		Name:    causeCollector,
		Topic:   explain.Collector,
		Message: "the last traces could not be exported: " + s.ExportFailure,
		Hint: "Locks aren't affected. Check the collector, its address and its API key. " +
			"A company's CA or proxy belongs under [outbound] in cluster.toml. The server's log has the full error.",
	})
}

// addApplianceWarnings adds a warning for each appliance that has returned to its previous build, or whose clock isn't synchronized.
func (s *Server) addApplianceWarnings(h *apitypes.Health) {
	for _, n := range s.knownFacts() {
		who := "the appliance"
		if n.id != "" {
			who = "appliance " + n.id
		}
		if n.FailedBuild != "" {
			h.Warnings = append(h.Warnings, apitypes.Notice{
				Name:    noticeName(causeUpdate, n.id),
				Topic:   explain.Update,
				Message: fmt.Sprintf("%s returned to its previous build, because build %s didn't start", who, n.FailedBuild),
				Hint:    "Look for the cause in its support archive, which is on the Cluster page, and then install a corrected build.",
			})
		}
		if n.ClockUnsynchronized {
			h.Warnings = append(h.Warnings, apitypes.Notice{
				Name:    noticeName(causeClock, n.id),
				Topic:   explain.Clock,
				Message: who + " can't synchronize its clock",
				Hint: "Schedules and certificates depend on the time. " +
					"Let the appliance reach its time servers on UDP port 123, or set time_servers in cluster.toml.",
			})
		}
	}
}
