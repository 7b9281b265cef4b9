package history

import (
	"encoding/json"
	"iter"
	"log/slog"
	"slices"

	"github.com/ticketing-io/ticketing/internal/bounded"
	"github.com/ticketing-io/ticketing/internal/kept"
)

// fileFormat is the number of the file's format.
const fileFormat = 1

// File keeps a Store in a data directory.
type File = kept.File

// Open starts to load the history in a directory into s, and then to save its changes. The caller must have
// locked the directory, and must call Close.
func Open(s *Store, dir string, log *slog.Logger) *File {
	return kept.Open(&saver{store: s}, kept.Spec{Name: "history", Format: fileFormat, Limit: s.limit}, dir, log)
}

// saver is the kept.Content of a Store.
type saver struct {
	store   *Store
	saved   Cursor
	minutes minutes // the counts of all keys, as saved
}

// Merge implements kept.Content.
func (s *saver) Merge(part json.RawMessage) error {
	var p Part
	if err := bounded.Records.JSON(part, &p); err != nil {
		return err
	}
	s.store.Merge(&p)
	return nil
}

// Damaged implements kept.Content. Timelines then say that events may be missing.
func (s *saver) Damaged() { s.store.Add(nil, 1) }

// Unsaved implements kept.Content.
func (s *saver) Unsaved() (part any, more bool) {
	p, all := s.store.Part(s.saved), s.store.totals()
	p.Minutes = slices.DeleteFunc(slices.Clone(all), func(m Minute) bool {
		saved, found := s.minutes.find(m.Minute)
		return found && saved == m
	})
	s.saved, s.minutes = p.Next, all
	if len(p.Events)+len(p.Keys)+len(p.Minutes) == 0 {
		return nil, false
	}
	return &p, p.More
}

// Snapshot implements kept.Content.
func (s *saver) Snapshot() (parts iter.Seq[any], markSaved func()) {
	parts, at := s.store.snapshot()
	return parts, func() { s.saved = at }
}
