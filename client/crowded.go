package client

import (
	"fmt"
	"time"
)

// The pause of Hold after a crowded server has rejected its waiter doubles between these.
const (
	crowdedPauseFirst   = 2 * time.Second
	crowdedPauseLongest = 8 * time.Second
)

// errLeft ends the sessions of a broker that leaves a crowded server by itself.
var errLeft = fmt.Errorf("disconnected: %w", errCrowded)

// disconnectIfIdle closes all sessions until reconnect is called, unless a lock or a request needs
// them. Followers count too: one of them is the next leader. Callers hold b.mu, as for reconnect.
func (b *Broker) disconnectIfIdle() {
	if b.disconnected != nil || b.heldCount+b.acquires.used+b.releases.used+b.renewals.used+b.observers.used > 0 {
		return
	}
	b.disconnected = make(chan struct{})
	for s := range b.sessions {
		b.end(s, errLeft, b.clock.mono())
	}
}

// restIfIdle keeps a broker without work away from a server that has closed its session as idle. If it dialed again, it would
// displace another client. A follower's close doesn't count while the leader has room.
func (b *Broker) restIfIdle() {
	if b.serving != nil || b.disconnected != nil {
		return
	}
	b.disconnectIfIdle()
	b.resting = b.disconnected != nil
}

func (b *Broker) reconnect() {
	b.resting = false
	if b.disconnected != nil {
		close(b.disconnected)
		b.disconnected = nil
	}
}

// awaitReconnect waits until the broker may dial. It returns false when the broker closes.
func (b *Broker) awaitReconnect() bool {
	b.mu.Lock()
	disconnected := b.disconnected
	b.unlock()
	return disconnected == nil || b.sleepUntil(disconnected, never)
}
