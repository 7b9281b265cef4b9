package main

import (
	"bytes"
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/grafana/grafana-foundation-sdk/go/cog"
	"github.com/grafana/grafana-foundation-sdk/go/cog/variants"
	"github.com/grafana/grafana-foundation-sdk/go/dashboard"
	"github.com/grafana/grafana-foundation-sdk/go/heatmap"
	"github.com/grafana/grafana-foundation-sdk/go/prometheus"
	"github.com/grafana/grafana-foundation-sdk/go/stat"
	"github.com/grafana/grafana-foundation-sdk/go/statetimeline"
	tablepanel "github.com/grafana/grafana-foundation-sdk/go/table"
	"github.com/grafana/grafana-foundation-sdk/go/timeseries"
)

// panelTypes are the schemas of the panels in use. The SDK's list of all its plugins would take a minute to compile.
var panelTypes = []variants.PanelcfgConfig{
	heatmap.VariantConfig(), stat.VariantConfig(), statetimeline.VariantConfig(), tablepanel.VariantConfig(), timeseries.VariantConfig(),
}

// strict parses a dashboard and rejects fields that are not in Grafana's schema. The SDK's strict
// parser can return an error without text for a valid dashboard, and then omits panels. So it is
// used only as a check, and the result comes from a second parser.
func strict(text []byte) (d board, err error) {
	schemas := cog.NewRuntime()
	schemas.RegisterDataqueryVariant(prometheus.VariantConfig())
	for _, panelType := range panelTypes {
		schemas.RegisterPanelcfgVariant(panelType)
	}
	var checked board
	if err := checked.UnmarshalJSONStrict(text); err != nil && err.Error() != "" {
		return d, err
	}
	return d, json.Unmarshal(text, &d)
}

// committed reads the committed dashboards.
func committed(t *testing.T) map[string]board {
	t.Helper()
	files, err := filepath.Glob(filepath.Join(outputDir, "*.json"))
	if err != nil || len(files) == 0 {
		t.Fatalf("no dashboards: %v", err)
	}
	read := make(map[string]board)
	for _, file := range files {
		text, err := os.ReadFile(file)
		if err != nil {
			t.Fatal(err)
		}
		d, err := strict(text)
		if err != nil {
			t.Errorf("%s: %v", file, err)
			continue
		}
		read[filepath.Base(file)] = d
	}
	return read
}

// panels returns the panels of a dashboard without the headings.
func panels(d board) (list []*dashboard.Panel) {
	for _, p := range d.Panels {
		if p.Panel != nil {
			list = append(list, p.Panel)
		}
	}
	return list
}

func TestCommittedDashboardsAreUpToDate(t *testing.T) {
	generated := all()
	for name := range committed(t) {
		if _, ok := generated[name]; !ok {
			t.Errorf("%s: no such generated dashboard", name)
		}
	}
	for name, d := range generated {
		want, err := encode(d)
		if err != nil {
			t.Fatal(err)
		}
		got, err := os.ReadFile(filepath.Join(outputDir, name))
		if err != nil {
			t.Fatal(err)
		}
		if !bytes.Equal(got, want) {
			t.Errorf("%s is out of date: run go generate in dashboards", name)
		}
	}
}

func TestEachPanelHasASchema(t *testing.T) {
	for name, d := range committed(t) {
		for _, p := range panels(d) {
			_, isKnown := cog.ConfigForPanelcfgVariant(p.Type)
			if !isKnown {
				t.Errorf("%s: add the type %s to panelTypes", name, p.Type)
			}
		}
	}
}

func TestStrictRejectsUnknownFields(t *testing.T) {
	for _, place := range []string{`"refresh"`, `"gridPos"`, `"graphMode"`, `"expr"`, `"drawStyle"`} {
		text, err := encode(overview())
		if err != nil {
			t.Fatal(err)
		}
		changed := bytes.Replace(text, []byte(place), []byte(`"unheardOf": 1, `+place), 1)
		if _, err := strict(changed); err == nil {
			t.Errorf("unknown field next to %s: got no error", place)
		}
	}
}

