package main

import "slices"

// exhaustive is the function that decides whether a test may use versions before the latest release.
const exhaustive = modulePrefix + "internal/test/released.Exhaustive"

// releaseSuites returns a suite for each package with tests that do more if they may use every earlier version.
// It finds those tests in the source, so that no list can forget one.
func releaseSuites(packages []goPackage) (suites []suite) {
	refs := referencesIn(packages, func(p goPackage) []string { return p.allFiles })
	usesReleases := refs.leadingTo(exhaustive)
	for _, p := range packages {
		var tests []string
		for _, test := range slices.Concat(p.quickTests, p.slowTests) {
			if !lintTest.MatchString(test) && usesReleases[modulePrefix+p.dir+"."+test] {
				tests = append(tests, test)
			}
		}
		if len(tests) == 0 {
			continue
		}
		s := slowSuite(releasesPart, p.dir, runFlag(tests), "-timeout=1h")
		s.env = []string{"RELEASES=all"}
		suites = append(suites, s)
	}
	sortLongestFirst(suites)
	return suites
}

// leadingTo returns all declarations that lead to a target. It searches once, backward, because a search from each of
// the thousands of tests would take most of a minute.
func (refs references) leadingTo(target string) map[string]bool {
	users := references{}
	for user, names := range refs {
		for _, name := range names {
			users[name] = append(users[name], user)
		}
	}
	found := map[string]bool{}
	visit := func(name string) (isTarget bool) {
		found[name] = true
		return false
	}
	users.reaches(visit, target)
	return found
}
