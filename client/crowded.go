package client

import "time"

// The pause of Hold after a crowded server has rejected its waiter doubles between these.
const (
	crowdedPauseFirst   = 2 * time.Second
	crowdedPauseLongest = 8 * time.Second
)

// disconnectIfIdle closes all sessions until reconnect is called, unless a lock or a request needs
// them. Followers count too: one of them is the next leader. Callers hold b.mu, as for reconnect.
func (b *Broker) disconnectIfIdle() {
	if b.disconnected != nil || b.heldCount+b.acquires.used+b.releases.used+b.renewals.used+b.observers.used > 0 {
		return
	}
	b.disconnected = make(chan struct{})
	for s := range b.sessions {
		b.end(s, errCrowded, b.clock.mono())
	}
}

func (b *Broker) reconnect() {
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
