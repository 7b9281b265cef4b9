package httpapi

import "github.com/ticketing-io/ticketing/core/wire"

// blockerInfo names a holder of the key in codeHeld and codePeriodOver.
type blockerInfo struct {
	Holder      string `json:"holder,omitempty"`
	Held        int64  `json:"held_ms,omitempty"`
	HolderCount uint64 `json:"holder_count,omitempty"`
}

// withBlocker adds the holders of the key, if the service has named any.
func (p problem) withBlocker(b wire.Blocker) problem {
	if b.Count == 0 {
		return p
	}
	p.blockerInfo = blockerInfo{Holder: b.Name, Held: b.HeldFor.Milliseconds(), HolderCount: b.Count}
	const usualLength = 256 // the message then takes one allocation
	message := append(make([]byte, 0, usualLength), p.Message...)
	message = append(message, ": "...)
	p.Message = string(b.Append(message))
	return p
}
