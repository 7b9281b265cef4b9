package lint

import (
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"
)

// limitPages are the documents that list limits: the user's page, and those with the limits that few users meet.
var limitPages = []string{
	"docs/limits.md", "docs/library-behavior.md", "admin/DESIGN.md", "core/replica/DESIGN.md", "core/service/DESIGN.md",
	"cmd/ticketing/internal/server/nodeconfig/DESIGN.md",
	"deploy/DESIGN.md", "internal/bounded/DESIGN.md",
}

// limitSections are the sections of limitPages in which each figure of a table is a constant.
var limitSections = []string{
	"Locks and connections", "Jobs", "Clusters, clients and users", "Files and uploads", "Requests and answers",
	"Internal limits", "Nesting and counts in TOML and JSON",
}

// limitRows has the figures of each row in their order, by the row's first cell. A figure is an expression
// of Go, in bytes or nanoseconds if the page gives a unit. "a == b" requires both. The packages are those
// of constantPackages.
//
// Package net/http reads 4,096 bytes more than MaxHeaderBytes.
var limitRows = map[string]string{
	"lease":                   "wire.MinLease, wire.MaxLease*time.Second, time.Millisecond",
	"wait of acquire":         "wire.MaxWait*time.Second",
	"wait over HTTP":          "httpapi.maxOpenWait, wire.MaxLongWait",
	"one poll":                "httpapi.maxPoll",
	"cooldown or minimum":     "time.Millisecond, wire.MaxCooldown",
	"maximum length of a key": "1, wire.MaxKey",
	"waiters for one key":     "wire.DefaultWaitersPerKey, wire.MaxWaitersPerKey",
	"waiters for all keys":    "wire.DefaultWaiters, wire.MaxWaiters",
	"client connections":      "wire.DefaultConnections, wire.MaxConnections",

	"HTTP connections of each node":                      "config.defaultHTTPConnections, wire.MaxConnections",
	"active keys, with a data directory or in a cluster": "wire.MaxKeysCluster",

	"active keys, in memory": "wire.MaxKeysSingle",
	"acquires in flight":     "wire.MaxAcquiresInFlight",
	"releases in flight":     "wire.MaxReleasesInFlight",
	"namespaces":             "config.MaxNamespaces",
	"a holder's note":        "wire.MaxNote",
	"a job's label":          "wire.MaxLabel",
	"tokens in holding":      "wire.MaxHolding",
	"observers, and holders that watch for a stop":           "wire.MaxObservers",
	"an observer's wait":                                     "wire.MaxObserveWait",
	"records of watched jobs":                                "lock.MaxWatchedJobs",
	"records of locked jobs":                                 "lock.MaxJobs",
	"runs in a job record":                                   "lock.MaxRuns",
	"--once-per":                                             "wire.MaxPeriod",
	"--overdue":                                              "wire.MaxOverdue",
	"--schedule":                                             "wire.MaxSchedule",
	"time between two ticks":                                 "lock.MaxTickPeriod",
	"--late-after":                                           "wire.DefaultLateAfter, wire.MaxLateAfter",
	"watched runs of a job at a time":                        "lock.MaxWatched",
	"undelivered results of one user on a machine":           "report.MaxResults, report.maxFileSize",
	"age of an undelivered result":                           "report.MaxAge",
	"incidents of a job":                                     "incidents.MaxPerJob, incidents.MaxAge",
	"incidents of all jobs":                                  "incidents.MaxRows",
	"machines in a job record":                               "lock.MaxAskers",
	"declarations in a job record":                           "lock.MaxDeclarations",
	"reports and declarations that wait for the next commit": "service.maxJobRequests",
	"earlier schedules in a job record":                      "lock.MaxReplaced",
	"--warn-after":                                           "wire.MaxWarnAfter",
	"--alert-after":                                          "wire.MaxAlertAfter",
	"a pause":                                                "lock.MaxPause",
	"the admin's name and reason in a stop or a pause":       "lock.MaxBy, lock.MaxReason",
	"kept output of a run":                                   "wire.MaxOutput",
	"difference between a machine's clock and the server's":  "lock.MaxSkew",

	"how often a node asks the others for newer credentials":    "catchup.roundPause, catchup.minPause",
	"delay of new clients while a node takes newer credentials": "catchup.maxDelay, httpapi.maxGateDelay, server.maxHolderDelay == instance.maxOperatorDelay",
	"different credentials on two nodes":                        "api.maxDisagreement",

	"members of a cluster":                                  "lock.MaxMembers",
	"entries in cluster.members":                            "config.maxMembers",
	"nodes in a bundle":                                     "deploy.maxNodes",
	"a node's ID, or the name of a client token":            "link.MaxID",
	"hosts of a node in cluster.toml, and its sans":         "deploy.maxHosts",
	"a bundle's cluster name":                               "deploy.maxName",
	"client tokens of a server":                             "config.MaxTokens",
	"a client token":                                        "config.maxTokenLen",
	"clients in a bundle":                                   "deploy.maxClients",
	"manages of a user":                                     "access.maxManages == deploy.maxManages",
	"console tokens of a server":                            "access.maxCredentials",
	"the name of a console token":                           "access.maxName",
	"users in a bundle":                                     "deploy.maxAdmins",
	"admin.allowed_hosts":                                   "config.maxAllowedHosts",
	"admin.history_memory":                                  "config.defaultHistory<<20, config.minHistory<<20, config.maxHistory<<20",
	"admin.output_memory":                                   "config.defaultOutput<<20, config.minOutput<<20, config.maxOutput<<20",
	"receivers of notifications":                            "config.maxReceivers",
	"jobs or machines that a notification lists":            "webhook.maxListed",
	"events for programs beside the blocks of a batch":      "webhook.maxSingles, webhook.maxClosingSingles",
	"lines, jobs and machines with a daily hint in a chat":  "webhook.maxHints",
	"recipients of a mail":                                  "config.maxRecipients",
	"the name of a receiver":                                "config.maxReceiverName",
	"admin.public_url; webhook.cluster_name":                "config.maxPublicURL, config.maxClusterName",
	"a receiver's answer; its part in ticketing status":     "webhook.maxAnswer, webhook.maxShownAnswer",
	"the pause that a receiver's Retry-After can ask for":   "webhook.maxRetryAfter",
	"runs that are kept for one open problem of a receiver": "webhook.maxLinkedRuns",
	"events of jobs that wait for a receiver":               "webhook.maxChatJobEvents, webhook.maxPagerEvents",
	"the text of an event":                                  "webhook.maxJobText, webhook.maxHealthText",
	"metrics.max_job_keys":                                  "config.maxJobKeys == lock.MaxJobs+lock.MaxWatchedJobs",
	"connections to the admin port":                         "admin.connectionsMax",
	"consoles with live updates":                            "feed.MaxConsoles, feed.adminReserved",
	"consoles and event streams through one follower":       "feed.MaxConsoles, feed.adminReserved",
	"the same, while the leader runs an older version":      "forward.maxOlderFeeds, forward.olderReserved",
	"requests that a follower forwards at a time":           "forward.maxRequests, forward.reservedRequests",
	"admin connections of commands and of other nodes":      "link.MaxAdmin",
	"problems that the overview names":                      "api.maxIncidents, api.maxConcerns",
	"console sessions of a credential":                      "access.maxSessions",
	"a console session":                                     "access.sessionTime, access.idleTime",

	"the server's configuration": "config.maxFile",
	"the server's tokens file, and each PEM file of a server or of --node": "config.maxFile == link.maxFile",

	"a file with one client token or admin credential": "input.MaxToken",
	"client.json": "clientfile.MaxSize",
	"any other PEM file of a command or library": "input.MaxPEM",
	"the server's admin credentials":             "access.maxFile == deploy.maxCredentialsFile",
	"cluster.toml":                               "deploy.MaxSpec",
	"cluster.toml as JSON in the console":        "api.maxSpec",
	"the program in an installer":                "deploy.MaxProgram",
	"a bundle":                                   "deploy.maxFiles, deploy.maxFileSize, deploy.maxBundleSize",
	"wait for another command that reads or writes the same bundle": "deploy.maxLockWait",
	"a node's introduction in the handshake between nodes":          "link.MaxIntroduction",
	"the peers file of a recovery":                                  "replica.maxPeersFile",
	"a backup":                                                      "lock.MaxBackup",
	"backups in one directory from after a loss of data":            "backups.MaxAfterLoss",
	"an update of the appliance":                                    "api.MaxUpdate",
	"the configuration of an appliance, appliance.iso":              "volume.MaxSize",
	"the request with which apply sends a node its files":           "api.MaxBundleRequest",

	"the time in which apply lists the clients that a change shuts out; those that it prints for each cause": "deploycmd.clientsTimeout, deploycmd.maxShownClients",

	"a crontab":              "crontab.MaxSize, crontab.MaxLines",
	"a command in a crontab": "crontab.MaxCommand",
	"crontab wrap --prefix":  "crontab.MaxPrefix",

	"former admins whose certificates a bundle has withdrawn": "revision.MaxWithdrawn",

	"the request line and headers, for locks and in the admin API": "httpapi.maxHeader+4096 == admin.headerMax+4096",

	"the body of a request for a lock over HTTP":              "httpapi.maxBody, httpapi.maxReleaseBody",
	"a query string in the admin API":                         "api.maxQuery",
	"the JSON of an action in the admin API":                  "api.maxBody",
	"the reason for an action":                                "api.maxReason",
	"console sessions of the identity provider, on each node": "access.maxSessions, access.maxProviderSessions",
	"grants for the identity provider":                        "config.maxGrants, config.maxGrantValue, config.maxManagedBytes == access.maxManages",
	"a sign-in at the identity provider":                      "openid.AttemptTime, openid.callTime, openid.maxResponse",

	"a search in the manual":                        "manual.maxQuery, manual.maxResults, manual.maxSearches",
	"a sign-in request":                             "access.maxSignIn",
	"a message from the console over its WebSocket": "feed.maxRequest",
	"keys or jobs in one page of the admin API":     "table.MaxRows",
	"a JSON answer that a command reads":            "adminclient.maxResponse, inspectcmd.maxEventLine",
	"an answer from another node":                   "control.maxResponse, control.maxCredentials, forward.maxAnswer",
	"a line of the audit log":                       "audit.maxLine",
	"a record in the history file":                  "kept.recordMax",

	"a server waits for a client to send or accept the next part of a backup":     "node.SnapshotTime",
	"a command waits for the next part, or for a sign that the restore continues": "adminclient.TransferTimeout",
	"a node that forwards a backup or a restore waits for the leader":             "forward.silence",
	"systemd waits for a server that opens its data":                              "systemd.startSilence",

	"levels: the keys and list positions on the way to a value":                "bounded.maxDepth, bounded.maxDepth",
	"length of the keys on that way, together":                                 "bounded.maxSettingsKeyBytes, bounded.maxRecordsKeyBytes",
	"keys; each part of a dotted key counts, and each table or list in a list": "bounded.maxSettingsKeys, bounded.maxRecordsKeys",
	"entries of all lists together":                                            "bounded.maxSettingsEntries, bounded.maxRecordsEntries",
	"entries of one list in the configuration, also in a flag or variable":     "config.maxList",
	"settings in [settings] of cluster.toml, and in each [node.settings]":      "deploy.maxSettings",
}

