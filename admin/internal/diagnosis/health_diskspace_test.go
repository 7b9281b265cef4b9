package diagnosis

import (
	"slices"
	"testing"

	"github.com/ticketing-io/ticketing/core/config/facts"
)

func TestEachNodeWithLowDiskSpaceHasItsOwnWarning(t *testing.T) {
	nodes := []nodeFacts{
		{"n1", &facts.Facts{LowSpaceDir: "/data"}},
		{"n2", &facts.Facts{LowSpaceDir: "/data/log", LowSpaceMiB: 300}},
		{"older", &facts.Facts{}},
	}
	var got []string
	for _, n := range warningsOf(nodes...) {
		got = append(got, n.Name+": "+n.Message)
	}
	want := []string{
		"disk_space/n1: node n1 is low on disk space: 0 MiB free in /data",
		"disk_space/n2: node n2 is low on disk space: 300 MiB free in /data/log",
	}
	if !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}
