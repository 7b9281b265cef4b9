//go:build e2e && unix

package librarytest

import "github.com/ticketing-io/ticketing/internal/test/released"

// excludedTest is a test of a release that TestReleasedTests doesn't run.
type excludedTest struct {
	file   string
	test   string // empty for the whole file
	reason string
}

func (e excludedTest) isWholeFile() bool { return e.test == "" }

// neverRun lists the tests that don't fit into this suite, whichever libraries it tests.
var neverRun = []excludedTest{
	{"client/examples_e2e_test.go", "", "It compiles the examples of the manual, and would read today's pages."},
	{"client/fence/fencetest/bank_e2e_test.go", "", "It is a long fault campaign, which checks the guarantee and not the API."},
	{"client/fence/fencetest/databases_test.go", "TestPostgreSQL/Rust", "It would start today's Rust tests."},
	{"client/fence/fencetest/databases_test.go", "TestMariaDB/Rust", "It would start today's Rust tests."},
	{"client/fence/fencetest/databases_test.go", "TestSQLite/Rust", "It would start today's Rust tests."},
	{"clients/rust/src/tests/cluster.rs", "", "It is one half of a Go test, which prepares a cluster for it."},
	{"clients/rust/src/tests/mistakes.rs", "", "It is one half of Go tests, which damage servers while it runs."},
	{"clients/rust/src/tests/fence.rs", "", "It builds its tickets from private types. The table of cases covers the public fence."},
}

// excludedTests lists, for each release, the tests that today's libraries need not pass: those that use private names which have
// changed, and those of a behavior that was changed on purpose. Any other failure is a break of compatibility.
var excludedTests = map[string][]excludedTest{
	released.V0_10: {
		{"client/diagnosis_test.go", "TestRenewalsNameTheLineThatAcquiredTheLock", wrapperNeedsSchedule},
		{"clients/node/test/handlers.test.mjs", "each run of a job that skips a nested try logs that", wrapperNeedsSchedule},
		{"clients/node/test/source.test.mjs", "each form names the line of its caller", wrapperNeedsSchedule},
		{"clients/node/test/source.test.mjs", "evaluated code has no source", wrapperNeedsSchedule},
		{"clients/node/test/locks.test.mjs", "the guide's examples run, and their process then ends", wrapperNeedsSchedule},
		{"clients/python/tests/test_exit.py", "", wrapperNeedsSchedule},
		{"clients/python/integration/test_apscheduler.py", "", wrapperNeedsSchedule},
		{javaTests + "SourceTest.java", "runnableNamesTheLineThatCreatedIt", wrapperNeedsSchedule},
		{javaTests + "FeaturesTest.java", "periodIsDoneOnlyAfterASuccess", blockNeedsOutcome},
		{javaTests + "FeaturesTest.java", "cooldownFollowsOnlyASuccess", blockNeedsOutcome},
		{javaTests + "JobsTest.java", "scheduleRunsOncePerTick", blockNeedsOutcome},
		{javaTests + "JobsTest.java", "zoneOfAScheduleComesFromCronTz", blockNeedsOutcome},
		{javaTests + "RunnableTest.java", "onlyACloseWithoutAnOutcomeIsLogged", blockNeedsOutcome},
		{javaTests + "StopTest.java", "stoppedBlockStartsNoCooldown", blockNeedsOutcome},
		{javaTests + "StopTest.java", "pausedJobIsSkippedAtOnceAndItsPeriodStaysOpen", blockNeedsOutcome},
		{javaTests + "StopTest.java", "fakeStopsPausesAndKeepsOutputs", blockNeedsOutcome},
	},
}

const (
	javaTests = "clients/java/src/test/java/io/ticketing/"

	wrapperNeedsSchedule = "It gives a scheduler's wrapper no schedule, period, cooldown or minimum, which is refused."
	blockNeedsOutcome    = "It calls hold for a job with a schedule, a period or a cooldown, which needs defaultOutcome."
)