// limitSentences has the figures outside of those tables, by the start of their line.
var limitSentences = map[string]string{
	"A configuration with many errors": "config.maxNotes",
	"The server starts to reject":      "service.RejectPercent, service.AcceptPercent",
	"The server remembers past locks":  "config.defaultHistory<<20",
	"| holders of a key | the last":    "history.holdersMax, 8_000", // the second is measured in package history
	"| skipped runs of a job | the":    "history.skipsMax",
	"| other grants | counts for each": "history.dayMinutes/60*time.Hour, history.keyMinutes",
	"| grants of a program":            "history.clientMinutes",
	"| outages | the gaps between":     "history.termsMax",
	"| victims of an outage | as long": "api.maxVictims, webhook.maxVictimWait",
	"At most 600 events":               "history.minuteMax, history.keyMinuteMax, history.operatorMinuteMax",
	"| waiters of a pile-up":           "history.listedMax, history.listedMinuteMax",
	"A pile-up counts":                 "history.tallyMinuteMax",
	"A waiter that asks again":         "history.longAttempt, history.followedMax",
	"| less than":                      "kept.spaceReserve",

	"A lease lasts":                 "client.DefaultLease == httpapi.defaultLease, client.DefaultHoldLease",
	"By default, acquire":           "lockcli.DefaultWait",
	"A quarter of the client":       "server.maxLobbyWait",
	"When a limit refuses work":     "limits.Window",
	"Waits over HTTP get":           "httpapi.waitPercent",
	"A key can have any number":     "wire.MaxListed",
	"The server ends a transfer":    "node.SnapshotTime, forward.silence, systemd.startSilence",
	"- A client has up to":          "client.maxNodes, client.DefaultMaxPending",
	"- Each key keeps its last":     "history.holdersMax, history.skipsMax",
	"- Other grants are only":       "history.dayMinutes/60*time.Hour",
	"The history keeps at most":     "history.minuteMax, history.keyMinuteMax",
	"| pending acquires of a Go":    "client.DefaultMaxPending, client.MaxPendingLimit",
	"| new addresses in a replaced": "client.fileInterval, client.checkTimeout, client.checkInterval",
}

