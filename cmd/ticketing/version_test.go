package main

import (
	"encoding/json"
	"runtime"
	"runtime/debug"
	"strconv"
	"strings"
	"testing"

	"github.com/ticketing-io/ticketing/core/lock"
)

func TestVersion(t *testing.T) {
	r := ticketing(t, nil, "version", "--json")
	var got map[string]string
	if err := json.Unmarshal([]byte(r.stdout), &got); err != nil || r.code != exitOK {
		t.Fatalf("%v: %v", err, r)
	}
	for name, want := range map[string]string{
		"version": strings.TrimSpace(version), "revision": thisVersion().Revision, "go": runtime.Version(), "platform": runtime.GOOS + "/" + runtime.GOARCH,
		"level": strconv.Itoa(lock.Level),
	} {
		if got[name] != want {
			t.Errorf("%s: got %q, want %q", name, got[name], want)
		}
	}
	if r := ticketing(t, nil, "version"); !strings.HasPrefix(r.stdout, "ticketing  "+version+"revision   ") {
		t.Errorf("%v", r)
	}
}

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
