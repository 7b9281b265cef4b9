package wire

import (
	"strconv"
	"time"

	"github.com/ticketing-io/ticketing/internal/base/duration"
)

// Blocker is what OpTimeout says about the holders of its key. It is zero if the reply names nobody.
type Blocker struct {
	Name    string        // of the oldest among the holders with the fewest slots; may be empty
	HeldFor time.Duration // since its grant
	Count   uint64        // of all holders
	Note    string        // of the holder with that Name
	Reserve time.Duration // what is left of its reservation; 0 for another lock
}

// Blocker returns the holders that an OpTimeout names.
func (x *Fields) Blocker() Blocker {
	return Blocker{Name: x.HeldBy, HeldFor: x.HeldFor, Count: x.Count, Note: x.Note, Reserve: x.Reserve}
}

// SetBlocker makes an OpTimeout name the holders.
func (x *Fields) SetBlocker(b Blocker) {
	x.HeldBy, x.HeldFor, x.Count = b.Name, b.HeldFor, b.Count
	x.Note, x.Reserve = b.Note, b.Reserve
}

// String describes the holders in a clause about a lock. It quotes the name and the note, which another client
// has chosen.
func (b Blocker) String() string { return string(b.Append(nil)) }

// Append appends the text of String.
func (b Blocker) Append(dst []byte) []byte {
	if b.Name == "" {
		dst = append(dst, "a client without a name"...)
	} else {
		dst = strconv.AppendQuote(dst, b.Name)
	}
	dst = append(dst, " has held it for "...)
	dst = append(dst, duration.Measured(b.HeldFor)...)
	if b.Count > 1 {
		dst = append(dst, ", and is one of "...)
		dst = strconv.AppendUint(dst, b.Count, 10)
		dst = append(dst, " holders"...)
	}
	if b.Reserve != 0 {
		dst = append(dst, ", and has reserved it for another "...)
		dst = append(dst, duration.Measured(b.Reserve)...)
	}
	if b.Note != "" {
		dst = append(dst, " (note: "...)
		dst = strconv.AppendQuote(dst, b.Note)
		dst = append(dst, ')')
	}
	return dst
}
