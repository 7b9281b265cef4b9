package client

import (
	"context"
	"fmt"
	"log/slog"
	"os"
	"strings"
	"time"

	"github.com/ticketing-io/ticketing/core/calendar/period"
	"github.com/ticketing-io/ticketing/internal/base/duration"
)

// WarningKind says why a job may not run as its author expects.
type WarningKind uint8

const (
	// WarnOtherPeriod means that the key is, or was, also used with a different period or schedule. If two jobs share a
	// key, the success of one can make the other skip a run, so give each job its own key.
	WarnOtherPeriod WarningKind = iota + 1
	// WarnLaterPeriod means that a run was skipped because the job has already succeeded for a later period, or because
	// a run with Again has completed this period. Set Again to run the job anyway.
	WarnLaterPeriod
	// WarnEarlyStart means that a run with OncePer was skipped moments before the next period, for which
	// it was probably meant. Use Schedule.
	WarnEarlyStart
	// WarnOffSchedule means that a skipped run started more than LateAfter after its scheduled time. The scheduler may
	// be using a different schedule or time zone than HoldOptions.
	WarnOffSchedule
	// WarnConflict means that the hosts that run a job disagree about its schedule or time zone.
	WarnConflict
	// WarnCronTZ means that OncePer doesn't follow the zone in CRON_TZ. Use Schedule, or set Location.
	WarnCronTZ
	// WarnShortOverdue means that Overdue isn't longer than the job's period, so the job can become overdue even if
	// every run is on time.
	WarnShortOverdue
	// WarnOverdueKept is no longer reported.
	WarnOverdueKept
	// WarnIgnoredOption is no longer reported.
	WarnIgnoredOption
)

// Warning describes something that can make a job miss a run. The zero value means none.
type Warning struct {
	Kind    WarningKind
	Message string // what was found, in one line
}

// cures has the advice of the log for each kind.
var cures = [...]string{
	WarnOtherPeriod:  "give each job its own key",
	WarnLaterPeriod:  "to make up for a missed period, set Again",
	WarnEarlyStart:   "use Schedule, which accepts an early start",
	WarnOffSchedule:  "check Schedule and Location, or raise LateAfter",
	WarnConflict:     "use the same Schedule and Location on all machines",
	WarnCronTZ:       "use Schedule, or set Location",
	WarnShortOverdue: "use a longer Overdue, or Schedule without Overdue",
}

func warningf(kind WarningKind, format string, args ...any) Warning {
	return Warning{kind, fmt.Sprintf(format, args...)}
}

// warn passes a warning to the caller and the log.
func (h *holder) warn(w Warning) {
	if w.Kind == 0 {
		return
	}
	if h.options.Warn != nil {
		h.options.Warn(w)
	}
	h.log("job may miss a run", w)
}

func (h *holder) log(text string, w Warning) {
	h.logger.LogAttrs(context.Background(), slog.LevelWarn, text,
		slog.String("key", h.keys[0]), slog.String("reason", w.Message), slog.String("advice", cures[w.Kind]))
}

// warnOfJob reports what is doubtful about a job, once its wait has ended. skipped leaves out what the
// DoneError says.
func (h *holder) warnOfJob(skipped bool) {
	if h.terms == nil {
		return
	}
	h.warn(h.ignoredCronTZ())
	h.warn(h.shortOverdue())
	h.warn(h.conflict())
	if !skipped {
		h.warn(h.otherPeriod())
	}
}

func (h *holder) ignoredCronTZ() Warning {
	name := os.Getenv("CRON_TZ")
	if name == "" || h.options.OncePer == 0 || h.options.Location != nil {
		return Warning{}
	}
	start := h.timeOf(h.terms.Start)
	if named, err := period.Load(name); err == nil && period.Alike(start, named, h.zone) {
		return Warning{}
	}
	return warningf(WarnCronTZ, "the periods don't follow CRON_TZ=%q, but the time zone %s", name, strings.TrimSpace(h.terms.Zone))
}

func (h *holder) shortOverdue() Warning {
	length := h.options.OncePer
	if h.answer.Tick != 0 {
		length = h.timeOf(h.answer.periodEnd).Sub(h.timeOf(h.answer.Tick))
	}
	if h.options.Overdue == 0 || h.options.Overdue > length {
		return Warning{}
	}
	return warningf(WarnShortOverdue, "the job is overdue after %s, but succeeds only once in %s", duration.Flag(h.options.Overdue), duration.Flag(length))
}

func (h *holder) conflict() Warning {
	a := &h.answer
	if !a.Conflict || h.options.Schedule == "" {
		return Warning{}
	}
	otherZone, _, _ := strings.Cut(a.OtherZone, " ")
	bothUTC := otherZone == "UTC" && period.Alike(h.timeOf(h.terms.Start), time.UTC, h.zone)
	if bothUTC { // the server stores Etc/UTC as UTC, and two names would look like the cause
		return warningf(WarnConflict, "schedules in conflict: %q has %q, but %q has %q", h.b.cfg.Name, h.options.Schedule, a.OtherHolder, a.OtherSchedule)
	}
	return warningf(WarnConflict, "schedules in conflict: %q has %q in %q, but %q has %q in %q",
		h.b.cfg.Name, h.options.Schedule, h.zone, a.OtherHolder, a.OtherSchedule, otherZone)
}

// otherPeriod warns a run with OncePer, and a repeat. A new schedule replaces the old one without a loss, so it gets no warning.
func (h *holder) otherPeriod() Warning {
	switch a := &h.answer; {
	case h.options.Again && h.options.Schedule != "" && a.OtherSchedule != "":
		return warningf(WarnOtherPeriod, "this repeat completes no tick, because the job has the schedule %q in %q", a.OtherSchedule, a.OtherZone)
	case h.options.OncePer == 0:
	case a.OtherSchedule != "":
		return warningf(WarnOtherPeriod, "this run has the period %s, while %q uses the key with the schedule %q", duration.Flag(h.options.OncePer), a.OtherHolder, a.OtherSchedule)
	case a.OtherPeriod != 0:
		return warningf(WarnOtherPeriod, "this run has the period %s, while the key was last used with the period %s", duration.Flag(h.options.OncePer), duration.Flag(a.OtherPeriod))
	}
	return Warning{}
}
