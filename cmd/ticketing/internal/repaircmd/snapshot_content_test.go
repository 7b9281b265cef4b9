package repaircmd

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/ticketing-io/ticketing/admin/backups"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli/exitcode"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/clitest"
	"github.com/ticketing-io/ticketing/core/lock"
	"github.com/ticketing-io/ticketing/core/node"
)

// snapshotWithJobs returns a backup from a day of November 2026. With the origin 0, it has a format without a time.
func snapshotWithJobs(t *testing.T, origin uint64, day, jobs int) []byte {
	t.Helper()
	taken := time.Date(2026, 11, day, 2, 0, 0, 0, time.UTC)
	e := lock.Entry{First: 1}
	if origin != 0 {
		life := &lock.Lineage{Identity: lock.Identity{Origin: origin, Life: 1, Generation: 1}}
		e.Commands = append(e.Commands, lock.Command{Kind: lock.KindLife, Lineage: life})
	}
	for i := range jobs {
		e.Commands = append(e.Commands, lock.Command{
			Kind: lock.KindStart, Key: fmt.Sprint("job-", i), Lease: time.Minute, Claim: lock.Claim{1}, Attempt: 1,
			Wall: time.Duration(taken.Add(-time.Hour).UnixNano()), Options: &lock.Options{Job: true},
		})
	}
	m := lock.New()
	m.Apply(&e, &lock.Outcome{})
	s := m.Snapshot()
	s.SetTaken(taken)
	var b bytes.Buffer
	if _, err := s.WriteTo(&b); err != nil {
		t.Fatal(err)
	}
	return b.Bytes()
}

func TestExportListsTheNewestBackupOfEachCluster(t *testing.T) {
	dir, show := inFolder(t)
	newest := snapshotWithJobs(t, 2, 25, 0)
	// As after a copy, the files' own times have nothing to do with their content.
	for i, data := range [][]byte{newest, snapshotWithJobs(t, 1, 24, 3), snapshotWithJobs(t, 1, 23, 2)} {
		name := filepath.Join(dir, []string{"wednesday", "tuesday", "monday"}[i]+".snapshot")
		if err := os.WriteFile(name, data, 0o600); err != nil {
			t.Fatal(err)
		}
		if err := os.Chtimes(name, time.Time{}, time.Now().Add(time.Duration(i)*time.Minute)); err != nil {
			t.Fatal(err)
		}
	}
	r := clitest.Run(t, nil, "snapshot", "export", dir)
	if r.Stdout != string(newest) {
		t.Error("another file was exported")
	}
	r.Stdout = ""
	clitest.Golden(t, "cluster/snapshot-export-clusters", show(r))
}

func TestExportDoesNotTakeADamagedFileForAnotherCluster(t *testing.T) {
	for age, want := range map[time.Duration]string{time.Hour: "skipped the older file", -time.Hour: "Nothing was exported"} {
		dir := t.TempDir()
		intact, damaged := filepath.Join(dir, "monday.snapshot"), filepath.Join(dir, "sunday.snapshot")
		err := errors.Join(os.WriteFile(intact, snapshotWithJobs(t, 1, 23, 2), 0o600), os.WriteFile(damaged, nil, 0o600),
			os.Chtimes(damaged, time.Time{}, time.Now().Add(-age)))
		if err != nil {
			t.Fatal(err)
		}
		r := clitest.Run(t, nil, "snapshot", "export", dir)
		if !strings.Contains(r.Stderr, want) || strings.Contains(r.Stderr, "more than one cluster") {
			t.Errorf("with a damaged file that is older by %v: got %s", age, r.Stderr)
		}
	}
}

func TestExportToAFullVolumeDoesNotClaimSuccess(t *testing.T) {
	reader, broken := io.Pipe()
	reader.CloseWithError(errors.New("no space left on device"))
	var stderr strings.Builder
	p := clitest.NewProgram()
	p.Stdout, p.Stderr = broken, &stderr
	file := clitest.WriteFile(t, "monday.snapshot", string(snapshotWithJobs(t, 1, 23, 2)))
	code := clitest.Execute(t.Context(), p, Commands, "snapshot", "export", file)
	if code != exitcode.Error || !strings.Contains(stderr.String(), "The output is incomplete") {
		t.Errorf("got the exit code %d and %s", code, &stderr)
	}
}

