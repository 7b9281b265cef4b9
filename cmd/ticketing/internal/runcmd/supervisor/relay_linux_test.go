package supervisor

import (
	"syscall"
	"testing"
	"time"
)

func TestSignalIsABroadcastIfItAlsoReachesTheGuard(t *testing.T) {
	const now = time.Hour
	for offset, want := range map[time.Duration]bool{-time.Minute: false, -broadcastWindow: true, 0: true, broadcastWindow: true} {
		var r relay
		r.reachedGuard(syscall.SIGHUP, now)
		r.reachedGuard(syscall.SIGTERM, now+offset)
		r.reachedRun(syscall.SIGTERM, now)
		r.reachedRun(syscall.SIGTERM, now+time.Millisecond)
		if due := r.due(now + broadcastWindow - 1); len(due) != 0 {
			t.Errorf("due too early: %+v", due)
		}
		if due := r.due(now + broadcastWindow); len(due) != 1 || due[0].broadcast != want || r.next() != endless {
			t.Errorf("at the guard after %s: got %+v, want one signal with broadcast %t", offset, due, want)
		}
	}
}

func TestNewSignalDoesNotWaitForARepeatedOne(t *testing.T) {
	var r relay
	r.repeat(syscall.SIGTERM, time.Hour)
	r.reachedRun(syscall.SIGTERM, 0)
	if due := r.due(broadcastWindow); len(due) != 1 || due[0].repeated || r.next() != endless {
		t.Errorf("got %+v, want only the new signal", due)
	}
}

func TestASignalFromBeforeTheStartOfAWatchedCommandIsNoBroadcast(t *testing.T) {
	w := watcher{attempt: new(Job).begin()}
	w.onEarlySignal(syscall.SIGTERM)
	w.relay.reachedGuard(syscall.SIGTERM, bootTime())
	if due := w.relay.due(endless); len(due) != 1 || due[0].broadcast || w.end.Interrupt != syscall.SIGTERM {
		t.Errorf("got %+v and the interrupt %d, want a TERM to forward", due, w.end.Interrupt)
	}
}
