package main

import (
	"slices"
	"strings"

	"github.com/grafana/grafana-foundation-sdk/go/dashboard"
	"github.com/grafana/grafana-foundation-sdk/go/prometheus"
)

// Dashboard IDs, which links contain.
const (
	overviewUID   = "ticketing-overview"
	contentionUID = "ticketing-contention"
	clusterUID    = "ticketing-cluster"
	runtimeUID    = "ticketing-runtime"
)

// board is a dashboard in the classic schema, which every Grafana version can load from files. The newer
// schema needs Grafana 12 and its API.
//
//lint:ignore SA1019 see above
type board = dashboard.Dashboard

// tag marks all dashboards, so that they can link to each other.
const tag = "ticketing"

// columns is the width of Grafana's grid.
const columns = 24

// section is a group of panels with an optional heading.
type section struct {
	id     uint32 // of the heading
	title  string
	panels []*dashboard.Panel
}

// ofSelection ends the heading of each section whose panels show only the selected namespaces.
const ofSelection = " (namespace: ${namespace:text})"

func (s section) followsSelection() bool { return strings.HasSuffix(s.title, ofSelection) }

// page creates a dashboard from its sections.
func page(uid, title, about string, sections ...section) board {
	d := dashboard.NewDashboard()
	d.Uid, d.Title, d.Description, d.Tags = &uid, &title, &about, []string{tag}
	d.GraphTooltip = new(dashboard.DashboardCursorSyncCrosshair)
	d.Time = &dashboard.DashboardDashboardTime{From: "now-1h", To: "now"}
	d.Refresh = new("30s")
	d.Templating.List = append(variables(), namespaceVariable(sections))
	d.Annotations.List = []dashboard.AnnotationQuery{
		alerts("Critical alerts", "critical", bad, true),
		alerts("Warnings", "warning", warning, false), // they can last for days, and would cover every graph
	}
	d.Links = []dashboard.DashboardLink{siblings()}
	d.Panels = place(sections)
	return *d
}

// place assigns positions to the panels. It fills each line from left to right.
func place(sections []section) (placed []dashboard.PanelOrRowPanel) {
	var x, y, height uint32
	newLine := func() { x, y, height = 0, y+height, 0 }
	for _, s := range sections {
		newLine()
		if s.title != "" {
			placed = append(placed, dashboard.PanelOrRowPanel{RowPanel: &dashboard.RowPanel{
				Type: "row", Title: &s.title, Id: s.id, Panels: []dashboard.Panel{},
				GridPos: &dashboard.GridPos{Y: y, W: columns, H: 1},
			}})
			y++
		}
		for _, p := range s.panels {
			if x+p.GridPos.W > columns {
				newLine()
			}
			p.GridPos.X, p.GridPos.Y = x, y
			x, height = x+p.GridPos.W, max(height, p.GridPos.H)
			placed = append(placed, dashboard.PanelOrRowPanel{Panel: p})
		}
	}
	return placed
}

// clusterSigns are the series whose jobs the selector offers. Grafana replaces a choice that is no longer offered by
// the first entry, so a dead cluster must stay, or its dashboard would show a healthy one instead.
var clusterSigns = []string{
	// It was scraped in the dashboard's time range.
	`last_over_time(ticketing_build_info[${__range_s}s])`,
	// The alerts watch it, even if no scrape has ever worked. They remember a vanished target for a day.
	`last_over_time(up{job=~"ticketing.*"}[1d])`,
	// It has another name, so only earlier scrapes show that its targets are nodes.
	`(up and on (job) last_over_time(ticketing_build_info[1w]))`,
}

// variables returns the selectors at the top: data source and cluster. Each Prometheus job is one
// cluster or single server. Nodes can't be selected, because only the leader knows locks and jobs.
func variables() []dashboard.VariableModel {
	clusters := "query_result(" + aggregate("group", "job", strings.Join(clusterSigns, " or ")) + ")"
	return []dashboard.VariableModel{
		{
			Type: dashboard.VariableTypeDatasource, Name: "datasource", Label: new("Data source"), Query: &dashboard.StringOrMap{String: new("prometheus")},
			Current: &dashboard.VariableOption{ // the provisioned one, which is not Grafana's default
				Text:  dashboard.StringOrArrayOfString{String: new("Ticketing metrics")},
				Value: dashboard.StringOrArrayOfString{String: new("ticketing-metrics")},
			},
		},
		{
			Type: dashboard.VariableTypeQuery, Name: "job", Label: new("Cluster"), Datasource: source(),
			Query: &dashboard.StringOrMap{String: &clusters}, Definition: &clusters, Regex: new(`/job="([^"]+)"/`),
			Refresh: new(dashboard.VariableRefreshOnTimeRangeChanged), Sort: new(dashboard.VariableSortAlphabeticalAsc),
		},
		consoleVariable(),
	}
}

// namespaceVariable returns the selector for namespaces. A dashboard that doesn't use it hides it, and passes it on in its links.
func namespaceVariable(sections []section) dashboard.VariableModel {
	prefixes := "label_values(" + series("ticketing_namespace_grants_total") + ", prefix)"
	v := dashboard.VariableModel{
		Type: dashboard.VariableTypeQuery, Name: "namespace", Label: new("Namespace"), Datasource: source(),
		Description: new("Applies to the sections whose heading names it. The entry * has the keys outside all namespaces."),
		Query:       &dashboard.StringOrMap{String: &prefixes}, Definition: &prefixes,
		Refresh: new(dashboard.VariableRefreshOnTimeRangeChanged), Sort: new(dashboard.VariableSortAlphabeticalAsc),
		Multi: new(true), IncludeAll: new(true), AllValue: new(".*"), // with Multi, Grafana escapes the values for a regular expression
		Current: &dashboard.VariableOption{
			Text:  dashboard.StringOrArrayOfString{String: new("All")},
			Value: dashboard.StringOrArrayOfString{String: new("$__all")},
		},
	}
	if !slices.ContainsFunc(sections, section.followsSelection) {
		v.Hide = new(dashboard.VariableHideHideVariable)
	}
	return v
}

// alerts marks in all graphs when an alert of one severity fired. A switch at the top turns the marks on and off.
func alerts(name, severity, color string, isOn bool) dashboard.AnnotationQuery {
	expr := series("ALERTS", `alertstate="firing"`, `severity="`+severity+`"`)
	return dashboard.AnnotationQuery{
		Name: name, Datasource: source(), Enable: isOn, IconColor: color, Expr: &expr,
		Target:      prometheus.Dataquery{Datasource: source(), RefId: new("Alerts"), Expr: expr, Range: new(true)},
		TitleFormat: new("{{alertname}}"), TextFormat: new("{{severity}} {{key}} {{instance}}"), TagKeys: new("severity"), Step: new("30s"),
	}
}

// siblings links to the other dashboards and keeps the selection.
func siblings() dashboard.DashboardLink {
	return dashboard.DashboardLink{
		Title: "Ticketing", Type: dashboard.DashboardLinkTypeDashboards, Icon: "external link",
		Tooltip: "Other Ticketing dashboards", Tags: []string{tag}, IncludeVars: true, KeepTime: true,
	}
}

// detailsLink links a panel to a dashboard with more details.
func detailsLink(uid string) dashboard.DashboardLink {
	url := "/d/" + uid + "?${datasource:queryparam}&${job:queryparam}&${namespace:queryparam}&${__url_time_range}"
	return dashboard.DashboardLink{
		Title: "Details", Type: dashboard.DashboardLinkTypeLink, Icon: "dashboard", Tags: []string{},
		Tooltip: "Open the dashboard with details", Url: &url,
	}
}
