//go:build e2e && unix

package librarytest

import (
	"errors"
	"fmt"
	"maps"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/pelletier/go-toml/v2"

	"github.com/ticketing-io/ticketing/internal/test/testenv"
)

// casesDir has the table. Its README.md describes the format.
const casesDir = "../../../clients/cases"

// schedulerForm is the form that each language has for its way to hand a job to a scheduler.
const schedulerForm = "scheduler"

type tableCase struct {
	Name, Rule, Steps string
	Databases         []string // empty means all
	Timing            bool     // only the TestTiming... tests play it
	Transactions      bool     // all database drivers play it even with -short

	file string
}

// step is one line of a case.
type step struct {
	command string
	want    string // empty if the step has no result
	// exception is the name of the exception that has replaced want, and last says that it ends the case.
	exception string
	last      bool
}

type language struct {
	name        string
	dir         string // of its table
	Forms       []string
	Handles     []string            // further forms; each can be nested with the one at its index in Forms
	MainDrivers []string            `toml:"main-drivers"`
	Databases   map[string][]string // by driver or framework
	Exceptions  []exception         `toml:"exception"`
}

type exception struct {
	Name, Reason, Results string
	Only                  []string
}

// lane is one way to use a library, with the cases that it must pass: a form, or a database driver on one database.
type lane struct {
	name             string
	form             string
	block            string // with a handle: the form that $block stands for
	access, database string // the driver or framework and its database, or empty
	isFurtherDriver  bool   // access isn't one of the language's main drivers
	cases            []laneCase
}

// laneCase is a case with the results that its language's exceptions give.
type laneCase struct {
	file, name, rule     string
	steps                []step
	timing, transactions bool
}

// has reports whether a command of the case contains the text.
func (c laneCase) has(text string) bool {
	return slices.ContainsFunc(c.steps, func(s step) bool { return strings.Contains(s.command, text) })
}

// with returns the case with a value in place of a variable.
func (c laneCase) with(variable, value string) laneCase {
	c.steps = slices.Clone(c.steps)
	for i, s := range c.steps {
		c.steps[i].command = strings.ReplaceAll(s.command, variable, value)
	}
	return c
}

// add gives the lane those of the cases that apply to its database, and returns it.
func (ln *lane) add(cases []tableCase) *lane {
	for _, c := range cases {
		if len(c.Databases) == 0 || slices.Contains(c.Databases, ln.database) {
			ln.cases = append(ln.cases, laneCase{c.file, c.Name, c.Rule, parseSteps(c.Steps), c.Timing, c.Transactions})
		}
	}
	return ln
}

func decodeFile(t *testing.T, dir, name string, into any) {
	t.Helper()
	text := load(t, filepath.Join(dir, name))
	err := toml.NewDecoder(strings.NewReader(text)).DisallowUnknownFields().Decode(into)
	if unknown, is := errors.AsType[*toml.StrictMissingError](err); is {
		t.Fatalf("%s:\n%s", name, unknown.String())
	}
	if err != nil {
		t.Fatalf("%s: %v", name, err)
	}
}

func (l *language) loadCases(t *testing.T, files ...string) (cases []tableCase) {
	for _, name := range files {
		var file struct{ Case []tableCase }
		decodeFile(t, l.dir, name, &file)
		cases = append(cases, inFile(name, file.Case)...)
	}
	return cases
}

func inFile(name string, cases []tableCase) []tableCase {
	for i := range cases {
		cases[i].file = name
	}
	return cases
}

// loadHandleCases returns the cases of handles.toml, and those of holds.toml that it lists.
func (l *language) loadHandleCases(t *testing.T) []tableCase {
	var file struct {
		Holds []string
		Case  []tableCase
	}
	decodeFile(t, l.dir, "handles.toml", &file)
	isUnlisted := func(c tableCase) bool { return !slices.Contains(file.Holds, c.Name) }
	shared := slices.DeleteFunc(l.loadCases(t, "holds.toml"), isUnlisted)
	if len(shared) != len(file.Holds) {
		t.Fatalf("handles.toml lists %d cases, but holds.toml has only %d of them", len(file.Holds), len(shared))
	}
	return append(shared, inFile("handles.toml", file.Case)...)
}

// loadLanguages returns the languages that the variable LANGUAGES allows.
func loadLanguages(t *testing.T) (languages []*language) {
	for _, name := range slices.Sorted(maps.Keys(driverBuilders)) {
		if testenv.WantsLanguage(t, name) {
			languages = append(languages, loadLanguage(t, casesDir, name))
		}
	}
	return languages
}

