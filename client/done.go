package client

import (
	"cmp"
	"errors"
	"fmt"
	"time"

	"github.com/ticketing-io/ticketing/core/calendar/period"
	"github.com/ticketing-io/ticketing/core/wire"
	"github.com/ticketing-io/ticketing/internal/base/duration"
)

// DoneError describes the earlier success because of which Hold returned ErrDone. Use errors.As to get it. Its times
// are in the job's time zone.
type DoneError struct {
	Until time.Time // runs that start earlier are skipped

	// SucceededAt and SucceededBy describe the successful run.
	SucceededAt time.Time
	SucceededBy string // chosen by that client: escape it before you display it

	// CanRunAgain is always true, because every server supports HoldOptions.Again.
	CanRunAgain bool

	// Doubt explains why the skip may be a mistake. If it isn't zero, a run may be missing, so report the skip. It is
	// zero if the same job has succeeded for the same period and, with a Schedule, this run started on time.
	Doubt Warning
}

func (e DoneError) Error() string {
	text := "the next one begins at " + e.Until.Format(time.RFC3339)
	if !e.SucceededAt.IsZero() {
		text = fmt.Sprintf("at %s on %q; %s", e.SucceededAt.Format(time.RFC3339), e.SucceededBy, text)
	}
	if e.Doubt.Kind != 0 {
		text += "; " + e.Doubt.Message
	}
	return text
}

// explainSkip adds the DoneError to err, which is ErrDone. It logs a doubtful skip.
func (h *holder) explainSkip(err error) {
	call, ok := errors.AsType[*callError](err)
	if !ok || h.zone == nil {
		return // the server skipped a run without a period
	}
	done := DoneError{Until: h.timeOf(h.answer.periodEnd), SucceededBy: h.answer.SucceededBy}
	done.CanRunAgain = true
	if h.answer.SucceededAt != 0 {
		done.SucceededAt = h.timeOf(h.answer.SucceededAt)
	}
	if h.options.Schedule != "" {
		done.Doubt = h.doubtOfTick()
	} else {
		done.Doubt = h.doubtOfPeriod()
	}
	if done.Doubt.Kind != 0 {
		h.log("job skipped", done.Doubt)
	}
	call.fault.cause = done
}

// doubtOfTick returns why the skip of a run with a schedule may be unintended.
func (h *holder) doubtOfTick() Warning {
	a := &h.answer
	tick := h.timeOf(a.Tick)
	delay := h.timeOf(h.terms.Start).Sub(tick)
	switch {
	case a.Expected:
		return Warning{}
	case a.SucceededFor >= a.periodEnd:
		return h.laterSuccess()
	case delay > cmp.Or(h.options.LateAfter, wire.DefaultLateAfter):
		return warningf(WarnOffSchedule, "this run started %s after its tick, %s", duration.Flag(delay.Round(time.Second)), tick.Format(time.RFC3339))
	case a.SucceededAgain:
		return repeatedSuccess
	}
	return warningf(WarnOtherPeriod, "that run had another schedule or period")
}

// doubtOfPeriod returns why the skip of a run with OncePer may be unintended.
func (h *holder) doubtOfPeriod() Warning {
	a, ownEnd := &h.answer, h.terms.PeriodEnd
	left := h.timeOf(ownEnd).Sub(h.timeOf(h.terms.Start))
	switch {
	case a.Expected && left <= period.EarlyBy(h.options.OncePer):
		return warningf(WarnEarlyStart, "this run started only %s before the next period", duration.Flag(left))
	case a.Expected:
		return Warning{}
	case h.otherPeriod().Kind != 0:
		return h.otherPeriod()
	case a.SucceededFor >= ownEnd:
		return h.laterSuccess()
	case a.SucceededAgain:
		return repeatedSuccess
	}
	return warningf(WarnOtherPeriod, "that run's period was not this run's")
}

var repeatedSuccess = Warning{Kind: WarnLaterPeriod, Message: "that run was a repeat, which may have been meant for an earlier period"}

func (h *holder) laterSuccess() Warning {
	return warningf(WarnLaterPeriod, "that run was for %s, so this run's earlier period may have no success", h.timeOf(h.answer.SucceededFor).Format(time.RFC3339))
}
