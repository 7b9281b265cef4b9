package link

import (
	"context"
	"fmt"
)

// CheckVersion1 sets a function that must approve each raft stream to or from a node that speaks version 1.
// Two releases speak it, and can't read each other's entries. addr is empty if the other node has dialed.
// The function may open control streams. Call CheckVersion1 before Start and Dial.
func (l *Link) CheckVersion1(check func(ctx context.Context, id, addr string) error) {
	l.checkVersion1 = check
}

// checkRelease checks the other side of the stream that h asks for. It runs during the handshake, so
// its result is about the process at the other end, and not about one from before a restart.
func (l *Link) checkRelease(ctx context.Context, h hello, id, addr string) error {
	if h.version != 1 || Kind(h.code) != Raft || l.checkVersion1 == nil {
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, HandshakeTimeout)
	defer cancel()
	if err := l.checkVersion1(ctx, id, addr); err != nil {
		return fmt.Errorf("check the release of node %s: %w", id, err)
	}
	return nil
}
