package raftfix

import (
	"errors"
	"fmt"
	"runtime"

	"github.com/hashicorp/raft"
)

// Bug: raft panics if it can't read an entry at its start, or when it applies the entry. A full disk is
// enough for that, if a former leader's last write has failed.

// withoutPanics calls start with a log for raft, and returns an error where raft would panic.
func withoutPanics(log raft.LogStore, fail func(error), start func(raft.LogStore) error) error {
	unreadable, done := make(chan error, 1), make(chan error)
	guarded := exitingLog{log, func(err error) {
		fail(err)
		select {
		case unreadable <- err:
		default:
		}
	}}
	go func() {
		returned := false
		defer func() {
			if p := recover(); p != nil {
				done <- fmt.Errorf("%w: %v", ErrInconsistent, p)
			} else if !returned {
				done <- <-unreadable
			}
		}()
		done <- start(guarded)
		returned = true
	}()
	return <-done
}

// exitingLog is a log that never returns a read error to raft.
type exitingLog struct {
	raft.LogStore
	fail func(error)
}

// GetLog reads an entry. If the store fails, it reports that and ends the calling goroutine. Raft's
// goroutines clean up in deferred calls: a request gets a rejection, and Shutdown works.
func (l exitingLog) GetLog(index uint64, entry *raft.Log) error {
	err := l.LogStore.GetLog(index, entry)
	if err != nil && !errors.Is(err, raft.ErrLogNotFound) {
		l.fail(fmt.Errorf("read entry %d: %w", index, err))
		runtime.Goexit()
	}
	return err
}

// IsMonotonic reports whether the store rejects gaps.
func (l exitingLog) IsMonotonic() bool {
	m, ok := l.LogStore.(raft.MonotonicLogStore)
	return ok && m.IsMonotonic()
}
