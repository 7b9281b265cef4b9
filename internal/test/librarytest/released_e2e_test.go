//go:build e2e && unix

package librarytest

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/ticketing-io/ticketing/internal/test/released"
	"github.com/ticketing-io/ticketing/internal/test/testenv"
)

// announcedCases lists, by release, the cases that today's libraries need not pass, because the changelog's upgrade
// steps announce the new behavior, or because a step tests only the machine. Any other failure of a released case breaks
// compatibility.
var announcedCases = map[string][]string{
	// Their step "clock within 1" fails on a slow machine. Today's cases have all other steps.
	released.V0_11: {"batches.toml: several-keys", "batches.toml: batches-refused"},
}

// TestReleasedCases plays the latest release's main tables, without the timing cases. It uses that release's driver
// programs, as a user would keep a program, with today's libraries. With -short, it leaves out what TestCases plays:
// unchanged cases of a language whose driver is unchanged too.
//
// With LIBRARIES=released, it uses the release's libraries as well, and so tests today's server.
func TestReleasedCases(t *testing.T) {
	t.Parallel()
	playCases(t, releasedPlaylists(t, untimed))
}

// TestTimingReleasedCases does the same with the timing cases. It isn't parallel, because its drivers and those of
// TestTimingCases together keep the processors busy.
func TestTimingReleasedCases(t *testing.T) {
	playCases(t, releasedPlaylists(t, timed))
}

func releasedPlaylists(t *testing.T, keep filter) (lists []*playlist) {
	release, libraries := released.Source(t, released.Latest), testenv.Root(t)
	switch choice := os.Getenv("LIBRARIES"); choice {
	case "":
	case "released":
		libraries = release
	default:
		t.Fatalf("LIBRARIES=%s: the only value is released", choice)
	}

	for _, l := range loadLanguages(t) {
		driver := releasedDrivers[l.name]
		list := &playlist{library: library{language: l}, lanes: releasedLanes(t, l, mainLanes)}
		list.builder = func(t *testing.T) []string { return driver.build(t, release, libraries) }
		if testing.Short() && libraries != release && driver.isUnchanged(t, release) {
			list.builder = driverBuilders[l.name]
			list.lanes = choose(list.lanes, differsFrom(mainLanes(t, l)))
		}
		list.lanes = choose(list.lanes, keep)
		if len(list.lanes) > 0 {
			lists = append(lists, list)
		}
	}
	return lists
}

// withReleased adds to a table those of the latest release's cases that it no longer has. Today's drivers play them.
func withReleased(cases table) table {
	return func(t *testing.T, l *language) []*lane {
		lanes := cases(t, l)
		for _, old := range choose(releasedLanes(t, l, cases), differsFrom(lanes)) {
			ln := findLane(lanes, old.name)
			if ln == nil {
				t.Fatalf("%s no longer has the released form %s", l.name, old.name)
			}
			for _, c := range old.cases {
				c.name = "released-" + c.name
				ln.cases = append(ln.cases, c)
			}
		}
		return lanes
	}
}

// releasedLanes returns a language's lanes in the latest release, without the announced cases. A case gets the marks
// of today's case with its name too, because a released table can't be corrected.
func releasedLanes(t *testing.T, l *language, cases table) []*lane {
	old := loadLanguage(t, releasedCasesDir(t), l.name)
	old.MainDrivers = l.MainDrivers
	lanes, todaysLanes := cases(t, old), cases(t, l)
	for _, ln := range lanes {
		for i := range ln.cases {
			c := &ln.cases[i]
			today := findLane(todaysLanes, ln.name).findCase(c.name)
			c.timing = c.timing || today.timing || ln.timeLimit(*c) != ""
			c.transactions = c.transactions || today.transactions
		}
	}
	return choose(lanes, func(_ *lane, c laneCase) bool {
		return !slices.Contains(announcedCases[released.Latest], c.file+": "+c.name)
	})
}

func releasedCasesDir(t *testing.T) string {
	return filepath.Join(released.Source(t, released.Latest), "clients/cases")
}

// differsFrom returns a filter for the cases that these lanes don't play with the same commands and results.
func differsFrom(lanes []*lane) filter {
	isSame := func(a, b step) bool { return a.command == b.command && a.want == b.want && a.last == b.last }
	return func(ln *lane, c laneCase) bool {
		other := findLane(lanes, ln.name).findCase(c.name)
		return !slices.EqualFunc(c.steps, other.steps, isSame)
	}
}

// findLane returns the lane with a name, or nil.
func findLane(lanes []*lane, name string) *lane {
	for _, ln := range lanes {
		if ln.name == name {
			return ln
		}
	}
	return nil
}

// findCase returns the case with a name. If there is none, or the lane is nil, it returns a case without steps.
func (ln *lane) findCase(name string) laneCase {
	if ln == nil {
		return laneCase{}
	}
	for _, c := range ln.cases {
		if c.name == name {
			return c
		}
	}
	return laneCase{}
}

func TestAnnouncedCasesAreInTheRelease(t *testing.T) {
	for _, entry := range announcedCases[released.Latest] {
		file, name, _ := strings.Cut(entry, ": ")
		if !strings.Contains(load(t, filepath.Join(releasedCasesDir(t), file)), "\nname = \""+name+"\"\n") {
			t.Errorf("%q isn't a case of the latest release", entry)
		}
	}
}

func TestAChangedCaseDiffersFromTheReleasedOne(t *testing.T) {
	laneWith := func(name, caseName, steps string) *lane {
		return &lane{name: name, cases: []laneCase{{name: caseName, steps: parseSteps(steps)}}}
	}
	const steps = "a hold @k -> held \n a return -> end ok"
	old := laneWith("block", "return", steps)
	for change, today := range map[string]*lane{
		"none":    laneWith("block", "return", steps),
		"result":  laneWith("block", "return", "a hold @k -> held \n a return -> end lost"),
		"command": laneWith("block", "return", "a hold @k job=true -> held \n a return -> end ok"),
		"length":  laneWith("block", "return", "a hold @k -> held"),
		"case":    laneWith("block", "other", steps),
		"form":    laneWith("run", "return", steps),
	} {
		differs := differsFrom([]*lane{today})(old, old.cases[0])
		if differs != (change != "none") {
			t.Errorf("change %s: differs is %t", change, differs)
		}
	}
}
