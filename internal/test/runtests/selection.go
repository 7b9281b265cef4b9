package main

import "slices"

// concurrent are the packages whose own goroutines share state. Only they get the race detector in .ci/run and
// "make check".
var concurrent = []string{
	"admin", "admin/access", "admin/api", "admin/feed", "admin/forward", "admin/notify", "admin/table",
	"client", "client/clienttest", "client/fence",
	"cmd/internal/instance", "cmd/internal/logqueue", "cmd/internal/runreport", commands + "runcmd/supervisor",
	"core/coretest", "core/httpapi", "core/internal/handshakes", "core/link", "core/node", "core/replica",
	"core/replica/internal/raftfix", "core/server", "core/service",
	"deploy/catchup", "internal/base/rawsocket", "internal/base/wakeup",
	"telemetry/events", "telemetry/logs", "telemetry/metrics", "telemetry/share", "telemetry/stores", "telemetry/trace",
}

// inCI returns what .ci/run runs of these suites. A new suite or slow test belongs to it unless later.go lists it.
func inCI(suites []suite) (selected []suite) {
	for _, s := range suites {
		switch s.part {
		case releasePart:
			continue
		case racePart:
			isSequential := func(dir string) bool { return !slices.Contains(concurrent, dir) }
			s.subjects = slices.DeleteFunc(slices.Clone(s.subjects), isSequential)
		case librariesPart, systemPart:
			if slices.Contains(laterSuites, s.dir) {
				continue
			}
			s = s.mainPaths(nil)
		}
		if len(s.subjects) > 0 {
			selected = append(selected, s)
		}
	}
	return selected
}

// mainPaths returns a suite without its laterTests, except for those in keep.
func (s suite) mainPaths(keep []string) suite {
	isLater := func(test string) bool {
		return slices.Contains(laterTests[s.dir], test) && !slices.Contains(keep, test)
	}
	s.tests = slices.DeleteFunc(slices.Clone(s.tests), isLater)
	return s
}
