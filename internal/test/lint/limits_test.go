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
var limitSections = []string{"Locks and connections", "Jobs", "Clusters, clients and users"}

// limitRows has the figures of each row in their order, by the start of the row's first cell. A figure is an expression
// of Go, in bytes or nanoseconds if the page gives a unit. "a == b" requires both. The packages are those
// of constantPackages.
var limitRows = map[string]string{
	"maximum length of a key":    "wire.MaxKey",
	"length of a lease":          "wire.MinLease, wire.MaxLease*time.Second, time.Millisecond",
	"how long ticketing acquire": "wire.MaxLongWait",
	"how long an HTTP client":    "httpapi.maxOpenWait, wire.MaxLongWait",
	"a reservation":              "wire.MaxReserve",
	"a cooldown or minimum":      "wire.MaxCooldown",
	"a holder's note":            "wire.MaxNote",

	"waiters for one key": "wire.DefaultWaitersPerKey, wire.MaxWaitersPerKey",
	"waiters in total":    "wire.DefaultWaiters, wire.MaxWaiters",
	"locks in use":        "wire.MaxKeysCluster, wire.MaxKeysSingle",
	"requests that":       "wire.MaxAcquiresInFlight",
	"observers":           "wire.MaxObservers",

	"connections from the command": "wire.DefaultConnections, wire.MaxConnections",
	"connections over HTTP":        "config.defaultHTTPConnections, wire.MaxConnections",

	"locked jobs":                   "lock.MaxJobs",
	"watched jobs":                  "lock.MaxWatchedJobs",
	"difference between the clocks": "lock.MaxSkew",
	"gap between two consecutive":   "lock.MaxTickPeriod",
	"length of a cron":              "wire.MaxSchedule",
	"--once-per":                    "wire.MaxPeriod",
	"a pause":                       "lock.MaxPause",
	"recorded runs":                 "lock.MaxRuns",
	"output of one run":             "wire.MaxOutput",
	"incidents of one job":          "incidents.MaxPerJob, incidents.MaxAge",
	"undelivered results":           "runreport.MaxResults, runreport.MaxAge",

	"nodes":                "deploy.maxNodes, config.maxMembers",
	"client tokens":        "deploy.maxClients, config.MaxTokens",
	"admin tokens":         "deploy.maxAdmins, access.maxCredentials",
	"single sign-on rules": "config.maxGrants",
	"namespaces":           "config.MaxNamespaces",
	"receivers":            "config.maxReceivers",
	"console tabs":         "feed.MaxConsoles, feed.adminReserved",
	"how long you stay":    "access.sessionTime, access.idleTime",
	"a backup":             "lock.MaxBackup",
}

// limitSentences has the figures outside of those tables, by the start of their line.
var limitSentences = map[string]string{
	"The default lease is":         "client.DefaultHoldLease",
	"For a scheduled job, the":     "period.ShortestLease, period.LongestLease",
	"With ticketing renew":         "client.DefaultLease == httpapi.defaultLease",
	"The server starts to reject":  "service.RejectPercent, service.AcceptPercent",
	"A cluster therefore grants":   "(wire.MaxKeysCluster*service.RejectPercent+99)/100",
	"HTTP requests that would":     "httpapi.waitPercent",
	"One request can acquire":      "httpapi.maxBatchEntries, httpapi.maxBatchBody",
	"The log needs":                "replica.trailingBytes+replica.snapshotBytes+2*store.SegmentSize",
	"By default, the history gets": "config.defaultHistory<<20",
	"| who caused the waiting":     "24*time.Hour, 30*24*time.Hour, 3*contention.MaxMemory",
	"In a burst":                   "history.minuteMax, history.keyMinuteMax",
	"If the disk has less than":    "diskspace.Reserve",
	"A node warns you":             "diskspace.Low, diskspace.Enough",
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

// A limit that two packages enforce must be the same in both, or one would accept what the other rejects.
func TestPackagesAgreeOnSharedLimits(t *testing.T) {
	t.Parallel()
	code := readConstants(t)
	for _, equation := range []string{
		"config.maxJobKeys == lock.MaxJobs+lock.MaxWatchedJobs",
		"access.maxManages == deploy.maxManages == config.maxManagedBytes",
		"access.maxFile == deploy.maxCredentialsFile",
		"config.maxFile == link.maxFile",
	} {
		if code.values(equation)[0] < 0 {
			t.Errorf("want %s", equation)
		}
	}
}