func TestNamesAndIDsAreUnique(t *testing.T) {
	seen := make(map[string]string)
	for name, d := range committed(t) {
		for _, key := range []string{"uid " + *d.Uid, "title " + *d.Title} {
			if seen[key] != "" {
				t.Errorf("%s and %s have the same %s", name, seen[key], key)
			}
			seen[key] = name
		}
		var ids []uint32
		var titles []string
		for _, p := range d.Panels {
			if p.RowPanel != nil {
				ids = append(ids, p.RowPanel.Id)
				continue
			}
			ids, titles = append(ids, *p.Panel.Id), append(titles, *p.Panel.Title)
		}
		slices.Sort(ids)
		slices.Sort(titles)
		if len(slices.Compact(ids)) != len(d.Panels) || ids[0] == 0 {
			t.Errorf("%s: the panels' ids are not unique", name)
		}
		if n := len(titles); len(slices.Compact(titles)) != n {
			t.Errorf("%s: two panels have the same title", name)
		}
	}
}

func TestPanelsFillTheGridWithoutOverlaps(t *testing.T) {
	for name, d := range committed(t) {
		taken, bottom := make(map[[2]uint32]uint32), uint32(0)
		for _, p := range d.Panels {
			var id uint32
			var at *dashboard.GridPos
			if p.RowPanel != nil {
				id, at = p.RowPanel.Id, p.RowPanel.GridPos
			} else {
				id, at = *p.Panel.Id, p.Panel.GridPos
			}
			if at.W == 0 || at.H == 0 || at.X+at.W > columns {
				t.Errorf("%s: panel %d: invalid position %+v", name, id, *at)
			}
			for x := at.X; x < at.X+at.W; x++ {
				for y := at.Y; y < at.Y+at.H; y++ {
					if other := taken[[2]uint32{x, y}]; other != 0 {
						t.Fatalf("%s: panels %d and %d overlap", name, id, other)
					}
					taken[[2]uint32{x, y}] = id
				}
			}
			bottom = max(bottom, at.Y+at.H)
		}
		holes := int(bottom*columns) - len(taken)
		if holes != 0 {
			t.Errorf("%s: %d cells of the grid are empty", name, holes)
		}
	}
}

func TestPanelsHaveDescriptionUnitAndThresholds(t *testing.T) {
	for name, d := range committed(t) {
		if *d.Description == "" {
			t.Errorf("%s: no description", name)
		}
		for _, p := range panels(d) {
			of := p.FieldConfig.Defaults
			switch {
			case p.Title == nil || *p.Title == "":
				t.Errorf("%s: panel %d has no title", name, *p.Id)
			case p.Description == nil || !strings.HasSuffix(*p.Description, "."):
				t.Errorf("%s: %s: the description is not a sentence", name, *p.Title)
			case of.Unit == nil || *of.Unit == "":
				t.Errorf("%s: %s: no unit", name, *p.Title)
			case of.Thresholds == nil || len(of.Thresholds.Steps) == 0 || of.Thresholds.Steps[0].Value != nil:
				t.Errorf("%s: %s: no thresholds", name, *p.Title)
			case of.NoValue == nil:
				t.Errorf("%s: %s: no text for missing data", name, *p.Title)
			}
			for i, step := range of.Thresholds.Steps[1:] {
				if before := of.Thresholds.Steps[i].Value; before != nil && *before >= *step.Value {
					t.Errorf("%s: %s: thresholds are not ascending", name, *p.Title)
				}
			}
		}
	}
}

func TestQueriesUseTheSelection(t *testing.T) {
	for name, d := range committed(t) {
		var variables []string
		for _, v := range d.Templating.List {
			variables = append(variables, v.Name)
		}
		if want := []string{"datasource", "job", "console", "namespace"}; !slices.Equal(variables, want) {
			t.Errorf("%s: variables %v, want %v", name, variables, want)
		}
		for _, p := range panels(d) {
			var refs []string
			for _, target := range p.Targets {
				q := target.(*prometheus.Dataquery)
				refs = append(refs, *q.RefId)
				if *q.Datasource.Uid != "${datasource}" || *p.Datasource.Uid != "${datasource}" {
					t.Errorf("%s: %s: doesn't use the selected data source", name, *p.Title)
				}
				if strings.Count(q.Expr, "{") != strings.Count(q.Expr, `{job="$job"`) {
					t.Errorf("%s: %s: a selector is not limited to the selected cluster: %s", name, *p.Title, q.Expr)
				}
			}
			if n := len(refs); n == 0 || len(slices.Compact(refs)) != n {
				t.Errorf("%s: %s: missing queries or duplicate IDs: %v", name, *p.Title, refs)
			}
		}
	}
}

