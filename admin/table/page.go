package table

import (
	"encoding/base64"
	"encoding/json"
	"errors"
	"slices"
	"strings"

	"github.com/ticketing-io/ticketing/core/lock"
	"github.com/ticketing-io/ticketing/internal/base/safedecode"
)

// Page is one page of the keys that a query matches.
type Page struct {
	Rows    []*Row
	Now     int64  // time of the rows, see Table.Now
	Total   int    // active keys
	Matched int    // keys that the query matches
	Next    string // cursor of the next page; "" if this is the last one
}

// ErrCursor means that the cursor is invalid or belongs to another query.
var ErrCursor = errors.New("after must be the next field of the previous page, for the same query")

// cursor contains the fields of a page's last row that determine its position.
type cursor struct {
	Key      string `json:"k"`
	Sort     Sort   `json:"s"`
	Held     bool   `json:"h,omitempty"`
	Token    uint64 `json:"t,omitempty"`
	Waiters  int    `json:"w,omitempty"`
	Granted  int64  `json:"g,omitempty"`
	Deadline int64  `json:"d,omitempty"`
}

// maxCursor is the limit for a cursor in bytes. It fits a key of 128 escaped bytes.
const maxCursor = 2 << 10

// Page returns up to limit keys that match a query, starting after a cursor. Keys that don't change
// between two pages appear exactly once.
func (t *Table) Page(q Query, after string, limit int) (Page, error) {
	if err := q.Check(); err != nil {
		return Page{}, err
	}
	var last *Row
	if after != "" {
		r, err := parseCursor(after, q.Sort)
		if err != nil {
			return Page{}, err
		}
		last = r
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	p := Page{Now: t.update(0)}
	v := t.view(q, p.Now)
	var more bool
	p.Rows, more = v.after(last, min(max(limit, 1), MaxRows))
	p.Total, p.Matched = len(t.rows), v.rows.Len()
	if more {
		p.Next = cursorOf(p.Rows[len(p.Rows)-1], q.Sort)
	}
	return p, nil
}

func cursorOf(r *Row, s Sort) string {
	data, err := json.Marshal(cursor{r.Key, s, r.Held, r.Token, r.Waiters, r.Granted, r.Deadline})
	if err != nil {
		return "" // impossible: all fields can be encoded
	}
	return base64.RawURLEncoding.EncodeToString(data)
}

func parseCursor(text string, s Sort) (*Row, error) {
	if len(text) > maxCursor {
		return nil, ErrCursor
	}
	data, err := base64.RawURLEncoding.DecodeString(text)
	if err != nil {
		return nil, ErrCursor
	}
	var c cursor
	if err := safedecode.Records.JSON(data, &c); err != nil || c.Sort != s {
		return nil, ErrCursor
	}
	return &Row{Key: c.Key, Held: c.Held, Token: c.Token, Waiters: c.Waiters, Granted: c.Granted, Deadline: c.Deadline}, nil
}

// HeldBy returns a row for each grant whose holder matches, sorted by key, at most limit.
func (t *Table) HeldBy(matches func(lock.Holder) bool, limit int) Page {
	t.mu.Lock()
	defer t.mu.Unlock()
	p := Page{Now: t.update(0), Total: len(t.rows)}
	shared, _ := t.locks.(SharedLocks)
	for _, r := range t.rows {
		if r.Holders > 1 && shared != nil {
			grants, _ := shared.Holders(r.Key, 0, r.Holders)
			for i := range grants {
				if matches(grants[i].Holder) {
					own := t.agedRowOf(&grants[i], p.Now)
					own.Waiters, own.Waiting, own.InProgress = r.Waiters, r.Waiting, r.InProgress
					p.Rows = append(p.Rows, own)
				}
			}
		} else if r.Held && matches(r.Holder) {
			p.Rows = append(p.Rows, r)
		}
	}
	slices.SortStableFunc(p.Rows, func(a, b *Row) int { return strings.Compare(a.Key, b.Key) })
	p.Matched = len(p.Rows)
	p.Rows = p.Rows[:min(limit, len(p.Rows))]
	return p
}

// Watch is a live query. Window returns its current rows.
type Watch struct {
	table *Table
	view  *view
}

// Watch starts a live query. Call Close to end it.
func (t *Table) Watch(q Query) (*Watch, error) {
	if err := q.Check(); err != nil {
		return nil, err
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	v := t.view(q, t.update(freshTime))
	v.users++
	return &Watch{t, v}, nil
}

// Window is a part of the rows of a Watch.
type Window struct {
	Rows           []*Row
	Now            int64
	Total, Matched int
}

// Window returns up to limit rows, starting at an offset. They are at most 100 ms old.
func (w *Watch) Window(offset, limit int) Window {
	t := w.table
	t.mu.Lock()
	defer t.mu.Unlock()
	now := t.update(freshTime)
	if !t.on {
		return Window{Now: now}
	}
	w.view.used = now
	return Window{Rows: w.view.window(offset, min(limit, MaxRows)), Now: now, Total: len(t.rows), Matched: w.view.rows.Len()}
}

// Close ends the live query.
func (w *Watch) Close() {
	w.table.mu.Lock()
	defer w.table.mu.Unlock()
	w.view.users--
}
