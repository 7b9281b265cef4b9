package api

import (
	"cmp"
	"net/http"
	"time"

	"github.com/ticketing-io/ticketing/admin/access"
	"github.com/ticketing-io/ticketing/admin/answer"
	"github.com/ticketing-io/ticketing/admin/internal/listing"
	"github.com/ticketing-io/ticketing/core/grouping"
	"github.com/ticketing-io/ticketing/core/lock"
	"github.com/ticketing-io/ticketing/internal/base/logurl"
	"github.com/ticketing-io/ticketing/internal/base/scope"
	"github.com/ticketing-io/ticketing/internal/base/units"
	"github.com/ticketing-io/ticketing/telemetry/problems"
)

const adviceWithoutOutput = "No output is stored for this run. " +
	"It printed nothing, or it was started without --keep-output."

// problemPage is the answer to GET /problem.
type problemPage struct {
	Row       problemRow         `json:"row"`
	Now       int64              `json:"now_ms"`
	HoldsGone bool               `json:"holds_gone,omitempty"`
	Nodes     *listing.NodeLanes `json:"nodes,omitempty"`
	Logs      *logRange          `json:"logs,omitempty"`
	LogURL    string             `json:"log_url,omitempty"`
	problems.Explanation
}

// logRange says whose logs to read, and of which time.
type logRange struct {
	Of string `json:"of"`
	units.Span
}

func (a *statusRoutes) oneProblem(w http.ResponseWriter, r *http.Request) error {
	v, now := r.URL.Query(), time.Now()
	if v.Get("id") == "" {
		return badRequest("id must be that of a row of /problems")
	}
	during := units.Span{From: units.UnixMillis(now) - problems.Kept, To: units.UnixMillis(now)}
	if v.Has("from") || v.Has("to") {
		from, to, err := contentionRange(v, now)
		if err != nil {
			return err
		}
		during = units.Span{From: units.UnixMillis(from), To: units.UnixMillis(to)}
	}
	a.judge.Refresh(r.Context())
	open := a.present().Findings(scope.Scope{})
	p := a.judge.Page(a.realID(r, v.Get("id"), during), during, open, units.UnixMillis(now))
	if p == nil {
		return &answer.Problem{
			Status: http.StatusNotFound, Code: answer.NotFound, Message: "no current or stored problem has this ID",
			Hint: "A warning or an alert has a page only while it lasts. Other problems are kept for up to 30 days.",
		}
	}
	page := problemPage{Now: now.UnixMilli(), HoldsGone: p.LacksHolds, Nodes: p.Nodes, Explanation: p.Explanation}
	if p.Of != nil && p.Of.Main().Fact == nil {
		a.addLogs(&page, p.Of.Main())
	}
	rows := problemRows([]listing.Problem{p.Problem})
	permit := a.permits.permitOf(r, access.Operator)
	a.addRestricted(rows, permit)
	if !permit.limited() {
		page.Cause = p.WithAdmins(page.Cause)
	}
	page.Row = rows[0]
	if p.Of != nil && p.Of.Main().Cause.Kind == problems.Exit {
		page.Advice = a.adviceOnOutput(&page)
	}
	return answerProblems(w, r, page)
}

// adviceOnOutput returns the advice for a failed run. It omits the hint about output if the page shows it, or if
// there is none.
func (a *statusRoutes) adviceOnOutput(page *problemPage) string {
	kept, _ := a.Runs.Find(page.Row.Run.Key, page.Row.Run.Token)
	switch {
	case len(kept.Output) == 0:
		return adviceWithoutOutput
	case page.Row.OutputOf == nil:
		return "To read the run's output, you need the operator role."
	}
	return ""
}

// addLogs adds where the culprit's logs are. If a whole program is to blame, the link leads to one of its clients.
// There is no link if admin.log_url needs a value that the problem lacks.
func (a *statusRoutes) addLogs(page *problemPage, e *problems.Episode) {
	during := units.Span{From: min(e.Onset(), page.Explained.From), To: page.Explained.To}
	if who := cmp.Or(e.Cause.Client, e.Cause.Program); who != "" {
		margin := units.MillisOf(logurl.Margin)
		page.Logs = &logRange{who, units.Span{From: during.From - margin, To: during.To + margin}}
	}

	run := logurl.Run{Key: e.Cause.Key, Client: e.Suspect()}
	run.Host = lock.Holder{Name: run.Client}.Host()
	run.Start, run.End = during.From.Time(), during.To.Time()
	if run.Key == "" || grouping.IsPattern(run.Key) {
		run.Key = cmp.Or(e.Keys...)
	}
	if e.Cause.Token != 0 {
		kept, _ := a.Runs.Find(run.Key, e.Cause.Token)
		run.Token, run.TraceID = decimal(e.Cause.Token), kept.Trace
	}
	page.LogURL = logurl.Fill(a.LogURL(), run)
}
