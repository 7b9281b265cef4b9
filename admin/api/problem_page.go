package api

import (
	"cmp"
	"net/http"
	"strconv"
	"time"

	"github.com/ticketing-io/ticketing/admin/access"
	"github.com/ticketing-io/ticketing/admin/answer"
	"github.com/ticketing-io/ticketing/admin/internal/diagnosis"
	"github.com/ticketing-io/ticketing/internal/base/logurl"
	"github.com/ticketing-io/ticketing/internal/base/scope"
	"github.com/ticketing-io/ticketing/internal/problems"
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
	id := r.URL.Query().Get("id")
	if id == "" {
		return badRequest("id must be that of a row of /problems")
	}
	now := time.Now()
	until := now
	if text := r.URL.Query().Get("until"); text != "" {
		millis, err := strconv.ParseInt(text, 10, 64)
		if err != nil || millis <= 0 {
			return badRequest("until must be a Unix time in milliseconds")
		}
		until = time.UnixMilli(millis)
	}
	l := a.listing(r.Context(), now.Add(-problems.Kept*time.Millisecond), until, scope.Scope{})
	if until.Before(now) {
		l.DropLaterRepeats()
	}
	p, explanation, isFound := l.Find(id)
	if !isFound {
		return &answer.Problem{
			Status: http.StatusNotFound, Code: answer.NotFound, Message: "no stored problem has this ID",
			Hint: "Problems are kept for 30 days. In its first 15 minutes, later evidence can also withdraw one.",
		}
	}
	page := problemPage{Now: l.Now, HoldsGone: l.LacksHolds(p.To), Explanation: explanation, LogURL: a.logURLOf(&p)}
	rows := []problemRow{encodeProblem(p)}
	permit := a.permitOf(r, access.Operator)
	a.addRestricted(rows, permit)
	if !permit.limited() {
		page.Cause = p.WithAdmins(page.Cause)
	}
	page.Row = rows[0]
	answer.JSON(w, page)
	return nil
}

// logURLOf links to the culprit's logs from the problem's last occurrence. It returns "" if admin.log_url needs a value
// that the problem lacks.
func (a *API) logURLOf(p *diagnosis.Problem) string {
	if a.LogURL == nil || p.Judged == nil {
		return ""
	}
	e := p.Judged.Main()
	return logurl.Fill(a.LogURL(), logurl.Run{
		Key: cmp.Or(e.Cause.Key, cmp.Or(e.Keys...)), Client: e.Cause.Client, Host: e.Cause.Host(),
		Start: time.UnixMilli(e.From), End: time.UnixMilli(e.To),
	})
}
