package testenv

import (
	"io/fs"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"sync"
	"testing"
)

// StateVariable is the variable below whose directory "ticketing run" stores the results of watched runs.
const StateVariable = "XDG_STATE_HOME"

var (
	stateMu   sync.Mutex
	stateDirs = map[testing.TB]string{}
)

// StateDir returns the value of StateVariable for a test. When the test ends, so do the senders of its results.
func StateDir(t testing.TB) string {
	t.Helper()
	stateMu.Lock()
	defer stateMu.Unlock()
	if stateDirs[t] != "" {
		return stateDirs[t]
	}

	dir, err := os.MkdirTemp("", "state")
	if err != nil {
		t.Fatal(err)
	}
	stateDirs[t] = dir
	t.Cleanup(func() {
		RemoveWithSenders(dir)
		stateMu.Lock()
		defer stateMu.Unlock()
		delete(stateDirs, t)
	})
	return dir
}

// StateEnv returns the variable for StateDir as NAME=VALUE.
func StateEnv(t testing.TB) string { return StateVariable + "=" + StateDir(t) }

// Senders returns the process IDs of the senders whose store is below a directory.
func Senders(dir string) (pids []int) {
	_ = filepath.WalkDir(dir, func(path string, _ fs.DirEntry, _ error) error { // files come and go
		if filepath.Ext(path) != ".lock" {
			return nil
		}
		content, _ := os.ReadFile(path)
		pid, _ := strconv.Atoi(strings.TrimSpace(string(content)))
		open, _ := filepath.Glob("/proc/" + strconv.Itoa(pid) + "/fd/*")
		for _, fd := range open {
			target, _ := os.Readlink(fd)
			if target == path { // so the number is not that of an unrelated process
				pids = append(pids, pid)
			}
		}
		return nil
	})
	return pids
}

// RemoveWithSenders removes a directory, and kills the senders whose store is below it. One that is just starting finds no
// store, and exits.
func RemoveWithSenders(dir string) {
	for _, pid := range Senders(dir) {
		sender, err := os.FindProcess(pid)
		if err == nil && pid != os.Getpid() {
			_ = sender.Kill() // it may have ended
		}
	}
	os.RemoveAll(dir)
}
