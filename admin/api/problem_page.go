package api

import (
	"net/http"
	"time"

	"github.com/ticketing-io/ticketing/admin/access"
	"github.com/ticketing-io/ticketing/admin/answer"
	"github.com/ticketing-io/ticketing/internal/base/scope"
	"github.com/ticketing-io/ticketing/internal/problems"
)

// problemPage is the answer to GET /problem.
type problemPage struct {
	Row       problemRow `json:"row"`
	Now       int64      `json:"now_ms"`
	HoldsGone bool       `json:"holds_gone,omitempty"`
	problems.Explanation
}

func (a *API) oneProblem(w http.ResponseWriter, r *http.Request) error {
	id := r.URL.Query().Get("id")
	if id == "" || len(id) > programMax {
		return badRequest("id must be that of a row of /problems")
	}
	now := time.Now()
	l := a.listing(r.Context(), now.Add(-problems.Kept*time.Millisecond), now, scope.Scope{})
	p, isFound := l.Find(id)
	if !isFound {
		return &answer.Problem{
			Status: http.StatusNotFound, Code: answer.NotFound, Message: "no stored problem has this ID",
			Hint: "Problems are kept for 30 days. In its first 15 minutes, later evidence can also withdraw one.",
		}
	}
	page := problemPage{Now: l.Now, HoldsGone: l.LacksHolds(p.To), Explanation: p.Judged.Explanation()}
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