var (
	markup = regexp.MustCompile("`|\\[([^]]*)\\]\\([^)]*\\)")
	figure = regexp.MustCompile(`(?:^|\s)(\d+(?:,\d{3})*)(?: (KiB|MiB|ms|s|minute|hour|day)s?\b)?`)
	units  = map[string]int64{
		"": 1, "KiB": 1 << 10, "MiB": 1 << 20, "ms": int64(time.Millisecond), "s": int64(time.Second),
		"minute": int64(time.Minute), "hour": int64(time.Hour), "day": int64(24 * time.Hour),
	}
)

// figures returns the numbers in a text, multiplied by their units.
func figures(text string) (list []int64) {
	for _, m := range figure.FindAllStringSubmatch(text, -1) {
		n, _ := strconv.ParseInt(strings.ReplaceAll(m[1], ",", ""), 10, 64)
		list = append(list, n*units[m[2]])
	}
	return list
}

func TestLimitsPageHasTheValuesOfTheCode(t *testing.T) {
	t.Parallel()
	texts := documents(t)
	code := readConstants(t)
	seen := map[string]bool{}
	compare := func(page, name, text, expressions string) {
		seen[name] = true
		if got, want := figures(text), code.values(expressions); !slices.Equal(got, want) {
			t.Errorf("%s: %q has %v, but the code has %v (%s); correct the page or this test's table",
				page, name, got, want, expressions)
		}
	}

	for _, page := range limitPages {
		section := ""
		for line := range strings.Lines(markup.ReplaceAllString(texts[page], "$1")) {
			if heading, ok := strings.CutPrefix(line, "## "); ok {
				section = strings.TrimSpace(heading)
			}
			row, isRow := strings.CutPrefix(line, "| ")
			if isRow && slices.Contains(limitSections, section) {
				name, cells, _ := strings.Cut(row, " |")
				compare(page, name, cells, limitRows[name])
			}
			for start, expressions := range limitSentences {
				if strings.HasPrefix(line, start) {
					compare(page, start, line, expressions)
				}
			}
		}
	}

	for _, table := range []map[string]string{limitRows, limitSentences} {
		for name := range table {
			if !seen[name] {
				t.Errorf("none of limitPages has %q", name)
			}
		}
	}
}
