package httpapi

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"strconv"
	"strings"
	"time"

	"github.com/ticketing-io/ticketing/core/wire"
	"github.com/ticketing-io/ticketing/internal/base/input"
	"github.com/ticketing-io/ticketing/internal/base/jsonbody"
	"github.com/ticketing-io/ticketing/internal/base/limits"
	"github.com/ticketing-io/ticketing/internal/base/loopback"
)

// maxShownPath limits how much of an unknown path its error repeats.
const maxShownPath = 128

// unknownPath names the path, because a library or a proxy may have built it.
func unknownPath(path string) reply {
	advice := "use /v1/acquire, /v1/renew, /v1/release, /v1/cancel or /v1/holders"
	if strings.HasPrefix(path, "/v1/v1/") {
		advice = "remove /v1 from the server's URL, because the library adds it"
	}
	return failure(codeNotFound, "unknown path "+strconv.Quote(input.Truncate(path, maxShownPath))+": "+advice)
}

// incoming is a request of a client, from either parser.
type incoming struct {
	*head
	ctx     context.Context // ends when the client has left
	conn    *conn
	arrived []byte // the body, if the fast path has read it
	// readBody returns the body, or an *http.MaxBytesError if that is longer than the operation allows, or errNoMemory.
	readBody func(*operation) ([]byte, error)
}

// serve returns the response to a request. It blocks.
func (s *Server) serve(in *incoming) response {
	t := new(task)
	isOperation := t.receive(in)
	if isOperation {
		return s.responseTo(in, t.Operation, s.answer(in, t))
	}

	name := strings.TrimPrefix(in.path, "/v1/")
	var a reply
	switch _, known := operations[name]; {
	case known:
		a = failure(codeMethod, "use POST with a JSON body")
		a.allowed = "POST"
	case name != "ready":
		name, a = "other", unknownPath(in.path)
	case in.method != http.MethodGet && in.method != http.MethodHead:
		a = failure(codeMethod, "use GET")
		a.allowed = "GET, HEAD"
	case s.Node.Ready() == nil:
		a = success(map[string]bool{"ready": true})
	case s.local:
		a = s.outOfService().reply()
	default: // this route needs no token, and the reason can name files and nodes
		a = failure(codeNoLeader, `this node is out of service: "ticketing status" shows the reason`)
	}
	r := s.responseTo(in, name, a)
	r.noStore = true // operations save the header, because proxies don't cache the answer to a POST
	return r
}

// operation returns nil unless the request is a POST for an operation.
func (h *head) operation() *operation {
	if h.method != http.MethodPost {
		return nil
	}
	return operations[strings.TrimPrefix(h.path, "/v1/")]
}

// receive fills a zero task from the head of a request. It returns false unless that is a POST for an operation.
func (t *task) receive(in *incoming) bool {
	t.operation = in.operation()
	if t.operation == nil {
		return false
	}
	t.Operation, t.Addr = t.operation.name, in.conn.address
	t.Client = in.conn.bearer.digest(in.get(authorization))
	t.Errored, t.GaveUp = in.get(errored) == "true", in.get(gaveUp) == "true"
	if in.has(sourceLocation) {
		t.Source = sourceOf(in.get(sourceLocation))
	}
	if in.has(idleMillis) {
		t.Idle, t.InTime = durationOf(in.get(idleMillis)), in.get(inTime) == "true"
	}
	if in.has(lossReason) {
		t.Loss, t.LossTime = lossOf(in.get(lossReason)), durationOf(in.get(lossMillis))
	}
	t.Trace = in.get(traceParent)
	t.setTraceState(in.get(traceState))
	return true
}

// setTraceState sets the W3C trace state of a call.
func (c *call) setTraceState(state string) {
	if len(state) <= wire.MaxTraceState { // the tracer ignores an invalid one
		c.TraceState = strings.Clone(state) // a trace must not keep the rest of the request, with its client token
	}
}

