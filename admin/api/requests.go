package api

import (
	"net/http"
	"time"

	"github.com/ticketing-io/ticketing/admin/answer"
	"github.com/ticketing-io/ticketing/internal/requests"
)

// requestReport answers GET /contention/requests.
func (a *API) requestReport(w http.ResponseWriter, r *http.Request) (err error) {
	v := r.URL.Query()
	q := requests.Query{Pattern: v.Get("pattern"), Program: v.Get("program")}
	switch {
	case q.Pattern == "" && q.Program != "":
		return badRequest("program needs a pattern")
	case q.Pattern != "" && !validKey(q.Pattern):
		return badRequest("pattern must look like a key, such as order:*")
	}
	if q.From, q.To, err = contentionRange(v, time.Now()); err != nil {
		return err
	}
	if q.Within, err = a.listedKeys(r); err != nil {
		return err
	}
	if q.Trim, err = boolParameter(v, "trim"); err != nil {
		return err
	}
	answer.JSON(w, a.optional().requests.Report(q))
	return nil
}
