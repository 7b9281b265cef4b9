package httpapi

import (
	"strconv"

	"github.com/ticketing-io/ticketing/core/wire"
)

// blockerInfo names a holder of the key in codeHeld and codePeriodOver.
type blockerInfo struct {
	Holder      string `json:"holder,omitempty"`
	Held        int64  `json:"held_ms,omitempty"`
	HolderCount uint64 `json:"holder_count,omitempty"`
	HolderNote  string `json:"holder_note,omitempty"`
	Reserved    int64  `json:"reserved_ms,omitempty"`
}

// withBlocker adds the holders of the key, if the service has named any.
func (p problem) withBlocker(b wire.Blocker) problem {
	if b.Count == 0 {
		return p
	}
	p.blockerInfo = blockerInfo{
		Holder: b.Name, Held: b.HeldFor.Milliseconds(), HolderCount: b.Count,
		HolderNote: b.Note, Reserved: b.Reserve.Milliseconds(),
	}
	const usualLength = 256 // the message then takes one allocation
	message := append(make([]byte, 0, usualLength), p.Message...)
	message = append(message, ": "...)
	p.Message = string(b.Append(message))
	return p
}

// plainNameBytes are the characters of usual names. Neither package json nor Blocker.Append escapes them.
var plainNameBytes = alphanumericAnd(" -_/:.@[]")

// isPlainHeld reports whether p is the usual answer to a failed try, which names a holder and has no other field.
func (p *problem) isPlainHeld() bool {
	plain := blockerInfo{Holder: p.Holder, Held: p.Held, HolderCount: p.HolderCount}
	hasOtherFields := *p != problem{Code: codeHeld, Message: p.Message, blockerInfo: plain}
	return !hasOtherFields && plainNameBytes.isWord(p.Holder)
}

// encodePlainHeld returns the same as encode if isPlainHeld, but without reflection. That makes up for the time that
// naming the holder takes.
func (p *problem) encodePlainHeld() []byte {
	const maxRest = 128 // bytes besides the message and the name
	b := append(make([]byte, 0, len(p.Message)+len(p.Holder)+maxRest), `{"code":"held","message":"`...)
	for _, c := range []byte(p.Message) {
		if c == '"' { // around the name
			b = append(b, '\\')
		}
		b = append(b, c)
	}
	b = append(b, `","holder":"`...)
	b = append(b, p.Holder...)
	b = strconv.AppendInt(append(b, `","held_ms":`...), p.Held, 10)
	b = strconv.AppendUint(append(b, `,"holder_count":`...), p.HolderCount, 10)
	return append(b, "}\n"...)
}
