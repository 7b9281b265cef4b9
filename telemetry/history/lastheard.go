package history

import (
	"slices"

	"github.com/ticketing-io/ticketing/core/service"
	"github.com/ticketing-io/ticketing/core/wire"
	"github.com/ticketing-io/ticketing/internal/base/units"
	"github.com/ticketing-io/ticketing/telemetry/events"
)

// silenceBeforeExpiry returns Event.Silence. The outages must be sorted, the oldest first.
func (e *Event) silenceBeforeExpiry(outages []Outage) units.Millis {
	if e.Kind != events.Expired || e.Lease == 0 || e.wasReservation() {
		return 0
	}
	if e.Renewals == 0 {
		return e.Held
	}
	renewed := e.At - max(e.Unrenewed, e.Lease).Micros()
	for _, o := range slices.Backward(outages) {
		leaseStoodStill := !o.sameProcess && renewed < o.To && o.To <= e.At
		if leaseStoodStill {
			renewed -= o.length()
		}
	}
	return min(e.Held, (e.At - renewed).Millis())
}

// wasReservation reports whether e is the expiry of a lock that no process had to renew.
func (e *Event) wasReservation() bool {
	return e.Kind == events.Expired && service.IsReservation(e.Lease.Duration())
}

// LastHeard says when the holder of an expired lock last showed that it was alive. It returns a sentence, or "" if that is unknown.
func (e *Event) LastHeard() string {
	if e.wasReservation() {
		return "It was a reservation, which ended without a release."
	}
	if e.Silence == 0 {
		return ""
	}
	subject := "Its holder was"
	if e.Late != nil {
		subject = "Until then, its holder was"
	}
	when := "when it acquired the lock, "
	if e.Held > e.Silence {
		when = spoken(e.Held-e.Silence) + " after it acquired the lock, and "
	}
	return subject + " last heard from " + when + spoken(e.Silence) + " before the expiry."
}

// WhyLost says why a holder lost its lock, as its release or the server has reported. It returns a sentence, or ""
// if that is unknown.
func (e *Event) WhyLost() string {
	d := e.Details.For(e.Kind)
	if e.Late != nil {
		d.Loss, d.LossTime = e.Late.Loss, e.Late.LossTime
	}
	if e.Kind == events.Forced { // the holder may blame something else, because it learned of that too late
		return ""
	}
	var text, beforeTime string
	switch wire.Loss(d.Loss) {
	case wire.LossMaximum:
		text, beforeTime = "The holder reached its maximum hold time", " after "
	case wire.LossNoAnswer:
		text, beforeTime = "No server answered the holder's renewals", " for "
	case wire.LossStalled:
		text, beforeTime = "The holder couldn't renew the lock, because its process stood still", " for "
	case wire.LossRefused:
		return "The holder couldn't renew the lock, because the server refused its client token."
	default:
		return ""
	}
	if d.LossTime > 0 {
		text += beforeTime + spoken(units.Millis(d.LossTime))
	}
	return text + "."
}
