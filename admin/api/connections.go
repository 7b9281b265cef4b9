package api

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"time"

	"github.com/ticketing-io/ticketing/admin/answer"
	"github.com/ticketing-io/ticketing/admin/apitypes"
	"github.com/ticketing-io/ticketing/core/lock"
	"github.com/ticketing-io/ticketing/core/replica"
	"github.com/ticketing-io/ticketing/core/server"
	"github.com/ticketing-io/ticketing/telemetry/recent"
)

// connectionFilter narrows the two lists of a ConnectionList, but not its counts.
type connectionFilter struct {
	client     string
	countsOnly bool
}

func (f connectionFilter) matches(c *server.Connection) bool {
	if f.countsOnly {
		return false
	}
	return f.client == "" || f.client == c.Client || isClient(lock.Holder{Name: c.Name, Addr: c.Address}, f.client)
}

func (a *lockRoutes) connections(w http.ResponseWriter, r *http.Request) error {
	query := r.URL.Query()
	countsOnly, err := boolParameter(query, "counts_only")
	if err != nil {
		return err
	}
	list, err := a.requestedConnections(r, connectionFilter{query.Get("client"), countsOnly})
	if err != nil {
		return err
	}
	answer.JSON(w, list)
	return nil
}

// requestedConnections asks the other nodes only with all_nodes=1, because existing programs expect the figures of one node.
func (a *lockRoutes) requestedConnections(r *http.Request, filter connectionFilter) (apitypes.ConnectionList, error) {
	allNodes, err := boolParameter(r.URL.Query(), "all_nodes")
	if err != nil {
		return apitypes.ConnectionList{}, err
	}
	if allNodes {
		return a.allConnections(r, filter)
	}
	return a.ownConnections(filter), nil
}

// allConnections returns the connections of all nodes, or with local=1 of this one.
func (a *lockRoutes) allConnections(r *http.Request, filter connectionFilter) (apitypes.ConnectionList, error) {
	ask := func(ctx context.Context, m *replica.MemberState) apitypes.ConnectionList {
		return a.askForConnections(ctx, m, filter)
	}
	var others []apitypes.ConnectionList
	if len(nodesToAsk(a.Node, r)) > 0 {
		err := withoutPlace(r.Context(), func() { others = askOthers(a.Node, r, ask) })
		if err != nil {
			return apitypes.ConnectionList{}, err
		}
	}

	f := a.ownConnections(filter)
	for _, other := range others {
		f.Open, f.Ended, f.Nodes = append(f.Open, other.Open...), append(f.Ended, other.Ended...), append(f.Nodes, other.Nodes...)
		f.Total += other.Total
		f.Limit += other.Limit
	}
	slices.SortStableFunc(f.Open, func(x, y apitypes.Connection) int { return cmp.Compare(x.Age, y.Age) })
	slices.SortStableFunc(f.Ended, func(x, y apitypes.ClosedConnection) int { return cmp.Compare(x.Ago, y.Ago) })
	slices.SortFunc(f.Nodes, func(x, y apitypes.NodeConnections) int { return cmp.Compare(x.ID, y.ID) })
	return f, nil
}

func nodesToAsk(n Node, r *http.Request) []replica.MemberState {
	st := n.State()
	if !st.Clustered || r.URL.Query().Get("local") == "1" {
		return nil
	}
	return slices.DeleteFunc(n.Members(), func(m replica.MemberState) bool { return m.ID == st.ID })
}

