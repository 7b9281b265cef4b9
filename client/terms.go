package client

import (
	"cmp"
	"errors"
	"fmt"
	"time"
	"unicode/utf8"

	"github.com/ticketing-io/ticketing/core/wire"
	"github.com/ticketing-io/ticketing/internal/period"
)

// Periods for HoldOptions.OncePer, beside time.Minute and time.Hour.
const (
	Day  = period.Day
	Week = period.Week // begins on Monday
)

// shortestPeriodWait is the least that must be left of a period to wait in it. A run that starts later
// tries without waiting, so that it has the time to reach a server.
const shortestPeriodWait = 250 * time.Millisecond

// scheduled reports whether the job depends on its record.
func (o *HoldOptions) scheduled() bool { return o.OncePer != 0 || o.Overdue != 0 }

// isJob reports whether the keys should get a job record.
func (o *HoldOptions) isJob() bool { return o.scheduled() || o.Record || o.Cooldown > 0 }

func (o *HoldOptions) exclusive() bool { return !o.Shared && o.Slots <= 1 }

// level returns the feature level that the options need, or 0 if any server will do.
func (o *HoldOptions) level() uint8 {
	switch {
	case !o.exclusive() || o.Note != "":
		return wire.ShareLevel
	case o.scheduled() || o.Report:
		return wire.JobLevel
	case o.Minimum > 0 || o.Cooldown > 0:
		return wire.ClaimLevel
	}
	return 0
}

func invalidOptions(why string) *fault { return &fault{kind: ErrInvalidOptions, detail: why} }

// checkTerms checks the options for jobs and shared locks. keys is the number of keys.
func (o *HoldOptions) checkTerms(keys int) *fault {
	switch {
	case o.Overdue < 0 || o.Overdue > wire.MaxOverdue:
		return &fault{kind: ErrUnsupportedDuration, detail: "Overdue must be 0s to 400 days, not " + o.Overdue.String()}
	case o.OncePer != 0 && period.Check(o.OncePer) != nil:
		return &fault{kind: ErrUnsupportedDuration, detail: "OncePer must be a week, or whole seconds that divide a day, not " + o.OncePer.String()}
	case o.OncePer != 0 && keys > 1:
		return invalidOptions("OncePer needs exactly one key; acquire the others in a nested Hold")
	case o.OncePer == 0 && (!o.ScheduledAt.IsZero() || o.Location != nil):
		return invalidOptions("ScheduledAt and Location need OncePer")
	case !o.ScheduledAt.IsZero() && (o.ScheduledAt.Unix() <= 0 || o.ScheduledAt.Year() > 2100):
		return invalidOptions("the scheduled start must be between 1970 and 2100, not " + o.ScheduledAt.Format(time.RFC3339))
	case o.Slots < 0 || uint64(o.Slots) >= wire.Unlimited:
		return invalidOptions(fmt.Sprintf("Slots is out of range: %d; for no limit, use Shared", o.Slots))
	case o.Shared && o.Slots != 0:
		return invalidOptions("use either Shared or Slots")
	case !o.exclusive() && (o.isJob() || o.Minimum > 0):
		return invalidOptions("Cooldown, Minimum, OncePer, Overdue and Record need an exclusive lock")
	case len(o.Note) > wire.MaxNote || !utf8.ValidString(o.Note):
		return invalidOptions("a note must be at most 256 bytes of UTF-8")
	}
	return nil
}

// setTerms translates the options for the wire. A plain Hold has no terms.
func (h *holder) setTerms() *fault {
	o := &h.options
	if !o.isJob() && o.level() < wire.ShareLevel {
		return nil
	}
	h.terms = &wire.Options{Overdue: o.Overdue, Job: o.isJob(), Note: o.Note}
	if !o.exclusive() {
		h.terms.Slots = cmp.Or(uint64(o.Slots), wire.Unlimited)
	}
	if o.OncePer != 0 {
		return h.setPeriod()
	}
	return nil
}

// setPeriod adds the period to the terms, and ends the wait with it.
func (h *holder) setPeriod() *fault {
	o, x := &h.options, h.terms
	if o.Location == nil || o.Location == time.Local {
		var err error
		if o.Location, err = period.Local(); err != nil {
			return &fault{kind: ErrZone, detail: err.Error()}
		}
	}
	start := o.ScheduledAt
	if start.IsZero() {
		start = time.Now()
	}
	end := period.End(o.OncePer, start, o.Location)
	x.Period, x.Start, x.PeriodEnd, x.Zone = o.OncePer, uint64(start.UnixMilli()), uint64(end.UnixMilli()), period.Zone(start, o.Location)
	if now, left := h.b.clock.mono(), time.Until(end); left < shortestPeriodWait {
		o.Try, h.periodEnd, h.deadline = true, now, min(h.deadline, now+tryTimeout)
	} else {
		h.periodEnd, h.deadline = now+left, min(h.deadline, now+left)
	}
	return nil
}

// orPeriodOver returns ErrPeriodOver if the wait has ended with the period, and otherwise err.
func (h *holder) orPeriodOver(err error) error {
	if h.periodEnd == 0 || h.b.clock.mono() < h.periodEnd || !errors.Is(err, ErrTimeout) {
		return err
	}
	end := time.UnixMilli(int64(h.terms.PeriodEnd)).In(h.options.Location)
	f := fault{kind: ErrPeriodOver, cause: err}
	if errors.Is(err, ErrHeld) { // must not match, because callers skip their job after it
		f.cause, f.detail = nil, "the key was still held or cooling down"
	}
	return &callError{op: "hold", key: h.keys[0], params: "period until " + end.Format(time.RFC3339), fault: f}
}
