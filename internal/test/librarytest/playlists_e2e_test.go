//go:build e2e && unix

package librarytest

import (
	"slices"
	"strconv"
	"strings"
	"testing"
)

// safeSeconds is the shortest lease, or other limit of a hold, outside the timing cases. A library renews a lease after
// a third of it, so this one survives pauses of almost 10 seconds.
const safeSeconds = 15

// table returns a language's lanes for some of the files in its directory of cases.
type table func(t *testing.T, l *language) []*lane

// filter reports whether a lane should play one of its cases.
type filter func(ln *lane, c laneCase) bool

func timed(ln *lane, c laneCase) bool   { return c.timing && isDue(ln, c) }
func untimed(ln *lane, c laneCase) bool { return !c.timing && isDue(ln, c) }

// isDue reports whether this run plays a case. With -short, further drivers play only those about transactions.
func isDue(ln *lane, c laneCase) bool {
	return !testing.Short() || !ln.isFurtherDriver || c.transactions
}

// choose removes the cases that don't pass a filter, and the lanes that have none left.
func choose(lanes []*lane, keep filter) []*lane {
	for _, ln := range lanes {
		ln.cases = slices.DeleteFunc(ln.cases, func(c laneCase) bool { return !keep(ln, c) })
	}
	return slices.DeleteFunc(lanes, func(ln *lane) bool { return len(ln.cases) == 0 })
}

// playlist has the lanes that a test plays with one driver.
type playlist struct {
	library // without a command until build has run
	builder func(t *testing.T) []string
	lanes   []*lane
}

// playlists returns a list for each language that has something to play.
func playlists(t *testing.T, cases table, keep filter) (lists []*playlist) {
	for _, l := range loadLanguages(t) {
		lanes := choose(cases(t, l), keep)
		if len(lanes) > 0 {
			lists = append(lists, &playlist{library{language: l}, driverBuilders[l.name], lanes})
		}
	}
	return lists
}

func (list *playlist) build(t *testing.T) {
	if list.command == nil {
		list.command = list.builder(t)
	}
}

// buildAndRunInParallel replaces t.Parallel in a timing test. No parallel test begins before all have made that call,
// so no build can delay another test's cases.
func buildAndRunInParallel(t *testing.T, lists []*playlist) {
	for _, list := range lists {
		list.build(t)
	}
	t.Parallel()
}

// timeLimit returns the first command that a pause of a process could fail, or "". It knows the limits of holds and
// of the runner's steps, but not those in SQL or inside a library.
func (ln *lane) timeLimit(c laneCase) string {
	for _, s := range c.steps {
		for _, name := range []string{"clock within", "clock now", "many hold", "proxy requests", "proxy batches"} {
			if strings.HasPrefix(s.command, name) {
				return s.command
			}
		}
		for word := range strings.FieldsSeq(s.command) {
			if ln.isShortLimit(word, s.want) {
				return s.command
			}
		}
	}
	return ""
}

// isShortLimit reports whether a word is an option such as "lease=6", in a step that wants this result.
func (ln *lane) isShortLimit(word, want string) bool {
	option, value, _ := strings.Cut(word, "=")
	seconds, err := strconv.Atoi(value)
	if err != nil || seconds >= safeSeconds {
		return false
	}
	switch option {
	case "lease", "maximum", "period":
		return seconds > 0
	case "wait":
		// A call gives up on a late answer 3 seconds after its wait. Only a try without a handle has more patience.
		isHandle := ln.block != ""
		return (seconds > 0 || isHandle) && !matches("end unavailable", want)
	}
	return false
}

func TestCasesWithTimeLimitsAreMarked(t *testing.T) {
	for _, l := range loadLanguages(t) {
		for _, ln := range slices.Concat(mainLanes(t, l), batchLanes(t, l), environmentLanes(t, l)) {
			for _, c := range ln.cases {
				if limit := ln.timeLimit(c); limit != "" && !c.timing {
					t.Errorf("%s: %s needs timing = true for %q in %s/%s", c.file, c.name, limit, l.name, ln.name)
				}
			}
		}
	}
}

func TestTimeLimitsOfCasesAreFound(t *testing.T) {
	plain, handle := &lane{}, &lane{block: "hold"}
	for _, c := range []struct {
		lane     *lane
		step     string
		hasLimit bool
	}{
		{plain, "clock within 35 -> on-time", true},
		{plain, "clock sleep 2", false},
		{plain, "a hold @k lease=14 -> held", true},
		{plain, "a hold @k lease=15 slots=2 -> held", false},
		{plain, "a hold @k lease=default -> held", false},
		{plain, "a hold @k wait=5 -> end held", true},
		{plain, "a hold @k wait=2 -> end error|end unavailable", false},
		{plain, "a hold @k wait=0 -> end held", false},
		{handle, "a hold @k wait=0 -> end held", true},
		{handle, "a hold @k maximum=2 -> held", true},
	} {
		limit := c.lane.timeLimit(laneCase{steps: parseSteps(c.step)})
		if (limit != "") != c.hasLimit {
			t.Errorf("%s: got the limit %q", c.step, limit)
		}
	}
}

// With -short, only the main drivers play all of the fence's cases.
func TestEachDatabaseHasOneMainDriver(t *testing.T) {
	for _, l := range loadLanguages(t) {
		counts := map[string]int{}
		for _, ln := range mainLanes(t, l) {
			count := counts[ln.database]
			if !ln.isFurtherDriver {
				count++
			}
			counts[ln.database] = count
		}
		for database, count := range counts {
			if database != "" && count != 1 {
				t.Errorf("languages/%s.toml has %d main drivers for %s, want one", l.name, count, database)
			}
		}
	}
}
