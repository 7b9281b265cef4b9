package listing

import (
	"slices"

	"github.com/ticketing-io/ticketing/admin/finding"
	"github.com/ticketing-io/ticketing/core/grouping"
	"github.com/ticketing-io/ticketing/telemetry/problems"
	"github.com/ticketing-io/ticketing/telemetry/recent"
)

// The areas into which problems fall.
const (
	AreaLocks  = "locks"
	AreaJobs   = "jobs"
	AreaServer = "server"
)

// Subject selects problems. Its empty fields select all.
type Subject struct {
	Area    string
	Pattern string // or a key
	Program string // or a client
	Key     string // never read as a pattern
}

// Selects reports whether a problem is about the subject. Outages and missing nodes can affect every program. Slow commits
// affect every program and key.
func (s Subject) Selects(p *Problem) bool {
	if s.Program != "" && p.isOfNodes() || s.Area != AreaJobs && p.Of.Has(slowsCommits) {
		return true
	}
	hasPattern := s.Pattern == "" || hasKey(p.Keys, s.Pattern)
	isOnKey := func(e *problems.Episode) bool { return e.HasKey(s.Key) }
	isOfItsKey := func(f *finding.Finding) bool { return slices.Contains(f.Keys, s.Key) }
	isOfKey := s.Key == "" || slices.Contains(p.Keys, s.Key) || p.Of.Has(isOnKey) || p.Findings.Has(isOfItsKey)
	hasProgram := s.Program == "" || slices.Contains(p.Programs, grouping.Program(s.Program))
	isInArea := s.Area == "" || s.Area == p.area() || s.Area == AreaLocks && p.area() == AreaServer && len(p.Keys) > 0
	return isInArea && hasPattern && isOfKey && hasProgram
}

// Gaps returns the gaps that can hide a problem about the subject.
func (s Subject) Gaps(all []recent.Gap) []recent.Gap {
	includesNodes := s == Subject{} || s == Subject{Area: AreaServer}
	return slices.DeleteFunc(slices.Clone(all), func(g recent.Gap) bool { return g.OfNodes && !includesNodes })
}

// hasKey reports whether any of some keys or patterns matches a wanted one, or is matched by it.
func hasKey(keys []string, wanted string) bool {
	return slices.ContainsFunc(keys, func(key string) bool {
		return grouping.Match(wanted, key) || key != "*" && grouping.Match(key, wanted)
	})
}

func (p *Problem) isOfNodes() bool {
	return p.Kind == problems.KindOutage || p.Kind == problems.KindNode ||
		p.Findings.Has((*finding.Finding).IsAboutNodes)
}

func (p *Problem) area() string {
	switch {
	case p.Kind == finding.BadJob.Group, p.Findings.Has(isOfJobs):
		return AreaJobs
	case p.Kind == problems.KindOutage, p.Kind == problems.KindDisk, p.Kind == problems.KindCommits:
		return AreaServer // their keys are only their victims
	case p.Kind == finding.NearQuota.Group, len(p.Keys) > 0:
		return AreaLocks
	}
	return AreaServer
}
