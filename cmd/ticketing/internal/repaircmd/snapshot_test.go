package repaircmd

import (
	"bytes"
	"crypto/sha256"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/ticketing-io/ticketing/admin/answer"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli/exitcode"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/clitest"
	"github.com/ticketing-io/ticketing/core/lock"
)

// exampleSnapshot returns a snapshot with two held locks.
func exampleSnapshot(t *testing.T) []byte {
	t.Helper()
	m := lock.New()
	var out lock.Outcome
	m.Apply(&lock.Entry{First: 1 << 50}, &out)
	for _, key := range []string{"order-1", "order-2"} {
		m.Apply(&lock.Entry{Epoch: m.Epoch(), Commands: []lock.Command{{Kind: lock.KindGrant, Key: key, Owner: 7, Lease: time.Minute}}}, &out)
	}
	var b bytes.Buffer
	if _, err := m.Snapshot().WriteTo(&b); err != nil {
		t.Fatal(err)
	}
	if m.Len() != 2 {
		t.Fatalf("got %d held locks, want 2", m.Len())
	}
	return b.Bytes()
}

// newerSnapshot returns a snapshot with a format that only a later version knows.
func newerSnapshot() []byte {
	data := []byte("ticketing snapshot\xc8 and a layout of the future")
	sum := sha256.Sum256(data)
	return append(data, sum[:]...)
}

// inFolder returns a temporary directory, and a function that replaces its name in a result.
func inFolder(t *testing.T) (dir string, show func(clitest.Result) string) {
	dir = t.TempDir()
	return dir, func(r clitest.Result) string { return strings.ReplaceAll(r.String(), dir, "DIR") }
}

// The saved file has the content that the cluster sent. Only its owner can read it, and no temporary file
// is left.
func TestSnapshotSave(t *testing.T) {
	for _, form := range []string{"", "-json"} {
		t.Run("form"+form, func(t *testing.T) {
			clitest.WithCluster(t, Commands, func(t *testing.T, f *clitest.FakeCluster) {
				n := f.Node("a")
				whole := exampleSnapshot(t)
				n.Answers["snapshot"] = whole
				dir, show := inFolder(t)
				file := filepath.Join(dir, "locks")
				args := []string{"snapshot", "save", file, "--node", "a.example:5226"}
				if form != "" {
					args = append(args, "--json")
				}
				clitest.Golden(t, "cluster/snapshot-save"+form, show(f.Run(args...)))
				data, err := os.ReadFile(file)
				if err != nil || !bytes.Equal(data, whole) {
					t.Errorf("got %d bytes, %v, want %d bytes", len(data), err, len(whole))
				}
				if info, err := os.Stat(file); err != nil || info.Mode().Perm() != 0o600 {
					t.Errorf("got mode %v, %v, want 0600", info.Mode(), err)
				}
				if names, _ := os.ReadDir(dir); len(names) != 1 {
					t.Errorf("left behind: %v", names)
				}
			})
		})
	}
}

// Backups go on after an upgrade of the servers. Only a restore needs a program that knows the format.
func TestSnapshotOfANewerFormatIsSavedAndExported(t *testing.T) {
	clitest.WithCluster(t, Commands, func(t *testing.T, f *clitest.FakeCluster) {
		n := f.Node("a")
		newer := newerSnapshot()
		n.Answers["snapshot"] = newer
		dir, show := inFolder(t)
		file := filepath.Join(dir, "locks")
		clitest.Golden(t, "cluster/snapshot-save-newer", show(f.Run("snapshot", "save", file, "--node", "a.example:5226")))
		clitest.Golden(t, "cluster/snapshot-save-newer-json", show(f.Run("snapshot", "save", file, "--node", "a.example:5226", "--json")))
		for _, args := range [][]string{{"snapshot", "export", file}, {"snapshot", "save", "-", "--node", "a.example:5226"}} {
			if r := f.Run(args...); r.Code != exitcode.OK || r.Stdout != string(newer) || !strings.Contains(r.Stderr, "format 200 is newer") {
				t.Errorf("%q: %v", args, r)
			}
		}

		clitest.Golden(t, "cluster/snapshot-not-restored-newer", show(f.Run("snapshot", "restore", file, "--node", "a.example:5226")))
		if bytes.Equal(n.Sent, newer) {
			t.Error("restore has sent the file")
		}
	})
}

