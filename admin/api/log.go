package api

import (
	"cmp"
	"context"
	"math"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"sync"
	"time"

	"github.com/ticketing-io/ticketing/admin/answer"
	"github.com/ticketing-io/ticketing/admin/apitypes"
	"github.com/ticketing-io/ticketing/admin/audit"
	"github.com/ticketing-io/ticketing/admin/story"
	"github.com/ticketing-io/ticketing/core/replica"
	"github.com/ticketing-io/ticketing/internal/base/units"
)

// auditForm is the audit log of a node or of the whole cluster, newest entries first.
type auditForm struct {
	Lines []auditLine `json:"lines"`
	File  string      `json:"file"` // of the node that answered
	Nodes []auditNode `json:"nodes"`
	// CompleteSince is the Unix time in ms before which entries may be missing, or 0.
	CompleteSince int64 `json:"complete_since_ms,omitempty"`
	// More means that the limit has left out older entries.
	More bool `json:"more,omitempty"`
}

type auditLine struct {
	audit.Line
	Log string `json:"log"` // ID of the node that wrote the entry

	Words apitypes.Words `json:"words,omitzero"`
}

// auditNode is a node that has or had a log.
type auditNode struct {
	ID      string       `json:"id"`
	Error   string       `json:"error"` // why its entries are missing; empty if they are included
	Removed bool         `json:"removed,omitempty"`
	Began   units.Millis `json:"began_ms,omitempty"` // Unix time of the first entry in its file
}

// auditQuery selects entries. Its times are Unix times in ms, and belong to the range.
type auditQuery struct {
	from, to int64
	limit    int
}

const errAuditClosed = "its audit log cannot be opened: see the node's own log for the reason"

func (a *historyRoutes) audit(w http.ResponseWriter, r *http.Request) error {
	v := r.URL.Query()
	q, err := auditQueryOf(v)
	if err != nil {
		return err
	}
	if v.Get("local") == "1" {
		answer.JSON(w, a.ownAudit(q).inWords())
		return nil
	}

	past := a.pastActions(q) // before the logs, which then have the first entry of each of these actions
	f := a.ownAudit(q)
	err = withoutPlace(r.Context(), func() { a.addOthers(r.Context(), &f, q) })
	if err != nil {
		return err
	}
	f.noteLostActions(past, q)
	a.noteUnknownPast(&f, q)
	a.addRemovedNodes(&f, q)
	answer.JSON(w, f.inWords())
	return nil
}

// inWords adds the words to each line.
func (f auditForm) inWords() auditForm {
	for i := range f.Lines {
		f.Lines[i].Words = story.OfAuditLine(&f.Lines[i].Line)
	}
	return f
}

func auditQueryOf(v url.Values) (q auditQuery, err error) {
	from, errFrom := strconv.ParseInt(cmp.Or(v.Get("from"), "0"), 10, 64)
	to, errTo := strconv.ParseInt(cmp.Or(v.Get("to"), strconv.FormatInt(latestTime, 10)), 10, 64)
	if errFrom != nil || errTo != nil || from < 0 || to < from || to > latestTime {
		return q, badRequest("from and to must be Unix times in ms, with from before to")
	}
	q.from, q.to = from, to
	q.limit, err = limitOf(v.Get("limit"), pageRows, auditRows)
	return q, err
}

func (a *historyRoutes) ownAudit(q auditQuery) auditForm {
	self := a.Node.State().ID
	f := auditForm{Lines: []auditLine{}, Nodes: []auditNode{{ID: self}}}
	if a.Audit != nil {
		f.File = a.Audit.Name()
		for _, line := range a.Audit.Last(math.MaxInt) {
			f.Lines = append(f.Lines, auditLine{Line: line, Log: self})
		}
		if began := a.Audit.Began(); !began.IsZero() {
			f.Nodes[0].Began = units.UnixMillis(began)
		}
	}
	if f.File == "" {
		f.Nodes[0].Error = errAuditClosed
	}
	f.noteOlderLines(q)
	f.narrow(q)
	return f
}

// missesBefore notes that entries up to a Unix time in ms may be missing.
func (f *auditForm) missesBefore(at int64, q auditQuery) {
	if at >= q.from {
		f.CompleteSince = max(f.CompleteSince, min(at, q.to)+1)
	}
}

// noteOlderLines notes whether the lines of one log are only the end of its file.
func (f *auditForm) noteOlderLines(q auditQuery) {
	if n := len(f.Lines); n > 0 && f.Lines[n-1].Seq > 1 {
		f.missesBefore(f.Lines[n-1].At.UnixMilli(), q)
	}
}

// narrow keeps the newest lines in the query's range.
func (f *auditForm) narrow(q auditQuery) {
	f.Lines = slices.DeleteFunc(f.Lines, func(l auditLine) bool { return l.At.UnixMilli() < q.from || l.At.UnixMilli() > q.to })
	slices.SortStableFunc(f.Lines, func(a, b auditLine) int { return b.At.Compare(a.At) })
	if len(f.Lines) > q.limit {
		f.missesBefore(f.Lines[q.limit].At.UnixMilli(), q)
		f.Lines, f.More = f.Lines[:q.limit], true
	}
}

// auditTime is how long to wait for the logs of the other nodes.
const auditTime = 2 * time.Second

// addOthers adds the logs of the other nodes. Each action is only in the log of the node that
// carried it out.
func (a *historyRoutes) addOthers(ctx context.Context, f *auditForm, q auditQuery) {
	ctx, cancel := context.WithTimeout(ctx, auditTime)
	defer cancel()
	self := f.Nodes[0].ID
	others := slices.DeleteFunc(a.Node.Members(), func(m replica.MemberState) bool { return m.ID == self })
	answers, errs := make([]auditForm, len(others)), make([]error, len(others))
	var wg sync.WaitGroup
	for i, m := range others {
		wg.Go(func() { answers[i], errs[i] = a.askForAudit(ctx, m.Member, q) })
	}
	wg.Wait()

	for i, other := range answers {
		node := auditNode{ID: others[i].ID}
		switch {
		case errs[i] != nil:
			node.Error = errs[i].Error()
		case other.File == "":
			node.Error = errAuditClosed
		case len(other.Nodes) > 0:
			node.Began = other.Nodes[0].Began
		}
		f.Nodes = append(f.Nodes, node)
		f.Lines = append(f.Lines, other.Lines...)
		f.CompleteSince, f.More = max(f.CompleteSince, other.CompleteSince), f.More || other.More
	}
	f.narrow(q)
}

// askForAudit returns the log of another node.
func (a *historyRoutes) askForAudit(ctx context.Context, m replica.Member, q auditQuery) (auditForm, error) {
	var inRange auditForm
	query := url.Values{"limit": {strconv.Itoa(q.limit)}, "from": {strconv.FormatInt(q.from, 10)}, "to": {strconv.FormatInt(q.to, 10)}}
	err := a.Ask(ctx, m, "/audit", query, &inRange)
	return inRange, err
}
