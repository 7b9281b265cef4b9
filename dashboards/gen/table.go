package main

import (
	"slices"
	"strings"

	"github.com/grafana/grafana-foundation-sdk/go/common"
	"github.com/grafana/grafana-foundation-sdk/go/dashboard"
	"github.com/grafana/grafana-foundation-sdk/go/prometheus"
	tablepanel "github.com/grafana/grafana-foundation-sdk/go/table"
)

// column is a query of a table. Its values are shown if it has a title.
type column struct{ title, unit, expr string }

// headings has the titles of the columns whose labels are not the manual's words.
var headings = map[string]string{
	"alertname": "alert", "key": "job key", "prefix": "namespace", "instance": "node", "id": "ID",
	"hash": "configuration", linkLabel: "key and holder",
}

// blank is the text of an empty cell. Grafana would otherwise show the text for missing data.
const blank = "–"

// minColumnWidth is in pixels. With Grafana's 150, a laptop would hide the last columns, which have the numbers.
const minColumnWidth = 80

// table has a row for each series of its first column. The given labels come first, and further
// columns are joined by the first of them. The first column with a title sorts it, highest first.
func table(p panel, labels []string, columns ...column) *dashboard.Panel {
	p.unit, p.limits = "string", limits(grey) // any other unit would also format labels that look like numbers
	for _, c := range columns {
		p.queries = append(p.queries, query{expr: c.expr})
	}
	options := tablepanel.NewOptions()
	options.Footer = nil
	custom := tablepanel.NewFieldConfig()
	custom.MinWidth = new(float64(minColumnWidth))
	built := p.build("table", options, custom)
	built.FieldConfig.Overrides = append(built.FieldConfig.Overrides, dashboard.DashboardFieldConfigSourceOverrides{
		Matcher:    dashboard.MatcherConfig{Id: "byRegexp", Options: "/.*/"},
		Properties: []dashboard.DynamicConfigValue{{Id: "noValue", Value: blank}},
	})

	order, titles, hidden := slices.Clone(labels), make(map[string]string), []string{"Time.*"}
	for _, label := range labels {
		if headings[label] != "" {
			titles[label] = headings[label]
		}
	}
	for i, c := range columns {
		q := instant(built.Targets[i])
		q.Format = new(prometheus.PromQueryFormatTable)
		built.Targets[i] = q

		fields := valueFields(*q.RefId)
		if c.title == "" {
			hidden = append(hidden, fields...)
			continue
		}
		order = append(order, fields...)
		for _, field := range fields {
			titles[field] = c.title
		}
		override(built, c.title, dashboard.DynamicConfigValue{Id: "unit", Value: c.unit})
		if options.SortBy == nil {
			options.SortBy = []common.TableSortByFieldState{{DisplayName: c.title, Desc: new(true)}}
		}
	}

	if len(columns) > 1 {
		transform(built, "joinByField", map[string]any{"byField": labels[0], "mode": "outer"})
	}
	exclude := map[string]any{"pattern": "/^(" + strings.Join(hidden, "|") + ")$/"}
	transform(built, "filterFieldsByName", map[string]any{"exclude": exclude})
	transform(built, "organize", map[string]any{"indexByName": positions(order), "renameByName": titles})
	return built
}

// valueFields returns Grafana's names for the values of a query. It drops the query's ID if no other
// query of the table has data. That happens only to the first, which has all rows.
func valueFields(refID string) []string {
	if refID == "A" {
		return []string{"Value", "Value #A"}
	}
	return []string{"Value #" + refID}
}

func transform(b *dashboard.Panel, id string, options map[string]any) {
	b.Transformations = append(b.Transformations, dashboard.DataTransformerConfig{Id: id, Options: options})
}

func positions(names []string) map[string]int {
	index := make(map[string]int)
	for i, name := range names {
		index[name] = i
	}
	return index
}

// withColoredText colors the cells of a table's column by their text.
func withColoredText(b *dashboard.Panel, title string, colors map[string]string) *dashboard.Panel {
	results := make(map[string]dashboard.ValueMappingResult)
	for text, color := range colors {
		results[text] = dashboard.ValueMappingResult{Color: &color}
	}
	mapping := dashboard.ValueMapping{ValueMap: &dashboard.ValueMap{Type: dashboard.MappingTypeValueToText, Options: results}}
	override(b, title,
		dashboard.DynamicConfigValue{Id: "mappings", Value: []dashboard.ValueMapping{mapping}},
		dashboard.DynamicConfigValue{Id: "custom.cellOptions", Value: map[string]string{"type": "color-text"}},
	)
	return b
}
