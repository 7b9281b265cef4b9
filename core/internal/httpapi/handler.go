package httpapi

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"strconv"
	"strings"
	"time"

	"github.com/ticketing-io/ticketing/core/lock"
	"github.com/ticketing-io/ticketing/core/loopback"
	"github.com/ticketing-io/ticketing/core/wire"
	"github.com/ticketing-io/ticketing/internal/base/input"
	"github.com/ticketing-io/ticketing/internal/base/jsonbody"
	"github.com/ticketing-io/ticketing/internal/base/limits"
)

// All answers share these values of headers. Package http doesn't change them.
var typeJSON, isForwarded = []string{"application/json"}, []string{"true"}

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

// serveHTTP answers one request. On the fast path, req has only the fields that usualRequest and serveFast set.
func (s *Server) serveHTTP(w http.ResponseWriter, req *http.Request) {
	name := strings.TrimPrefix(req.URL.Path, "/v1/")
	h, a, forwarded := w.Header(), reply{}, false
	switch _, known := operations[name]; {
	case known && req.Method == http.MethodPost:
		a, forwarded = s.answer(w, req, name)
	case known:
		h.Set("Allow", "POST")
		a = failure(codeMethod, "use POST with a JSON body")
	case name != "ready":
		name, a = "other", unknownPath(req.URL.Path)
	case req.Method != http.MethodGet && req.Method != http.MethodHead:
		h.Set("Allow", "GET, HEAD")
		a = failure(codeMethod, "use GET")
	case s.Node.Ready() == nil:
		a = success(map[string]bool{"ready": true})
	case s.local:
		a = s.outOfService().reply()
	default: // this route needs no token, and the reason can name files and nodes
		a = failure(codeNoLeader, `this node is out of service: "ticketing status" shows the reason`)
	}
	h["Content-Type"] = typeJSON
	if forwarded {
		h["Ticketing-Forwarded"] = isForwarded
	} else {
		a = s.identified(a)
	}
	if a.Identity != (lock.Identity{}) {
		h.Set(identityHeader, a.Identity.String())
	}
	helpsToChoose := name == "ready" || a.Code == codeOtherCluster // other answers save the header
	if helpsToChoose {
		s.announceAge(h, a.Identity)
	}
	switch a.Status {
	case http.StatusUnauthorized:
		h.Set("WWW-Authenticate", "Bearer")
	case http.StatusTooManyRequests:
		h.Set("Retry-After", "1")
	case http.StatusServiceUnavailable:
		h.Set("Connection", "close") // a load balancer can then choose another node
	}
	if a.Code == codeUnknown && req.Context().Err() != nil {
		a.Code = codeDisconnected
	}
	s.Observer.HTTPAnswered(name, a.Code, forwarded)
	_ = http.NewResponseController(w).SetWriteDeadline(time.Now().Add(wire.WriteTimeout)) // else the write fails too
	w.WriteHeader(a.Status)
	_, _ = w.Write(a.Body) // as if the answer were lost on its way
}

// answer checks a request for an operation, and has the leader decide it.
func (s *Server) answer(w http.ResponseWriter, req *http.Request, name string) (a reply, forwarded bool) {
	c := &call{Operation: name, Client: bearer(req.Header.Get("Authorization")), Addr: req.RemoteAddr}
	c.Trace, c.TraceState = req.Header.Get("Traceparent"), traceStateOf(req.Header["Tracestate"])
	refusal := time.Now().Add(wire.RefusalDelay)
	s.passGate(req.Context(), c)
	from, ok := s.client(c.Client)
	if !ok {
		s.Logger.Debug("HTTP request rejected: invalid client token", "remote", req.RemoteAddr)
		pause(req.Context(), time.Until(refusal))
		return unauthorized.reply(), false
	}
	if p := s.checkHeaders(req, c.Client == noToken); p != nil {
		return p.reply(), false
	}
	var err error
	c.Follows, err = followedIdentity(req.Header, operations[name].op)
	if err != nil {
		return failure(wire.CodeInvalid, err.Error()), false
	}
	limit := operations[name].bodyLimit()
	c.Body, err = readBody(w, req, limit)
	if _, long := errors.AsType[*http.MaxBytesError](err); long {
		return failure(codeTooLarge, fmt.Sprintf("the body is longer than %d bytes", limit)), false
	} else if err != nil {
		return failure(wire.CodeInvalid, "the body is incomplete"), false
	}
	c.Body = jsonbody.Decode(c.Body)
	r, err := operations[name].parse(c.Body, time.Now())
	if err != nil {
		return failure(wire.CodeInvalid, err.Error()), false
	}
	if r.op == wire.OpAcquire && connOfRequest(req).isAbandoned(s.TLS != nil) {
		return abandoned(), false // nobody would release its grant
	}
	s.conns.begin(req, from.name, r.name)
	if r.Wait > 0 {
		c.Crowded = 100*s.waits.Add(1) > waitPercent*int64(s.MaxConnections)
		defer s.waits.Add(-1)
	}
	a = s.interruptible(req.Context(), from, c, r, func(ctx context.Context) reply {
		a, forwarded = s.route(ctx, from, c, r)
		return a
	})
	if c.Crowded && a.Code == codeBusy {
		s.Refused(limits.HTTPConnections)
	}
	return a, forwarded
}

// readBody allocates only what a body of known length needs.
func readBody(w http.ResponseWriter, req *http.Request, limit int64) ([]byte, error) {
	if req.ContentLength <= 0 || req.ContentLength > limit {
		return io.ReadAll(http.MaxBytesReader(w, req.Body, limit))
	}
	body := make([]byte, req.ContentLength)
	_, err := io.ReadFull(req.Body, body)
	return body, err
}

// checkHeaders returns nil if the headers allow a request. Three checks keep web pages out. Browsers add Origin
// to every POST. They send JSON to another site only after a preflight, which fails here. And a page whose name
// was rebound to a loopback address still sends that name.
func (s *Server) checkHeaders(req *http.Request, anonymous bool) *problem {
	mediaType, _, _ := strings.Cut(req.Header.Get("Content-Type"), ";")
	switch cluster := req.Header["Ticketing-Cluster"]; {
	case req.Header["Origin"] != nil || req.Header["Sec-Fetch-Site"] != nil:
		return &problem{Code: codeBrowser, Message: "web pages can't use this API: send the request from a server, without an Origin header"}
	case anonymous && s.local && s.TLS == nil && !loopback.Is(req.Host):
		return &problem{Code: codeBrowser, Message: "a server without client tokens accepts only localhost or a loopback address as Host: use one, or set client_tokens_file"}
	case !strings.EqualFold(strings.TrimSpace(mediaType), "application/json"):
		return &problem{Code: codeMediaType, Message: `send "Content-Type: application/json"; curl does so with --json`}
	case cluster != nil && cluster[0] != "required":
		return &problem{Code: wire.CodeInvalid, Message: `invalid header Ticketing-Cluster: use "required"`}
	case cluster != nil && s.Cluster == nil:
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
