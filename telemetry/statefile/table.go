// Package statefile saves data that isn't in the Raft log, such as the history of locks, to files in a server's data directory.
// Start reading at File. The simplest way to save new data is to put it into a Table, which package telemetry/share can also copy
// between nodes.
package statefile

import (
	"encoding/json"
	"iter"
	"log/slog"
)

// Table is a set of rows with a memory limit. Its methods must be safe for concurrent use.
//
// Each change of a row gets a stamp: the Unix time in µs, but always above the table's last stamp.
type Table interface {
	// Stamp returns the stamp of the last change.
	Stamp() int64
	// Changes returns about 200 KB of the rows that changed after a stamp, the oldest change first, and the stamp of
	// the last one. Without changes, it returns nil and the same stamp.
	Changes(after int64) (rows any, next int64, more bool)
	// Merge adds rows from another node or from a file. Rows can be repeated, and arrive in any order.
	Merge(rows json.RawMessage) error
}

// OpenTable is Open for a Table.
func OpenTable(t Table, spec Spec, dir string, log *slog.Logger) *File {
	return Open(&tableContent{Table: t}, spec, dir, log)
}

// tableContent is the Content of a Table.
type tableContent struct {
	Table
	saved int64
}

// Damaged implements Content.
func (*tableContent) Damaged() {}

// Unsaved implements Content.
func (c *tableContent) Unsaved() (part any, more bool) {
	part, c.saved, more = c.Changes(c.saved)
	return part, more
}

// Snapshot implements Content. It ends at the current stamp, even if rows change faster than they are read. A row that
// changes meanwhile gets a later stamp, so Unsaved returns it.
func (c *tableContent) Snapshot() (parts iter.Seq[any], markSaved func()) {
	last := c.Stamp()
	parts = func(yield func(any) bool) {
		var after int64
		for after < last {
			rows, next, more := c.Changes(after)
			if rows == nil || !yield(rows) || !more {
				return
			}
			after = next
		}
	}
	return parts, func() { c.saved = last }
}
