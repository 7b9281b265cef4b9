package metrics

import (
	"slices"
	"strings"

	dto "github.com/prometheus/client_model/go"
	"google.golang.org/protobuf/proto"

	"github.com/ticketing-io/ticketing/internal/base/legacy"
)

// gatherWithOldNames is Gather with a copy of each renamed metric, under its old name and labels.
func (m *Metrics) gatherWithOldNames() ([]*dto.MetricFamily, error) {
	families, err := m.Gather()
	for _, family := range families {
		name := legacy.Former(legacy.Metrics, family.GetName())
		if name == family.GetName() {
			continue
		}
		old := proto.CloneOf(family)
		old.Name, old.Help = &name, new("Deprecated: use "+family.GetName()+".")
		for _, metric := range old.Metric {
			for _, l := range metric.Label {
				l.Name, l.Value = new(legacy.Former(legacy.Labels, l.GetName())), new(legacy.Former(legacy.Labels, l.GetValue()))
			}
			slices.SortFunc(metric.Label, byName)
		}
		families = append(families, old)
	}
	slices.SortFunc(families, byName)
	return families, err
}

func byName[T interface{ GetName() string }](a, b T) int {
	return strings.Compare(a.GetName(), b.GetName())
}
