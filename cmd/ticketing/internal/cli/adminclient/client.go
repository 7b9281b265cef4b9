// Package adminclient sends requests to the admin API of a server or a cluster. It finds a server that
// answers, waits for elections, and never repeats a change whose result is unknown.
package adminclient

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"maps"
	"net"
	"net/http"
	"net/http/httptrace"
	"net/url"
	"slices"
	"sync/atomic"
	"time"

	"github.com/ticketing-io/ticketing/admin/answer"
	"github.com/ticketing-io/ticketing/core/node"
	"github.com/ticketing-io/ticketing/internal/base/safedecode"
)

const (
	// LeaderTimeout limits how long a command retries without a leader. It is longer than an
	// election.
	LeaderTimeout = 5 * time.Second
	// RetryInterval is the time between two attempts.
	RetryInterval = 500 * time.Millisecond
	// RequestTimeout is longer than the 15 s that a server allows for an action.
	RequestTimeout = 20 * time.Second
	// TransferTimeout is how long a request that transfers a snapshot may make no progress. It is
	// longer than the server's limit, so that the server's error arrives first.
	TransferTimeout = node.SnapshotTime + RequestTimeout
	// ContinueTimeout is how long an upload waits for the server's consent before it begins anyway.
	ContinueTimeout = 5 * time.Second
	// maxResponse is the largest response in bytes, except for snapshots.
	maxResponse = 4 << 20
)

// Endpoint is the admin API of one server.
type Endpoint struct {
	ID        string // node ID; "" for a single server or if unknown
	Name      string // for error messages
	URL       string // without a path
	Transport http.RoundTripper

	versions *versionCheck // nil without RefusingOld
}

// NewEndpoint returns an endpoint that connects with dial.
func NewEndpoint(name, url string, dial func(context.Context) (net.Conn, error)) Endpoint {
	return Endpoint{Name: name, URL: url, Transport: &http.Transport{
		DialContext:           func(ctx context.Context, _, _ string) (net.Conn, error) { return dial(ctx) },
		DisableKeepAlives:     true, // a change must not be sent over a connection that may be dead
		ExpectContinueTimeout: ContinueTimeout,
	}}
}

// Client is a client for the admin API (admin/api) of a server or a cluster.
type Client struct {
	Servers []Endpoint // tried in this order, until one turns out to be unreachable
	Header  http.Header
	Changes bool          // the last request was a change
	Once    bool          // don't retry while there is no leader
	Timeout time.Duration // of Get; 0 means RequestTimeout

	// Answered is the name of the first server that has answered a request with success.
	Answered string

	unreachable []string // names of the servers whose last attempt got no connection; copies of the Client share it
}

// Request is a request to the admin API.
type Request struct {
	Path    string // below /api/v1
	Outside bool   // the path is not below /api/v1
	Query   url.Values
	Body    []byte        // nil means GET, otherwise POST
	Kind    string        // content type of the body; the default is JSON
	Accept  string        // the header of that name, or ""
	Change  bool          // the request changes something, so it must not be repeated if its result is unknown
	Timeout time.Duration // 0 means none
	// Transfer means that the request carries a snapshot. It fails if nothing moves for TransferTimeout.
	Transfer bool
}

// Get decodes the response to a GET request into v.
func (c *Client) Get(ctx context.Context, path string, query url.Values, v any) error {
	return c.Ask(ctx, &Request{Path: path, Query: query, Timeout: cmp.Or(c.Timeout, RequestTimeout)}, Decode(v))
}

// Act requests an action with its fields. The server writes reason to its audit log.
func (c *Client) Act(ctx context.Context, action, reason string, of map[string]string) error {
	return c.ActInto(ctx, action, reason, of, new(json.RawMessage))
}

// ActInto is Act, and decodes the answer into result.
func (c *Client) ActInto(ctx context.Context, action, reason string, of map[string]string, result any) error {
	all := map[string]string{"reason": reason}
	maps.Copy(all, of)
	body, err := json.Marshal(all)
	if err != nil {
		return err
	}
	return c.Ask(ctx, &Request{Path: "/actions/" + action, Body: body, Change: true, Timeout: RequestTimeout}, Decode(result))
}

