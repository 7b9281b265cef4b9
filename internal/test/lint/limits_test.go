package lint

import (
	"cmp"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"
)

// limitPages are the documents that list limits.
var limitPages = []string{"docs/reference/limits.md"}

// limitSections are the sections of limitPages in which each figure of a table is a constant.
var limitSections = []string{
	"Locks and connections", "Jobs", "Clusters, clients and users", "Size of notifications", "Files and uploads",
	"Requests and answers",
}

// limitRows has the figures of each row in their order, by the start of the row's first cell. A figure is an expression
// of Go, in bytes or nanoseconds if the page gives a unit. "a == b" requires both. The packages are those
// of constantPackages.
//
// Package net/http reads 4,096 bytes more than MaxHeaderBytes.
var limitRows = map[string]string{
	"maximum length of a key":          "1, wire.MaxKey",
	"length of a lease":                "wire.MinLease, wire.MaxLease*time.Second, time.Millisecond",
	"how long ticketing acquire":       "wire.MaxWait*time.Second",
	"how long a client":                "httpapi.maxOpenWait, wire.MaxLongWait",
	"how long each of those":           "httpapi.maxPoll",
	"how long --cooldown or --minimum": "time.Millisecond, wire.MaxCooldown",
	"the note that a holder":           "wire.MaxNote",
	"the label that describes":         "wire.MaxLabel",
	"how long one request":             "wire.MaxObserveWait",

	"clients waiting for the same":  "wire.DefaultWaitersPerKey, wire.MaxWaitersPerKey",
	"clients waiting for all":       "wire.DefaultWaiters, wire.MaxWaiters",
	"locks in use, in a cluster":    "wire.MaxKeysCluster",
	"locks in use, on a server":     "wire.MaxKeysSingle",
	"lock requests that the server": "wire.MaxAcquiresInFlight",
	"observers, which are clients":  "wire.MaxObservers",

	"connections from the ticketing":       "wire.DefaultConnections, wire.MaxConnections",
	"connections from clients of the HTTP": "config.defaultHTTPConnections, wire.MaxConnections",

	"locked jobs":          "lock.MaxJobs",
	"watched jobs":         "lock.MaxWatchedJobs",
	"jobs that have their": "config.maxJobKeys == lock.MaxJobs+lock.MaxWatchedJobs",

	"runs of one job":          "lock.MaxRuns",
	"output of one run":        "wire.MaxOutput",
	"incidents of one job":     "incidents.MaxPerJob, incidents.MaxAge",
	"incidents of all jobs":    "incidents.MaxRows",
	"hosts that have started":  "lock.MaxAskers",
	"crontabs that are known":  "lock.MaxDeclarations",
	"simultaneous runs of one": "lock.MaxWatched",

	"length of the cron":                      "wire.MaxSchedule",
	"gap between two consecutive":             "lock.MaxTickPeriod",
	"--once-per, the period in which the job": "wire.MaxPeriod",
	"--overdue, how long the job":             "wire.MaxOverdue",
	"--late-after, how long after":            "wire.DefaultLateAfter, wire.MaxLateAfter",
	"--warn-after, how long a run":            "wire.MaxWarnAfter",
	"--alert-after, how many failed":          "wire.MaxAlertAfter",
	"how long ticketing jobs":                 "lock.MaxPause",
	"difference between the clocks":           "lock.MaxSkew",

	"saved results for each": "runreport.MaxResults, runreport.maxFileSize",
	"how long a saved":       "runreport.MaxAge",

	"nodes in a bundle":          "deploy.maxNodes",
	"nodes in the setting":       "config.maxMembers",
	"members of a running":       "lock.MaxMembers",
	"a node's addresses (hosts)": "deploy.maxHosts",
	"name of the cluster":        "deploy.maxName == config.maxReceiverName",
	"ID of a node":               "link.MaxID == access.maxName",

	"length of a client":                "config.maxTokenLen",
	"client tokens on a server":         "config.MaxTokens",
	"clients in a bundle":               "deploy.maxClients",
	"admin tokens on a server":          "access.maxCredentials",
	"users in a bundle":                 "deploy.maxAdmins",
	"removed admins whose certificates": "revision.MaxWithdrawn",
	"single sign-on rules (grants)":     "config.maxGrants",
	"namespaces, the lock name":         "config.MaxNamespaces",
	"total length of the list":          "access.maxManages == deploy.maxManages == config.maxManagedBytes",

	"revoked credentials that a pod": "nodeconfig.maxRevoked",
	"how long a pod's":               "nodeconfig.maxSecretDelay",

	"connections to that port":         "admin.connectionsMax",
	"open browser tabs that receive":   "feed.MaxConsoles, feed.adminReserved",
	"how long you stay":                "access.sessionTime, access.idleTime",
	"simultaneous sign-ins of one":     "access.maxSessions",
	"problems listed on the console's": "api.maxIncidents, api.maxConcerns",
	"host names in the setting":        "config.maxAllowedHosts",

	"receivers":                    "config.maxReceivers",
	"recipients of one email":      "config.maxRecipients",
	"emails that wait for a retry": "notify.maxDeferredMails",
	"the settings admin.public_url and webhook.cluster_name": "config.maxPublicURL, config.maxClusterName",
	"description of one problem":                             "notify.maxJobText, notify.maxHealthText",
	"one chat message":                                       "notify.maxSlackText, notify.maxTeamsBody",
	"summary of a PagerDuty":                                 "notify.maxSummary",
	"jobs or hosts listed":                                   "notify.maxListed",

	"events shown in one":             "notify.maxChatHealthEvents, notify.maxChatJobEvents, notify.maxChatJobEvents",
	"events for single jobs":          "notify.maxSingles, notify.maxClosingSingles",
	"crontab entries, jobs and hosts": "notify.maxHints",

	"the server's configuration file":             "config.maxFile == link.maxFile",
	"the server's file of admin":                  "access.maxFile == deploy.maxCredentialsFile",
	"a client's connection file":                  "clientfile.MaxSize",
	"cluster.toml":                                "deploy.MaxSpec",
	"a bundle":                                    "deploy.maxFiles, deploy.maxFileSize, deploy.maxBundleSize",
	"appliance.iso, which configures Ticketing's": "volume.MaxSize",

	"a crontab":                         "crontab.MaxSize, crontab.MaxLines",
	"the command of one":                "crontab.MaxCommand",
	"the prefix that ticketing":         "crontab.MaxPrefix",
	"a backup":                          "lock.MaxBackup",
	"new backups in one":                "backups.MaxAfterLoss",
	"the program or package":            "deploy.MaxProgram",
	"a software update for Ticketing's": "api.MaxUpdate",

	"body of a request":         "httpapi.maxBody, httpapi.maxReleaseBody",
	"request line and headers":  "httpapi.maxHeader+4096 == admin.headerMax+4096",
	"query string in the admin": "api.maxQuery",
	"JSON body of an action":    "api.maxBody",
	"reason that an admin":      "api.maxReason",
	"locks or jobs in one":      "table.MaxRows",
}

