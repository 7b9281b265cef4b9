package inspectcmd

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"net/url"
	"slices"
	"time"

	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli/admincli"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli/adminclient"
	"github.com/ticketing-io/ticketing/internal/base/safedecode"
	"github.com/ticketing-io/ticketing/internal/base/units"
	"github.com/ticketing-io/ticketing/telemetry/problems"
	"github.com/ticketing-io/ticketing/telemetry/recent"
	"github.com/ticketing-io/ticketing/telemetry/requests"
)

// maxProblemList is the largest answer to GET /problems in bytes. A month's rows can exceed the usual limit.
const maxProblemList = 32 << 20

// nearNow is how long ago a range may end and still count as reaching the present, as one without --until must.
const nearNow = time.Minute

// problemList is the answer to GET /problems, which status and profile print. It names keys, so support archives don't
// have it. The zero value prints nothing.
type problemList struct {
	From     units.Millis     `json:"from_ms,omitempty"` // later than asked if the records begin later
	To       units.Millis     `json:"to_ms,omitempty"`
	Now      units.Millis     `json:"now_ms,omitempty"`
	Rows     []problemRow     `json:"rows,omitzero"`
	Gaps     []recent.Gap     `json:"gaps,omitzero"`
	Requests *requests.Report `json:"requests,omitempty"`
	Console  string           `json:"console_url,omitempty"`

	// Error says why the list is unknown.
	Error string `json:"error,omitempty"`
}

type problemRow struct {
	problems.Row
	HasPage bool `json:"has_page,omitempty"`
	Concern *struct {
		Lines []struct {
			Name    string `json:"name,omitempty"`
			Message string `json:"message"`
			Summary string `json:"summary,omitempty"`
			Detail  string `json:"detail,omitempty"`
		} `json:"lines"`
	} `json:"concern,omitempty"`

	// Link leads to the row's page. It is only a fragment if the console's address is unknown.
	Link string `json:"link,omitempty"`
}

// askProblems returns the problems that a query selects. It has the parameters of timeRange.query, and may have more.
func askProblems(ctx context.Context, r *admincli.Remote, query url.Values) *problemList {
	now := units.UnixMillis(time.Now())
	_, to := askedSpan(query, now)
	isPast := now-to > units.MillisOf(nearNow)

	l := new(problemList)
	request := &adminclient.Request{Path: "/problems", Query: query, Timeout: adminclient.RequestTimeout}
	err := r.Ask(ctx, request, func(body io.Reader) error {
		return safedecode.Records.ReadJSON(body, maxProblemList, l)
	})
	if err != nil {
		return &problemList{Error: err.Error()}
	}

	if isPast { // the server adds its current problems to every range
		l.Rows = slices.DeleteFunc(l.Rows, func(row problemRow) bool { return row.From == 0 || row.From > to })
	}
	l.addLinks(cmp.Or(r.Console, l.Console))
	return l
}

// askedSpan returns the range of a query in Unix milliseconds. A duration ends at now.
func askedSpan(query url.Values, now units.Millis) (from, to units.Millis) {
	if query.Has("to") {
		return millisOf(query.Get("from")), millisOf(query.Get("to"))
	}
	length, _ := time.ParseDuration(query.Get("since")) // timeRange.query has written it
	return now - units.MillisOf(length), now
}

// addLinks gives each row that has a page the same link as the console's list. console is an address, or "".
func (l *problemList) addLinks(console string) {
	for i := range l.Rows {
		row := &l.Rows[i]
		if !row.HasPage {
			continue
		}
		from, to := cmp.Or(row.From, l.Now), row.To
		if row.Current {
			to = l.Now
		}
		row.Link = fmt.Sprintf("#/problem?id=%s&during=%d-%d", url.QueryEscape(row.ID), from, to+1)
		if console != "" {
			row.Link = console + "/" + row.Link
		}
	}
}

// addUnrecorded adds a gap for the part of the asked range that lies before the server's records.
func (l *problemList) addUnrecorded(query url.Values) {
	from, _ := askedSpan(query, l.Now)
	const slack = 1000 // in milliseconds, because the server reads its clock more than once
	if l.From-from > slack {
		l.Gaps = slices.Insert(l.Gaps, 0, recent.Gap{From: from, To: l.From, Text: "The records begin later."})
	}
}
