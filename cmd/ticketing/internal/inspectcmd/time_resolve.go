package inspectcmd

import (
	"fmt"
	"strings"
	"time"
)

// longestNight is the length up to which a range such as "23:50 to 0:10" passes midnight although it hasn't ended yet.
const longestNight = 12 * time.Hour

// halfYear is how many days a date without a year can be away from today.
const halfYear = 183

// abbreviations are those that have one meaning in the time zone database, with their hours east of UTC.
func abbreviations() map[string]float64 {
	return map[string]float64{
		"UTC": 0, "GMT": 0, "WET": 0, "WEST": 1, "BST": 1, "CET": 1, "CEST": 2, "EET": 2, "EEST": 3, "MSK": 3,
		"WAT": 1, "CAT": 2, "SAST": 2, "EAT": 3, "IDT": 3, "PKT": 5, "WIB": 7, "WITA": 8, "WIT": 9, "HKT": 8, "JST": 9,
		"KST": 9, "AWST": 8, "ACST": 9.5, "ACDT": 10.5, "AEST": 10, "AEDT": 11, "NZST": 12, "NZDT": 13, "HST": -10,
		"AKST": -9, "AKDT": -8, "PDT": -7, "MST": -7, "MDT": -6, "EST": -5, "EDT": -4, "AST": -4, "ADT": -3,
		"NST": -3.5, "NDT": -2.5,
	}
}

// zone returns the zone that the text names, or else that of now.
func (w *writtenTime) zone(now time.Time) (*time.Location, error) {
	if w.offset != nil {
		return time.FixedZone("", *w.offset), nil
	}
	if w.zoneName == "" {
		return now.Location(), nil
	}
	if strings.Contains(w.zoneName, "/") {
		zone, err := time.LoadLocation(w.zoneName)
		if err != nil {
			return nil, fmt.Errorf("the time zone %s is unknown: write an offset, such as +01:00", w.zoneName)
		}
		return zone, nil
	}
	name := strings.ToUpper(w.zoneName)
	for _, months := range []int{0, -4, -8} { // both summer and winter
		if local, east := now.AddDate(0, months, 0).Zone(); strings.EqualFold(local, name) {
			return time.FixedZone(name, east), nil
		}
	}
	hours, isKnown := abbreviations()[name]
	if !isKnown {
		return nil, fmt.Errorf("the time zone %s is ambiguous or unknown: write an offset, such as +01:00", name)
	}
	return time.FixedZone(name, int(hours*3600)), nil
}

// resolve returns the time in the zone of now. What the text leaves out makes it the last such time up to now. For the
// end of a range, it is the first such time after start, which is otherwise zero. A date without a year is the one
// nearest to now. resolve may set w.doubt.
func (w *writtenTime) resolve(now, start time.Time) (time.Time, error) {
	if w.isRelative() {
		return now.Add(-w.ago), nil
	}
	zone, err := w.zone(now)
	if err != nil {
		return time.Time{}, err
	}
	day, err := w.date(now, start, zone)
	if err != nil {
		return time.Time{}, err
	}
	if w.isLastDay {
		day = day.AddDate(0, 0, 1)
	}
	t := w.onDay(day, zone)
	if w.hasClock && w.doubt == nil {
		w.doubt = w.clockChange(t)
	}
	return t.In(now.Location()), nil
}

// dateOf returns midnight UTC of the date that t has in its zone.
func dateOf(t time.Time) time.Time {
	return time.Date(t.Year(), t.Month(), t.Day(), 0, 0, 0, 0, time.UTC)
}

func (w *writtenTime) onDay(day time.Time, zone *time.Location) time.Time {
	nanos := w.nanos
	if !w.hasDate() {
		nanos = 0
	}
	return time.Date(day.Year(), day.Month(), day.Day(), w.hour, w.minute, w.second, nanos, zone)
}

// date returns the day that the text means, like dateOf.
func (w *writtenTime) date(now, start time.Time, zone *time.Location) (time.Time, error) {
	today := dateOf(now.In(zone))
	day, step := today, -1
	if !start.IsZero() {
		day, step = dateOf(start.In(zone)), 1
	}
	if !w.hasDate() {
		next := day.AddDate(0, 0, step)
		if needsNextDay(w.onDay(day, zone), w.onDay(next, zone), now, start) {
			return next, nil
		}
		return day, nil
	}

	hasMonthAndDay := func() bool { return int(day.Month()) == w.month && day.Day() == w.day }
	hasWeekday := func() bool { return strings.HasPrefix(strings.ToLower(day.Weekday().String()), w.weekday) }
	switch {
	case w.dayWord == "today":
		day = today
	case w.dayWord == "yesterday":
		day = today.AddDate(0, 0, -1)
	case w.year != 0:
		day = time.Date(w.year, time.Month(w.month), w.day, 0, 0, 0, 0, time.UTC)
	case w.month != 0:
		day = today.AddDate(0, 0, -halfYear)
		for i := 0; i < 2*halfYear && !hasMonthAndDay(); i++ {
			day = day.AddDate(0, 0, 1)
		}
	default:
		for !hasWeekday() {
			day = day.AddDate(0, 0, step)
		}
	}
	if w.month != 0 && !hasMonthAndDay() {
		return day, fmt.Errorf("%s is not a valid date", w.dateText())
	}
	if !hasWeekday() {
		return day, fmt.Errorf("the weekday is wrong: %s is a %s", day.Format(time.DateOnly), day.Weekday())
	}
	return day, nil
}

func (w *writtenTime) dateText() string {
	if w.year == 0 {
		return fmt.Sprintf("%d %s", w.day, time.Month(w.month))
	}
	return fmt.Sprintf("%d-%02d-%02d", w.year, w.month, w.day)
}

// needsNextDay reports whether a time of day means next instead of t: the day before now's, or the day after start's.
func needsNextDay(t, next, now, start time.Time) bool {
	if start.IsZero() {
		return t.After(now)
	}
	return t.Before(start) && (!next.After(now) || next.Sub(start) <= longestNight)
}

// clockChange returns an error if daylight saving time skips or repeats the time of day for which t stands.
func (w *writtenTime) clockChange(t time.Time) error {
	const advice = "add an offset, such as +01:00"
	if t.Hour() != w.hour || t.Minute() != w.minute {
		return fmt.Errorf("the clocks skipped %02d:%02d on that day: %s", w.hour, w.minute, advice)
	}
	_, before := t.Add(-24 * time.Hour).Zone()
	_, after := t.Add(24 * time.Hour).Zone()
	shift := time.Duration(before-after) * time.Second
	showsSame := func(other time.Time) bool { return other.Format(time.DateTime) == t.Format(time.DateTime) }
	if shift != 0 && (showsSame(t.Add(shift)) || showsSame(t.Add(-shift))) {
		return fmt.Errorf("the clocks showed %02d:%02d twice on that day: %s", w.hour, w.minute, advice)
	}
	return nil
}
