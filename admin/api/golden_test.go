package api

import (
	"encoding/json"
	"flag"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"testing/synctest"

	"github.com/ticketing-io/ticketing/admin/finding"
	"github.com/ticketing-io/ticketing/telemetry/problems"
)

var updateGolden = flag.Bool("update", false, "update the golden files")

// goldenAnswers has all that the API says about one situation.
type goldenAnswers struct {
	Health        json.RawMessage `json:"health"`
	Attention     json.RawMessage `json:"attention"`
	TeamAttention json.RawMessage `json:"team_attention"`
	Recent        json.RawMessage `json:"recent"`
	TeamRecent    json.RawMessage `json:"team_recent"`
	Problems      []string        `json:"problems"`
	Notified      []string        `json:"notified"` // from API.Findings
}

func must[T any](value T, err error) T {
	if err != nil {
		panic(err)
	}
	return value
}

func (w *world) goldenAnswers() (g goldenAnswers) {
	w.get("/overview", &g)
	w.get("/recent?local=1", &g.Recent)
	var overview struct{ Team goldenAnswers }
	err := json.Unmarshal(w.asTeam(billing, "/overview", "").Body.Bytes(), &overview)
	if err != nil {
		w.t.Fatal(err)
	}
	g.TeamAttention = overview.Team.Attention
	g.TeamRecent = w.asTeam(billing, "/recent?local=1&mine=1", "").Body.Bytes()

	var list problemList
	w.get("/problems?local=1", &list)
	ids := map[string]bool{}
	for _, row := range list.Rows {
		lacksTitle := row.Title == "Problem" || row.Title == "Warning"
		if ids[row.ID] || lacksTitle {
			w.t.Errorf("the row %q needs a title and an ID of its own", row.ID)
		}
		ids[row.ID] = true
		g.Problems = append(g.Problems, row.line())
		w.wantSamePage(row)
	}

	h := w.api.Findings().Health()
	g.Notified = []string{fmt.Sprintf("%s, allows a restart: %t", h.State, finding.AllowsRestart(h))}
	for _, f := range w.api.Findings() {
		g.Notified = append(g.Notified, fmt.Sprintf("%s, held for %s: %s", f.Name(), f.HeldFor(), f.Notice().Message))
	}
	return g
}

func goldenFile(situation string) string { return "testdata/diagnosis/" + situation + ".json" }

func TestGoldenAnswers(t *testing.T) {
	for name, arrange := range situations {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				s := newSituation(t)
				arrange(s)
				synctest.Wait()
				got := string(must(json.MarshalIndent(s.goldenAnswers(), "", " "))) + "\n"
				if *updateGolden {
					err := os.WriteFile(goldenFile(name), []byte(got), 0o644)
					if err != nil {
						t.Fatal(err)
					}
				}
				if got != string(must(os.ReadFile(goldenFile(name)))) {
					t.Errorf("the answers differ from %s: to see how, run the test with -update, and then git diff", goldenFile(name))
				}
			})
		})
	}
}

// kindsInSource returns what the first group of a pattern matches in the product's files.
func kindsInSource(t *testing.T, pattern string, globs ...string) (kinds []string) {
	for _, glob := range globs {
		before := len(kinds)
		for _, file := range must(filepath.Glob(glob)) {
			if strings.HasSuffix(file, "_test.go") {
				continue
			}
			for _, match := range regexp.MustCompile(pattern).FindAllSubmatch(must(os.ReadFile(file)), -1) {
				kinds = append(kinds, string(match[1]))
			}
		}
		if len(kinds) == before {
			t.Errorf("found no kinds in %s", glob)
		}
	}
	return kinds
}

func TestGoldenAnswersHaveEveryKindOfProblem(t *testing.T) {
	recorded := map[string]string{}
	for name := range situations {
		var answers map[string]json.RawMessage
		err := json.Unmarshal(must(os.ReadFile(goldenFile(name))), &answers)
		if err != nil {
			t.Fatal(err)
		}
		for part, text := range answers {
			recorded[part] += string(text)
		}
	}

	const literal = `(?:\bKind: +|\.Kind(?:, [\w.]+)* = |\bKind\w+ += |\b(?:episode|episodeOf|Detected)\()"(\w+)"`
	var names, groups []string
	for _, k := range finding.Kinds() {
		names, groups = problems.Union(names, k.Name), problems.Union(groups, k.Group)
	}
	if strings.Contains(recorded["health"]+recorded["attention"], `\u003cnil\u003e`) {
		t.Error("a finding lacks a fact that its words need")
	}
	for part, kinds := range map[string][]string{
		"health": names, "attention": groups,
		"recent": kindsInSource(t, literal,
			"../internal/listing/recent*.go", "../../telemetry/recent/*.go", "../../telemetry/problems/fact.go"),
	} {
		for _, kind := range kinds {
			isAlwaysNeutral := kind == "usage" || kind == "action" // only /problems has them
			if !isAlwaysNeutral && !regexp.MustCompile(`"(kind|name)": "`+kind+`["/]`).MatchString(recorded[part]) {
				t.Errorf("no golden answer has the kind %q in its %s: add a situation", kind, part)
			}
		}
	}
}
