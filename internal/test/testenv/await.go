package testenv

import (
	"errors"
	"testing"
	"time"
)

// Patience is the limit for what a test waits for in real time. It is so long that only a real failure reaches it on a
// busy machine.
const Patience = time.Minute

// The pause between two looks doubles, up to a part of the limit: 100 ms with Patience. So a quick test stays quick, and a
// long wait leaves the processors to the servers.
const firstPause, pausesPerLimit = 2 * time.Millisecond, 600

// Await repeats done until it returns true. After Patience, it fails the test with what it has waited for.
func Await(t testing.TB, what string, done func() bool) {
	t.Helper()
	AwaitWithin(t, Patience, what, done)
}

// AwaitWithin is Await with another limit.
func AwaitWithin(t testing.TB, limit time.Duration, what string, done func() bool) {
	t.Helper()
	AwaitNoError(t, limit, func() error {
		if done() {
			return nil
		}
		return errors.New(what)
	})
}

// AwaitNoError repeats look until it returns nil. After the limit, it fails the test with the last error.
func AwaitNoError(t testing.TB, limit time.Duration, look func() error) {
	t.Helper()
	end := time.Now().Add(limit)
	longestPause := max(firstPause, limit/pausesPerLimit)
	for pause := firstPause; ; pause = min(2*pause, longestPause) {
		err := look()
		if err == nil {
			return
		}
		if time.Now().After(end) {
			t.Fatalf("waited %v in vain: %v", limit, err)
		}
		<-time.After(pause)
	}
}
