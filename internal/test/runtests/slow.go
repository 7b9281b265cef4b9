package main

import (
	"fmt"
	"regexp"
	"slices"
	"strings"
)

// timingTest matches the names of the tests that run in the timing lane.
var timingTest = regexp.MustCompile(`^TestTiming[A-Z]`)

// slowSuites returns a suite for each package's slow tests, another for its tests in the timing lane, and the suites of
// the Rust library and the simulations.
func slowSuites(packages []goPackage) (suites []suite) {
	for _, p := range packages {
		tests := map[string][]string{} // by part
		for _, test := range p.testsBeyondQuickPart() {
			part := partOf(p.dir, test)
			tests[part] = append(tests[part], test)
		}
		for _, part := range slowParts {
			if len(tests[part]) > 0 {
				suites = append(suites, slowSuite(part, p.dir, tests[part]))
			}
		}
	}
	sortLongestFirst(suites)
	return append(suites, rustSuite, simulationSuite)
}

// manyAtOnce are the slow suites that, like those of the commands, run more tests at once than there are processors.
var manyAtOnce = []string{browserSuite, casesSuite, mistakesSuite, "internal/test/pythontest", "dashboards"}

// slowSuite returns a suite that runs these tests of one package.
func slowSuite(part, dir string, tests []string) suite {
	command := goTest("-tags=e2e")
	switch {
	case part == timingPart:
		command = append(command, fmt.Sprint("-parallel=", timingTestsAtOnce))
	case strings.HasPrefix(dir, "cmd/ticketing"), slices.Contains(manyAtOnce, dir):
		command = append(command, fmt.Sprint("-parallel=", atOnce))
	}
	s := newSuite(part, dir, dir, command)
	s.tests = tests
	return s
}

func sortLongestFirst(suites []suite) {
	order := slices.Concat(longest, waiting)
	slices.SortStableFunc(suites, func(a, b suite) int { return placeIn(order, a.dir) - placeIn(order, b.dir) })
}

// testsBeyondQuickPart returns the tests that "make test" leaves out. Those are all tests of the other modules, which exist because
// of their large dependencies.
func (p goPackage) testsBeyondQuickPart() []string {
	if p.module == "." {
		return slices.Clone(p.slowTests)
	}
	return slices.Concat(p.quickTests, p.slowTests)
}

// libraryTests are the packages that test the client libraries, besides those below client and clients.
var libraryTests = []string{"internal/test/librarytest", "internal/test/nodetest", "internal/test/pythontest", recipeSuite}

// partOf returns the part of a test that "make test" leaves out.
func partOf(dir, test string) string {
	switch {
	case lintTest.MatchString(test):
		return lintPart
	case timingTest.MatchString(test):
		return timingPart
	case strings.HasPrefix(dir, "client"), slices.Contains(libraryTests, dir):
		return librariesPart
	}
	return systemPart
}

// rustSuite is slow because of its first build. It starts last, when other suites have done that.
// All of them use the same features, so that the crate and its dependencies are built once.
var rustSuite = newSuite(librariesPart, "clients/rust", "clients/rust", []string{"cargo", "test", "--locked", "--all-features"})

const simulationsName = "simulations"

// simulationSuite runs more simulations than the quick tests do, for about a minute of CPU time.
var simulationSuite = suite{
	part: systemPart, subjects: []string{simulationsName}, label: "system:" + simulationsName, dir: "core/coretest",
	command: goTest("-cpu=1", yieldingTimeout), tests: []string{"TestSimulations"},
	env: []string{"RUNS=140", rareCollections}, canYield: true,
}

// recipeSuite waits for the ticks of real minutes, so it needs no share of the machine.
// It starts when the suites of the libraries have built them.
const recipeSuite = "internal/test/recipetest"

// commands has the groups of commands.
const commands = "cmd/ticketing/internal/"

// longest are the slow suites that start first, in this order. So none runs alone at the end.
var longest = []string{
	"internal/test/librarytest", "web/browser", mistakesSuite, commands + "deploycmd", commands + "runcmd", commands + "servecmd",
	"internal/test/pythontest", "client/fence/fencetest", recipeSuite, "core/node", "internal/test/released", "internal/test/compat",
}

// waiting are the slow suites that mostly wait for leases, elections or scrapes, so two can share a processor.
// They start next, the longest first.
var waiting = []string{
	"dashboards", mistakesSuite, "admin/notify", commands + "crontabcmd", "core/calendar/schedule", "core/httpapi",
	"internal/test/causes", commands + "inspectcmd", commands + "repaircmd", "cmd/ticketing", "deploy/appliance", "tools/localcluster", "core/replica",
}

// The shares of the machine that a suite can get.
const (
	noShare = iota
	halfProcessor
	wholeProcessor
	wholeLane = timingSuitesAtOnce * halfProcessor
)

func (s suite) share() int {
	isOneLanguage := func(v string) bool { return strings.HasPrefix(v, "LANGUAGES=") && !strings.Contains(v, ",") }
	startsInBursts := s.dir == browserSuite || s.dir == casesSuite && !slices.ContainsFunc(s.env, isOneLanguage)
	switch {
	case s.part == timingPart && startsInBursts:
		return wholeLane
	case s.part == timingPart:
		return halfProcessor
	case s.dir == recipeSuite:
		return noShare
	case slices.Contains(waiting, s.dir):
		return halfProcessor
	}
	return wholeProcessor
}

// needs lists what slow suites need besides Go and the network.
var needs = map[string]string{
	"client/fence/fencetest": "gcc, PostgreSQL, MariaDB, cargo, the git history",
	"clients/rust":           "cargo",
	commands + "crontabcmd":  "root, cron, libfaketime",
	commands + "deploycmd":   "root, ip, cron, libfaketime, systemd-sysusers, mkfs.ext4, curl, openssl, prometheus, the git history",
	commands + "runcmd":      "root, flock, unshare, ip, python3, the git history",
	commands + "servecmd":    "root, mkfs.ext4, filefrag, unshare",
	"core/node":              "python3-venv",
	"dashboards":             "prometheus, npm",
	"deploy":                 "cargo",
	"deploy/appliance":       "curl, openssl, the git history",
	"deploy/packaging":       "root, podman, runc, gcc",
	"internal/test/compat":   "the git history, python3, a JDK, Maven, cargo",
	"internal/test/librarytest": "root, ip, the git history, a JDK, Maven, cargo, gcc, python3, " +
		"PostgreSQL, MariaDB, sqlite3, nginx with its stream module, haproxy",
	"internal/test/mistakes":   "root, ip, the git history",
	"internal/test/nodetest":   "npm, git",
	"internal/test/pythontest": "python3-venv, git, openssl, gcc, PostgreSQL, MariaDB, libmariadb-dev",
	"internal/test/recipetest": "PostgreSQL, redis-server, python3-venv, a JDK, Maven, npm",
	"internal/test/released":   "the git history, python3, a JDK, Maven, unshare, nsenter, ip",
	"web":                      "Node 22",
	"web/browser":              "chromium-headless-shell or chromium, npm, nginx",
}
