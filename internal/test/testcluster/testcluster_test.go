package testcluster

import (
	"slices"
	"testing"
)

func TestClustersHaveSlowTimersByDefault(t *testing.T) {
	own := []string{"--cluster-election-timeout=4s"}
	for name, test := range map[string]struct {
		Options
		want []string
	}{
		"default":       {Options{}, SlowTimers},
		"own flags win": {Options{Flags: own}, slices.Concat(SlowTimers, own)},
		"production":    {Options{ProductionTimers: true}, nil},
		"one node":      {Options{Size: 1}, nil},
		"single server": {Options{Single: true}, nil},
	} {
		test.Bare, test.Prebuilt = true, "never-started"
		for _, n := range New(t, test.Options).Nodes {
			if !slices.Equal(n.Flags, test.want) {
				t.Errorf("%s: got %q, want %q", name, n.Flags, test.want)
			}
		}
	}
}
