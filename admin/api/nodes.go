package api

import (
	"cmp"
	"context"
	"net/http"
	"slices"
	"sync"
	"time"

	"github.com/ticketing-io/ticketing/admin/answer"
	"github.com/ticketing-io/ticketing/core/config/facts"
	"github.com/ticketing-io/ticketing/core/replica"
	"github.com/ticketing-io/ticketing/internal/base/certs"
	"github.com/ticketing-io/ticketing/internal/base/units"
	"github.com/ticketing-io/ticketing/telemetry/recent"
)

const (
	// otherNodesTime is how long a request waits for the other nodes.
	otherNodesTime = 2 * time.Second
	// latencySpan is the time whose writes make up a disk's latency.
	latencySpan = time.Minute
)

// nodeList is the answer to GET /nodes.
type nodeList struct {
	Nodes []nodeVitals `json:"nodes"`
}

// nodeVitals describes one node. Unknown fields are empty.
type nodeVitals struct {
	ID          string           `json:"id"`
	Version     string           `json:"version,omitempty"`
	Writes      *writesForm      `json:"writes,omitempty"`
	Space       *spaceForm       `json:"space,omitempty"`
	Certificate *certificateForm `json:"certificate,omitempty"`
	Error       string           `json:"error,omitempty"` // why fields are unknown
}

type writesForm struct {
	Count   int     `json:"count"`
	Mean    float64 `json:"mean_ms"`
	Longest float64 `json:"longest_ms"`
	IsSlow  bool    `json:"slow"`
}

type spaceForm struct {
	Free  int64 `json:"free_bytes"`
	IsLow bool  `json:"low"`
}

type certificateForm struct {
	State   string `json:"state"`
	Use     string `json:"use,omitempty"`
	Expires int64  `json:"expires_ms,omitempty"`
}

var certificateStates = map[certs.Stage]string{certs.Valid: "valid", certs.Ending: "ending", certs.Urgent: "urgent", certs.Expired: "expired"}

// askOthers calls ask for all other nodes at once, and returns the results. A request with local=1 asks none.
func askOthers[T any](n Node, r *http.Request, ask func(context.Context, *replica.MemberState) T) []T {
	ctx, cancel := context.WithTimeout(r.Context(), otherNodesTime)
	defer cancel()
	others := nodesToAsk(n, r)
	results := make([]T, len(others))
	var asking sync.WaitGroup
	for i := range others {
		asking.Go(func() { results[i] = ask(ctx, &others[i]) })
	}
	asking.Wait()
	return results
}

func (a *clusterRoutes) nodes(w http.ResponseWriter, r *http.Request) error {
	list := append(askOthers(a.Node, r, a.askForVitals), a.ownVitals())
	slices.SortFunc(list, func(x, y nodeVitals) int { return cmp.Compare(x.ID, y.ID) })
	answer.JSON(w, nodeList{list})
	return nil
}

func (a *clusterRoutes) ownVitals() nodeVitals {
	st := a.Node.State()
	v := nodeVitals{ID: st.ID, Version: a.Version, Writes: writesOf(a.Vitals.Slots(), st.ID), Certificate: certificateOf(st.Facts)}
	if space := a.DiskSpace(); space.IsKnown() {
		v.Space = &spaceForm{space.Free, space.IsLow}
	}
	return v
}

// askForVitals returns what another node says about itself.
func (a *clusterRoutes) askForVitals(ctx context.Context, m *replica.MemberState) nodeVitals {
	if m.Health == replica.Unreachable {
		return nodeVitals{ID: m.ID, Error: "it is unreachable"}
	}
	var list nodeList
	err := a.Ask(ctx, m.Member, "/nodes", nil, &list)
	if err != nil || len(list.Nodes) != 1 {
		return nodeVitals{ID: m.ID, Error: "it did not answer"}
	}
	return list.Nodes[0]
}

func writesOf(all recent.Slots, node string) *writesForm {
	writes := all.Writes(node, units.UnixMillis(time.Now().Add(-latencySpan)))
	if writes == nil {
		return nil
	}
	mean := writes.Total / time.Duration(max(1, writes.Count))
	return &writesForm{writes.Count, fromMicroseconds(mean.Microseconds()), fromMicroseconds(writes.Longest.Microseconds()), writes.IsSlow}
}

// certificateOf returns the certificate or CA that needs attention most, and otherwise the first one to expire.
func certificateOf(f *facts.Facts) *certificateForm {
	if f == nil {
		return nil
	}
	if len(f.Certificates) == 0 {
		return &certificateForm{State: "none"}
	}
	now := certs.Now()
	first := slices.MinFunc(f.Certificates, func(x, y certs.Term) int {
		return cmp.Or(cmp.Compare(y.Stage(now), x.Stage(now)), x.NotAfter.Compare(y.NotAfter))
	})
	return &certificateForm{certificateStates[first.Stage(now)], first.Use, first.NotAfter.UnixMilli()}
}
