package httpapi

import (
	"fmt"
	"time"

	"github.com/ticketing-io/ticketing/core/lock"
	"github.com/ticketing-io/ticketing/core/wire"
)

// stopInfo is in a grant or a renewal once an operator has asked the holder to stop.
type stopInfo struct {
	Stop   bool   `json:"stop,omitempty"`
	By     string `json:"by,omitempty"`
	Reason string `json:"reason,omitempty"`
}

func stopInfoOf(x *wire.Fields) stopInfo {
	if !x.Stop {
		return stopInfo{}
	}
	return stopInfo{true, x.By, x.Reason}
}

// withPause adds the pause of the job, if there is one. The code stays that of a held key, so that every client understands it.
func (p problem) withPause(pause wire.Intervention) problem {
	if pause.PausedUntil == 0 {
		return p
	}
	p.PausedUntil, p.By, p.Reason = utc(pause.PausedUntil), pause.By, pause.Reason
	paused := fmt.Sprintf("%q has paused the job until %s: %q", p.By, p.PausedUntil.Format(time.RFC3339), p.Reason)
	if p.Code == codeHeld {
		p.Message = paused
	} else {
		p.Message += "; " + paused
	}
	return p
}

// pauseOf returns the pause of a job as an answer would have it. j may be nil.
func pauseOf(j *lock.Job) wire.Intervention {
	if !j.Paused() {
		return wire.Intervention{}
	}
	return wire.Intervention{PausedUntil: uint64(j.Pause.Until.Milliseconds()), By: j.Pause.By, Reason: j.Pause.Reason}
}
