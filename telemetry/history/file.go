package history

import (
	"encoding/json"
	"iter"
	"log/slog"
	"slices"

	"github.com/ticketing-io/ticketing/internal/base/safedecode"
	"github.com/ticketing-io/ticketing/internal/base/units"
	"github.com/ticketing-io/ticketing/telemetry/statefile"
)

const (
	// fileFormat is the number of the file's format. Format 2 only adds to format 1: the writers and outcomes of minutes,
	// the counts of clients, leaderships, and further kinds and fields of events. Format 3 adds the causes of waits,
	// tallies, the holds that made others wait, and what each room has lost. Format 4 adds the failures and the counts of watched runs.
	fileFormat = 4
	// fileMinor makes that format 4.2. Format 4.1 adds optional fields about lost locks, wait limits and queued writers, and 4.2
	// why a lock was lost and which locks a waiter held.
	fileMinor = 2
	// heartbeat is how often an idle server saves that it still serves, in µs. After kill -9, an outage seems to begin up
	// to this much too early.
	heartbeat = 5 * units.SecondMicros
)

// File keeps a Store in a data directory.
type File struct{ *statefile.File }

// Open starts to load the history in a directory into s, and then to save its changes. The caller must have
// locked the directory, and must call Close.
func Open(s *Store, dir string, log *slog.Logger) *File {
	spec := statefile.Spec{Name: "history", Format: fileFormat, Minor: fileMinor, Limit: s.limit}
	return &File{statefile.Open(&saver{store: s}, spec, dir, log)}
}

// saver is the statefile.Content of a Store.
type saver struct {
	store       *Store
	saved       Cursor
	minutes     minutes // the counts of all keys, as saved
	leaderships []Term  // as saved last
}

// Merge implements statefile.Content.
func (s *saver) Merge(part json.RawMessage) error {
	var p Part
	if err := safedecode.Records.JSON(part, &p); err != nil {
		return err
	}
	s.store.Merge(&p)
	return nil
}

// Damaged implements statefile.Content. Timelines then say that events may be missing.
func (s *saver) Damaged() { s.store.Add(nil, 1) }

// Unsaved implements statefile.Content.
func (s *saver) Unsaved() (part any, more bool) {
	p, all := s.store.Part(s.saved), s.store.totals()
	p.Minutes = slices.DeleteFunc(slices.Clone(all), func(m Minute) bool {
		saved, found := s.minutes.find(m.row())
		return found && saved == m
	})
	s.saved, s.minutes = p.Next, all
	idle := p.eventCount()+len(p.Keys)+len(p.Clients)+len(p.WatchedKeys)+len(p.Minutes) == 0
	if idle && !slices.ContainsFunc(p.Terms, s.isDue) {
		return nil, false
	}
	s.leaderships = p.Terms
	return &p, p.More
}

// isDue reports whether the change of a leadership is worth a write of its own.
func (s *saver) isDue(t Term) bool {
	at := slices.IndexFunc(s.leaderships, t.same)
	return at < 0 || t.Ended != s.leaderships[at].Ended || t.Until-s.leaderships[at].Until >= heartbeat
}

// Snapshot implements statefile.Content.
func (s *saver) Snapshot() (parts iter.Seq[any], markSaved func()) {
	parts, at := s.store.snapshot()
	return parts, func() { s.saved = at }
}
