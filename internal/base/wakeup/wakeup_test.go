package wakeup

import (
	"testing"
	"testing/synctest"
	"time"
)

func TestUntilEndsAtTheNextMultiple(t *testing.T) {
	synctest.Test(t, func(t *testing.T) { // fake time begins at midnight
		if got := Until(time.Second); got != time.Second {
			t.Errorf("at a multiple: got %v, want a whole period", got)
		}
		time.Sleep(1300 * time.Millisecond)
		if got := Until(time.Second); got != 700*time.Millisecond {
			t.Errorf("got %v, want 700ms", got)
		}
	})
}

func TestTickersShareTheirWakeUps(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		midnight := time.Now()
		time.Sleep(30 * time.Millisecond)
		fast := NewTicker(250 * time.Millisecond)
		defer fast.Stop()
		time.Sleep(70 * time.Millisecond)
		slow := NewTicker(time.Second)
		defer slow.Stop()

		for n := range time.Duration(12) {
			<-fast.C
			at := time.Since(midnight)
			if want := (n + 1) * 250 * time.Millisecond; at != want {
				t.Fatalf("tick at %v, want %v", at, want)
			}
			synctest.Wait()
			if got, want := hasTick(slow), at%time.Second == 0; got != want {
				t.Fatalf("at %v, the slow ticker has a tick: %v, want %v", at, got, want)
			}
		}
	})
}

func TestTickerKeepsOneTickUntilItIsStopped(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ticker := NewTicker(time.Second)
		time.Sleep(3500 * time.Millisecond)
		if !hasTick(ticker) || hasTick(ticker) {
			t.Error("a slow receiver must find exactly one tick")
		}
		ticker.Stop()
		time.Sleep(time.Minute)
		if hasTick(ticker) {
			t.Error("tick after Stop")
		}
	})
}

func hasTick(t *Ticker) bool {
	select {
	case <-t.C:
		return true
	default:
		return false
	}
}
