package share

import (
	"encoding/json"
	"maps"
)

// TablePart has the changes of one of Memory.Tables.
type TablePart struct {
	Next int64           `json:"next"`
	More bool            `json:"more"`
	Rows json.RawMessage `json:"rows"`
}

// tableParts returns the changes of the tables that a cursor names. It leaves out tables without changes.
func (m Memory) tableParts(after map[string]int64) map[string]TablePart {
	parts := map[string]TablePart{}
	for name, table := range m.Tables {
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
func (c *copier) mergeTables(parts map[string]TablePart) (next map[string]int64, more bool) {
	next = maps.Clone(c.at.Tables)
	for name, table := range c.Tables {
		part, changed := parts[name]
		if !changed {
			continue
		}
		if err := table.Merge(part.Rows); err != nil {
			c.Logger.Debug("cannot read a part of another node's history", "table", name, "error", err)
		}
		next[name] = part.Next
		more = more || part.More
	}
	return next, more
}