// KeepNamedServer removes all servers except the one that the flags name, so that no other server
// executes the request.
func (c *Client) KeepNamedServer() error {
	first := c.Servers[0]
	if first.ID == "" && len(c.Servers) > 1 {
		return errors.New("choose one server: --node can be used only once here")
	}
	c.Servers = slices.DeleteFunc(c.Servers, func(s Endpoint) bool { return s.ID != first.ID })
	return nil
}

// LocalViews asks each server for its own view, and returns the answers.
func LocalViews[T any](ctx context.Context, c *Client, path string) []T {
	var views []T
	answered := map[string]bool{} // by node ID, because a node can have several addresses
	for _, s := range c.Servers {
		if s.ID != "" && answered[s.ID] {
			continue
		}
		var v T
		if c.try(ctx, s, &Request{Path: path, Query: url.Values{"local": {"1"}}, Timeout: cmp.Or(c.Timeout, RequestTimeout)}, Decode(&v)) == nil {
			answered[s.ID] = true
			views = append(views, v)
		}
	}
	return views
}

// Decode returns a function that decodes a JSON response into v.
func Decode(v any) func(io.Reader) error {
	return func(body io.Reader) error {
		if err := safedecode.Records.ReadJSON(body, maxResponse, v); err != nil {
			return fmt.Errorf("invalid response: %w", err)
		}
		return nil
	}
}

// Ask sends a request to one server after the other until one answers it, and passes the response to
// read. Without a leader, it retries for LeaderTimeout. It never repeats a change that may
// already have been made.
func (c *Client) Ask(ctx context.Context, q *Request, read func(io.Reader) error) error {
	c.Changes = q.Change
	for begun := time.Now(); ; {
		var unreachable []error
		var last error
		for _, s := range c.reachableFirst() {
			err := c.try(ctx, s, q, read)
			c.noteResult(s, err)
			switch {
			case err == nil || !canRetry(err) || ctx.Err() != nil:
				return err
			case errors.Is(err, ErrUnreachable):
				unreachable = append(unreachable, err)
			default:
				last = err
			}
		}
		switch {
		case last == nil && len(unreachable) == 1:
			return unreachable[0]
		case last == nil:
			return &unreachableError{unreachable}
		case c.Once || time.Since(begun) >= LeaderTimeout:
			return last
		}
		select {
		case <-time.After(RetryInterval):
		case <-ctx.Done():
			return last
		}
	}
}

// reachableFirst returns the servers in the order of the next attempt. A frozen node costs seconds, which a command
// with several requests should pay only once.
func (c *Client) reachableFirst() []Endpoint {
	var first, last []Endpoint
	for _, s := range c.Servers {
		if slices.Contains(c.unreachable, s.Name) {
			last = append(last, s)
		} else {
			first = append(first, s)
		}
	}
	return append(first, last...)
}

func (c *Client) noteResult(s Endpoint, err error) {
	names := slices.DeleteFunc(slices.Clone(c.unreachable), func(name string) bool { return name == s.Name })
	if errors.Is(err, ErrUnreachable) {
		names = append(names, s.Name)
	}
	c.unreachable = names
}

// try sends a request to one server, unless that is too old.
func (c *Client) try(ctx context.Context, s Endpoint, q *Request, read func(io.Reader) error) error {
	if q.Timeout > 0 {
		var cancel context.CancelFunc
		ctx, cancel = context.WithTimeout(ctx, q.Timeout)
		defer cancel()
	}
	if err := c.checkVersions(ctx, s, q); err != nil {
		return err
	}
	if err := c.send(ctx, s, q, read); err != nil {
		return err
	}
	c.Answered = cmp.Or(c.Answered, s.Name)
	return nil
}

