package api

import (
	"cmp"
	"maps"
	"net/http"
	"slices"
	"time"

	"github.com/ticketing-io/ticketing/admin/answer"
	"github.com/ticketing-io/ticketing/admin/apitypes"
	"github.com/ticketing-io/ticketing/core/grouping"
	"github.com/ticketing-io/ticketing/internal/base/units"
	"github.com/ticketing-io/ticketing/telemetry/recent"
)

// minPeak is how many connections a client must have had to stay in the list after it has left.
const minPeak = 10

// clientList is the answer to GET /clients.
type clientList struct {
	Clients    []*clientRow               `json:"clients"`
	Total      int                        `json:"total"`
	KnowsLocks bool                       `json:"knows_locks"`
	Nodes      []apitypes.NodeConnections `json:"nodes"`
	Failures   []recent.Failure           `json:"failures"`
	Since      units.Millis               `json:"since_ms"` // of the failures and the peaks
	Gaps       []recent.Gap               `json:"gaps"`
}

// clientRow is one program on one host.
type clientRow struct {
	Name        string      `json:"name"`
	Program     string      `json:"program"`
	Connections int         `json:"connections"`
	Nodes       []string    `json:"nodes,omitempty"`
	Peak        recent.Peak `json:"peak,omitzero"`
	clientLocks
}

type clientLocks struct {
	Held    keyCount `json:"held,omitzero"`
	Waiting keyCount `json:"waiting,omitzero"`
}

// keyCount counts holds or waits, and names the oldest.
type keyCount struct {
	Count    int    `json:"count"`
	Key      string `json:"key"`
	For      int64  `json:"for_ms"`
	Standbys int    `json:"standbys,omitempty"` // a part of Count
}

func (c keyCount) with(key string, age time.Duration) keyCount {
	if c.Count == 0 || age.Milliseconds() > c.For {
		c.Key, c.For = key, age.Milliseconds()
	}
	c.Count++
	return c
}

func (c clientLocks) holding(key string, age time.Duration) clientLocks {
	return clientLocks{c.Held.with(key, age), c.Waiting}
}

func (c clientLocks) awaiting(key string, age time.Duration, isStandby bool) clientLocks {
	if isStandby {
		c.Waiting.Standbys++
	}
	return clientLocks{c.Held, c.Waiting.with(key, age)}
}

func (a *lockRoutes) clients(w http.ResponseWriter, r *http.Request) error {
	all, err := a.allConnections(r, connectionFilter{countsOnly: true})
	if err != nil {
		return err
	}
	nodes, slots, now := all.Nodes, a.Vitals.Slots(), time.Now()
	locks, knowsLocks := a.locksByClient()
	rows, failures := clientRows(nodes, locks, slots.Peaks()), slots.Failures()
	since := a.reader.recordedSince(now.Add(-recent.Kept))
	answer.JSON(w, clientList{
		Clients: rows[:min(len(rows), openRows)], Total: len(rows), KnowsLocks: knowsLocks, Nodes: withoutClients(nodes),
		Failures: failures[:min(len(failures), openRows)], Since: since,
		Gaps: slots.Gaps(a.reader.nodeIDs(), since, units.UnixMillis(now)),
	})
	return nil
}

func (a *lockRoutes) locksByClient() (_ map[string]clientLocks, known bool) {
	if checkServing(a.Node) != nil {
		return nil, false
	}
	a.currentUsage()
	a.counted.Lock()
	defer a.counted.Unlock()
	return a.counted.clients, true
}

// clientRows puts the clients that use or used a lot first. The others are sorted by name, so that they keep their places.
func clientRows(nodes []apitypes.NodeConnections, locks map[string]clientLocks, peaks map[string]recent.Peak) []*clientRow {
	rows := map[string]*clientRow{}
	include := func(name string) *clientRow {
		if rows[name] == nil {
			rows[name] = &clientRow{Name: name, Program: grouping.Program(name), Peak: peaks[name], clientLocks: locks[name]}
		}
		return rows[name]
	}
	for _, n := range nodes {
		for name, count := range n.Clients {
			row := include(name)
			row.Connections += count
			if n.ID != "" {
				row.Nodes = append(row.Nodes, n.ID)
			}
		}
	}
	for name := range locks {
		include(name)
	}
	for name, p := range peaks {
		if p.Count >= minPeak {
			include(name)
		}
	}

	size := func(r *clientRow) int {
		return max(r.Connections, r.Peak.Count, r.Held.Count, r.Waiting.Count) / minPeak
	}
	list := slices.AppendSeq([]*clientRow{}, maps.Values(rows))
	slices.SortFunc(list, func(x, y *clientRow) int { return cmp.Or(cmp.Compare(size(y), size(x)), cmp.Compare(x.Name, y.Name)) })
	return list
}

func withoutClients(nodes []apitypes.NodeConnections) []apitypes.NodeConnections {
	nodes = slices.Clone(nodes)
	for i := range nodes {
		nodes[i].Clients = nil
	}
	return nodes
}

// recordedSince returns a time, or the beginning of the history if that is later, as a Unix time.
func (a *reader) recordedSince(from time.Time) units.Millis {
	began, _ := a.Memory.History.Reach()
	return max(units.UnixMillis(from), began.Millis())
}

func (a *reader) nodeIDs() (ids []string) {
	st := a.Node.State()
	if !st.Clustered {
		return []string{st.ID}
	}
	for _, m := range a.Node.Members() {
		ids = append(ids, m.ID)
	}
	return ids
}
