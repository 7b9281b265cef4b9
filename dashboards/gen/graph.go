package main

import (
	"maps"
	"slices"

	"github.com/grafana/grafana-foundation-sdk/go/common"
	"github.com/grafana/grafana-foundation-sdk/go/dashboard"
	"github.com/grafana/grafana-foundation-sdk/go/timeseries"
)

// style changes the appearance of a graph.
type style func(*dashboard.Panel, *common.GraphFieldConfig)

// graph shows lines over time, with its limits as dashed lines.
func graph(p panel, styles ...style) *dashboard.Panel {
	options := timeseries.NewOptions()
	options.Legend.ShowLegend = true
	options.Legend.Calcs = []string{"max"}
	options.Tooltip = common.VizTooltipOptions{Mode: common.TooltipDisplayModeMulti, Sort: common.SortOrderDescending}
	custom := timeseries.NewFieldConfig()
	custom.DrawStyle = new(common.GraphDrawStyleLine)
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
	for _, apply := range styles {
		apply(built, custom)
	}
	return built
}

// bars shows stacked bars, for series that are parts of a whole. Unlike a line, a bar needs no neighbor to be visible.
func bars(_ *dashboard.Panel, c *common.GraphFieldConfig) {
	c.Stacking = &common.StackingConfig{Mode: new(common.StackingModeNormal), Group: new("A")}
	c.DrawStyle, c.FillOpacity, c.LineWidth = new(common.GraphDrawStyleBars), new(80.0), new(1.0)
	c.ShowPoints = new(common.VisibilityModeNever)
}

// steps is for a number that rises by one at a time. Its scale doesn't begin at 0, which would hide the steps.
func steps(b *dashboard.Panel, c *common.GraphFieldConfig) {
	c.LineInterpolation, c.FillOpacity = new(common.LineInterpolationStepAfter), new(0.0)
	b.FieldConfig.Defaults.Min = nil
}

// logarithmic uses a logarithmic scale, for values from microseconds to minutes.
func logarithmic(b *dashboard.Panel, c *common.GraphFieldConfig) {
	c.ScaleDistribution = &common.ScaleDistributionConfig{Type: common.ScaleDistributionLog, Log: new(10.0)}
	b.FieldConfig.Defaults.Min = nil
}

// upToOne sets the maximum of the scale to 1, for ratios.
func upToOne(b *dashboard.Panel, _ *common.GraphFieldConfig) { b.FieldConfig.Defaults.Max = new(1.0) }

// colored sets the colors of series by name.
func colored(colors map[string]string) style {
	return func(b *dashboard.Panel, _ *common.GraphFieldConfig) {
		for _, name := range slices.Sorted(maps.Keys(colors)) {
			override(b, name, dashboard.DynamicConfigValue{
				Id: "color", Value: dashboard.FieldColor{Mode: dashboard.FieldColorModeIdFixed, FixedColor: new(colors[name])},
			})
		}
	}
}

func override(b *dashboard.Panel, name string, values ...dashboard.DynamicConfigValue) {
	b.FieldConfig.Overrides = append(b.FieldConfig.Overrides, dashboard.DashboardFieldConfigSourceOverrides{
		Matcher: dashboard.MatcherConfig{Id: "byName", Options: name}, Properties: values,
	})
}