func loadLanguage(t *testing.T, dir, name string) *language {
	l := &language{name: name, dir: dir}
	decodeFile(t, dir, "languages/"+name+".toml", l)
	return l
}

func parseSteps(text string) (steps []step) {
	for line := range strings.Lines(text) {
		command, want, _ := strings.Cut(strings.Join(strings.Fields(line), " "), " -> ")
		if command != "" {
			steps = append(steps, step{command: command, want: want})
		}
	}
	return steps
}

// matches reports whether a result is one that want allows. The result may have more words.
func matches(got, want string) bool {
	if want == "*" {
		return !strings.HasPrefix(got, "(") // any answer, but not the lack of one
	}
	return slices.ContainsFunc(strings.Split(want, "|"), func(allowed string) bool {
		return got == allowed || strings.HasPrefix(got, allowed+" ")
	})
}

// mainLanes returns the lanes of the tables for holds, jobs, handles, schedulers and the fence.
func mainLanes(t *testing.T, l *language) (lanes []*lane) {
	add := func(ln *lane, cases []tableCase) { lanes = append(lanes, ln.add(cases)) }
	holds, fence := l.loadCases(t, "holds.toml", "jobs.toml"), l.loadCases(t, "fence.toml")
	for _, form := range l.Forms {
		add(&lane{name: form, form: form}, holds)
	}
	for i, form := range l.Handles {
		add(&lane{name: form, form: form, block: l.Forms[i]}, l.loadHandleCases(t))
	}
	add(&lane{name: schedulerForm, form: schedulerForm}, l.loadCases(t, "scheduler.toml"))
	for _, access := range slices.Sorted(maps.Keys(l.Databases)) {
		for _, database := range l.Databases[access] {
			ln := &lane{name: access + ":" + database, form: l.Forms[0], access: access, database: database}
			ln.isFurtherDriver = !slices.Contains(l.MainDrivers, access)
			add(ln, fence)
		}
	}

	for _, e := range l.Exceptions {
		if err := e.applyTo(lanes); err != nil {
			t.Fatalf("languages/%s.toml: exception %q: %v", l.name, e.Name, err)
		}
	}
	return lanes
}

func environmentLanes(t *testing.T, l *language) []*lane {
	ln := &lane{name: "environments", form: l.Forms[0]}
	return []*lane{ln.add(l.loadCases(t, "environments.toml"))}
}

func (ln *lane) isCalled(name string) bool {
	return name == ln.name || name == ln.access || name == ln.database
}

// applyTo replaces the results of steps. Each part of the exception must change something.
func (e exception) applyTo(lanes []*lane) error {
	results := parseSteps(e.Results)
	if e.Name == "" || e.Reason == "" || len(results) == 0 {
		return errors.New("it needs a name, a reason and results")
	}
	for _, name := range e.Only {
		if !slices.ContainsFunc(lanes, func(ln *lane) bool { return ln.isCalled(name) }) {
			return fmt.Errorf("%q is not a form, driver or database of the language", name)
		}
	}

	for _, result := range results {
		caseName, command, _ := strings.Cut(result.command, ": ")
		found := false
		for _, ln := range lanes {
			selected := len(e.Only) == 0 || slices.ContainsFunc(e.Only, ln.isCalled)
			s := ln.findStep(caseName, command)
			if !selected || s == nil {
				continue
			}
			found = true
			if err := s.except(e.Name, result.want); err != nil {
				return fmt.Errorf("%s: %s: %w", ln.name, result.command, err)
			}
		}
		if !found {
			return fmt.Errorf("no case has the step %q", result.command)
		}
	}
	return nil
}

// findStep returns the step with a command such as "a return" or "a return #2", or nil.
func (ln *lane) findStep(caseName, numbered string) *step {
	i := slices.IndexFunc(ln.cases, func(c laneCase) bool { return c.name == caseName })
	if i < 0 {
		return nil
	}
	steps, seen := ln.cases[i].steps, map[string]int{}
	for i, s := range steps {
		seen[s.command]++
		if numbered == s.command || numbered == fmt.Sprint(s.command, " #", seen[s.command]) {
			return &steps[i]
		}
	}
	return nil
}

func (s *step) except(name, result string) error {
	want, last := strings.CutSuffix(result, " (end)")
	allowsTheRule := slices.ContainsFunc(strings.Split(want, "|"), func(w string) bool { return w == s.want })
	switch {
	case s.exception != "":
		return fmt.Errorf("the exception %q has changed this step too", s.exception)
	case want == "" || want == "*" || allowsTheRule:
		return fmt.Errorf("the result must differ from the table's %q", s.want)
	}
	s.want, s.exception, s.last = want, name, last || want == "unsupported"
	return nil
}
