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
)

// casesDir has the table. Its README.md describes the format.
const casesDir = "../../../clients/cases"

// schedulerForm is the form that each language has for its way to hand a job to a scheduler.
const schedulerForm = "scheduler"

type tableCase struct {
	Name, Rule, Steps string
	Databases         []string // empty means all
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
	name       string
	Forms      []string
	Handles    []string            // further forms; each can be nested with the one at its index in Forms
	Databases  map[string][]string // by driver or framework
	Exceptions []exception         `toml:"exception"`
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
	cases            []laneCase
}

// laneCase is a case with the results that its language's exceptions give.
type laneCase struct {
	name, rule string
	steps      []step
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

func loadCases(t *testing.T, files ...string) []tableCase { return loadCasesIn(t, casesDir, files...) }

func loadCasesIn(t *testing.T, dir string, files ...string) (cases []tableCase) {
	for _, name := range files {
		var file struct{ Case []tableCase }
		decodeFile(t, dir, name, &file)
		cases = append(cases, file.Case...)
	}
	return cases
}

// loadHandleCases returns the cases of handles.toml, and those of holds.toml that it lists.
func loadHandleCases(t *testing.T) []tableCase {
	var file struct {
		Holds []string
		Case  []tableCase
	}
	decodeFile(t, casesDir, "handles.toml", &file)
	isUnlisted := func(c tableCase) bool { return !slices.Contains(file.Holds, c.Name) }
	shared := slices.DeleteFunc(loadCases(t, "holds.toml"), isUnlisted)
	if len(shared) != len(file.Holds) {
		t.Fatalf("handles.toml lists %d cases, but holds.toml has only %d of them", len(file.Holds), len(shared))
	}
	return append(shared, file.Case...)
}

func loadLanguages(t *testing.T) (languages []*language) {
	for _, name := range slices.Sorted(maps.Keys(driverBuilders)) {
		l := &language{name: name}
		decodeFile(t, casesDir, "languages/"+name+".toml", l)
		languages = append(languages, l)
	}
	return languages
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

// lanes returns all that the language must pass.
func (l *language) lanes(t *testing.T) (lanes []*lane) {
	add := func(ln *lane, cases []tableCase) {
		for _, c := range cases {
			if len(c.Databases) == 0 || slices.Contains(c.Databases, ln.database) {
				ln.cases = append(ln.cases, laneCase{c.Name, c.Rule, parseSteps(c.Steps)})
			}
		}
		lanes = append(lanes, ln)
	}
	holds, fence := loadCases(t, "holds.toml", "jobs.toml"), loadCases(t, "fence.toml")
	for _, form := range l.Forms {
		add(&lane{name: form, form: form}, holds)
	}
	for i, form := range l.Handles {
		add(&lane{name: form, form: form, block: l.Forms[i]}, loadHandleCases(t))
	}
	add(&lane{name: schedulerForm, form: schedulerForm}, loadCases(t, "scheduler.toml"))
	for _, access := range slices.Sorted(maps.Keys(l.Databases)) {
		for _, database := range l.Databases[access] {
			add(&lane{name: access + ":" + database, form: l.Forms[0], access: access, database: database}, fence)
		}
	}

	for _, e := range l.Exceptions {
		if err := e.applyTo(lanes); err != nil {
			t.Fatalf("languages/%s.toml: exception %q: %v", l.name, e.Name, err)
		}
	}
	return lanes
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
