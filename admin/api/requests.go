package api

import (
	"net/http"
	"time"

	"github.com/ticketing-io/ticketing/admin/answer"
	"github.com/ticketing-io/ticketing/internal/base/units"
	"github.com/ticketing-io/ticketing/telemetry/problems"
	"github.com/ticketing-io/ticketing/telemetry/requests"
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
	a.optional().judge.Refresh(r.Context())
	report := a.requestsWithJobs(q)
	a.addChanges(report, q)
	answer.JSON(w, report)
	return nil
}

// addChanges adds what was judged to have happened in a report's time.
func (a *API) addChanges(report *requests.Report, q requests.Query) {
	asked := problems.Span{From: units.UnixMillis(q.From), To: units.UnixMillis(q.To)}
	report.SetChanges(a.optional().judge.Changes(asked, q.Within, units.UnixMillis(time.Now())), q)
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
