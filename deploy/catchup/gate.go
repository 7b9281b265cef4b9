package catchup

import (
	"context"
	"time"
)

const (
	// maxDelay is how long after its start, or after it has learned of newer credentials, a node delays clients.
	maxDelay = 10 * time.Second
	// maxRecheck is how long a client with an unknown token waits for the answers of the other members. After a partition,
	// a round that hangs must end first. So this is longer than roundTimeout, minPause and lateTimeout together.
	maxRecheck = 3 * time.Second
)

// Wait returns when the node has the newest credentials that it knows of, or has tried for maxDelay.
func (u *CatchUp) Wait(ctx context.Context) {
	u.mu.Lock()
	delay := u.delay
	u.mu.Unlock()
	select {
	case <-delay.Done():
	case <-ctx.Done():
	}
}

// IsOpen reports whether Wait would return at once.
func (u *CatchUp) IsOpen() bool {
	u.mu.Lock()
	defer u.mu.Unlock()
	return u.delay.Err() != nil
}

// Recheck is Wait, after the node has asked the other members again. A node that was cut off may be elected before its
// next round, and must not reject the current token of a running job.
func (u *CatchUp) Recheck(ctx context.Context) {
	if _, wants := u.Files.Wants(); !wants {
		return
	}
	ctx, cancel := context.WithTimeout(ctx, maxDelay)
	defer cancel()

	u.mu.Lock()
	ended := u.nextRound
	select {
	case u.hurry <- struct{}{}:
	default:
	}
	u.mu.Unlock()

	select {
	case <-ended:
	case <-time.After(maxRecheck):
	case <-ctx.Done():
	}
	u.Wait(ctx)
}

// beginRound returns the channel to close at the end of the round.
func (u *CatchUp) beginRound() chan<- struct{} {
	u.mu.Lock()
	defer u.mu.Unlock()
	select {
	case <-u.hurry: // this round serves that client
	default:
	}
	ended := u.nextRound
	u.nextRound = make(chan struct{})
	return ended
}

// CatchingUp reports whether the node knows of newer credentials, and doesn't use them yet.
func (u *CatchUp) CatchingUp() bool {
	u.mu.Lock()
	defer u.mu.Unlock()
	return u.catchingUp
}

// setCatchingUp begins or ends the delay. One that is running, such as that of the start, is never extended.
func (u *CatchUp) setCatchingUp(is bool) {
	u.mu.Lock()
	was := u.catchingUp
	u.catchingUp = is
	switch {
	case !is:
		u.endDelay()
	case !was && u.delay.Err() != nil:
		u.delay, u.endDelay = context.WithTimeout(context.Background(), maxDelay)
	}
	u.mu.Unlock()

	if is != was {
		u.Changed()
	}
}
