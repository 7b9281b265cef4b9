//go:build e2e && unix

package librarytest

import "github.com/ticketing-io/ticketing/internal/test/released"

// excludedTest is a test of a release that TestReleasedTests doesn't run.
type excludedTest struct {
	file   string
	test   string // empty for the whole file; for Node.js, a * at either end stands for the rest of a generated name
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

		{"client/fake_test.go", "", playsOldServer},
		{"client/server_test.go", "", playsOldServer},
		{"client/extension_test.go", "TestCooldownsFailEarlyBelowTheirLevel", playsOldServer},
		{"client/extension_test.go", "TestAcquireAndReleaseCarryTheTrace", playsOldServer},
		{"client/observe_test.go", "TestObserveEndsWithAFinalError", playsOldServer},
		{"client/period_test.go", "TestAnOlderServersSkipIsJudgedByItsEnd", playsOldServer},
		{"client/ticket_test.go", "TestServerWithoutProbeSupportIsNotProbedAgain", playsOldServer},
		{"clients/python/tests/test_endings.py", "test_an_older_server_gets_an_outcome_that_it_knows", playsOldServer},
		{"clients/python/tests/test_stop.py", "test_an_old_server_gets_acquires_without_the_new_fields", playsOldServer},
		{javaTests + "StopTest.java", "oldServerGetsRequestsWithoutTheNewFields", playsOldServer},
		{rustTests + "lab.rs", "", playsOldServer},
		{rustTests + "acquire.rs", "a_grant_with_too_little_time_left_is_released", playsOldServer},
		{rustTests + "extension.rs", "old_servers_and_low_levels_get_plain_requests", playsOldServer},
		{rustTests + "extension.rs", "a_release_continues_the_trace_of_its_acquire", playsOldServer},
		{rustTests + "observers.rs", "lasting_errors_are_not_a_cut_off", playsOldServer},
		{rustTests + "schedules.rs", "a_skip_has_a_doubt_unless_it_is_certainly_intended", playsOldServer},
		{rustTests + "sessions.rs", "an_old_server_gets_one_probe", playsOldServer},

		{pythonTests + "test_renewals.py", "", "It imports the private modules that turned batches off, and limited single renewals."},
		{pythonTests + "test_features.py", "test_several_keys_are_acquired_in_byte_order_and_released_together", countsRequestPerKey},
		{pythonTests + "test_slow_connections.py", "", countsRequestPerKey + " Today's file differs only in that."},

		{"client/fence/fence_test.go", "TestInvalidTicketsAreRejectedBeforeTransaction", advisesDataDir},
		{"client/fence/fencetest/databases_test.go", "", callsLenientCheck},
		{"client/fence/fencetest/own_test.go", "", callsLenientCheck},
		{"client/fence/fencetest/roles_e2e_test.go", "", callsLenientCheck},
		{"client/fence/fencetest/waits_e2e_test.go", "", callsLenientCheck},
		{pythonIntegration + "test_fence.py", "test_options", passesConnect},
		{pythonIntegration + "test_fence_more.py", "test_connect_none_ends_no_frozen_holder", passesConnect},
		{pythonIntegration + "test_fence_more.py", "test_a_lock_that_is_lost_during_its_wait_gives_up", passesConnect},
		{pythonIntegration + "test_fence_more.py", "test_the_command_timeout_of_asyncpg_limits_the_whole_wait", passesConnect},
		{pythonIntegration + "test_fence_check.py", "test_a_connect_function_is_not_called_to_end_a_frozen_holder", passesConnect},
		{pythonIntegration + "test_fence_check.py", "test_a_check_in_a_savepoint_of_sql_is_logged", checksInSavepoint},

		{javaTests + "ClientFileTest.java", "filesMeanTheSameAsInGo", readsUTF16},
		{javaTests + "InputTest.java", "filesAreReadAsPeopleSaveThem", readsUTF16},
		{javaTests + "TlsTest.java", "variablesCanNameOneFileFromWindows", readsUTF16},
		{"clients/node/test/shared-cases.test.mjs", "the client file", readsUTF16},
		{"clients/python/tests/test_input.py", "test_a_wrong_token_file_gets_a_hint", readsUTF16},
		{"clients/python/tests/test_input.py", "test_tls_and_a_rotated_token_from_variables", readsUTF16},
		{"clients/python/tests/test_client_file.py", "test_files_mean_the_same_as_in_go", expectsOldAdvice},
		{rustTests + "input.rs", "token_files_mean_the_same_as_in_go", readsUTF16},
		{rustTests + "client_file.rs", "", "It imports the private JSON parser, which serde_json has replaced."},
		{"client/lossreason_test.go", "TestAnOutageIsTheReasonUnlessTheServerRefusesTheClient", expectsNoReason},
		{"clients/node/test/loss.test.mjs", "*a rejected client token*", expectsNoReason},
		{"clients/node/test/renewals.test.mjs", "", "It tests the private rule that turned batches of renewals off."},
		{"clients/node/test/connections.test.mjs", "", "It expects the private Endpoint to gather concurrent requests."},
		{"clients/node/test/slow-nodes.test.mjs", "", "Its replacement for the private Pool can't answer a batch."},
		{"clients/node/test/response.test.mjs", "whatever a batch gets*", "The private parseBatch has gained a parameter."},
		{"clients/python/tests/test_loss.py", "test_a_running_process_reports_only_the_lack_of_an_answer", expectsNoReason},
		{rustTests + "losses.rs", "an_outage_is_the_reason_unless_the_server_refuses_the_client", expectsNoReason},
		{javaTests + "LeaseTest.java", "", "It calls the private Lease.whyExpired, which has gained a parameter."},
		{javaTests + "HandOffTest.java", "", "It calls the private Hold.revoke, which has lost a parameter."},
		{javaTests + "BatchingTest.java", "", "It tests the private rule that turned batches of renewals off."},
		{javaTests + "RenewalsTest.java", "", "It imports the private Concurrency, which limited single renewals."},
		{javaTests + "SlowNodesTest.java", "", "It constructs the private Renewal, whose parameters have changed."},
		{javaTests + "BurstTest.java", "acquiresPassOneByOneWhileTheRenewalsAreBehind", "It tests the private pace for single renewals."},
		{javaTests + "BurstTest.java", "laterKeysOfACallDontQueueBehindOtherCalls", "It expects a request for each key."},
		{javaTests + "AdviceTest.java", "waitThatIsTooShortForManyFreeKeysDoesNotBlameTheServer", "It expects a request for each key."},
		{javaTests + "AdviceTest.java", "silentServerIsBlamedAlsoForALaterKey", "It expects a request for each key."},
	},
}

const (
	javaTests         = "clients/java/src/test/java/io/ticketing/"
	rustTests         = "clients/rust/src/tests/"
	pythonTests       = "clients/python/tests/"
	pythonIntegration = "clients/python/integration/"

	wrapperNeedsSchedule = "It gives a scheduler's wrapper no schedule, period, cooldown or minimum, which is refused."
	blockNeedsOutcome    = "It calls hold for a job with a schedule, a period or a cooldown, which needs defaultOutcome."
	countsRequestPerKey  = "It expects a request for each key of a call, but those keys share a batch."
	playsOldServer       = "Its server behaves like one that is too old for the libraries."
	advisesDataDir       = "It expects the advice to pass --data-dir, which only servers of 0.10.0 need."
	callsLenientCheck    = "It calls Fence.Check, itself or through one of its steps. Protect replaces that."
	passesConnect        = "It passes the argument connect to fence.PostgreSQL. frozen_after=None replaces that."
	readsUTF16           = "It expects the library to read a file in UTF-16."
	expectsOldAdvice     = "It expects other words in the errors for files that aren't in UTF-8."
	expectsNoReason      = "It expects no reason for a loss through a refused client token."
	checksInSavepoint    = "It expects a check inside a savepoint to pass, although that protects nothing."
)