// limitSentences has the figures outside of those tables, by the start of their line.
var limitSentences = map[string]string{
	"A TOML or JSON file":          "safedecode.maxDepth, safedecode.maxSettingsKeys, config.maxList",
	"The server starts to reject":  "service.RejectPercent, service.AcceptPercent",
	"By default, the history gets": "config.defaultHistory<<20",
	"The profile needs at most":    "contention.MaxMemory, 3*contention.MaxMemory",
	"- The log needs":              "replica.trailingBytes+replica.snapshotBytes+2*store.SegmentSize",
	"Such an entry counts all":     "history.listedMax, api.maxVictims",
	"- It keeps up to":             "history.operatorMinuteMax",
	"If the disk has less than":    "statefile.spaceReserve",

	"The default lease is":            "client.DefaultLease == httpapi.defaultLease, client.DefaultHoldLease",
	"By default, ticketing acquire":   "lockcli.DefaultWait",
	"A quarter of the TCP":            "server.maxLobbyWait",
	"When the server refuses work":    "limits.Window",
	"Clients that would have to wait": "httpapi.waitPercent",
	"A client that asks who holds":    "wire.MaxListed",
	"The server cancels the transfer": "node.SnapshotTime, forward.silence, systemd.startSilence",
	"- In Go and Rust, a client can":  "client.maxNodes, client.DefaultMaxPending, client.MaxPendingLimit",
	"- For each lock, the server":     "history.holdersMax, history.skipsMax",
	"- All other uses of a lock":      "history.dayMinutes/60*time.Hour",
	"- It keeps at most":              "history.minuteMax, history.keyMinuteMax",
}

var (
	markup = regexp.MustCompile("`|\\[([^]]*)\\]\\([^)]*\\)")
	figure = regexp.MustCompile(`(?:^|\s)(\d+(?:,\d{3})*)(?: (KiB|MiB|millisecond|second|minute|hour|day)s?\b)?`)
	units  = map[string]int64{
		"": 1, "KiB": 1 << 10, "MiB": 1 << 20, "millisecond": int64(time.Millisecond), "second": int64(time.Second),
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

// rowName returns the longest key of limitRows with which a row's first cell starts, or else the whole cell.
func rowName(firstCell string) string {
	longest := ""
	for start := range limitRows {
		if strings.HasPrefix(firstCell, start) && len(start) > len(longest) {
			longest = start
		}
	}
	return cmp.Or(longest, firstCell)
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
				firstCell, cells, _ := strings.Cut(row, " |")
				name := rowName(firstCell)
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
