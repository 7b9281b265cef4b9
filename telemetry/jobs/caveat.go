package jobs

import "cmp"

// The codes for why the exit code of a crontab's line isn't that of its work. A declaration has one, and the record
// stores it, so they never change. Each has at most wire.MaxCaveat bytes.
const (
	CaveatPipe       = "pipe"       // dump | gzip
	CaveatFilter     = "filter"     // job | grep -v TEXT
	CaveatSequence   = "sequence"   // job; rm file
	CaveatFallback   = "fallback"   // job || true
	CaveatBackground = "background" // job &
	CaveatCondition  = "condition"  // test -x job && job
	CaveatOwnLock    = "own_lock"   // flock -n FILE job
)

var caveatTexts = map[string]string{
	CaveatPipe:       "A failure can look like a success: the crontab entry's exit code comes from the last program in a pipe.",
	CaveatFilter:     "Success and failure can be reversed: the crontab entry's exit code comes from a filter, such as grep.",
	CaveatSequence:   "A failure can look like a success: the crontab entry's exit code comes from a command after the work.",
	CaveatFallback:   "A failure can look like a success: the crontab entry's exit code comes from the command after ||.",
	CaveatBackground: "A failure can look like a success: the crontab entry starts its work in the background, and doesn't wait for it.",
	CaveatCondition:  "A run with nothing to do can look like a failure: the crontab entry exits with 1 if its condition is false.",
	CaveatOwnLock:    "A skipped run can look like a failure: the crontab entry exits with 1 while an earlier run holds its lock file.",
}

// caveatText returns the sentences for a code, or "" for none. A newer client may send a code that this version lacks.
func caveatText(code string) string {
	if code == "" {
		return ""
	}
	problem := cmp.Or(caveatTexts[code], "The crontab entry's exit code may not show whether its work succeeded.")
	return problem + ` To get a corrected entry, run "ticketing crontab check" on the job's host.`
}
