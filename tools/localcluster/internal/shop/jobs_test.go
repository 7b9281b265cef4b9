//go:build unix

package shop

import (
	"context"
	"fmt"
	"os/exec"
	"slices"
	"testing"
)

func TestJobThatCannotStartIsAnnouncedOnce(t *testing.T) {
	tests := map[string][]string{ // by the script that stands in for "ticketing run"
		"echo run requires Linux >&2; exit 1":      {"The job backup couldn't start (exit status 1): run requires Linux"},
		"echo dumping; echo disk full >&2; exit 1": nil,
		"echo skipped >&2":                         nil,
	}
	for script, want := range tests {
		var got []string
		s := &Shop{config: Config{
			Command: func(ctx context.Context, _ string, _ ...string) *exec.Cmd {
				return exec.CommandContext(ctx, "sh", "-c", script)
			},
			Announce: func(format string, args ...any) { got = append(got, fmt.Sprintf(format, args...)) },
		}}
		for range 2 {
			s.run(t.Context(), "db-1", "backup", nil, nil)
		}
		if !slices.Equal(got, want) {
			t.Errorf("%s: got %q, want %q", script, got, want)
		}
	}
}
