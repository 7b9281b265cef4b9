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
	q := requests.Query{Program: v.Get("program")}
	if q.Pattern, err = patternParameter(v); err != nil {
		return err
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
	answer.JSON(w, a.requestsWithJobs(q))
	return nil
}

// requestsWithJobs returns a report that also says which of each program's patterns are jobs.
func (a *API) requestsWithJobs(q requests.Query) *requests.Report {
	report := a.optional().requests.Report(q)
	for i := range report.Programs {
		row := &report.Programs[i]
		for _, pattern := range row.Patterns {
			if a.isJob(pattern) {
				row.Jobs = append(row.Jobs, pattern)
			}
		}
	}
	return report
}
