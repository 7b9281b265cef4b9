package link

import (
	"errors"
	"fmt"
	"io"
)

// A hello consists of the magic, the version, a code, the lengths of two IDs, and the IDs. This
// form never changes, so that two sides without a common version can still say so.
const (
	magic         = "TKLK"
	helloHeader   = len(magic) + 4
	maxHello      = helloHeader + 2*MaxID
	version       = 3 // newest supported version
	oldestVersion = 3 // oldest supported version
)

// answer is the code in a hello of the listening side.
type answer byte

const (
	answerOK answer = iota
	answerRefused
	answerRemoved
	answerWrongNode
	answerVersion
	answerForeign
)

// err returns the error that an answer means for the dialing side, or nil for answerOK.
func (a answer) err() error {
	switch a {
	case answerOK:
		return nil
	case answerRemoved:
		return ErrRemoved
	case answerWrongNode:
		return ErrWrongNode
	case answerVersion:
		return ErrVersion
	case answerForeign:
		return ErrForeign
	default: // answerRefused, or a reason that only newer versions know
		return ErrRefused
	}
}

// hello is a handshake message. The listening side sends one as a greeting, the dialing side
// answers with its own, and the listening side then accepts or rejects the stream.
type hello struct {
	version byte
	code    byte   // an answer from the listening side, a Kind from the dialing side
	id      string // the sender's node ID; empty for operators, and when the listening side rejects
	want    string // the node that the dialing side wants; empty for any
}

var errNoHello = errors.New("invalid cluster handshake")

func appendHello(dst []byte, h hello) []byte {
	dst = append(dst, magic...)
	dst = append(dst, h.version, h.code, byte(len(h.id)), byte(len(h.want)))
	dst = append(dst, h.id...)
	return append(dst, h.want...)
}

// readHello reads exactly one hello. The bytes after it belong to the stream.
func readHello(r io.Reader) (hello, error) {
	var buf [maxHello]byte
	head := buf[:helloHeader]
	if _, err := io.ReadFull(r, head[:len(magic)]); err != nil {
		return hello{}, fmt.Errorf("read cluster handshake: %w", err)
	}
	// Check the magic before reading on. A client of another protocol may be waiting for an answer.
	if string(head[:len(magic)]) != magic {
		return hello{}, errNoHello
	}
	if _, err := io.ReadFull(r, head[len(magic):]); err != nil {
		return hello{}, fmt.Errorf("read cluster handshake: %w", err)
	}
	h := hello{version: head[4], code: head[5]}
	idLen, wantLen := int(head[6]), int(head[7])
	if idLen > MaxID || wantLen > MaxID {
		return hello{}, fmt.Errorf("%w: node IDs of %d and %d bytes exceed the limit of %d", errNoHello, idLen, wantLen, MaxID)
	}
	ids := buf[helloHeader : helloHeader+idLen+wantLen]
	if _, err := io.ReadFull(r, ids); err != nil {
		return hello{}, fmt.Errorf("read cluster handshake: %w", err)
	}
	h.id, h.want = string(ids[:idLen]), string(ids[idLen:])
	for _, id := range []string{h.id, h.want} {
		if id != "" && !ValidID(id) {
			return hello{}, fmt.Errorf("%w: invalid node ID %q", errNoHello, id)
		}
	}
	return h, nil
}
