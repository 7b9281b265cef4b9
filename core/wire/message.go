package wire

import (
	"encoding/binary"
	"strings"
	"unicode/utf8"
)

// Op is the first byte of a frame.
type Op byte

// Ops of requests and replies (docs/internals/PROTOCOL.md, section 2).
const (
	// OpAcquire requests a key. As a reply, it grants the key.
	OpAcquire Op = 'A'
	// OpRelease ends a grant. As a reply, it confirms the release.
	OpRelease Op = 'R'
	// OpRenew extends the lease of a grant. As a reply, it confirms the renewal.
	OpRenew Op = 'K'
	// OpCancel cancels an acquire. It has no reply of its own.
	OpCancel Op = 'C'
	// OpIdentify sends the host, program and process that use the connection. It has no
	// reply.
	OpIdentify Op = 'I'
	// OpTimeout means that an acquire was not granted within its wait, or was cancelled.
	OpTimeout Op = 'T'
	// OpBusy means that the server rejected an acquire, usually because a limit is reached.
	// The lock was certainly not granted.
	OpBusy Op = 'B'
	// OpNotCurrent means that the token of a release or renewal is not current.
	OpNotCurrent Op = 'N'
	// OpMoved contains the leader's address and ends the session.
	OpMoved Op = 'M'
	// OpLeader contains the leader's address.
	OpLeader Op = 'L'
	// OpError contains a Reason and ends the session.
	OpError Op = 'E'
	// OpEmpty is an empty frame, which is a keep-alive. As the first frame of a session, it
	// is the ready frame of a single server.
	OpEmpty Op = '\n'
)

// Request is a frame from a client to a server.
type Request struct {
	Op    Op
	Wait  uint8  // acquire: longest time in the queue in seconds; 0 means one immediate attempt
	Lease uint8  // acquire, renew: duration of the lease in seconds
	Owner uint64 // acquire: a number that the reply repeats; cancel: the owner of the acquire
	Token uint64 // release, renew: token of the grant; a release of token 0 is a probe
	Key   string // the key; identify: the name
	// Ext makes this an extended frame. Owner is then its ID, and Wait and Lease are unused. A decoder
	// reuses the Fields for its next frame.
	Ext *Fields
}

// Reply is a frame from a server to a client.
type Reply struct {
	Op    Op
	Token uint64 // OpAcquire, OpRelease, OpRenew, OpNotCurrent
	Owner uint64 // OpAcquire, OpTimeout, OpBusy
	Text  string // the key; OpMoved, OpLeader: the leader's host:port; OpError: the Reason
	// Ext makes this an extended frame, as in a Request.
	Ext *Fields
}

// Append appends the frame with its newline to dst. The request must be valid; Append does
// not check it.
func (r Request) Append(dst []byte) []byte {
	if r.Ext != nil {
		return appendFrame(dst, r.Op, r.Owner, r.Token, r.Key, r.Ext)
	}
	dst = append(dst, byte(r.Op))
	switch r.Op {
	case OpAcquire:
		dst = append(dst, r.Wait, r.Lease)
		dst = binary.BigEndian.AppendUint64(dst, r.Owner)
	case OpRelease:
		dst = binary.BigEndian.AppendUint64(dst, r.Token)
	case OpRenew:
		dst = append(dst, r.Lease)
		dst = binary.BigEndian.AppendUint64(dst, r.Token)
	case OpCancel:
		dst = binary.BigEndian.AppendUint64(dst, r.Owner)
	}
	dst = append(dst, r.Key...)
	return append(dst, '\n')
}

// Append appends the frame with its newline to dst. The reply must be valid; Append does
// not check it.
func (r Reply) Append(dst []byte) []byte {
	if r.Ext != nil {
		return appendFrame(dst, r.Op, r.Owner, r.Token, r.Text, r.Ext)
	}
	if r.Op == OpEmpty {
		return append(dst, '\n')
	}
	dst = append(dst, byte(r.Op))
	switch r.Op {
	case OpAcquire:
		dst = binary.BigEndian.AppendUint64(dst, r.Token)
		dst = binary.BigEndian.AppendUint64(dst, r.Owner)
	case OpTimeout, OpBusy:
		dst = binary.BigEndian.AppendUint64(dst, r.Owner)
	case OpRelease, OpRenew, OpNotCurrent:
		dst = binary.BigEndian.AppendUint64(dst, r.Token)
	}
	dst = append(dst, r.Text...)
	return append(dst, '\n')
}

// ValidKey reports whether key has 1 to MaxKey bytes of UTF-8 without spaces and newlines
// (docs/internals/PROTOCOL.md, section 2).
func ValidKey(key string) bool {
	return len(key) >= 1 && len(key) <= MaxKey &&
		strings.IndexByte(key, ' ') < 0 && strings.IndexByte(key, '\n') < 0 &&
		utf8.ValidString(key)
}

// ValidName reports whether name is valid for OpIdentify. The rules are those of a key, but
// spaces are allowed.
func ValidName(name string) bool {
	return len(name) >= 1 && len(name) <= MaxKey &&
		strings.IndexByte(name, '\n') < 0 && utf8.ValidString(name)
}
