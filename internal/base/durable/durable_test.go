package durable

import (
	"errors"
	"os"
	"path/filepath"
	"runtime"
	"strings"
	"testing"
)

// wantOnly checks the content of a file, and that nothing else is in its directory.
func wantOnly(t *testing.T, name, want string) {
	t.Helper()
	if got, err := os.ReadFile(name); err != nil || string(got) != want {
		t.Errorf("content: %q, %v; want %q", got, err, want)
	}
	if all, err := os.ReadDir(filepath.Dir(name)); err != nil || len(all) != 1 {
		t.Errorf("directory: %v, %v; want one file", all, err)
	}
}

func TestWriteFileRemovesWhatACrashLeft(t *testing.T) {
	name := filepath.Join(t.TempDir(), "file")
	if err := errors.Join(os.WriteFile(name+".new", []byte("unfinished"), 0o600), WriteFile(name, []byte("new"))); err != nil {
		t.Fatal(err)
	}
	wantOnly(t, name, "new")
}

func TestOverwriteWorksInPlaceOnlyIfAPowerCutCannotTearIt(t *testing.T) {
	for _, c := range []struct {
		from, to int
		inPlace  bool
	}{{3, 3, true}, {3, 2, false}, {3, 4, false}, {sectorSize + 1, sectorSize + 1, false}} {
		name, want := filepath.Join(t.TempDir(), "file"), strings.Repeat("n", c.to)
		errCreate := Overwrite(name, make([]byte, c.from))
		before, errBefore := os.Stat(name)
		errWrite := Overwrite(name, []byte(want))
		after, errAfter := os.Stat(name)
		if err := errors.Join(errCreate, errBefore, errWrite, errAfter); err != nil || os.SameFile(before, after) != c.inPlace {
			t.Errorf("%+v: the wrong kind of write, or %v", c, err)
		}
		wantOnly(t, name, want)
	}
}

func TestReplaceChangesAllOrNothing(t *testing.T) {
	for want, result := range map[string]error{"new": nil, "old": errors.New("disk full")} {
		name := filepath.Join(t.TempDir(), "file")
		if err := WriteFile(name, []byte("old")); err != nil {
			t.Fatal(err)
		}
		err := Replace(name, func(f *os.File) error {
			if _, err := f.WriteString("new"); err != nil {
				t.Fatal(err)
			}
			if got, _ := os.ReadFile(name); string(got) != "old" {
				t.Errorf("a reader saw %q before the write was complete", got)
			}
			return result
		})
		if err != result {
			t.Errorf("got %v, want %v", err, result)
		}
		wantOnly(t, name, want)
	}
}

func TestAFailedSyncIsReported(t *testing.T) {
	name := filepath.Join(t.TempDir(), "file")
	err := Replace(name, (*os.File).Close)
	if failure, ok := errors.AsType[*os.PathError](err); !ok || failure.Op != "sync" {
		t.Errorf("a closed file: got %v", err)
	}
	if err := SyncDir(name); !errors.Is(err, os.ErrNotExist) && runtime.GOOS != "windows" {
		t.Errorf("a missing directory: got %v", err)
	}
}