// answer checks the request of a task, and has the leader decide it.
func (s *Server) answer(in *incoming, t *task) reply {
	refuseAt := time.Now().Add(wire.RefusalDelay)
	isValid := s.awaitClient(in.ctx, t)
	if !isValid {
		pause(in.ctx, time.Until(refuseAt))
		return unauthorized.reply()
	}
	refusal, ok := s.admit(in, t)
	if !ok {
		return refusal
	}
	return s.carryOut(in.ctx, t)
}

// admit completes the task of an authenticated client with its headers and body. It returns false and the reply if
// they are invalid. Otherwise the caller must call dismiss, or carryOut. admit blocks only to read the body.
func (s *Server) admit(in *incoming, t *task) (refusal reply, ok bool) {
	if p := s.checkHeaders(in.head, t.Client == noToken); p != nil {
		return p.reply(), false
	}
	o := t.operation
	var err error
	t.Follows, err = s.followedIdentity(in.headers[followed], o.op)
	if err != nil {
		return failure(wire.CodeInvalid, err.Error()), false
	}
	body, err := in.readBody(o)
	if _, long := errors.AsType[*http.MaxBytesError](err); long {
		return tooLong(o.bodyLimit()), false
	} else if errors.Is(err, errNoMemory) {
		return noMemory.reply(), false
	} else if err != nil {
		return failure(wire.CodeInvalid, "the body is incomplete"), false
	}
	t.Body = jsonbody.Decode(body)
	err = t.parse(time.Now())
	if !t.request.isBatch && len(body) > o.singleLimit() {
		return tooLong(o.singleLimit()), false
	} else if err != nil {
		return refusalOf(err), false
	}

	if o.op == wire.OpAcquire && in.conn.isAbandoned(s.TLS != nil) {
		return abandoned(), false // nobody would release its grant
	}
	s.conns.begin(in.conn, t.from.name, t.request.name)
	if t.request.Wait > 0 {
		t.Crowded = 100*s.waits.Add(1) > waitPercent*int64(s.MaxConnections)
	}
	return reply{}, true
}

func tooLong(limit int) reply {
	return failure(codeTooLarge, fmt.Sprintf("the body is longer than %d bytes", limit))
}

// dismiss stops counting an admitted task.
func (s *Server) dismiss(t *task) {
	if t.request.Wait > 0 {
		s.waits.Add(-1)
	}
}

// carryOut waits for the leader's reply to an admitted task, and dismisses it.
func (s *Server) carryOut(ctx context.Context, t *task) reply {
	defer s.dismiss(t)
	a := s.interruptible(ctx, t, s.route)
	if t.Crowded && a.Code == codeBusy {
		s.Refused(limits.HTTPConnections)
	}
	return a
}

// checkHeaders returns nil if the headers allow a request. Three checks keep web pages out. Browsers add Origin
// to every POST. They send JSON to another site only after a preflight, which fails here. And a page whose name
// was rebound to a loopback address still sends that name.
func (s *Server) checkHeaders(h *head, anonymous bool) *problem {
	mediaType, _, _ := strings.Cut(h.get(contentType), ";")
	switch {
	case h.has(origin) || h.has(fetchSite):
		return &problem{Code: codeBrowser, Message: "web pages can't use this API: send the request from a server, without an Origin header"}
	case anonymous && s.local && s.TLS == nil && !loopback.Is(h.host):
		return &problem{Code: codeBrowser, Message: "a server without client tokens accepts only localhost or a loopback address as Host: use one, or set client_tokens_file"}
	case !strings.EqualFold(strings.TrimSpace(mediaType), "application/json"):
		return &problem{Code: codeMediaType, Message: `send "Content-Type: application/json"; curl does so with --json`}
	case h.has(clusterRequired) && h.get(clusterRequired) != "required":
		return &problem{Code: wire.CodeInvalid, Message: `invalid header Ticketing-Cluster: use "required"`}
	case h.has(clusterRequired) && s.Cluster == nil:
		return &problem{Code: codeNotCluster, Message: "this is a single server, which shares no locks with other servers: use only one address"}
	}
	return nil
}

// pause returns false if ctx ends first.
func pause(ctx context.Context, d time.Duration) bool {
	select {
	case <-time.After(d):
		return true
	case <-ctx.Done():
		return false
	}
}
