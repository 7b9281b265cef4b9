package api

import (
	"net/http"
	"time"

	"github.com/ticketing-io/ticketing/admin/answer"
	"github.com/ticketing-io/ticketing/internal/base/units"
	"github.com/ticketing-io/ticketing/telemetry/requests"
)

// requestReport answers GET /contention/requests.
func (a *historyRoutes) requestReport(w http.ResponseWriter, r *http.Request) (err error) {
	v := r.URL.Query()
	q := requests.Query{Program: v.Get("program")}
	if q.Pattern, err = patternParameter(v); err != nil {
		return err
	}
	if q.From, q.To, err = contentionRange(v, time.Now()); err != nil {
		return err
	}
	if q.Within, err = a.permits.listedKeys(r); err != nil {
		return err
	}
	if q.Trim, err = boolParameter(v, "trim"); err != nil {
		return err
	}
	a.judge.Refresh(r.Context())
	report := a.requestsWithJobs(q)
	a.addChanges(report, q)
	answer.JSON(w, report)
	return nil
}

// addChanges adds what was judged to have happened in a report's time.
func (a *historyRoutes) addChanges(report *requests.Report, q requests.Query) {
	asked := units.Span{From: units.UnixMillis(q.From), To: units.UnixMillis(q.To)}
	report.SetChanges(a.judge.Changes(asked, q.Within, units.UnixMillis(time.Now())), q)
}

// requestsWithJobs returns a report that also says which of each program's patterns are jobs.
func (a *historyRoutes) requestsWithJobs(q requests.Query) *requests.Report {
	report := a.Requests.Report(q)
	for i := range report.Programs {
		row := &report.Programs[i]
		for _, pattern := range row.Patterns {
			if a.reader.isJob(pattern) {
				row.Jobs = append(row.Jobs, pattern)
			}
		}
	}
	return report
}