// send makes one HTTP request.
func (c *Client) send(ctx context.Context, s Endpoint, q *Request, read func(io.Reader) error) error {
	var connected atomic.Bool
	ctx = httptrace.WithClientTrace(ctx, &httptrace.ClientTrace{GotConn: func(httptrace.GotConnInfo) { connected.Store(true) }})
	method, body := http.MethodGet, io.Reader(http.NoBody)
	if q.Body != nil {
		method, body = http.MethodPost, bytes.NewReader(q.Body)
	}
	prefix := "/api/v1"
	if q.Outside {
		prefix = ""
	}
	req, err := http.NewRequestWithContext(ctx, method, s.URL+prefix+q.Path+"?"+q.Query.Encode(), body)
	if err != nil {
		return err
	}
	maps.Copy(req.Header, c.Header)
	if q.Body != nil {
		req.Header.Set("Content-Type", cmp.Or(q.Kind, "application/json"))
	}
	if q.Accept != "" {
		req.Header.Set("Accept", q.Accept)
	}
	// A server can refuse and disconnect after the header. A later write then fails, and that error hides the refusal.
	bodyFollowsLater := q.Kind != "" || q.Transfer
	if bodyFollowsLater {
		req.Header.Set("Expect", "100-continue")
	}
	transport := s.Transport
	if q.Transfer {
		transport = transferTransport{transport}
	}
	resp, err := transport.RoundTrip(req)
	switch {
	case err != nil && !connected.Load():
		return &RequestError{s.Name, false, fmt.Errorf("%w: %w", ErrUnreachable, err)}
	case err != nil:
		return &RequestError{s.Name, q.Change, err}
	}
	defer resp.Body.Close()
	if resp.StatusCode != http.StatusOK {
		return decodeProblem(resp, q.Change)
	}
	if err := read(resp.Body); err != nil {
		return &RequestError{s.Name, q.Change, err}
	}
	return nil
}

// ErrUnreachable means that there was no connection, so the request was not sent.
var ErrUnreachable = errors.New("unreachable")

// RequestError reports a request without a valid response.
type RequestError struct {
	server       string
	MayHaveActed bool // the change may have been made
	err          error
}

// Error includes the name of the server.
func (e *RequestError) Error() string {
	if errors.Is(e.err, ErrUnreachable) {
		return fmt.Sprintf("%s is %v", e.server, e.err)
	}
	return fmt.Sprintf("request to %s failed: %v", e.server, e.err)
}

// Unwrap returns the underlying error.
func (e *RequestError) Unwrap() error { return e.err }

// decodeProblem returns the error in a response.
func decodeProblem(resp *http.Response, change bool) error {
	var body struct{ Error answer.Problem }
	if err := safedecode.Records.ReadJSON(resp.Body, maxResponse, &body); err != nil || body.Error.Message == "" {
		body.Error.Message = "the server returned status " + resp.Status
		if change && resp.StatusCode >= http.StatusInternalServerError {
			body.Error.Code = answer.Unknown
		}
	}
	body.Error.Status = resp.StatusCode
	return &body.Error
}

// canRetry reports whether a failed request can be sent again: it has certainly changed nothing, and
// another server may answer it, or the same server later.
func canRetry(err error) bool {
	if e, ok := errors.AsType[*RequestError](err); ok {
		return !e.MayHaveActed
	}
	return IsNoLeader(err)
}

// IsNoLeader reports whether a server answered that there is no leader, or that it can't reach it.
func IsNoLeader(err error) bool {
	p, ok := errors.AsType[*answer.Problem](err)
	return ok && (p.Code == answer.NoLeader || p.Code == answer.Unavailable)
}

// unreachableError reports that none of several servers is reachable.
type unreachableError struct{ reasons []error } // one for each server

// Error has a line for each server.
func (n *unreachableError) Error() string {
	return "no node is reachable\n" + errors.Join(n.reasons...).Error()
}

// Unwrap returns the reasons.
func (n *unreachableError) Unwrap() []error { return n.reasons }
