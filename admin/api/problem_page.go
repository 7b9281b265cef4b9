package api

import (
	"cmp"
	"net/http"
	"time"

	"github.com/ticketing-io/ticketing/admin/access"
	"github.com/ticketing-io/ticketing/admin/answer"
	"github.com/ticketing-io/ticketing/internal/base/logurl"
	"github.com/ticketing-io/ticketing/internal/observe/grouping"
	"github.com/ticketing-io/ticketing/internal/observe/problems"
)

// problemPage is the answer to GET /problem.
type problemPage struct {
	Row       problemRow `json:"row"`
	Now       int64      `json:"now_ms"`
	HoldsGone bool       `json:"holds_gone,omitempty"`
	LogURL    string     `json:"log_url,omitempty"`
	problems.Explanation
}

func (a *API) oneProblem(w http.ResponseWriter, r *http.Request) error {
	v, now := r.URL.Query(), time.Now()
	if v.Get("id") == "" {
		return badRequest("id must be that of a row of /problems")
	}
	during := problems.Span{From: now.UnixMilli() - problems.Kept, To: now.UnixMilli()}
	if v.Has("from") || v.Has("to") {
		from, to, err := contentionRange(v, now)
		if err != nil {
			return err
		}
		during = problems.Span{From: from.UnixMilli(), To: to.UnixMilli()}
	}
	judge := a.optional().judge
	judge.Refresh(r.Context())
	p := judge.Page(v.Get("id"), during, now.UnixMilli())
	if p == nil {
		return &answer.Problem{
			Status: http.StatusNotFound, Code: answer.NotFound, Message: "no stored problem has this ID",
			Hint: "Problems are kept for up to 30 days. Later evidence can also withdraw one in its first 15 minutes.",
		}
	}
	page := problemPage{Now: now.UnixMilli(), HoldsGone: p.LacksHolds, Explanation: p.Explanation}
	page.LogURL = a.logURLOf(p.Judged, page.Last)
	rows := []problemRow{encodeProblem(p.Problem)}
	permit := a.permitOf(r, access.Operator)
	a.addRestricted(rows, permit)
	if !permit.limited() {
		page.Cause = p.WithAdmins(page.Cause)
	}
	page.Row = rows[0]
	answer.JSON(w, page)
	return nil
}

// logURLOf links to the culprit's logs of some time.
// It returns "" if admin.log_url needs a value that the problem lacks.
func (a *API) logURLOf(p *problems.Problem, during problems.Span) string {
	if a.LogURL == nil || p == nil {
		return ""
	}
	e := p.Main()
	key := e.Cause.Key
	if key == "" || grouping.IsPattern(key) {
		key = cmp.Or(e.Keys...)
	}
	return logurl.Fill(a.LogURL(), logurl.Run{
		Key: key, Client: e.Cause.Client, Host: e.Cause.Host(),
		Start: time.UnixMilli(during.From), End: time.UnixMilli(during.To),
	})
}
