package client

import (
	"cmp"
	"fmt"
	"time"
	"unicode/utf8"

	"github.com/ticketing-io/ticketing/core/calendar/period"
	"github.com/ticketing-io/ticketing/core/wire"
)

// periodic reports whether the job succeeds once in each period.
func (o *HoldOptions) periodic() bool { return o.OncePer != 0 || o.Schedule != "" }

func (o *HoldOptions) defaultLease() time.Duration { return period.Lease(o.Schedule, o.OncePer) }

// scheduled reports whether the job depends on its record.
func (o *HoldOptions) scheduled() bool { return o.periodic() || o.Overdue != 0 }

// isJob reports whether the keys should get a job record.
func (o *HoldOptions) isJob() bool {
	return o.scheduled() || o.Record || o.NoOverdue || o.Cooldown > 0 || o.setsAlerts()
}

// setsAlerts reports whether the options say when the job should alert.
func (o *HoldOptions) setsAlerts() bool { return o.WarnAfter != 0 || o.AlertAfter != 0 }

func (o *HoldOptions) exclusive() bool { return !o.Shared && o.Slots <= 1 }

func invalidOptions(why string) *fault { return &fault{kind: ErrInvalidOptions, detail: why} }

// checkTerms checks the options for jobs and shared locks. keys is the number of keys.
func (o *HoldOptions) checkTerms(keys int) *fault {
	switch {
	case o.Overdue < 0 || o.Overdue > wire.MaxOverdue:
		return &fault{kind: ErrUnsupportedDuration, detail: "Overdue must be 0s to 400 days, not " + o.Overdue.String()}
	case o.Overdue != 0 && o.NoOverdue:
		return invalidOptions("use either Overdue or NoOverdue")
	case o.WarnAfter < 0 || o.WarnAfter > wire.MaxWarnAfter:
		return &fault{kind: ErrUnsupportedDuration, detail: "WarnAfter must be 0s to 365 days, not " + o.WarnAfter.String()}
	case o.AlertAfter < 0 || o.AlertAfter > wire.MaxAlertAfter:
		return invalidOptions(fmt.Sprintf("AlertAfter must be 0 to %d, not %d", wire.MaxAlertAfter, o.AlertAfter))
	case o.Slots < 0 || uint64(o.Slots) >= wire.Unlimited:
		return invalidOptions(fmt.Sprintf("Slots is out of range: %d; for no limit, use Shared", o.Slots))
	case o.Shared && o.Slots != 0:
		return invalidOptions("use either Shared or Slots")
	case !o.exclusive() && (o.isJob() || o.Minimum > 0):
		return invalidOptions("Cooldown, Minimum, Schedule, OncePer, Overdue, NoOverdue, WarnAfter, AlertAfter and Record need an exclusive lock")
	case len(o.Note) > wire.MaxNote || !utf8.ValidString(o.Note):
		return invalidOptions("a note must be at most 256 bytes of UTF-8")
	}
	return o.checkPeriod(keys)
}

// checkPeriod checks OncePer, Schedule, and the options that need one of them.
func (o *HoldOptions) checkPeriod(keys int) *fault {
	hasStart := !o.ScheduledAt.IsZero() || !o.StartedAt.IsZero()
	switch {
	case o.OncePer != 0 && o.Schedule != "":
		return invalidOptions("use either Schedule or OncePer")
	case o.OncePer != 0 && period.Check(o.OncePer) != nil:
		return &fault{kind: ErrUnsupportedDuration, detail: "OncePer must be a week, or whole seconds that divide a day, not " + o.OncePer.String()}
	case len(o.Schedule) > wire.MaxSchedule || !utf8.ValidString(o.Schedule):
		return &fault{kind: ErrSchedule, detail: "it must be at most 256 bytes of UTF-8"}
	case o.LateAfter < 0 || o.LateAfter > wire.MaxLateAfter:
		return &fault{kind: ErrUnsupportedDuration, detail: "LateAfter must be 0s to 365 days, not " + o.LateAfter.String()}
	case o.LateAfter != 0 && o.Schedule == "":
		return invalidOptions("LateAfter needs Schedule")
	case o.periodic() && keys > 1:
		return invalidOptions("Schedule and OncePer need exactly one key; acquire the others in a nested Hold")
	case !o.periodic() && (hasStart || o.Location != nil || o.Again):
		return invalidOptions("ScheduledAt, StartedAt, Location and Again need Schedule or OncePer")
	case hasStart && (o.start().Unix() <= 0 || o.start().Year() > 2100):
		return invalidOptions("the scheduled start must be between 1970 and 2100, not " + o.start().Format(time.RFC3339))
	}
	return nil
}

// setTerms translates the options for the wire. A plain Hold has no terms.
func (h *holder) setTerms() *fault {
	o := &h.options
	isPlain := !o.isJob() && o.exclusive() && o.Note == "" && !o.SkipPaused && !o.KeepOutput
	if isPlain {
		return nil
	}
	h.terms = &wire.Options{Overdue: o.Overdue, NoOverdue: o.NoOverdue, Job: o.isJob(), Note: o.Note}
	h.terms.WarnAfter, h.terms.AlertAfter, h.terms.SkipPaused = o.WarnAfter, uint64(o.AlertAfter), o.skipsPause()
	if !o.exclusive() {
		h.terms.Slots = cmp.Or(uint64(o.Slots), wire.Unlimited)
	}
	if o.periodic() {
		return h.setPeriod()
	}
	return nil
}
