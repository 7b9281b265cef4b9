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

var update = flag.Bool("update", false, "update the list items of docs/reference/METRICS.md")

const document = "../../docs/reference/METRICS.md"

// docs/reference/METRICS.md has one list item for each registered metric. With -update, the test writes the first line of each.
// The advice in the lines below it is written by hand.
func TestDocumentListsEveryMetric(t *testing.T) {
	text, err := os.ReadFile(document)
	if err != nil {
		t.Fatal(err)
	}
	want := make(map[string]string) // first lines by metric
	for name, f := range families(t, withJobs(withNamespace(newClusterMetrics()))) {
		if ours(name) {
			want[name] = item(f)
		}
	}
	var lines []string
	for line := range strings.Lines(string(text)) {
		rest, isItem := strings.CutPrefix(line, "- `")
		name, _, _ := strings.Cut(rest, "`")
		if !isItem || !ours(name) {
			lines = append(lines, line)
			continue
		}
		generated, known := want[name]
		switch {
		case !known:
			t.Errorf("%s: unknown metric or duplicate item in the document", name)
			continue
		case line != generated && !*update:
			t.Errorf("got\n%swant\n%s", line, generated)
		}
		delete(want, name)
		lines = append(lines, generated)
	}
	for _, name := range slices.Sorted(maps.Keys(want)) {
		t.Errorf("%s: missing in the document; -update appends it", name)
		lines = append(lines, want[name])
	}
	if *update {
		if err := os.WriteFile(document, []byte(strings.Join(lines, "")), 0o644); err != nil {
			t.Fatal(err)
		}
	}
}

// item returns the first line of a metric's list item.
func item(f *dto.MetricFamily) string {
	shape := append([]string{strings.ToLower(f.GetType().String())}, labels(f)...)
	return fmt.Sprintf("- `%s` (%s): %s\n", f.GetName(), strings.Join(shape, "; "), f.GetHelp())
}

// openLabels are labels with arbitrary values. The document lists only their names.
var openLabels = []string{"version", "revision", "goversion", "hash", "code", "peer", "prefix", "key", "receiver", "machine", "line", "url", "id"}

// labels describes the labels of a metric and their values.
func labels(f *dto.MetricFamily) []string {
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
	return list
}
