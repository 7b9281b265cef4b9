package runreport

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/ticketing-io/ticketing/client"
	"github.com/ticketing-io/ticketing/core/wire"
	"github.com/ticketing-io/ticketing/internal/clientlib/clientfile"
	"github.com/ticketing-io/ticketing/internal/clientlib/clienthook"
)

const (
	// answerTime limits the wait for the answer to a report.
	answerTime = 5 * time.Second
	// probeDelay is how long after the ready frame a server without the extension is asked to show that.
	probeDelay = 250 * time.Millisecond
	// readSize is the size of a read in bytes.
	readSize = 1024
)

// finalError is an error that another attempt would get too.
type finalError struct{ error }

// Unwrap returns the error.
func (e finalError) Unwrap() error { return e.error }

func isFinal(err error) bool {
	_, final := errors.AsType[finalError](err)
	return final
}

// followerError is the answer of a node that doesn't lead.
type followerError struct{ leader string }

func (e followerError) Error() string { return fmt.Sprintf("not the leader, which is %q", e.leader) }

var (
	errTooOld      = finalError{errors.New("the server is too old for watched runs; upgrade it")}
	errNotACluster = finalError{errors.New("this is a single server, but several addresses are configured; use one address, or a cluster")}
	errLockEnded   = finalError{errors.New("its lock had already ended")}
	errOutOfOrder  = errors.New(`the server is out of service; "ticketing status" shows the reason`)
	errCrowded     = errors.New("the server keeps its last connections for locks")
)

// line is one connection to a serving node. It has one request in flight at most, and one user at a time.
type line struct {
	cluster
	link    clienthook.Link
	decoder wire.ReplyDecoder
	buffer  [readSize]byte
	lastID  uint64
	isReady bool // the node serves, and has accepted the client token
}

// openLine connects to one address. Its error is a followerError if the node names another one as the leader.
func openLine(ctx context.Context, to *servers, addr string) (*line, error) {
	ctx, cancel := context.WithTimeout(ctx, wire.HandshakeTimeout)
	defer cancel()
	link, err := to.linker().Open(ctx, addr)
	switch {
	case clienthook.WorthRetrying(err):
		return nil, err
	case err != nil:
		return nil, finalError{err}
	}

	l := &line{cluster: cluster{Leader: addr}, link: link}
	l.decoder.Extend()
	l.decoder.Feed(link.Rest)
	err = l.during(ctx, func() error { return l.greet(len(to.linker().Addrs()) > 1) })
	if err != nil {
		l.close()
		return nil, err
	}
	return l, nil
}

// close may be called on nil.
func (l *line) close() {
	if l != nil {
		l.link.Socket.Close()
	}
}

// during calls talk, and closes the line if ctx ends meanwhile.
func (l *line) during(ctx context.Context, talk func() error) error {
	stop := context.AfterFunc(ctx, l.close)
	err := talk()
	stop()
	if err != nil && ctx.Err() != nil {
		return errors.New("connected, but the server did not answer in time")
	}
	return err
}

// greet learns the node's state. The hello doesn't wait for the ready frame, which saves a round trip.
func (l *line) greet(needsCluster bool) error {
	l.write(wire.Request{Op: wire.OpIdentify, Key: wire.Hello})
	ready, err := l.read()
	if err != nil {
		return err
	}
	isSingle := ready.Op == wire.OpEmpty
	if isSingle && needsCluster {
		return errNotACluster
	}

	probe := time.AfterFunc(probeDelay, func() { l.write(wire.Request{Op: wire.OpRelease, Key: "ticketing"}) })
	defer probe.Stop()
	for {
		r, err := l.read()
		switch {
		case err != nil:
			return err
		case r.Op == wire.OpNotCurrent:
			return errTooOld
		case r.Op != wire.OpState:
		case !r.Ext.Serving && isSingle:
			return errOutOfOrder
		case !r.Ext.Serving:
			return followerError{ready.Text}
		default:
			return l.accept(r.Ext)
		}
	}
}

// accept takes over the state of a serving node, unless that must get no requests.
func (l *line) accept(state *wire.Fields) error {
	err := clienthook.CheckLevel(state.Level)
	if err != nil {
		return finalError{err}
	}
	l.isReady, l.Origin = true, state.Origin
	return nil
}

// report sends one report or release under a client's name, and returns the answer. After an error that is not final, close the line.
func (l *line) report(ctx context.Context, name string, request wire.Request) (answer *wire.Fields, err error) {
	ctx, cancel := context.WithTimeout(ctx, answerTime)
	defer cancel()
	l.lastID++
	request.Owner = l.lastID
	err = l.during(ctx, func() error {
		l.write(wire.Request{Op: wire.OpIdentify, Key: name}, request)
		answer, err = l.readAnswer()
		return err
	})
	if err != nil {
		return nil, fmt.Errorf("%s: %w", l.Leader, err)
	}
	return answer, nil
}

func (l *line) readAnswer() (*wire.Fields, error) {
	for {
		r, err := l.read()
		switch {
		case err != nil:
			return nil, err
		case r.Ext == nil || r.Owner != l.lastID: // news about the cluster, which the answer will show too
		case r.Op == wire.OpWatch, r.Op == wire.OpRelease:
			return new(*r.Ext), nil
		case r.Op == wire.OpNotCurrent:
			return nil, errLockEnded
		case r.Ext.Code == wire.CodeCrowded:
			return nil, errCrowded
		case r.Op == wire.OpFailed:
			return nil, finalError{fmt.Errorf("the server rejected it (%s): %s", r.Ext.Code, r.Ext.Message)}
		default:
			return nil, fmt.Errorf("the server is busy (%s)", r.Ext.Code)
		}
	}
}

// write leaves an error to the next read, which may find the server's reason for it.
func (l *line) write(requests ...wire.Request) {
	var frames []byte
	for _, r := range requests {
		frames = r.Append(frames)
	}
	_, _ = l.link.Conn.Write(frames)
}

// read returns the next frame, which is valid until the next call. A frame that ends the session is an error.
func (l *line) read() (wire.Reply, error) {
	for {
		r, complete := l.decoder.Next()
		if complete {
			return r, l.endedBy(r)
		}
		if l.decoder.Err() != nil {
			return r, fmt.Errorf("%w: malformed reply: %w", client.ErrProtocol, l.decoder.Err())
		}

		n, err := l.link.Conn.Read(l.buffer[:])
		if n == 0 && err != nil {
			return r, fmt.Errorf("read: %w", err)
		}
		l.decoder.Feed(l.buffer[:n])
	}
}

func (l *line) endedBy(r wire.Reply) error {
	switch {
	case r.Op == wire.OpMoved:
		return followerError{r.Text}
	case r.Op != wire.OpError:
		return nil
	case wire.Reason(r.Text) != wire.AuthFailed || l.isReady: // the next line may have a new token
		return fmt.Errorf("the server closed the connection with error %q", r.Text)
	case l.link.NoToken && l.link.TokenHint == "":
		return finalError{fmt.Errorf("%w: %w: %s", client.ErrAuthFailed, clienthook.ErrNoToken, clientfile.HowToGet)}
	case l.link.TokenHint != "":
		return finalError{fmt.Errorf("%w; check the client token: %s", client.ErrAuthFailed, l.link.TokenHint)}
	}
	return finalError{fmt.Errorf("%w; check the client token", client.ErrAuthFailed)}
}