func TestSaveConfirmsNoBackupThatItCouldNotStore(t *testing.T) {
	clitest.WithCluster(t, Commands, func(t *testing.T, f *clitest.FakeCluster) {
		n, dir := f.Node("a"), t.TempDir()
		n.Answers["snapshot"] = exampleSnapshot(t)
		tooLong := filepath.Join(dir, strings.Repeat("x", 300))
		r := f.Run("snapshot", "save", tooLong, "--node", "a.example:5226")
		if r.Code != exitcode.Error || len(n.Calls()) == 0 || slices.Contains(n.Calls(), backups.ConfirmPath) {
			t.Errorf("got %v after %q", r, n.Calls())
		}
	})
}

func TestExportNamesBackupsOfItsClusterThatWereSetAside(t *testing.T) {
	dir := t.TempDir()
	name := filepath.Join(dir, "locks.snapshot")
	right, wrong := snapshotWithJobs(t, 1, 23, 3), snapshotWithJobs(t, 1, 24, 1)
	for _, data := range [][]byte{right, wrong} {
		if _, err := backups.Store(name, data, time.Now()); err != nil {
			t.Fatal(err)
		}
	}
	r := clitest.Run(t, nil, "snapshot", "export", dir)
	const want = "locks-0000000000000001.snapshot (taken at 2026-11-23T02:00:00Z, jobs: 3) was set aside"
	if r.Stdout != string(wrong) || !strings.Contains(r.Stderr, want) {
		t.Errorf("got %s", r.Stderr)
	}
}

func TestRestoreSaysWhatItHasReplaced(t *testing.T) {
	const replaced = `{"done":true,"node":"b","replaced":"/var/lib/ticketing/replaced-01.snapshot","replaced_jobs":3,
		"discarded":{"total":3,"jobs":[
			{"key":"import","paused_until":"2026-11-26T08:00:00Z"},
			{"key":"report\u001b","succeeded_at":"2026-11-25T02:04:00Z"}]}`
	for name, c := range map[string]struct {
		origin uint64
		answer string
		flags  []string
	}{
		"replaced":      {1, replaced + `,"correctable":true}`, nil},
		"replaced-json": {1, replaced + `,"correctable":true}`, []string{"--json"}},
	} {
		clitest.WithCluster(t, Commands, func(t *testing.T, f *clitest.FakeCluster) {
			f.Node("a").Answers["restore-snapshot?reason=ticketing+snapshot+restore"] = []byte(c.answer)
			f.Stdin = string(snapshotWithJobs(t, c.origin, 24, 2))
			r := f.Run(append([]string{"snapshot", "restore", "-", "--node", "a.example:5226"}, c.flags...)...)
			clitest.Golden(t, "cluster/snapshot-restore-"+name, r.String())
		})
	}
}

func TestSaveSucceedsIfTheServerTakesNoConfirmation(t *testing.T) {
	clitest.WithCluster(t, Commands, func(t *testing.T, f *clitest.FakeCluster) {
		n := f.Node("a")
		n.Answers["snapshot"], n.Problem = exampleSnapshot(t), clitest.NoLeader
		r := f.Run("snapshot", "save", t.TempDir(), "--node", "a.example:5226")
		warns := strings.Contains(r.Stderr, "could not be told")
		if r.Code != exitcode.OK || !warns || !slices.Contains(n.Calls(), backups.ConfirmPath) {
			t.Errorf("got %v after %q", r, n.Calls())
		}
	})
}

// endless is a stream without an end.
type endless struct{}

func (endless) Read(p []byte) (int, error) { return len(p), nil }

func TestOversizedInputNamesTheLimit(t *testing.T) {
	if _, err := readStream(endless{}); err == nil || !strings.Contains(err.Error(), fmt.Sprint(node.MaxBackup)) {
		t.Errorf("got %v", err)
	}
	for _, size := range []int64{0, readChunk, readChunk + 1} {
		if data, err := readStream(io.LimitReader(endless{}, size)); err != nil || int64(len(data)) != size {
			t.Errorf("got %d of %d bytes, and %v", len(data), size, err)
		}
	}
}
