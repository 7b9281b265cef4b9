//go:build unix

package backups

import (
	"errors"
	"path/filepath"
	"syscall"
	"testing"
)

// withoutDescriptors calls do while this process can open no file. Unlike a file's mode, that also stops root.
func withoutDescriptors(t *testing.T, do func()) {
	t.Helper()
	var limit syscall.Rlimit
	if err := syscall.Getrlimit(syscall.RLIMIT_NOFILE, &limit); err != nil {
		t.Fatal(err)
	}
	if err := syscall.Setrlimit(syscall.RLIMIT_NOFILE, &syscall.Rlimit{Max: limit.Max}); err != nil {
		t.Fatal(err)
	}
	defer syscall.Setrlimit(syscall.RLIMIT_NOFILE, &limit)
	do()
}

func TestBackupThatCannotBeReadIsKept(t *testing.T) {
	name := filepath.Join(t.TempDir(), "locks")
	saveDays(t, name, first, 0, 1)

	var stored Stored
	var err error
	withoutDescriptors(t, func() { _, err = makeRoom(name, emptyBackup(lost, 1)) })
	if !errors.Is(err, ErrRecordsLost) {
		t.Errorf("after a loss: got %v", err)
	}

	withoutDescriptors(t, func() { stored, err = makeRoom(name, emptyBackup(second, 1)) })
	if p, _ := readProvenance(stored.SetAside); err != nil || p != first {
		t.Errorf("for another origin: got %v, and set aside %+v", err, p)
	}
}
