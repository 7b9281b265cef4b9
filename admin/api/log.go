package api

import (
	"context"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"sync"
	"time"

	"github.com/ticketing-io/ticketing/admin/answer"
	"github.com/ticketing-io/ticketing/admin/audit"
	"github.com/ticketing-io/ticketing/core/replica"
)

// auditForm is the audit log of a node or of the whole cluster, newest entries first.
type auditForm struct {
	Lines []auditLine `json:"lines"`
	File  string      `json:"file"` // of the node that answered
	Nodes []auditNode `json:"nodes"`
}

type auditLine struct {
	audit.Line
	Log string `json:"log"` // ID of the node that wrote the entry
}

// auditNode is a node whose log was requested.
type auditNode struct {
	ID    string `json:"id"`
	Error string `json:"error"` // why its entries are missing; empty if they are included
}

func (a *API) audit(w http.ResponseWriter, r *http.Request) error {
	v := r.URL.Query()
	limit, err := limitOf(v.Get("limit"), pageRows, auditRows)
	if err != nil {
		return err
	}
	f := a.ownAudit(limit)
	if v.Get("local") != "1" {
		a.addOthers(r.Context(), &f, limit)
	}
	answer.JSON(w, f)
	return nil
}

func (a *API) ownAudit(limit int) auditForm {
	self := a.Node.State().ID
	f := auditForm{Lines: []auditLine{}, Nodes: []auditNode{{ID: self}}}
	if a.Audit != nil {
		f.File = a.Audit.Name()
		for _, line := range a.Audit.Last(limit) {
			f.Lines = append(f.Lines, auditLine{line, self})
		}
	}
	return f
}

// auditTime is how long to wait for the logs of the other nodes.
const auditTime = 2 * time.Second

// addOthers adds the logs of the other nodes. Each action is only in the log of the node that
// carried it out.
func (a *API) addOthers(ctx context.Context, f *auditForm, limit int) {
	ctx, cancel := context.WithTimeout(ctx, auditTime)
	defer cancel()
	self := f.Nodes[0].ID
	others := slices.DeleteFunc(a.Node.Members(), func(m replica.MemberState) bool { return m.ID == self })
	answers, errs := make([]auditForm, len(others)), make([]error, len(others))
	var wg sync.WaitGroup
	for i, m := range others {
		wg.Go(func() {
			errs[i] = a.Ask(ctx, m.Member, "/audit", url.Values{"limit": {strconv.Itoa(limit)}}, &answers[i])
		})
	}
	wg.Wait()
	for i, m := range others {
		node := auditNode{ID: m.ID}
		if errs[i] != nil {
			node.Error = errs[i].Error()
		}
		f.Nodes = append(f.Nodes, node)
		f.Lines = append(f.Lines, answers[i].Lines...)
	}
	slices.SortStableFunc(f.Lines, func(a, b auditLine) int { return b.At.Compare(a.At) })
	f.Lines = f.Lines[:min(limit, len(f.Lines))]
}

func (a *API) config(w http.ResponseWriter, _ *http.Request) error {
	answer.JSON(w, struct {
		Settings []Setting `json:"settings"`
		File     string    `json:"file"`
	}{a.Settings(), a.ConfigFile})
	return nil
}
