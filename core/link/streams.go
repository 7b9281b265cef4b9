package link

import (
	"net"

	"github.com/ticketing-io/ticketing/internal/base/rawsocket"
)

// addPending registers an incoming connection. If the limit of streams is reached, it closes the
// oldest connection that has not finished its hello. It returns nil if there is none, or if the
// link is closed. The caller must call l.wg.Done after the handshake.
func (l *Link) addPending(raw net.Conn) *Conn {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.incoming >= MaxStreams {
		if oldest := l.pending.Front(); oldest != nil {
			l.drop(oldest.Value.(*Conn))
		}
	}
	if l.closed || l.incoming >= MaxStreams {
		return nil
	}
	c := &Conn{Conn: rawsocket.Conn(raw), raw: raw, link: l, incoming: true}
	c.pending = l.pending.PushBack(c)
	l.open[c] = struct{}{}
	l.incoming++
	l.wg.Add(1)
	return c
}

// notServed is the reason for rejecting a kind of stream that this node doesn't serve yet, or no
// longer serves.
const notServed = "this node is still starting, or is stopping"

// register records the kind and the peer of a pending stream, or returns an answer and the reason
// why the stream is rejected. A registered stream is never closed in favor of a newer one.
func (l *Link) register(c *Conn, kind Kind, peer Identity) (answer, string) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if _, ok := l.open[c]; !ok {
		return answerRefused, "closed in favor of a newer connection: too many pending handshakes"
	}
	switch {
	case l.listeners[kind] == nil:
		return answerRefused, notServed
	case kind == Raft && l.cut:
		return answerRefused, "raft is stopped on this node"
	case l.byKind[kind] >= maxByKind[kind]:
		return answerRefused, "too many " + kind.String() + " connections"
	}
	l.pending.Remove(c.pending)
	c.pending, c.kind, c.peer = nil, kind, peer
	l.byKind[kind]++
	return answerOK, ""
}

// SetApart makes an incoming stream stop counting toward MaxStreams and the limit of its kind. It is for uses that have
// their own limit, such as the feeds of consoles. At maxApart, the stream keeps counting. Further calls do nothing.
func (c *Conn) SetApart() {
	l := c.link
	l.mu.Lock()
	defer l.mu.Unlock()
	_, isOpen := l.open[c]
	isCounted := isOpen && c.incoming && !c.apart
	if !isCounted || l.apart >= maxApart {
		return
	}
	l.uncount(c)
	c.apart = true
	l.apart++
}

// deliver puts a stream into the queue of its listener. It closes the stream if the listener is closed.
func (l *Link) deliver(c *Conn) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if _, ok := l.open[c]; !ok {
		return // closed in the meantime
	}
	if ln := l.listeners[c.kind]; ln != nil {
		select {
		case ln.queue <- c:
			return
		default: // the queue is full of streams that were closed before they were accepted
		}
	}
	l.drop(c)
}

// addDialed registers an outgoing connection, or returns why the link allows none.
func (l *Link) addDialed(raw net.Conn, kind Kind, wantID string) (*Conn, error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if err := l.dialError(kind); err != nil {
		return nil, err
	}
	c := &Conn{Conn: rawsocket.Conn(raw), raw: raw, link: l, kind: kind, peer: Identity{ID: wantID}}
	l.open[c] = struct{}{}
	return c, nil
}

// dialError returns why the link allows no outgoing streams of this kind, or nil. The caller holds l.mu.
func (l *Link) dialError(kind Kind) error {
	switch {
	case l.closed:
		return ErrClosed
	case kind == Raft && l.cut:
		return ErrCut
	}
	return nil
}

// remove unregisters a stream. Further calls do nothing.
func (l *Link) remove(c *Conn) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.removeLocked(c)
}

// drop unregisters a stream and closes its socket. The caller holds l.mu.
func (l *Link) drop(c *Conn) {
	l.removeLocked(c)
	c.raw.Close()
}

// dropAll drops the streams that match. The caller holds l.mu.
func (l *Link) dropAll(match func(*Conn) bool) {
	for c := range l.open {
		if match(c) {
			l.drop(c)
		}
	}
}

// removeLocked is remove for callers that hold l.mu.
func (l *Link) removeLocked(c *Conn) {
	if _, ok := l.open[c]; !ok {
		return
	}
	delete(l.open, c)
	if c.pending != nil {
		l.pending.Remove(c.pending)
		c.pending = nil
	}
	switch {
	case c.apart:
		l.apart--
	case c.incoming:
		l.uncount(c)
	}
}

// uncount frees the place of an incoming stream. The caller holds l.mu.
func (l *Link) uncount(c *Conn) {
	l.incoming--
	if c.kind != 0 { // it was registered with its kind
		l.byKind[c.kind]--
	}
}
