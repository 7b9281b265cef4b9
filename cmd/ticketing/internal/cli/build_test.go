package cli

import (
	"runtime/debug"
	"testing"
)

func TestRevisionOfABuild(t *testing.T) {
	rev, modified := debug.BuildSetting{Key: "vcs.revision", Value: "abc"}, debug.BuildSetting{Key: "vcs.modified", Value: "true"}
	for _, c := range []struct {
		settings []debug.BuildSetting
		want     string
	}{{nil, "unknown"}, {[]debug.BuildSetting{rev}, "abc"}, {[]debug.BuildSetting{rev, modified}, "abc+changes"}} {
		if got := vcsRevision(c.settings); got != c.want {
			t.Errorf("%v: got %q, want %q", c.settings, got, c.want)
		}
	}
}
