//go:build e2e

package store

import (
	"encoding/json"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/ticketing-io/ticketing/internal/test/need"
	"github.com/ticketing-io/ticketing/internal/test/released"
)

// votesForRelease returns what the store of the latest release finds in each data directory.
func votesForRelease(t *testing.T, dirs []string) []string {
	const reader = "core/replica/readvotes.go" // it must be able to import the store
	source, overlay := released.Source(t, released.Latest), filepath.Join(t.TempDir(), "overlay.json")
	added := map[string]string{filepath.Join(source, reader): must(filepath.Abs("testdata/readvotes.go"))}
	check(os.WriteFile(overlay, must(json.Marshal(map[string]any{"Replace": added})), 0o600))

	args := append([]string{"run", "-overlay", overlay, reader}, dirs...)
	cmd := exec.CommandContext(t.Context(), need.Tool(t, "go"), args...)
	cmd.Dir, cmd.Stderr = source, t.Output()
	out, err := cmd.Output()
	votes := strings.Split(strings.TrimSpace(string(out)), "\n")
	if err != nil || len(votes) != len(dirs) {
		t.Fatalf("got %q and the error %v, want %d lines", out, err, len(dirs))
	}
	return votes
}

func TestTheLatestReleaseReadsTheVoteAfterEachPowerCut(t *testing.T) {
	t.Parallel()
	s, dir := filled(t)
	defer s.Close()
	disk, previous := &watchedDisk{dir: dir}, imageOf(dir)
	check(disk.watch(t, func() error { return castVote(s) }))
	forgetful := image{previous.database, disk.durable.mark}
	dirs := []string{disk.durable.restore(t, dir), forgetful.restore(t, dir)}
	for _, crash := range disk.crashes {
		dirs = append(dirs, crash.restore(t, dir))
	}

	votes := votesForRelease(t, dirs)
	if got := votes[0]; got != newVote {
		t.Errorf("a power cut after the write: got %q, want %q", got, newVote)
	}
	if got := votes[1]; !strings.Contains(got, "its last change is lost") {
		t.Errorf("a disk that has lost the write: got %q", got)
	}
	for i, got := range votes[2:] {
		if got != oldTerm && got != newVote {
			t.Errorf("crash %d: got %q, want %q or %q", i, got, oldTerm, newVote)
		}
	}
}