// A daily backup into a directory keeps one snapshot for each day of the week.
func TestSnapshotSaveIntoADirectory(t *testing.T) {
	clitest.WithCluster(t, Commands, func(t *testing.T, f *clitest.FakeCluster) {
		f.Node("a").Answers["snapshot"] = exampleSnapshot(t)
		dir, show := inFolder(t)
		clitest.Golden(t, "cluster/snapshot-save-directory", show(f.Run("snapshot", "save", dir, "--node", "a.example:5226")))
	})
}

// With "-" instead of a file, a snapshot can leave and enter a container that has no other programs.
func TestSnapshotsOnStandardOutputAndInput(t *testing.T) {
	clitest.WithCluster(t, Commands, func(t *testing.T, f *clitest.FakeCluster) {
		n := f.Node("a")
		whole := exampleSnapshot(t)
		n.Answers["snapshot"] = whole
		r := f.Run("snapshot", "save", "-", "--node", "a.example:5226")
		if r.Code != exitcode.OK || r.Stdout != string(whole) || !strings.HasPrefix(r.Stderr, "saved -: ") {
			t.Errorf("save: %v", r)
		}
		f.Stdin = r.Stdout
		if r := f.Run("snapshot", "restore", "-", "--node", "a.example:5226"); r.Code != exitcode.OK || !bytes.Equal(n.Sent, whole) {
			t.Errorf("restore: sent %d of %d bytes, %v", len(n.Sent), len(whole), r)
		}
		n.Answers["snapshot"] = whole[1:]
		if r := f.Run("snapshot", "save", "-", "--node", "a.example:5226"); r.Code != exitcode.Error || r.Stdout != "" {
			t.Errorf("damaged snapshot: %v", r)
		}
	})
}

// If saving fails, an existing file is unchanged, and no temporary file is left.
func TestFailedSnapshotSaveKeepsTheOldFile(t *testing.T) {
	whole := exampleSnapshot(t)
	flipped := bytes.Clone(whole)
	flipped[len(flipped)/2] ^= 1
	for _, c := range []struct {
		name     string
		snapshot []byte
		cut      bool
		problem  *answer.Problem
		exit     int
	}{
		{"broken-off", whole[:len(whole)/2], true, nil, exitcode.Error},
		{"cut", whole[:len(whole)-1], false, nil, exitcode.Error},
		{"flipped", flipped, false, nil, exitcode.Error},
		{"longer", append(bytes.Clone(whole), 0), false, nil, exitcode.Error},
		{"newer-cut", newerSnapshot()[:60], false, nil, exitcode.Error},
		{"empty", []byte{}, false, nil, exitcode.Error},
		{"refused", nil, false, &answer.Problem{Status: 409, Code: answer.Rejected, Message: "another snapshot is being saved or restored", Hint: "Wait until it is finished, then try again."}, exitcode.Refused},
	} {
		t.Run(c.name, func(t *testing.T) {
			clitest.WithCluster(t, Commands, func(t *testing.T, f *clitest.FakeCluster) {
				n := f.Node("a")
				n.Cut, n.Problem = c.cut, c.problem
				if c.snapshot != nil {
					n.Answers["snapshot"] = c.snapshot
				}
				dir, show := inFolder(t)
				file := filepath.Join(dir, "locks")
				if err := os.WriteFile(file, []byte("yesterday's"), 0o600); err != nil {
					t.Fatal(err)
				}
				r := f.Run("snapshot", "save", file, "--node", "a.example:5226")
				if r.Code != c.exit {
					t.Errorf("exit code %d, want %d", r.Code, c.exit)
				}
				clitest.Golden(t, "cluster/snapshot-not-saved-"+c.name, show(r))
				if data, _ := os.ReadFile(file); string(data) != "yesterday's" {
					t.Errorf("the old file was changed to %q", data)
				}
				if names, _ := os.ReadDir(dir); len(names) != 1 {
					t.Errorf("left behind: %v", names)
				}
			})
		})
	}
	clitest.WithCluster(t, Commands, func(t *testing.T, f *clitest.FakeCluster) {
		n := f.Node("a")
		r := f.Run("snapshot", "save", "no/such/folder/locks", "--node", "a.example:5226")
		if r.Code != exitcode.Error || n.Calls() != nil {
			t.Errorf("missing directory: %v, requests %q", r, n.Calls())
		}
	})
}

