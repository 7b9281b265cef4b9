package link

import "net"

// listener accepts the streams of one kind. A link has at most one open listener for each kind.
type listener struct {
	link  *Link
	kind  Kind
	queue chan *Conn    // finished their hello, but not accepted yet
	done  chan struct{} // closed by endListener
}

// Raft returns the listener for raft streams from other nodes. Each accepted connection is a *Conn. The
// link rejects raft streams before the first call of Raft, and after the listener is closed. Closing it
// also closes the streams that are not accepted yet. After that, Raft returns a new listener.
func (l *Link) Raft() net.Listener { return l.listener(Raft) }

// Control returns the listener for control streams. It works like Raft.
func (l *Link) Control() net.Listener { return l.listener(Control) }

// Admin returns the listener for admin streams. It works like Raft.
func (l *Link) Admin() net.Listener { return l.listener(Admin) }

// Locks returns the listener for streams with lock requests. It works like Raft.
func (l *Link) Locks() net.Listener { return l.listener(Locks) }

func (l *Link) listener(kind Kind) net.Listener {
	l.mu.Lock()
	defer l.mu.Unlock()
	if open := l.listeners[kind]; open != nil {
		return open
	}
	ln := &listener{link: l, kind: kind, queue: make(chan *Conn, MaxStreams), done: make(chan struct{})}
	if l.closed {
		close(ln.done)
		return ln
	}
	l.listeners[kind] = ln
	return ln
}

// Accept returns the next stream. It returns net.ErrClosed after the listener or the link is closed.
func (ln *listener) Accept() (net.Conn, error) {
	select {
	case <-ln.done: // checked first, because the queue may still hold streams
		return nil, net.ErrClosed
	default:
	}
	select {
	case c := <-ln.queue:
		return c, nil
	case <-ln.done:
		return nil, net.ErrClosed
	}
}

// Close closes the listener. Further calls do nothing.
func (ln *listener) Close() error {
	ln.link.mu.Lock()
	defer ln.link.mu.Unlock()
	ln.link.endListener(ln)
	return nil
}

// Addr returns the link's address.
func (ln *listener) Addr() net.Addr { return ln.link.Addr() }

// endListener closes a listener. The caller holds l.mu.
func (l *Link) endListener(ln *listener) {
	if l.listeners[ln.kind] != ln {
		return
	}
	delete(l.listeners, ln.kind)
	close(ln.done)
	l.dropQueued(ln)
}

// dropQueued closes the streams that are not accepted yet. The caller holds l.mu.
func (l *Link) dropQueued(ln *listener) {
	for {
		select {
		case c := <-ln.queue:
			l.drop(c)
		default:
			return
		}
	}
}
