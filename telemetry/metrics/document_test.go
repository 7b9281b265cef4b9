package metrics

import (
	"flag"
	"fmt"
	"maps"
	"os"
	"slices"
	"strings"
	"testing"

	dto "github.com/prometheus/client_model/go"
)

var update = flag.Bool("update", false, "update docs/METRICS.md, except for its last column")

const document = "../../docs/METRICS.md"

// lastColumn is the index of the column that is written by hand: what to do.
const lastColumn = 5

// docs/METRICS.md has one row for each registered metric. With -update, the test writes all
// columns but the last.
func TestDocumentListsEveryMetric(t *testing.T) {
	text, err := os.ReadFile(document)
	if err != nil {
		t.Fatal(err)
	}
	want := make(map[string]string) // rows by metric, without the last column
	for name, f := range families(t, withJobs(withNamespace(newClusterMetrics()))) {
		if ours(name) {
			want[name] = row(f)
		}
	}
	var lines []string
	for line := range strings.Lines(string(text)) {
		cells := strings.Split(line, " | ")
		name := strings.Trim(cells[0], "| `\n")
		if !strings.HasPrefix(line, "| `") || !ours(name) {
			lines = append(lines, line)
			continue
		}
		beginning, known := want[name]
		switch {
		case !known:
			t.Errorf("%s: unknown metric or duplicate row in the document", name)
			continue
		case len(cells) != lastColumn+1 || strings.Trim(cells[lastColumn], "| \n") == "":
			t.Errorf("%s: the last column is empty", name)
		case !strings.HasPrefix(line, beginning) && !*update:
			t.Errorf("got row\n%swant\n%s...", line, beginning)
		}
		delete(want, name)
		lines = append(lines, beginning+cells[len(cells)-1])
	}
	for _, name := range slices.Sorted(maps.Keys(want)) {
		t.Errorf("%s: missing in the document; -update appends it", name)
		lines = append(lines, want[name]+" |\n")
	}
	if *update {
		if err := os.WriteFile(document, []byte(strings.Join(lines, "")), 0o644); err != nil {
			t.Fatal(err)
		}
	}
}

// row returns the row of a metric, without the last column.
func row(f *dto.MetricFamily) string {
	kind := strings.ToLower(f.GetType().String())
	return fmt.Sprintf("| `%s` | %s | %s | %s | %s | ", f.GetName(), kind, labels(f), unit(f.GetName()), f.GetHelp())
}

// openLabels are labels with arbitrary values. The document lists only their names.
var openLabels = []string{"version", "revision", "goversion", "hash", "code", "peer", "prefix", "key", "receiver"}

// labels describes the labels of a metric and their values.
func labels(f *dto.MetricFamily) string {
	values := make(map[string][]string)
	var names []string
	for _, s := range f.GetMetric() {
		for _, l := range s.GetLabel() {
			if values[l.GetName()] == nil {
				names = append(names, l.GetName())
			}
			if !slices.Contains(values[l.GetName()], l.GetValue()) {
				values[l.GetName()] = append(values[l.GetName()], l.GetValue())
			}
		}
	}
	var list []string
	for _, name := range names {
		ofOneJob := name == "state" && values["key"] != nil // only the current state has a series
		if ofOneJob || slices.Contains(openLabels, name) {
			list = append(list, "`"+name+"`")
			continue
		}
		slices.Sort(values[name])
		list = append(list, "`"+name+"`: "+strings.Join(values[name], ", "))
	}
	return strings.Join(list, "; ")
}

// unit returns the unit in a metric's name.
func unit(name string) string {
	name = strings.TrimSuffix(name, "_total")
	for _, u := range []string{"seconds", "bytes", "ratio"} {
		if strings.HasSuffix(name, "_"+u) {
			return u
		}
	}
	return "number"
}
