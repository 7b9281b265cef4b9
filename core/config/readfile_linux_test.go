package config

import (
	"errors"
	"os"
	"runtime"
	"syscall"
	"testing"
)

// faultsWithoutRoot loads a configuration on a thread for which the permissions of files count, also if root runs the test.
func faultsWithoutRoot(from Sources) Faults {
	const nobody = 65534
	result := make(chan Faults)
	go func() {
		runtime.LockOSThread()                                 // never unlocked, so the thread ends with the goroutine
		syscall.RawSyscall(syscall.SYS_SETFSUID, nobody, 0, 0) // it has no effect for other users
		_, _, err := Load(from)
		faults, _ := errors.AsType[Faults](err)
		result <- faults
	}()
	return <-result
}

// check-config tells root how to let the service read a file whose fault has this mark.
func TestEachFileOfTheLinkCanBeUnreadable(t *testing.T) {
	copyTestdata(t)
	chmod := func(mode os.FileMode, names ...string) {
		for _, name := range names {
			if err := os.Chmod(name, mode); err != nil {
				t.Fatal(err)
			}
		}
	}
	chmod(0o755, ".")
	files := []string{"cluster-foreign.toml", "server.pem", "server.key", "ca.pem"}
	for _, closed := range files {
		chmod(0o644, files...)
		chmod(0, closed)
		if faults := faultsWithoutRoot(Sources{File: files[0]}); len(faults) != 1 || !faults[0].Unreadable {
			t.Errorf("%s: got %#v", closed, faults)
		}
	}

	chmod(0o644, files...)
	if faults := faultsWithoutRoot(Sources{File: files[0]}); len(faults) != 1 || faults[0].Unreadable {
		t.Errorf("a readable certificate that is not a node's: got %#v", faults)
	}
}
