package client

import (
	"context"
	"errors"
	"fmt"
	"iter"
	"math"
	"time"

	"github.com/ticketing-io/ticketing/core/wire"
)

const (
	// observeWait is how long the server may keep a request for the holders if they don't change.
	observeWait = 5 * time.Second
	// observeGrace is how much later its answer may arrive before the observer is cut off.
	observeGrace = 2 * time.Second
)

// Holder describes a client that holds a lock, as [Broker.Observe] reports it.
type Holder struct {
	Token uint64
	Name  string // chosen by the holder, like Note: escape both before you display them
	Note  string // HoldOptions.Note
	Slots int    // 1 for an exclusive lock, 0 for a shared one, otherwise HoldOptions.Slots
	// ReservedFor is the time left if the holder has reserved the lock with "ticketing acquire --for", or 0.
	ReservedFor time.Duration
}

// Observation lists the holders of a lock at one moment.
type Observation struct {
	Count   int      // 0 if the key is free or cooling down
	Holders []Holder // the oldest 64, oldest first
}

// Observe watches who holds the lock named key, without acquiring it. It yields the current holders, even if there are
// none, and then each newer state:
//
//	for seen, err := range broker.Observe(ctx, "scheduler") {
//		switch {
//		case errors.Is(err, client.ErrCutOff): // the leader is unknown; the loop continues
//		case err != nil:
//			return err
//		case seen.Count > 0:
//			follow(seen.Holders[0].Note)
//		}
//	}
//
// It never yields an older state after a newer one. A slow loop skips to the newest state. It can take 5 seconds to
// notice that a holder has reserved its lock, or has extended the reservation.
//
// If the connection or the cluster's leader is lost, or no server confirms the state for 7 seconds, Observe yields
// ErrCutOff once. It keeps trying, and then yields the current state, even if that hasn't changed. Any other error ends
// the sequence: ErrCancelled, ErrClosed, ErrDenied, ErrAuthFailed, ErrConfig, ErrUnsupported or ErrInvalidKey.
//
// An observation can be outdated by the time it arrives, so it never replaces holding the lock.
func (b *Broker) Observe(ctx context.Context, key string) iter.Seq2[Observation, error] {
	return func(yield func(Observation, error) bool) {
		var version uint64 // of the caller's state; 0 if it has none
		var wait, reserved time.Duration
		cutOff, pause := false, holdRetryFirst
		for {
			x, err := b.observeOnce(ctx, key, observeRequest{version: version, wait: wait})
			switch {
			case err == nil:
				isNews := x.Version != version || x.Reserve > reserved // an extension doesn't change the version
				if isNews && !yield(observationOf(x), nil) {
					return
				}
				version, reserved = x.Version, x.Reserve
				wait, cutOff, pause = observeWait, false, holdRetryFirst
				continue
			case !worthRetrying(err):
				yield(Observation{}, err)
				return
			case !cutOff && !errors.Is(err, errCrowded): // a crowded server still answers without a wait
				version, cutOff = 0, true
				if !yield(Observation{}, fmt.Errorf("%w: %w", ErrCutOff, err)) {
					return
				}
			}
			wait, pause = 0, b.pause(ctx, pause, never, nil, err)
		}
	}
}

func observationOf(x *wire.Fields) Observation {
	o := Observation{Count: int(x.Count)}
	for _, h := range x.Holders.List() {
		if h.Slots == wire.Unlimited {
			h.Slots = 0
		}
		holder := Holder{Token: h.Token, Name: h.Name, Note: h.Note, Slots: int(min(uint64(h.Slots), math.MaxInt))}
		holder.ReservedFor = x.Reserve // a reservation is exclusive, so it belongs to the only holder
		o.Holders = append(o.Holders, holder)
	}
	return o
}

// observeRequest asks for the holders of a key, or for the state of one grant.
type observeRequest struct {
	version uint64 // of the holders that the caller knows
	token   uint64 // of the grant, or 0
	wait    time.Duration
}

// observeOnce returns the server's answer when it has news, or after the wait.
func (b *Broker) observeOnce(ctx context.Context, key string, o observeRequest) (*wire.Fields, error) {
	x := &wire.Fields{Wait: o.wait, Options: wire.Options{Version: o.version}}
	return b.query(ctx, wire.Request{Op: wire.OpObserve, Key: key, Token: o.token, Ext: x})
}
