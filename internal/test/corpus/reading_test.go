package corpus

import (
	"encoding/json"
	"fmt"
	"net/http"
	"net/url"
	"time"
)

// reading is the list of problems at one time.
type reading struct {
	readAt    time.Time
	readSince time.Duration // the length of the list's range
	rows      []row
}

// readingTimes returns when the list is read while the faults go on: early, and shortly before they end.
func (w workload) readingTimes(begin time.Time) []time.Time {
	const early, late = 90 * time.Second, 40 * time.Second
	if w.length <= early+late {
		return []time.Time{begin.Add(w.length / 2)}
	}
	return []time.Time{begin.Add(early), begin.Add(w.length - late)}
}

// read reads the list of the last hour, or from a time on if that is earlier. It also opens the page of each row.
func (w *world) read(from time.Time) reading {
	since := max(time.Hour, time.Since(from)+time.Minute)
	status, answer := w.server.ask("reader", http.MethodGet, fmt.Sprintf("/problems?since=%.0fs", since.Seconds()), "")
	var list struct{ Rows []row }
	if err := json.Unmarshal(answer, &list); err != nil || status != http.StatusOK {
		w.t.Fatalf("/problems answered %d %s", status, answer)
	}
	for i := range list.Rows {
		list.Rows[i].page = w.open(&list.Rows[i])
	}
	return reading{time.Now(), since, list.Rows}
}

// open returns the row on a row's page, or nil if there is no such page.
func (w *world) open(r *row) *row {
	if !r.HasPage {
		return nil
	}
	status, answer := w.server.ask("reader", http.MethodGet, "/problem?id="+url.QueryEscape(r.ID), "")
	if status == http.StatusNotFound {
		return nil
	}
	var page struct{ Row row }
	if err := json.Unmarshal(answer, &page); err != nil || status != http.StatusOK {
		w.t.Fatalf("/problem answered %d %s", status, answer)
	}
	page.Row.whole = string(answer)
	return &page.Row
}
