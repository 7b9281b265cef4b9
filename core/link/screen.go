package link

import (
	"encoding/binary"
	"fmt"
	"io"
)

// MaxIntroduction is the maximum length of an introduction in bytes. An introduction follows a hello, after 2 bytes with
// its length. That of the listening side follows only answerOK and answerForeign, and not the greeting.
const MaxIntroduction = 4 << 10

// Screen keeps out the nodes of other clusters that have the same CA. Its methods must not block.
type Screen interface {
	// Introduce returns what this node tells the other side of a new stream, at most MaxIntroduction bytes.
	Introduce() []byte
	// Admit returns an error unless a node belongs to this node's cluster.
	Admit(id string, introduction []byte) error
}

// SetScreen makes both sides of each stream between nodes check the other. That comes before the check for a removed
// node, so another cluster can't remove this one. Call SetScreen before Start and Dial.
func (l *Link) SetScreen(s Screen) { l.screen = s }

// Introduction returns what the other node has told about itself in the handshake.
func (c *Conn) Introduction() []byte { return []byte(c.introduction) }

func (l *Link) screens(kind Kind) bool { return l.screen != nil && kind.betweenNodes() }

// checkScreen returns the error of the Screen for the other side of a stream.
func (l *Link) checkScreen(kind Kind, id string, introduction []byte) error {
	if !l.screens(kind) {
		return nil
	}
	return l.screen.Admit(id, introduction)
}

// introduce appends this node's introduction to a hello.
func (l *Link) introduce(dst []byte, kind Kind) []byte {
	var introduction []byte
	if l.screens(kind) {
		introduction = l.screen.Introduce()
	}
	dst = binary.BigEndian.AppendUint16(dst, uint16(len(introduction)))
	return append(dst, introduction...)
}

func (c *Conn) readIntroduction() error {
	var head [2]byte
	if _, err := io.ReadFull(c, head[:]); err != nil {
		return fmt.Errorf("read cluster handshake: %w", err)
	}
	length := binary.BigEndian.Uint16(head[:])
	if length > MaxIntroduction {
		return fmt.Errorf("%w: an introduction of %d bytes exceeds the limit of %d", errNoHello, length, MaxIntroduction)
	}
	data := make([]byte, length)
	if _, err := io.ReadFull(c, data); err != nil {
		return fmt.Errorf("read cluster handshake: %w", err)
	}
	c.introduction = string(data)
	return nil
}
