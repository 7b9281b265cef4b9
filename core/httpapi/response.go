package httpapi

import (
	"net/http"
	"strconv"
	"time"

	"github.com/ticketing-io/ticketing/core/lock"
)

// response is a reply as this node sends it to its client.
type response struct {
	reply
	identity string // Identity as text; "" for none
	age      string // of the identity's origin in milliseconds; "" if the response doesn't have it
	isLast   bool   // the connection closes after it
	noStore  bool   // it tells proxies not to cache it
}

// responseTo completes the reply to a request, and counts it under the name of its route.
func (s *Server) responseTo(in *incoming, name string, a reply) response {
	if !a.forwarded {
		a = s.identified(a)
	}
	r := response{reply: a}
	if a.Identity != (lock.Identity{}) {
		r.identity = s.identities.format(a.Identity)
	}
	helpsToChoose := name == "ready" || a.Code == codeOtherCluster // other answers save the header
	if helpsToChoose {
		r.age = s.ageOf(a.Identity)
	}
	awaitsLeader := a.Code == codeNoLeader && in.get(keepAlive) == "true"
	r.isLast = a.Status == http.StatusServiceUnavailable && !awaitsLeader // a load balancer can then choose another node

	if a.Code == codeUnauthorized {
		s.tokenRejected(in)
	}
	if a.Codes == nil {
		s.count(in, name, a.Code, a.forwarded)
	}
	for code, entries := range a.Codes {
		for range entries {
			s.count(in, name, code, a.forwarded)
		}
	}
	return r
}

// count counts the answer to a request, or to one entry of a batch.
func (s *Server) count(in *incoming, name, code string, forwarded bool) {
	if code == codeUnknown && in.ctx.Err() != nil {
		code = codeDisconnected
	}
	s.Observer.HTTPAnswered(name, code, forwarded)
}

// eachHeader calls set for each header, except those that package http adds by itself.
func (r *response) eachHeader(set func(name, value string)) {
	set("Content-Type", "application/json")
	if r.noStore {
		set("Cache-Control", "no-store")
	}
	if r.forwarded {
		set("Ticketing-Forwarded", "true")
	}
	if r.identity != "" {
		set(identityHeader, r.identity)
	}
	if r.age != "" {
		set(ageHeader, r.age)
	}
	if r.isLast {
		set("Connection", "close")
	}
	switch r.Status {
	case http.StatusUnauthorized:
		set("WWW-Authenticate", "Bearer")
	case http.StatusMethodNotAllowed:
		set("Allow", r.allowed)
	case http.StatusTooManyRequests:
		set("Retry-After", "1")
	}
}

// appendTo appends the response as package http would write it.
func (r *response) appendTo(out []byte) []byte {
	out = append(out, "HTTP/1.1 "...)
	out = strconv.AppendInt(out, int64(r.Status), 10)
	out = append(out, ' ')
	out = append(out, http.StatusText(r.Status)...)
	r.eachHeader(func(name, value string) {
		out = append(out, lineEnd...)
		out = append(out, name...)
		out = append(out, ": "...)
		out = append(out, value...)
	})
	out = append(out, lineEnd+"Date: "...)
	out = append(out, dates.format(time.Now().Unix())...)
	out = append(out, lineEnd+"Content-Length: "...)
	out = strconv.AppendInt(out, int64(len(r.Body)), 10)
	out = append(out, lineEnd+lineEnd...)
	return append(out, r.Body...)
}

// dates formats Unix times for the header Date.
var dates = latest[int64]{toText: func(seconds int64) string { return time.Unix(seconds, 0).UTC().Format(http.TimeFormat) }}
