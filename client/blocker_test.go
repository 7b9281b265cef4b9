package client

import (
	"errors"
	"testing"
	"time"

	"github.com/ticketing-io/ticketing/core/wire"
)

// A service hangs with a lock, and another one asks with the wait that the manual recommends.
func TestAShortWaitNamesTheHolder(t *testing.T) {
	inCluster(t, func(l *lab, c *cluster, web *Broker) {
		const wait, name = 200 * time.Millisecond, "web-1 billing[77]"
		billing := l.broker(c.expose("billing-"), func(cfg *Config) { cfg.Name = name })
		l.holdKeys(billing, HoldOptions{}, "order-42").wantWorking(true)

		waiter := l.holdKeys(web, HoldOptions{Wait: wait}, "order-42")
		waiter.wantError("timeout", "held")
		held, _ := errors.AsType[HeldError](waiter.err)
		want := HeldError{Key: "order-42", Holder: name, HeldFor: wait, HolderCount: 1}
		if held != want {
			l.Fatalf("got %#v in %v", held, waiter.err)
		}
		// The text must not reveal the holder's token.
		const text = `acquire "order-42" (wait 200ms, lease 15s) at member-2:5225 after 200ms: timeout: ` +
			`another client holds the lock: "web-1 billing[77]" has held it for 200ms`
		if waiter.err.Error() != text {
			l.Errorf("got the text %q", waiter.err)
		}
	})
}

func TestAReservationShowsItsNoteAndItsEnd(t *testing.T) {
	inLab(t, func(l *lab) {
		const note, left = "pipeline\n7", 2 * time.Hour
		b, _, p := l.openExtended()
		waiter := l.holdKeys(b, HoldOptions{Try: true}, "k")
		var x wire.Fields
		x.SetBlocker(wire.Blocker{Name: "ci", Count: 1, Note: note, Reserve: left})
		p.send(extended(answer(wire.OpTimeout, p.acquire("k")), x))
		held, _ := errors.AsType[HeldError](waiter.join().err)
		if held.Note != note || held.ReservedFor != left {
			l.Errorf("got %#v", held)
		}
		for _, err := range []error{waiter.err, held} {
			wantText(l, err, "reserved it for another 2h", `"pipeline\n7"`)
		}

		x.Holders = wire.EncodeHolders([]wire.Holder{{Token: 7, Slots: 1, Note: note}})
		if seen := observationOf(&x).Holders[0]; seen.Note != note || seen.ReservedFor != left {
			l.Errorf("got %#v", seen)
		}
	})
}
