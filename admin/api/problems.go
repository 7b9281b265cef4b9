package api

import (
	"net/http"
	"slices"
	"time"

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
	Concern *concern `json:"concern,omitempty"`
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
	subject := diagnosis.Subject{Area: v.Get("only"), Pattern: v.Get("pattern"), Program: v.Get("program")}
	if !slices.Contains([]string{"", diagnosis.AreaLocks, diagnosis.AreaJobs, diagnosis.AreaServer}, subject.Area) {
		return badRequest("only must be locks, jobs or server")
	}

	q := reviewQuery{within: within, length: to.Sub(from)}
	if v.Has("to") {
		q.end = to
	}
	list := a.problemList(q, subject)
	if !withRequests {
		list.Requests = nil
	}
	answer.JSON(w, list)
	return nil
}

func (a *API) problemList(q reviewQuery, subject diagnosis.Subject) problemList {
	asked := a.reviewed.get(q, a.review)
	latest := a.reviewed.get(reviewQuery{within: q.within, length: latestRange}, a.review)
	now := a.attentionOf(q.within)
	rows := diagnosis.ProblemsOf(now, &asked.Report, &latest.Report)
	rows = slices.DeleteFunc(rows, func(p diagnosis.Problem) bool { return !subject.Selects(&p) })
	return problemList{
		From: asked.From, To: asked.To, Now: time.Now().UnixMilli(), Complete: now.Causes != nil, OnlyJobs: asked.onlyJobs,
		Rows: convertAll(rows, encodeProblem), Gaps: asked.Gaps, Requests: asked.requests,
	}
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
	found := a.reviewed.get(reviewQuery{within: within, length: recent.Window}, a.review)
	answer.JSON(w, diagnosis.RecentOf(found.Report))
	return nil
}

func (a *API) review(q reviewQuery) *review {
	now := time.Now()
	to := q.end
	if to.IsZero() {
		to = now
	}
	past := a.collectPast(q.within, to.Add(-q.length), to, now)
	return &review{Report: diagnosis.ReviewOf(past), requests: past.Requests, onlyJobs: past.HasOnlyJobs()}
}
