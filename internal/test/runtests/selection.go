package main

import "slices"

// concurrent are the packages whose own goroutines share state. Only they get the race detector in .ci/run and
// "make check".
var concurrent = []string{
	"admin", "admin/access", "admin/api", "admin/audit", "admin/feed", "admin/forward", "admin/notify", "admin/table",
	"client", "client/clienttest", "client/fence",
	"cmd/internal/instance", "cmd/internal/logqueue", "cmd/internal/runreport", commands + "runcmd/supervisor",
	"core/coretest", "core/httpapi", "core/internal/handshakes", "core/link", "core/node", "core/replica",
	"core/replica/internal/raftfix", "core/replica/internal/store", "core/server", "core/service",
	"deploy/catchup", "internal/base/rawsocket", "internal/base/wakeup",
	"telemetry/events", "telemetry/logs", "telemetry/metrics", "telemetry/share", "telemetry/stores", "telemetry/trace",
}

// inCI returns what .ci/run runs of these suites. A new suite or slow test belongs to it unless later.go lists it.
func inCI(suites []suite) (selected []suite) {
	for _, s := range suites {
		isSlow := s.part == librariesPart || s.part == systemPart
		if s.part == releasePart || isSlow && slices.Contains(laterSuites, s.dir) {
			continue
		}
		s = s.mainPaths(nil)
		if len(s.subjects) > 0 {
			selected = append(selected, s)
		}
	}
	return selected
}

// mainPaths returns a suite without the tests that can wait, except for the slow ones in keep.
func (s suite) mainPaths(keep []string) suite {
	isLater := func(test string) bool {
		return slices.Contains(laterTests[s.dir], test) && !slices.Contains(keep, test)
	}
	s.tests = slices.DeleteFunc(slices.Clone(s.tests), isLater)
	if s.part != racePart {
		return s
	}

	isLeftOut := func(dir string) bool { return !slices.Contains(concurrent, dir) }
	s.subjects = slices.DeleteFunc(slices.Clone(s.subjects), isLeftOut)
	var skipped []string
	for _, dir := range s.subjects {
		skipped = append(skipped, laterRaceTests[dir]...)
	}
	if len(skipped) > 0 {
		s.command = slices.Concat(s.command, []string{"-skip=" + exactly(skipped)})
	}
	return s
}
