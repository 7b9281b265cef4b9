package main

import (
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/grafana/grafana-foundation-sdk/go/common"
	"github.com/grafana/grafana-foundation-sdk/go/dashboard"
	"github.com/grafana/grafana-foundation-sdk/go/prometheus"
	"github.com/grafana/grafana-foundation-sdk/go/timeseries"
)

// style changes the appearance of a graph.
type style func(*dashboard.Panel, *common.GraphFieldConfig)

// shortestAxis has the least height of a graph's axis for each unit. Grafana would draw zeros on an axis up to 100, or 10000%.
var shortestAxis = map[string]float64{ratio: 0.02, perSecond: 0.01, seconds: 0.5, count: 4, whole: 4, memory: 1 << 20}

// graph shows lines over time, with its limits as dashed lines.
func graph(p panel, styles ...style) *dashboard.Panel {
	options := timeseries.NewOptions()
	options.Legend.ShowLegend = true
	options.Legend.Calcs = []string{}
	options.Tooltip = common.VizTooltipOptions{Mode: common.TooltipDisplayModeMulti, Sort: common.SortOrderDescending}
	custom := timeseries.NewFieldConfig()
	custom.DrawStyle = new(common.GraphDrawStyleLine)
	custom.AxisSoftMax = new(shortestAxis[p.unit])
	custom.LineWidth = new(2.0)
	custom.FillOpacity = new(8.0)
	custom.ShowPoints = new(common.VisibilityModeAuto) // shows a value between two gaps
	lines := common.GraphThresholdsStyleModeOff
	if p.limits != nil {
		lines = common.GraphThresholdsStyleModeDashed
	}
	custom.ThresholdsStyle = &common.GraphThresholdsStyleConfig{Mode: lines}
	built := p.build("timeseries", options, custom)
	built.FieldConfig.Defaults.Color.Mode = dashboard.FieldColorModeIdPaletteClassic
	built.FieldConfig.Defaults.Min = new(0.0)
	if p.unit == whole {
		built.FieldConfig.Defaults.Decimals = new(0.0)
	}
	if strings.Contains(p.queries[0].expr, strconv.Quote(none)) {
		drawNoneAsBaseline(built)
	}
	for _, apply := range styles {
		apply(built, custom)
	}
	return built
}

// drawNoneAsBaseline turns the series none into a grey line at 0, and keeps it out of the legend.
func drawNoneAsBaseline(b *dashboard.Panel) {
	override(b, none, fixedColor(unknown),
		dashboard.DynamicConfigValue{Id: "custom.drawStyle", Value: common.GraphDrawStyleLine},
		dashboard.DynamicConfigValue{Id: "custom.hideFrom", Value: common.HideSeriesConfig{Legend: true}},
	)
}

// withMax adds each series' highest value to the legend.
func withMax(b *dashboard.Panel, _ *common.GraphFieldConfig) {
	b.Options.(*timeseries.Options).Legend.Calcs = []string{"max"}
}

// failures gives the series shades of red, because the default palette starts with green.
func failures(b *dashboard.Panel, _ *common.GraphFieldConfig) {
	b.FieldConfig.Defaults.Color = &dashboard.FieldColor{Mode: dashboard.FieldColorModeIdShades, FixedColor: new(bad)}
}

// bars shows stacked bars, for series that are parts of a whole. Unlike a line, a bar needs no neighbor to be visible.
func bars(_ *dashboard.Panel, c *common.GraphFieldConfig) {
	c.Stacking = &common.StackingConfig{Mode: new(common.StackingModeNormal), Group: new("A")}
	c.DrawStyle, c.FillOpacity, c.LineWidth = new(common.GraphDrawStyleBars), new(80.0), new(1.0)
	c.ShowPoints = new(common.VisibilityModeNever)
}

// belowLine shows bars, except for the series that includes all others. Lines with the same values would hide each other.
func belowLine(total string) style {
	return func(b *dashboard.Panel, c *common.GraphFieldConfig) {
		bars(b, c)
		override(b, total,
			dashboard.DynamicConfigValue{Id: "custom.drawStyle", Value: common.GraphDrawStyleLine},
			dashboard.DynamicConfigValue{Id: "custom.fillOpacity", Value: 0},
			dashboard.DynamicConfigValue{Id: "custom.stacking", Value: common.StackingConfig{Mode: new(common.StackingModeNone)}},
		)
	}
}

// steps is for a number that rises by one at a time. Its scale doesn't begin at 0, which would hide the steps.
func steps(b *dashboard.Panel, c *common.GraphFieldConfig) {
	c.LineInterpolation, c.FillOpacity = new(common.LineInterpolationStepAfter), new(0.0)
	b.FieldConfig.Defaults.Min, c.AxisSoftMax = nil, nil
}

// logarithmic uses a logarithmic scale, for times from microseconds to minutes. Such a scale has no zero, so shorter
// times are drawn as one microsecond.
func logarithmic(b *dashboard.Panel, c *common.GraphFieldConfig) {
	for i, target := range b.Targets {
		q := target.(prometheus.Dataquery)
		q.Expr = "clamp_min(" + q.Expr + ", 0.000001)"
		b.Targets[i] = q
	}
	c.ScaleDistribution = &common.ScaleDistributionConfig{Type: common.ScaleDistributionLog, Log: new(10.0)}
	c.FillOpacity = new(0.0)
	b.FieldConfig.Defaults.Min, c.AxisSoftMax = nil, nil
}

// upToOne sets the maximum of the scale to 1, for ratios.
func upToOne(b *dashboard.Panel, _ *common.GraphFieldConfig) { b.FieldConfig.Defaults.Max = new(1.0) }

// colored sets the colors of series by name.
func colored(colors map[string]string) style {
	return func(b *dashboard.Panel, _ *common.GraphFieldConfig) {
		for _, name := range slices.Sorted(maps.Keys(colors)) {
			override(b, name, fixedColor(colors[name]))
		}
	}
}

// caption has the legend's text and the color for a series whose name is a code.
type caption struct{ code, text, color string }

// captioned shows words instead of codes.
func captioned(captions ...caption) style {
	return func(b *dashboard.Panel, _ *common.GraphFieldConfig) {
		for _, c := range captions {
			override(b, c.code, fixedColor(c.color), dashboard.DynamicConfigValue{Id: "displayName", Value: c.text})
		}
	}
}

func fixedColor(color string) dashboard.DynamicConfigValue {
	return dashboard.DynamicConfigValue{Id: "color", Value: dashboard.FieldColor{Mode: dashboard.FieldColorModeIdFixed, FixedColor: &color}}
}

func override(b *dashboard.Panel, name string, values ...dashboard.DynamicConfigValue) {
	b.FieldConfig.Overrides = append(b.FieldConfig.Overrides, dashboard.DashboardFieldConfigSourceOverrides{
		Matcher: dashboard.MatcherConfig{Id: "byName", Options: name}, Properties: values,
	})
}