func TestSnapshotRestore(t *testing.T) {
	for _, c := range []struct {
		name   string
		more   []string
		waived bool
	}{
		{"plain", nil, false},
		{"json", []string{"--json"}, false},
		{"bundle", nil, false},
		{"waived", []string{"--without-grace-period", waiver}, true},
	} {
		t.Run(c.name, func(t *testing.T) {
			clitest.WithCluster(t, Commands, func(t *testing.T, f *clitest.FakeCluster) {
				n := f.Node("a")
				whole := exampleSnapshot(t)
				dir, show := inFolder(t)
				file := filepath.Join(dir, "locks")
				if err := os.WriteFile(file, whole, 0o600); err != nil {
					t.Fatal(err)
				}
				want := "restore-snapshot?reason=ticketing+snapshot+restore"
				if c.name == "bundle" {
					n.Answers[want] = []byte(`{"done":true,"revision":7}`)
				}
				r := f.Run(append([]string{"snapshot", "restore", file, "--node", "a.example:5226"}, c.more...)...)
				clitest.Golden(t, "cluster/snapshot-restore-"+c.name, show(r))
				if c.waived {
					want += "&without_grace_period=1"
				}
				if got := n.Calls(); !bytes.Equal(n.Sent, whole) || !slices.Equal(got, []string{want}) {
					t.Errorf("sent %d of %d bytes, requests %q, want %q", len(n.Sent), len(whole), got, want)
				}
			})
		})
	}
}

// restore doesn't send an invalid file. A cluster that has granted locks rejects a valid one.
func TestSnapshotRestoreRejects(t *testing.T) {
	whole := exampleSnapshot(t)
	clitest.WithCluster(t, Commands, func(t *testing.T, f *clitest.FakeCluster) {
		n := f.Node("a")
		dir, show := inFolder(t)
		for name, content := range map[string][]byte{"cut": whole[:len(whole)-1], "longer": append(bytes.Clone(whole), 0), "text": []byte("hello"), "empty": nil} {
			file := filepath.Join(dir, name)
			if err := os.WriteFile(file, content, 0o600); err != nil {
				t.Fatal(err)
			}
			if r := f.Run("snapshot", "restore", file, "--node", "a.example:5226"); r.Code != exitcode.Error {
				t.Errorf("%s: %v", name, r)
			} else if name == "cut" {
				clitest.Golden(t, "cluster/snapshot-not-restored-cut", show(r))
			}
		}
		if r := f.Run("snapshot", "restore", dir, "--node", "a.example:5226"); r.Code != exitcode.Error {
			t.Errorf("directory instead of a file: %v", r)
		}
		if n.Calls() != nil {
			t.Errorf("invalid files: got requests %q, want none", n.Calls())
		}
		n.Problem = &answer.Problem{Status: 409, Code: answer.Rejected, Message: "the cluster has already granted locks", Hint: "Restore into a new cluster whose nodes have empty data directories, and keep the clients away until then."}
		file := filepath.Join(dir, "whole")
		if err := os.WriteFile(file, whole, 0o600); err != nil {
			t.Fatal(err)
		}
		r := f.Run("snapshot", "restore", file, "--node", "a.example:5226")
		clitest.Golden(t, "cluster/snapshot-not-restored-fresh", show(r))
		if got := n.Calls(); r.Code != exitcode.Refused || len(got) != 1 {
			t.Errorf("exit code %d, requests %q, want exit code %d and one request", r.Code, got, exitcode.Refused)
		}
	})
}