// ownConnections lists all connections of one client, and otherwise the newest openRows.
func (a *lockRoutes) ownConnections(filter connectionFilter) apitypes.ConnectionList {
	open, self, now := a.Connections.OpenConnections(), a.Node.State().ID, time.Now()
	f := apitypes.ConnectionList{
		Open: []apitypes.Connection{}, Total: len(open), Limit: a.Connections.ConnectionLimit(),
		Ended: []apitypes.ClosedConnection{},
	}
	f.Nodes = []apitypes.NodeConnections{{ID: self, Open: f.Total, Limit: f.Limit, Clients: recent.CountByClient(open, openRows)}}
	for _, c := range slices.Backward(open) {
		hasRoom := len(f.Open) < openRows || filter.client != ""
		if hasRoom && filter.matches(&c) {
			f.Open = append(f.Open, a.connectionOf(&c, self, now))
		}
	}
	for _, e := range a.Connections.ClosedConnections() {
		if !filter.matches(&e.Connection) {
			continue
		}
		c := a.connectionOf(&e.Connection, self, now)
		c.State = "ended"
		f.Ended = append(f.Ended, apitypes.ClosedConnection{Connection: c, Reason: string(e.Reason), Ago: now.Sub(e.At).Milliseconds(), Lasted: e.At.Sub(e.Since).Milliseconds(), Error: recent.ErrorText(e.Err)})
	}
	return f
}

// askForConnections returns another node's list, or one that only says why that is unknown.
func (a *lockRoutes) askForConnections(
	ctx context.Context, m *replica.MemberState, filter connectionFilter,
) apitypes.ConnectionList {
	unknown := func(why string) apitypes.ConnectionList {
		return apitypes.ConnectionList{Nodes: []apitypes.NodeConnections{{ID: m.ID, Error: why}}}
	}
	if m.Health == replica.Unreachable {
		return unknown("it is unreachable")
	}
	query := url.Values{"client": {filter.client}}
	if filter.countsOnly {
		query.Set("counts_only", "1")
	}
	var list apitypes.ConnectionList
	err := a.Ask(ctx, m.Member, "/connections", query, &list)
	if err != nil {
		return unknown("the request to it failed (" + err.Error() + ")")
	}
	return list
}

// hasStatus reports whether another node has rejected Ask or Post with an HTTP status.
func hasStatus(err error, status int) bool {
	var rejected interface{ HTTPStatus() int }
	return errors.As(err, &rejected) && rejected.HTTPStatus() == status
}

func connectionNotFound() error {
	return &answer.Problem{Status: http.StatusNotFound, Code: answer.NotFound, Message: "connection not found", Hint: "It is already closed."}
}

// closeElsewhere has another node close one of its connections. It returns notFound if no node lists that.
func (a *lockRoutes) closeElsewhere(w http.ResponseWriter, r *http.Request, body *action, notFound error) error {
	all, err := a.allConnections(r, connectionFilter{})
	if err != nil {
		return err
	}
	open := all.Open
	for _, m := range nodesToAsk(a.Node, r) {
		hasIt := slices.ContainsFunc(open, func(c apitypes.Connection) bool { return c.Node == m.ID && isSameRun(c.ID, body.Connection) })
		if !hasIt {
			continue
		}
		return a.actions.do(w, r, "close-connection", body, func(ctx context.Context) error {
			ctx, cancel := context.WithTimeout(ctx, otherNodesTime)
			defer cancel()
			request, _ := json.Marshal(map[string]string{"connection": body.Connection, "reason": body.Reason}) // strings can be encoded
			err := a.Post(ctx, m.Member, "/actions/close-connection", request)
			if hasStatus(err, http.StatusNotFound) {
				return connectionNotFound()
			}
			if err != nil {
				return &answer.Problem{
					Status: http.StatusBadGateway, Code: answer.Unknown, Message: "node " + m.ID + " didn't confirm the action: " + err.Error(),
					Hint: "Check whether the connection is still open.",
				}
			}
			return nil
		})
	}
	return notFound
}

// isSameRun reports whether two results of idOf are from the same process.
func isSameRun(id, other string) bool {
	_, run, _ := strings.Cut(id, "-")
	return strings.HasSuffix(other, "-"+run)
}

func (a *lockRoutes) connectionOf(c *server.Connection, node string, now time.Time) apitypes.Connection {
	f := apitypes.Connection{
		ID: a.idOf(c.ID), Address: c.Address, Client: cmp.Or(c.Name, c.Client), Token: c.Client, Subject: c.Subject, TLS: c.TLS, State: "handshake",
		Age: now.Sub(c.Since).Milliseconds(), Received: c.Received, Sent: c.Sent, Pending: c.Pending, Node: node, HTTP: c.HTTP,
	}
	if c.Open {
		f.State = "open"
	}
	return f
}