// For a time range, Grafana would show the last value of a node that no longer exists.
func TestNumbersAndTablesUseInstantQueries(t *testing.T) {
	for name, d := range committed(t) {
		for _, p := range panels(d) {
			if p.Type != "stat" && p.Type != "table" {
				continue
			}
			for _, target := range p.Targets {
				if q := target.(*prometheus.Dataquery); q.Instant == nil || !*q.Instant || q.Range != nil && *q.Range {
					t.Errorf("%s: %s: not an instant query", name, *p.Title)
				}
			}
		}
	}
}

// question returns a heading without the selected namespace.
func question(row *dashboard.RowPanel) string { return strings.TrimSuffix(*row.Title, ofSelection) }

func TestHeadingsAreQuestions(t *testing.T) {
	for name, d := range committed(t) {
		for _, p := range d.Panels {
			if p.RowPanel != nil && !strings.HasSuffix(question(p.RowPanel), "?") {
				t.Errorf("%s: heading is not a question: %s", name, *p.RowPanel.Title)
			}
		}
	}
}

// Each dashboard links to all others and keeps the selection and time range.
func TestDashboardsLinkToEachOther(t *testing.T) {
	all := committed(t)
	uids := make(map[string]bool)
	for _, d := range all {
		uids[*d.Uid] = true
	}
	for name, d := range all {
		if !slices.Contains(d.Tags, tag) || len(d.Links) != 1 || !slices.Contains(d.Links[0].Tags, tag) || !d.Links[0].KeepTime || !d.Links[0].IncludeVars {
			t.Errorf("%s: missing link to the other dashboards", name)
		}
		for _, p := range panels(d) {
			for _, link := range p.Links {
				if strings.HasPrefix(*link.Url, consoleURL("/")) {
					continue // a test in web/browser opens these
				}
				to, _, _ := strings.Cut(strings.TrimPrefix(*link.Url, "/d/"), "?")
				if !uids[to] || to == *d.Uid {
					t.Errorf("%s: %s: invalid link to %q", name, *p.Title, to)
				}
			}
		}
	}
}

// Every panel with waiting times shows exemplars, which link to traces.
func TestWaitPanelsHaveExemplars(t *testing.T) {
	shown := 0
	for name, d := range committed(t) {
		for _, p := range panels(d) {
			text, err := json.Marshal(p.Targets)
			if err != nil {
				t.Fatal(err)
			}
			if !bytes.Contains(text, []byte("ticketing_acquire_wait_seconds_bucket")) {
				continue
			}
			shown++
			if !bytes.Contains(text, []byte(`"exemplar":true`)) {
				t.Errorf("%s: %s shows no exemplars", name, *p.Title)
			}
		}
	}
	if shown == 0 {
		t.Error("no panel shows waiting times")
	}
}

// Grafana's state timeline ignores value mappings if it colors by threshold.
func TestTimelinesDoNotColorByThreshold(t *testing.T) {
	for name, d := range committed(t) {
		for _, p := range panels(d) {
			if mode := p.FieldConfig.Defaults.Color.Mode; p.Type == "state-timeline" && mode != dashboard.FieldColorModeIdFixed {
				t.Errorf("%s: %s: got color mode %s, want fixed", name, *p.Title, mode)
			}
		}
	}
}

// Saved links, embedded panels and annotations refer to a panel by its ID.
func TestPanelsKeepTheirReleasedIDs(t *testing.T) {
	current := make(map[string]bool)
	for _, d := range committed(t) {
		for _, p := range d.Panels {
			if p.RowPanel != nil {
				current[fmt.Sprintf("%s %d %s", *d.Uid, p.RowPanel.Id, question(p.RowPanel))] = true
			} else {
				current[fmt.Sprintf("%s %d %s", *d.Uid, *p.Panel.Id, *p.Panel.Title)] = true
			}
		}
	}
	released, err := os.ReadFile("testdata/panels-0.5.0.txt")
	if err != nil {
		t.Fatal(err)
	}
	for line := range strings.Lines(string(released)) {
		if panel := strings.TrimSpace(line); !current[panel] {
			t.Errorf("no panel has this dashboard, ID and title: %s", panel)
		}
	}
}

