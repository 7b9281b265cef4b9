package main

import (
	"path/filepath"
	"slices"
	"testing"

	"golang.org/x/sys/unix"
)

func TestTemporaryFilesNeedRoomAndTheRightToRun(t *testing.T) {
	const block = 4096
	for fs, want := range map[unix.Statfs_t]bool{
		{Bsize: block, Bavail: tempRoom / block, Flags: unix.ST_NOSUID}: true,
		{Bsize: block, Bavail: tempRoom / block, Flags: unix.ST_NOEXEC}: false,
		{Bsize: block, Bavail: tempRoom / block, Flags: unix.ST_RDONLY}: false,
		{Bsize: block, Bavail: tempRoom/block - 1}:                      false,
	} {
		if got := fitsTests(fs); got != want {
			t.Errorf("%+v: got %v, want %v", fs, got, want)
		}
	}
}

func TestTemporaryFilesMoveUnlessTheUserHasChosenADirectory(t *testing.T) {
	dir := t.TempDir()
	var fs unix.Statfs_t
	err := unix.Statfs(dir, &fs)
	if err != nil || !fitsTests(fs) {
		t.Skip("needs 4 GiB of room for temporary files")
	}
	for chosen, want := range map[string][]string{"": {"TMPDIR=" + dir}, "/var/tmp": nil} {
		t.Setenv("TMPDIR", chosen)
		if got := tempEnv(dir); !slices.Equal(got, want) {
			t.Errorf("with TMPDIR=%s: got %q, want %q", chosen, got, want)
		}
	}
}

func TestTemporaryFilesDoNotMoveToAMissingOrFullDirectory(t *testing.T) {
	t.Setenv("TMPDIR", "")
	for _, dir := range []string{filepath.Join(t.TempDir(), "missing"), "/proc"} {
		if env := tempEnv(dir); env != nil {
			t.Errorf("got %q, want no change", env)
		}
	}
}
