package diagnosis

import (
	"slices"

	"github.com/ticketing-io/ticketing/internal/grouping"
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
}

// Selects reports whether a problem is about the subject.
func (s Subject) Selects(p *Problem) bool {
	matches := func(key string) bool {
		return grouping.Match(s.Pattern, key) || key != anyKey && grouping.Match(key, s.Pattern)
	}
	hasKey := s.Pattern == "" || slices.ContainsFunc(p.Keys, matches)
	hasProgram := s.Program == "" || slices.Contains(p.Programs, grouping.Program(s.Program))
	isInArea := s.Area == "" || s.Area == p.area()
	return isInArea && hasKey && hasProgram
}

func (p *Problem) area() string {
	switch p.Kind {
	case "job", "line", "machine", "machines":
		return AreaJobs
	case "deadlock", "queue", "quota":
		return AreaLocks
	}
	if len(p.Keys) > 0 {
		return AreaLocks
	}
	return AreaServer
}
