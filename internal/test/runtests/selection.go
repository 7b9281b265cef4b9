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

// laterSuites are the slow suites that .ci/run leaves to "make release-check", except for their part of the timing lane.
var laterSuites = []string{"admin/manual", "telemetry/history", "tools/benchmarks", "tools/benchmarks/libraries"}

// laterTests are the slow tests that .ci/run leaves to "make release-check", by their directory. A test may wait only if
// another test in .ci/run covers its main path, and if it isn't the only guard against two holders, wrong fencing
// tokens, lost data or unauthorized access.
var laterTests = map[string][]string{
	"admin/notify": {
		"TestAHungServiceHasARowATraceAndAnAlertThatOutlastsARollback",
		"TestAJobsNextProblemAlertsAfterAlertmanagerHasRestarted",
		"TestAMonthOfManyMachinesAnnouncesEachCause",
		"TestAMonthOfProblemsPagesByTheTable",
		"TestEximReceivesMailWithEachKindOfTLSAndLogin",
		"TestTheMonthFindsPlantedMistakes",
		"TestTheMonthOfManyMachinesFindsHiddenCauses",
	},
	commands + "crontabcmd": {
		"TestADeclaredJobThatCronNeverStartsIsLate",
		"TestCheckKnowsWhichFilesDebiansCronIgnores",
		"TestWrappedLinesMeanTheSameToBusyBox",
	},
	commands + "deploycmd": {
		"TestALateFirstInstallationOfAContainerEndsHealthy",
		"TestANodeCanRequestItsOwnRemoval",
		"TestARestartWaitsWhileTheOthersDoNotReachEachOther",
		"TestAnInstallerEndsARotationOnlyIfApplyCannot",
		"TestAnInstallerReplacesATooOldProgramOnlyOnAStoppedNode",
		"TestAnInstallerWithAnOlderProgramStopsNoNodeAndNoJob",
		"TestApplyRestartsGrowsAndRefuses",
		"TestApplyWaitsForNodesThatWereInstalledOnDifferentDays",
		"TestBundleOnSeparateMachines",
		"TestChangeTheAddressOfOneNode",
		"TestChangeTheAddressesOfAllNodes",
		"TestConsoleGetsACompanyCertificate",
		"TestCronTutorialLeadsToAWatchedCronJob",
		"TestInstallersOnAServerOfTheLastRelease",
		"TestOnlyAnotherVersionNeedsARestartAtOnce",
		"TestRestartOfARemovedNodeIsHarmless",
		"TestRotateSecretsUnderLoad",
		"TestThePrintedStepsEndNoJob",
		"TestUndoALossOfDataAfterNodesWereAddedAndMoved",
		"TestUndoALossOfDataAfterTheOnlyNodeWasReplaced",
	},
	commands + "inspectcmd": {"TestHistorySurvivesAChangeOfLeader", "TestPprofShowsTheWaitingAcrossAFailOver"},
	commands + "lockscmd":   {"TestARenewerOutlastsAnOutage"},
	commands + "servecmd": {
		"TestLeaderWarnsAboutTheDiskSpaceOfAllNodes",
		"TestNodeWithAFullDiskRecovers",
		"TestSingleServerWithAFullDiskSaysSo",
		"TestTeamsShareACluster",
	},
	"core/calendar/schedule": {"TestTicksAgreeWithCronsim", "TestTicksAgreeWithDebiansCronAcrossBothChanges"},
	"core/node":              {"TestAnIndependentClientIsServed", "TestServerConformsToItsOpenAPIFile"},
	"deploy":                 {"TestRustExampleCompiles"},
	"deploy/packaging":       {"TestContainers"},
	"internal/test/nodetest": {
		"TestExpressServesThroughAKilledLeader",
		"TestInstallation",
		"TestRuntimesHoldWithAClientFile",
	},
	"internal/test/pythontest": {"TestFastAPIThroughKilledLeader"},
}

// inCI returns what .ci/run runs of these suites. A new suite or slow test belongs to it unless it is listed above.
func inCI(suites []suite) (selected []suite) {
	for _, s := range suites {
		switch s.part {
		case releasePart:
			continue
		case racePart:
			isSequential := func(dir string) bool { return !slices.Contains(concurrent, dir) }
			s.subjects = slices.DeleteFunc(slices.Clone(s.subjects), isSequential)
		case librariesPart, systemPart:
			isLater := func(test string) bool { return slices.Contains(laterTests[s.dir], test) }
			s.tests = slices.DeleteFunc(slices.Clone(s.tests), isLater)
			if slices.Contains(laterSuites, s.dir) {
				continue
			}
		}
		if len(s.subjects) > 0 {
			selected = append(selected, s)
		}
	}
	return selected
}
