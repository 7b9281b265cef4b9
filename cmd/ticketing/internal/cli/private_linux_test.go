package cli

import (
	"io/fs"
	"os"
	"path/filepath"
	"runtime"
	"strings"
	"testing"

	"golang.org/x/sys/unix"
)

// keepPrivate calls KeepStdoutPrivate for a file, and returns its permissions afterwards and the warning.
func keepPrivate(t *testing.T, stdout *os.File) (fs.FileMode, string) {
	t.Helper()
	var stderr strings.Builder
	p := &Program{Stdout: stdout, Stderr: &stderr}
	p.KeepStdoutPrivate()
	info, err := stdout.Stat()
	if err != nil {
		t.Fatal(err)
	}
	return info.Mode().Perm(), stderr.String()
}

// appendTo opens a new file with these permissions, as >> does.
func appendTo(t *testing.T, mode fs.FileMode) *os.File {
	t.Helper()
	file, err := os.OpenFile(filepath.Join(t.TempDir(), "out"), os.O_CREATE|os.O_WRONLY|os.O_APPEND, 0o600)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { file.Close() })
	if err := file.Chmod(mode); err != nil {
		t.Fatal(err)
	}
	return file
}

func TestOnlyOtherUsersLoseAccessToStdout(t *testing.T) {
	for before, want := range map[fs.FileMode]fs.FileMode{0o644: 0o640, 0o666: 0o660, 0o755: 0o750, 0o600: 0o600} {
		got, warning := keepPrivate(t, appendTo(t, before))
		if got != want || warning != "" {
			t.Errorf("%v became %v, want %v; warning %q", before, got, want, warning)
		}
	}
}

// A pipe stands for everything that isn't a regular file, such as /dev/null and terminals.
func TestAPipeKeepsItsMode(t *testing.T) {
	reader, writer, err := os.Pipe()
	if err != nil {
		t.Fatal(err)
	}
	defer reader.Close()
	defer writer.Close()
	if err := writer.Chmod(0o666); err != nil {
		t.Fatal(err)
	}
	got, warning := keepPrivate(t, writer)
	if got != 0o666 || warning != "" {
		t.Errorf("got %v and the warning %q", got, warning)
	}
}

func TestAnotherUsersFileCausesAWarningIfEverybodyHasAccess(t *testing.T) {
	if os.Geteuid() != 0 {
		t.Skip("only root can act as another user")
	}
	public, private := appendTo(t, 0o666), appendTo(t, 0o660)
	null, err := os.OpenFile(os.DevNull, os.O_WRONLY, 0)
	if err != nil {
		t.Fatal(err)
	}
	defer null.Close()

	const nobody = 65534
	runtime.LockOSThread() // the ID applies to this thread only
	defer runtime.UnlockOSThread()
	unix.Setfsuid(nobody)
	defer unix.Setfsuid(0)
	current, _ := unix.SetfsuidRetUid(-1)
	if current != nobody {
		t.Skip("this system has no other user")
	}

	if got, warning := keepPrivate(t, public); got != 0o666 || !strings.Contains(warning, "chmod o=") {
		t.Errorf("got %v and the warning %q", got, warning)
	}
	for _, file := range []*os.File{private, null} {
		if _, warning := keepPrivate(t, file); warning != "" {
			t.Errorf("%s: got the warning %q", file.Name(), warning)
		}
	}
}
