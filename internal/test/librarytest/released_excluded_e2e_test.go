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
	released.V0_9: {
		{"client/diagnosis_test.go", "TestALostLockIsReleasedWhenItsWorkEnds", "It compares all fields of a release on a private connection, which now says why the lock was lost."},
		{"clients/java/src/test/java/io/ticketing/BurstTest.java", "", "It tests the private throttle, whose lower limit for a starved process is gone."},
		{"clients/java/src/test/java/io/ticketing/CostsTest.java", "callersThatGiveUpShareAFewCancels", "Its private endpoint can't answer the probe of an outage."},
		{"clients/java/src/test/java/io/ticketing/OutageTest.java", "", "It tests a private class, whose rules are now in Redials."},
		{"clients/java/src/test/java/io/ticketing/RenewalsTest.java", "", "It tests the private pool of renewal threads, which the one renewer has replaced."},
		{"clients/java/src/test/java/io/ticketing/SlowNodesTest.java", "", "It builds renewals from private classes."},
		{"clients/java/src/test/java/io/ticketing/SourceTest.java", "schedulerLockNamesTheAnnotatedMethod", "The job's two keys now share a batch, which has no header for the source."},
		{"clients/node/test/connections.test.mjs", "100 calls end on time while the server is silent, and their cancels share 64 connections", "Cancels now wait for the probe while no node serves."},
		{"clients/node/test/renewals.test.mjs", "the renewals of 1,000 locks take turns on 64 connections", "It counts single renewals, and would count the refused batch too."},
		{"clients/node/test/renewals.test.mjs", "a silent server gets the renewals of only 64 locks, and the others say why they are lost", "It counts single renewals, and would count the refused batch too."},
		{"clients/node/test/renewals.test.mjs", "one timeout moves all renewals away from a frozen node", "It counts single renewals, and would count the refused batch too."},
		{"clients/node/test/renewals.test.mjs", "a late renewal isn't repeated while the node is still answering earlier ones", "It counts single renewals, and would count the refused batch too."},
		{"clients/node/test/slow-nodes.test.mjs", "", "It replaces the private pool with connections that can't answer a probe."},
		{"clients/python/tests/test_renewals.py", "", "It tests the private pool of renewers, which the one renewer has replaced."},
		{"clients/python/tests/test_crowds.py", "test_an_outage_behind_a_proxy_piles_up_no_connections", "It sets a private constant that is gone."},
		{"clients/python/tests/test_crowds.py", "test_an_answer_of_a_leader_ends_the_outage", "It sets a private constant that is gone."},
	},
}
