package api

import (
	"context"
	"net/http"
	"net/url"
	"slices"
	"time"

	"github.com/ticketing-io/ticketing/admin/access"
	"github.com/ticketing-io/ticketing/admin/answer"
	"github.com/ticketing-io/ticketing/admin/internal/diagnosis"
	"github.com/ticketing-io/ticketing/internal/base/scope"
	"github.com/ticketing-io/ticketing/internal/recent"
	"github.com/ticketing-io/ticketing/internal/requests"
)

// latestRange is the range whose review says what is still going on. It is also the default, so most callers need only one review.
const latestRange = time.Hour

// problemList is the answer to GET /problems.
type problemList struct {
	From     int64            `json:"from_ms"`
	To       int64            `json:"to_ms"`
	Now      int64            `json:"now_ms"`
	Complete bool             `json:"complete"`
	OnlyJobs bool             `json:"only_jobs,omitempty"`
	Rows     []problemRow     `json:"rows"`
	Gaps     []recent.Gap     `json:"gaps"`
	Requests *requests.Report `json:"requests,omitempty"`
}

type problemRow struct {
	recent.Row
	Concern  *concern    `json:"concern,omitempty"`
	OutputOf *recent.Run `json:"output_of,omitempty"`
}

func (a *API) problems(w http.ResponseWriter, r *http.Request) error {
	v := r.URL.Query()
	from, to, err := contentionRange(v, time.Now())
	if err != nil {
		return err
	}
	within, err := a.listedKeys(r)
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
	list, err := a.problemList(r.Context(), q, subject)
	if err != nil {
		return err
	}
	if !withRequests {
		list.Requests = nil
	}
	a.addRestricted(list.Rows, a.permitOf(r, access.Operator))
	answer.JSON(w, list)
	return nil
}

// addRestricted adds the admins' names and the runs with output, for a user who may see them.
func (a *API) addRestricted(rows []problemRow, p permit) {
	for i := range rows {
		row := &rows[i]
		if !p.limited() {
			row.NameAdmins()
		}
		if kept, _ := a.Runs.Find(row.Run.Key, row.Run.Token); len(kept.Output) > 0 && p.allows(kept.Key) {
			row.OutputOf = &row.Run
		}
	}
}

func problemSubject(v url.Values) (diagnosis.Subject, error) {
	s := diagnosis.Subject{Area: v.Get("only"), Pattern: v.Get("pattern"), Program: v.Get("program")}
	switch {
	case !slices.Contains([]string{"", diagnosis.AreaLocks, diagnosis.AreaJobs, diagnosis.AreaServer}, s.Area):
		return s, badRequest("only must be locks, jobs or server")
	case max(len(s.Pattern), len(s.Program)) > programMax:
		return s, badRequest("pattern or program is too long")
	}
	return s, nil
}

func (a *API) problemList(ctx context.Context, q reviewQuery, subject diagnosis.Subject) (*problemList, error) {
	asked, err := a.reviewed.get(ctx, q, a.review)
	if err != nil {
		return nil, err
	}
	latest, err := a.reviewed.get(ctx, reviewQuery{within: q.within, length: latestRange}, a.review)
	if err != nil {
		return nil, err
	}
	now := a.attentionOf(q.within)
	rows := diagnosis.ProblemsOf(now, &asked.Report, &latest.Report)
	rows = slices.DeleteFunc(rows, func(p diagnosis.Problem) bool { return !subject.Selects(&p) })
	for i := range rows {
		rows[i].Summary = subject.Summary(&rows[i])
	}
	return &problemList{
		From: asked.From, To: asked.To, Now: time.Now().UnixMilli(), Complete: now.Causes != nil, OnlyJobs: asked.onlyJobs,
		Rows: convertAll(rows, encodeProblem), Gaps: subject.Gaps(asked.Gaps), Requests: asked.requests,
	}, nil
}

func (a *API) attentionOf(within scope.Scope) *diagnosis.Attention {
	stats := a.Stats()
	server := a.collectShownServer(&stats, a.Node.Members())
	present := a.collectPresent(&stats, server, diagnosis.ShownHealthOf(server), a.jobStatuses())
	return diagnosis.AttentionOf(present, within, "")
}

func (a *API) recent(w http.ResponseWriter, r *http.Request) error {
	within, err := a.listedKeys(r)
	if err != nil {
		return err
	}
	found, err := a.reviewed.get(r.Context(), reviewQuery{within: within, length: recent.Window}, a.review)
	if err != nil {
		return err
	}
	answer.JSON(w, diagnosis.RecentOf(found.Report))
	return nil
}

func (a *API) review(q reviewQuery) *review {
	now := time.Now()
	from, to := q.start, q.end
	if to.IsZero() {
		from, to = now.Add(-q.length), now
	}
	past := a.collectPast(q.within, from, to, now)
	return &review{Report: diagnosis.ReviewOf(past), requests: past.Requests, onlyJobs: past.HasOnlyJobs()}
}
