package history

import "github.com/ticketing-io/ticketing/internal/base/units"

// Omissions counts the unusual events of a range's minutes that exceeded the limits per minute.
type Omissions struct {
	Omitted         int
	OmittedFailures int // of Omitted: all but waits, rejections and the topic "other"
}

func overlapsMinute(minute uint32, from, to units.Micros) bool {
	return startOf(minute+1) > from && startOf(minute) <= to
}

func (o *Omissions) addMinutes(list []Minute, from, to units.Micros) {
	for _, m := range list {
		if overlapsMinute(m.Minute, from, to) {
			o.Omitted += int(m.Omitted)
			o.OmittedFailures += int(m.OmittedFailures)
		}
	}
}

// unlisted returns how many waits of a range's minutes are missing in a list without pile-ups. Call it before entries.
func (r *reading) unlisted(from, to units.Micros) (waits int) {
	for i := range r.all {
		if e := &r.all[i]; e.Tally != nil && !r.Group && overlapsMinute(minuteOf(e.At), from, to) {
			waits += e.Tally.Waiters
		}
	}
	return waits
}

// minutesOf returns the sums of a key, or of all keys for "".
func (s *Store) minutesOf(name string) []Minute {
	if name == "" {
		return s.all.sums()
	}
	if k := s.keys[name]; k != nil {
		return k.minutes.sums()
	}
	return nil
}

// uncountedUntil returns the Unix times until which events of a key, and its failures, may have been omitted without a count.
// A key has counts only for its last minutes. Before them, it can lack events in each minute in which it or the server was at a limit.
func (s *Store) uncountedUntil(name string) (events, failures units.Micros) {
	if name == "" {
		return 0, 0
	}
	counted := s.pushed
	if k := s.keys[name]; k != nil {
		counted = max(k.since, k.minutes.completeSince(keyMinutes))
	}
	kept := map[uint32]int{}
	for e := range s.log.each() {
		if e.Key == name && e.At < counted {
			kept[minuteOf(e.At)]++
		}
	}

	for _, m := range s.all.sums() {
		isCounted := startOf(m.Minute) >= counted || counted <= s.began
		atLimit := kept[m.Minute] >= keyMinuteMax || m.Kept >= minuteMax
		if isCounted || !atLimit {
			continue
		}
		if m.Omitted > 0 {
			events = startOf(m.Minute + 1)
		}
		if m.OmittedFailures > 0 {
			failures = startOf(m.Minute + 1)
		}
	}
	return events, failures
}