func TestTheFirstScreenAnswersTheFirstQuestions(t *testing.T) {
	const firstScreen = 18 // grid rows of 38 pixels, which leave room for Grafana's toolbars in a window that is 860 pixels high
	var visible []string
	for _, p := range panels(committed(t)["overview.json"]) {
		if p.GridPos.Y+p.GridPos.H <= firstScreen {
			visible = append(visible, *p.Title)
		}
	}
	for question, title := range map[string]string{
		"Is it up?":                 "Leader",
		"Are all nodes up?":         "Nodes not ready",
		"Who waits?":                "Waiters by namespace",
		"Which lock is stuck?":      "Locks that keep clients waiting",
		"Has a job failed?":         "Jobs with an incident",
		"How busy is it?":           "Acquires by outcome",
		"Do acquires fail?":         "Failed acquires",
		"How long do clients wait?": "Wait time percentiles",
		"Was a lock lost?":          "Expired and lost locks",
		"Is there a recent backup?": "Age of last backup",
	} {
		if !slices.Contains(visible, title) {
			t.Errorf("%s The panel %q is not on the first screen", question, title)
		}
	}
}

func TestHeadingsSayWhereTheNamespaceSelectorApplies(t *testing.T) {
	for name, d := range committed(t) {
		want := false
		for _, p := range d.Panels {
			if p.RowPanel != nil {
				want = strings.HasSuffix(*p.RowPanel.Title, ofSelection)
				continue
			}
			for _, target := range p.Panel.Targets {
				if got := strings.Contains(target.(*prometheus.Dataquery).Expr, selected); got != want {
					t.Errorf("%s: %s: follows the selector: got %v, want %v", name, *p.Panel.Title, got, want)
				}
			}
		}
	}
}

func TestGraphsOfGaugesKeepTheirPeaks(t *testing.T) {
	for name, d := range committed(t) {
		for _, p := range panels(d) {
			if p.Type != "timeseries" || *p.Title == "Jobs by state" { // its bars must add up to the number of jobs
				continue
			}
			for _, target := range p.Targets {
				expr := target.(*prometheus.Dataquery).Expr
				if !strings.Contains(expr, "rate(") && !strings.Contains(expr, "max_over_time(") {
					t.Errorf("%s: %s reads only one sample per step", name, *p.Title)
				}
			}
		}
	}
}

func TestAxesFromZeroHaveAHeightForZeros(t *testing.T) {
	for name, d := range all() {
		for _, p := range panels(d) {
			if p.Type != "timeseries" || p.FieldConfig.Defaults.Min == nil {
				continue
			}
			top := p.FieldConfig.Defaults.Custom.(*timeseries.FieldConfig).AxisSoftMax
			if top == nil || *top == 0 {
				t.Errorf("%s: %s: add its unit to shortestAxis", name, *p.Title)
			}
		}
	}
}

func TestLogarithmicAxesGetNoZero(t *testing.T) {
	checked := 0
	for name, d := range all() {
		for _, p := range panels(d) {
			custom, isGraph := p.FieldConfig.Defaults.Custom.(*timeseries.FieldConfig)
			if !isGraph || custom.ScaleDistribution == nil {
				continue
			}
			for _, target := range p.Targets {
				checked++
				if expr := target.(prometheus.Dataquery).Expr; !strings.HasPrefix(expr, "clamp_min(") {
					t.Errorf("%s: %s can be 0: %s", name, *p.Title, expr)
				}
			}
		}
	}
	if checked == 0 {
		t.Error("no graph is logarithmic")
	}
}

func TestOnlyCriticalAlertsAreMarkedByDefault(t *testing.T) {
	for name, d := range committed(t) {
		var marked []string
		for _, a := range d.Annotations.List {
			if a.Enable {
				marked = append(marked, *a.Expr)
			}
		}
		if len(marked) != 1 || !strings.Contains(marked[0], `severity="critical"`) {
			t.Errorf("%s: got %q", name, marked)
		}
	}
}

func TestTablesFitALaptop(t *testing.T) {
	const gridWidth = 1200 // pixels, in a window of 1,280
	for name, d := range all() {
		for _, p := range panels(d) {
			if p.Type != "table" {
				continue
			}
			organize := p.Transformations[len(p.Transformations)-1].Options.(map[string]any)
			shown := organize["indexByName"].(map[string]int)
			count := len(shown)
			if _, hasBothNames := shown["Value"]; hasBothNames {
				count--
			}
			needed := count * int(*p.FieldConfig.Defaults.Custom.(*tablepanel.FieldConfig).MinWidth)
			if width := gridWidth * int(p.GridPos.W) / columns; needed > width {
				t.Errorf("%s: %s needs %d pixels, but has %d", name, *p.Title, needed, width)
			}
		}
	}
}
