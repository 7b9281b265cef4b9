package share

import (
	"encoding/json"
	"maps"
)

// ByName has a value for each table. Memory and Cursor point to it, so that they stay comparable.
type ByName[V any] map[string]V

// all returns the map, which is empty if b is nil.
func (b *ByName[V]) all() ByName[V] {
	if b == nil {
		return nil
	}
	return *b
}

// TablePart has the changes of one of Memory.Tables.
type TablePart struct {
	Next int64           `json:"next"`
	More bool            `json:"more"`
	Rows json.RawMessage `json:"rows"`
}

// tableParts returns the changes of the tables that a cursor names. It leaves out tables without changes.
func (m Memory) tableParts(after map[string]int64) map[string]TablePart {
	parts := map[string]TablePart{}
	for name, table := range m.Tables.all() {
		stamp, wanted := after[name]
		if !wanted {
			continue
		}
		rows, next, more := table.Changes(stamp)
		if rows == nil {
			continue
		}
		if data, err := json.Marshal(rows); err == nil {
			parts[name] = TablePart{next, more, data}
		}
	}
	return parts
}

// mergeTables adds the changes of another node's tables, and returns the cursor after them. It skips rows that a table
// can't read, because asking for them again would stop all copying.
func (s *source) mergeTables(parts map[string]TablePart) (next ByName[int64], more bool) {
	next = maps.Clone(s.at.Tables.all())
	for name, table := range s.Tables.all() {
		part, changed := parts[name]
		if !changed {
			continue
		}
		if err := table.Merge(part.Rows); err != nil {
			s.Logger.Debug("cannot read a part of another node's history", "table", name, "error", err)
		}
		next[name] = part.Next
		more = more || part.More
	}
	return next, more
}
