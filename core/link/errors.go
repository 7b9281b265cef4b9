package link

import "errors"

// Reasons why Dial fails.
var (
	// ErrRemoved means that this node was removed from the cluster.
	ErrRemoved = errors.New("this node was removed from the cluster")
	// ErrWrongNode means that another node uses the dialed address.
	ErrWrongNode = errors.New("another node is at this address")
	// ErrForeign means that the Screen of the other side has refused this node.
	ErrForeign = errors.New("the node belongs to another cluster")
	// ErrVersion means that the two sides have no protocol version in common.
	ErrVersion = errors.New("incompatible cluster protocol version")
	// ErrTooOld means that the other side runs a program that this one can't work with.
	ErrTooOld = errors.New("the node runs a version of Ticketing that is too old: upgrade it to 0.11.0 or later")
	// ErrRefused means that the other side rejected the stream. It does not trust this side's
	// certificate, does not know or serve this kind of stream, or has too many of them.
	ErrRefused = errors.New("connection rejected by the node")
	// ErrUntrusted means that the other side did not prove to be a node of this cluster.
	ErrUntrusted = errors.New("cannot verify that this is a node of the cluster")
	// ErrInsecure means that a stream without TLS would leave this machine.
	ErrInsecure = errors.New("connections to other machines require TLS")
	// ErrCut means that Link.Cut has stopped raft on this side.
	ErrCut = errors.New("raft is stopped on this node")
	// ErrClosed means that the link is closed.
	ErrClosed = errors.New("link closed")
)
