package api

import (
	"fmt"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"time"

	"github.com/ticketing-io/ticketing/admin/access"
	"github.com/ticketing-io/ticketing/admin/apitypes"
	"github.com/ticketing-io/ticketing/admin/internal/diagnosis"
	"github.com/ticketing-io/ticketing/admin/internal/listing"
	"github.com/ticketing-io/ticketing/internal/base/units"
	"github.com/ticketing-io/ticketing/telemetry/problems"
	"github.com/ticketing-io/ticketing/telemetry/recent"
	"github.com/ticketing-io/ticketing/telemetry/requests"
)

// maxCurrentRows is how many current problems a list has. Each of the others still has its page.
const maxCurrentRows = 500

// problemList is the answer to GET /problems.
type problemList struct {
	From     units.Millis     `json:"from_ms"`
	To       units.Millis     `json:"to_ms"`
	Now      units.Millis     `json:"now_ms"`
	Complete bool             `json:"complete"`
	OnlyJobs bool             `json:"only_jobs,omitempty"`
	Rows     []problemRow     `json:"rows"`
	Gaps     []recent.Gap     `json:"gaps"`
	Requests *requests.Report `json:"requests,omitempty"`
	Console  string           `json:"console_url,omitempty"`
}

type problemRow struct {
	problems.Row
	Concern  *apitypes.Concern `json:"concern,omitempty"`
	HasPage  bool              `json:"has_page,omitempty"`
	OutputOf *problems.Run     `json:"output_of,omitempty"`
}

func (a *statusRoutes) problems(w http.ResponseWriter, r *http.Request) error {
	v := r.URL.Query()
	from, to, err := contentionRange(v, time.Now())
	if err != nil {
		return err
	}
	within, err := a.permits.listedKeys(r)
	if err != nil {
		return err
	}
	withRequests, err := boolParameter(v, "requests")
	if err != nil {
		return err
	}
	subject, err := problemSubject(v)
	if err != nil {
		return err
	}

	q := reviewQuery{within: within, length: to.Sub(from)}
	if v.Has("to") {
		q.start, q.end = from, to
	}
	counted, err := a.reviewed.get(r.Context(), q, a.review)
	if err != nil {
		return err
	}
	l, present := a.listing(r.Context(), from, to, within), a.present()
	rows := slices.DeleteFunc(l.Problems(present.Findings(within)), func(p listing.Problem) bool { return !subject.Selects(&p) })
	list := problemList{
		From: l.From, To: l.To, Now: l.Now, Complete: present.KnowsLocks, OnlyJobs: counted.onlyJobs,
		Rows: problemRows(rows), Gaps: subject.Gaps(l.Gaps),
	}
	list.limitCurrentRows()
	list.Console = a.ConsoleURL()
	if withRequests {
		list.Requests = new(*counted.requests)
		a.history.addChanges(list.Requests, requests.Query{From: from, To: to, Within: within})
	}
	a.addRestricted(list.Rows, a.permits.permitOf(r, access.Operator))
	return answerProblems(w, r, list)
}

// limitCurrentRows replaces the current rows beyond maxCurrentRows with a gap that counts them.
func (l *problemList) limitCurrentRows() {
	end := slices.IndexFunc(l.Rows, func(r problemRow) bool { return !r.Current || r.Neutral })
	if end < 0 {
		end = len(l.Rows)
	}
	if end > maxCurrentRows {
		text := fmt.Sprintf("Only %d of %d current problems are listed.", maxCurrentRows, end)
		l.Rows = slices.Delete(l.Rows, maxCurrentRows, end)
		l.Gaps = append(l.Gaps, recent.Gap{From: l.Now, To: l.Now, Text: text})
	}
}

// problemRows keeps nil and empty lists apart, as JSON does.
func problemRows(list []listing.Problem) []problemRow {
	if list == nil {
		return nil
	}
	rows := make([]problemRow, len(list))
	for i, p := range list {
		rows[i] = problemRow{Row: p.Row, Concern: p.Concern, HasPage: true}
	}
	return rows
}

// addRestricted adds the admins' names and the runs with output, for a user who may see them.
func (a *statusRoutes) addRestricted(rows []problemRow, p permit) {
	for i := range rows {
		row := &rows[i]
		if !p.limited() {
			row.Summary, row.Detail = row.WithAdmins(row.Summary), row.WithAdmins(row.Detail)
		} else if row.Kind == "action" {
			row.ID = hiddenID(row.ID)
		}
		if kept, _ := a.Runs.Find(row.Run.Key, row.Run.Token); len(kept.Output) > 0 && p.allows(kept.Key) {
			row.OutputOf = &row.Run
		}
	}
}

func problemSubject(v url.Values) (listing.Subject, error) {
	s := listing.Subject{Area: v.Get("only"), Pattern: v.Get("pattern"), Program: v.Get("program")}
	switch {
	case !slices.Contains([]string{"", listing.AreaLocks, listing.AreaJobs, listing.AreaServer}, s.Area):
		return s, badRequest("only must be locks, jobs or server")
	case max(len(s.Pattern), len(s.Program)) > programMax:
		return s, badRequest("pattern or program is too long")
	}
	if !strings.ContainsAny(s.Pattern, "*?") {
		s.Key, s.Pattern = s.Pattern, ""
	}
	return s, nil
}

func (a *statusRoutes) present() *diagnosis.Present {
	stats := a.stats()
	server := a.collectShownServer(&stats, a.Node.Members())
	return a.collectPresent(&stats, server, server.Findings(), a.Board.Look())
}

func (a *statusRoutes) recent(w http.ResponseWriter, r *http.Request) error {
	within, err := a.permits.listedKeys(r)
	if err != nil {
		return err
	}
	now := time.Now()
	return answerProblems(w, r, a.listing(r.Context(), now.Add(-listing.RecentWindow), now, within).Recent())
}
