package corpus

import (
	"regexp"
	"strings"
)

// mechanism is how a cause does its harm, with the words by which a row can state that. The released rows have no field
// for it. The words cover those of the released rows, and the other plain ways to say the same.
type mechanism struct {
	name  string
	words *regexp.Regexp
}

// statedAs takes a regular expression, in which a tilde stands for any text within one sentence.
func statedAs(name, words string) mechanism {
	words = strings.ReplaceAll(words, "~", `([^.\n]|\.\S)*`)
	return mechanism{name, regexp.MustCompile("(?i)" + words)}
}

// These describe the holders and the waiters.
var (
	longerHolds = statedAs("longer holds", `longer (holds?|runs?)|`+
		`(holds?|runs?)( time)? (rose|grew|took longer|got slower)|`+
		`held ~longer|(holds?|runs?) ~(instead of|up from|usually)|usually takes|job slow|slow run`)
	oneLongHold  = statedAs("one long hold", `\bheld\b|\bholder\b|\bholding\b|one hold`)
	shorterHolds = statedAs("shorter holds", `shorter holds|released at once|holds?( time)? (fell|dropped|shrank)`)
	moreRequests = statedAs("more requests", `more requests|requests (rose|grew)|burst|surge|holds per key rose`)
	queued       = statedAs("queued runs", `\bwait(s|ed|ing)?\b|queue`)
	writerQueued = statedAs("a queued writer", `(waiting|queued) writer|writer (waited|was waiting|queued)`)
	slotsFull    = statedAs("full slots", `all (\d+ |the |its )?slots|\d+ of \d+ slots|slots were (full|in use)`)
	hoarding     = statedAs("one holder of all keys", `(held|holds|kept|had|has|took) all|all \w+ (keys|locks)`)
	holderWaited = statedAs("a holder that waited itself", `chain|itself wait|(was|were) waiting (itself|for)|`+
		`(which|who) waited for|while (it|they) waited|in turn wait`)
	endedWithWait = statedAs("a holder that waited for its waiter", `deadlock|wait\w* for (the|its) waiter|`+
		`(ended|released)~ (right|just|soon|shortly) after|only after the timeout`)
	deadlock   = statedAs("a deadlock", `deadlock`)
	workFailed = statedAs("errors", `\berrors?\b|work ~failed|runs? failed|failed runs?|exit code|job failing`)
)

// How locks were lost, or didn't protect.
var (
	expiry        = statedAs("an expiry", `expir|no release|without releasing|never released`)
	killed        = statedAs("a killed process", expiry.words.String()+`|job failed|signal|exit code`)
	overlapping   = statedAs("an overlap", `overlap|at the same time|at once`)
	renewalsEnded = statedAs("the end of renewals", `maximum|stopped renewing|no longer renewed|`+
		`renewals (stopped|ended)`)
	forcedRelease = statedAs("a forced release", `by force|forced`)
	leaseLength   = statedAs("the lease's length", `\d+ (s|min|seconds?|minutes?) lease|`+
		`lease (of|was|changed|fell)|(long|short)\w* lease`)
)

// These describe a changed version or setting.
var (
	rollout       = statedAs("a rollout", `rollout|rolled out|deploy|new (clients|pods|hosts|version)|replicaset`)
	rolloutBlamed = statedAs("a rollout", `(began|started) (with|after) (a|the) (rollout|deploy)`)
	waitLimit     = statedAs("the wait limit", `wait limit|gave up after|(shorter|lower) (wait|timeout)`)
	cooldown      = statedAs("a cooldown", `cooldown|cooling|minimum`)
	becameSingle  = statedAs("an exclusive lock", `exclusive`)
	otherSlots    = statedAs("other slots", `\d+ slots|\bshared\b`)
	quota         = statedAs("a quota", `quota`)
	pause         = statedAs("a pause", `pause`)
	wrongSchedule = statedAs("a wrong schedule", `match its --schedule|more often than|`+
		`wrong schedule|declared schedule|skipped as already done`)
)

// What didn't happen, and the server's own faults.
var (
	notStarted = statedAs("a job that wasn't started", `job late|no start|`+
		`(not|n't|never) (been )?started|no host started|nobody (started|asked)`)
	slowDisk  = statedAs("a slow disk", `slow(er)? (disk|commits)|(disk|commits|ticketing itself) (was|were) slow`)
	outage    = statedAs("an outage", `outage|no locks (were )?granted|no leader|failover|shut ?down|restart`)
	unplanned = statedAs("a crash", `unplanned|unexpected|without notice`)
)
