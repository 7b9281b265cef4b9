package schedule

import "time"

// A reading is what a local clock shows. It is kept as the time.Time that shows the same in UTC.

// Next returns the first tick after t, in the schedule's zone. It is zero if there is none within MaxGap.
func (s *Schedule) Next(t time.Time) time.Time {
	var next time.Time
	for _, l := range s.lines {
		tick := l.next(t)
		sooner := !tick.IsZero() && tick.Before(next)
		if next.IsZero() || sooner {
			next = tick
		}
	}
	return next
}

func (l *line) next(t time.Time) time.Time {
	if !inRange(t) {
		return time.Time{}
	}
	var next time.Time
	limit := t.Add(MaxGap)

	// When the clock is set back, a later reading can have an earlier tick. So the search starts at the
	// lowest reading that can follow t, and goes on while a reading could beat the best tick.
	before, after := offsetsAround(t, l.zone)
	reading := t.UTC().Add(min(before, after))
	for {
		reading = l.calendar.Next(reading)
		before, after = offsetsAround(reading, l.zone)
		earliest := reading.Add(-max(before, after))
		if reading.IsZero() || earliest.After(limit) {
			return next
		}
		for _, tick := range l.ticksAt(reading, before, after) {
			if tick.After(t) && !tick.After(limit) {
				next, limit = tick, tick
			}
		}
	}
}

// Latest returns the last tick at or before t, in the schedule's zone. It is zero if there is none within MaxGap.
func (s *Schedule) Latest(t time.Time) time.Time {
	var latest time.Time
	for _, l := range s.lines {
		tick := l.latest(t)
		if tick.After(latest) {
			latest = tick
		}
	}
	return latest
}

func (l *line) latest(t time.Time) time.Time {
	if !inRange(t) {
		return time.Time{}
	}
	var latest time.Time
	limit := t.Add(-MaxGap)

	before, after := offsetsAround(t, l.zone)
	reading := t.UTC().Truncate(time.Second).Add(max(before, after) + time.Second)
	for {
		reading = l.calendar.Prev(reading)
		before, after = offsetsAround(reading, l.zone)
		last := reading.Add(-min(before, after))
		if reading.IsZero() || last.Before(limit) {
			return latest
		}
		for _, tick := range l.ticksAt(reading, before, after) {
			if !tick.After(t) && !tick.Before(limit) {
				latest, limit = tick, tick
			}
		}
	}
}

// inRange keeps the search away from the zero time, and from years that overflow.
func inRange(t time.Time) bool {
	const endOf9999 = 253402300800
	return 0 <= t.Unix() && t.Unix() < endOf9999
}

// ticksAt returns the instants at which cron starts the job for a reading that matches the calendar.
// before and after are the zone's offsets around that reading.
func (l *line) ticksAt(reading time.Time, before, after time.Duration) []time.Time {
	byOld := reading.Add(-before).In(l.zone)
	byNew := reading.Add(-after).In(l.zone)
	if before == after {
		return []time.Time{byOld}
	}
	shownBefore := offsetAt(byOld, l.zone) == before
	shownAfter := offsetAt(byNew, l.zone) == after
	switch {
	case shownBefore && shownAfter && !l.fixedTime:
		return []time.Time{byOld, byNew}
	case shownBefore:
		return []time.Time{byOld}
	case shownAfter:
		return []time.Time{byNew}
	case l.fixedTime:
		return []time.Time{changeBetween(byNew, byOld, l.zone)}
	}
	return nil
}
