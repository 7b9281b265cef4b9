package history

import (
	"slices"
	"strconv"
	"strings"

	"github.com/ticketing-io/ticketing/core/lock"
	"github.com/ticketing-io/ticketing/internal/base/units"
	"github.com/ticketing-io/ticketing/telemetry/events"
)

// A fleet ends thousands of watched runs at once. So their failures have a room of their own, and their counts a share of
// the keys. The other runs are only counted: the job's record has the last ones, and a query lists them from there.
//
// Invariant: the log has at most one event for each watched run. Its token identifies it, because the time of the end
// changes when a result corrects a run that the table had given up.

// watchedPart is the divisor for how much of the memory the failures of watched runs may take from the keys. So may their counts.
const watchedPart = 8

// keyMinute is a minute of one key.
type keyMinute struct {
	key    string
	minute uint32
}

// addWatched counts the end of a watched run in the minute of that end. It keeps a failure, and what corrects a kept one.
func (s *Store) addWatched(e *events.Event, at units.Micros) {
	end := eventOf(e, at)
	t := taken{room: watchedRoom}
	switch {
	case s.log.byRun[e.Token] != nil:
		s.mergeEvent(end)
	case !e.Unusual:
	case s.intake.admitFailure(end, s.stamp):
		s.put(end)
	default:
		t.fate = omitted
	}

	k := s.keyIn(&s.watched, e.Key)
	before := k.size()
	s.all.at(s.rowAt(at), dayMinutes).count(e, t)
	k.minutes.at(s.rowAt(at), keyMinutes).count(e, t)
	s.noteCount(k, at)
	s.changed(k, before)
	s.countForClient(e, at, t)
}

// admitFailure limits the failures of a key by the minute in which they ended, so that results that were held back and
// arrive together are all kept. now is a Unix time.
func (in *intake) admitFailure(e *Event, now units.Micros) bool {
	in.turn(minuteOf(now))
	ended := keyMinute{e.Key, minuteOf(e.At)}
	hasRoom := in.now.failures[ended] < keyMinuteMax && len(in.now.failures) < watchedMinuteMax
	if hasRoom {
		in.now.failures[ended]++
	}
	return hasRoom
}

// noteCount notes that the counts of a Unix time have changed. If that is long ago, a copy needs the earlier minutes too.
func (s *Store) noteCount(k *key, at units.Micros) {
	if at < s.stamp-late/2 {
		k.backdated, s.backdated = s.stamp, s.stamp
	}
}

// isGivenUp reports whether a watched run has ended without a result, which can still arrive.
func isGivenUp(d *events.Details) bool {
	outcome := d.For(events.Watched).Outcome
	return outcome == lock.Lost.String() || outcome == lock.Finished.String()
}

// corrects reports whether an event is a better end of a watched run than a known one.
func (e *Event) corrects(known *Event) bool {
	return isGivenUp(known.Details) && (!isGivenUp(e.Details) || e.Held > known.Held)
}

// wentWell reports whether an event is a watched run that hasn't failed. The log has one only in place of its loss, so that
// no copy brings the loss back.
func (e *Event) wentWell() bool { return e.Kind == events.Watched && e.Topic() != TopicFailure }

// withRecorded adds the watched runs in the job's record to a copy of the log. The job is that of key, or else of the run
// that the view names.
func withRecorded(log []*Event, jobOf func(key string) *lock.Job, key string, v View) []*Event {
	numberAndKey, namesRun := strings.CutPrefix(v.ID, string(events.Watched)+"-")
	if key == "" && namesRun {
		_, key, _ = strings.Cut(numberAndKey, "-")
	}
	if key == "" || jobOf == nil {
		return log
	}
	j := jobOf(key)
	if j == nil {
		return log
	}

	for _, run := range slices.Concat(j.Runs, []lock.Run{j.LastSuccess, j.LastFailure}) {
		if run.Watch == 0 {
			continue
		}
		end := recordedEnd(key, &run)
		kept := slices.IndexFunc(log, func(e *Event) bool { return e.Kind == events.Watched && e.Token == run.Token })
		switch {
		case kept < 0:
			log = append(log, end)
		case end.corrects(log[kept]):
			log[kept] = end
		}
	}
	return log
}

func recordedEnd(key string, run *lock.Run) *Event {
	return &Event{
		At: units.MicrosOf(run.End), Kind: events.Watched, Key: key, Token: run.Token, Client: run.Holder,
		Held: units.MillisOf(run.End - run.Start), Details: events.ReportDetails(run.Report),
	}
}

// watchedID returns the ID of a watched run's entry. It has the key, so that a query can find the job's record.
func (e *Event) watchedID() string {
	return string(events.Watched) + "-" + strconv.FormatUint(e.Token, 10) + "-" + e.Key
}
