package admin

import (
	"errors"
	"fmt"
	"net/http"
	"net/http/pprof"
	"slices"
	"strings"
	"time"

	"github.com/ticketing-io/ticketing/admin/access"
)

// handler returns the handler for all requests.
func (s *Server) handler() http.Handler {
	c := s.config
	mux := http.NewServeMux()
	metrics := c.Metrics
	if !c.Local {
		metrics = access.Require(access.Metrics, metrics)
	}
	mux.Handle("GET /metrics", metrics)
	mux.HandleFunc("GET /livez", live)
	mux.HandleFunc("GET /readyz", s.ready)
	for path, h := range map[string]http.HandlerFunc{
		"/debug/pprof/": pprof.Index, "/debug/pprof/profile": pprof.Profile, "/debug/pprof/symbol": pprof.Symbol,
		"/debug/pprof/trace": pprof.Trace,
	} {
		mux.Handle("GET "+path, access.Require(access.Admin, withProfileTime(h)))
	}
	if c.Support != nil {
		mux.Handle("GET /debug/support/", access.Require(access.Admin, c.Support))
	}
	if c.Manual != nil { // those who can't sign in need it too
		mux.Handle("GET /manual", c.Manual)
		mux.Handle("GET /manual/", c.Manual)
	}
	mux.Handle("/api/v1/", c.API)
	c.Access.Routes(mux)
	mux.Handle("/", newFiles(c.Files))
	return s.delayed(c.Access.Handler(limitBody(limitUnauthenticated(mux))))
}

func (s *Server) delayed(next http.Handler) http.Handler {
	if s.config.Delay == nil {
		return next
	}
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		s.config.Delay(r)
		next.ServeHTTP(w, r)
	})
}

// uploads receive files that are larger than bodyMax. Their handlers limit the size.
var uploads = []string{"/api/v1/actions/install-update", "/api/v1/actions/configure-appliance", "/api/v1/actions/restore-snapshot"}

// limitBody limits the body of each request, except for uploads from administrators.
func limitBody(next http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if !slices.Contains(uploads, r.URL.Path) || access.Of(r.Context()).Role < access.Admin {
			r.Body = http.MaxBytesReader(w, r.Body, bodyMax)
		}
		next.ServeHTTP(w, r)
	})
}

// limitUnauthenticated gives a request without a valid credential less time to arrive. It marks the
// connection of an authenticated request, which is then closed last when the limit is reached.
func limitUnauthenticated(next http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if access.Of(r.Context()).Role > access.None {
			markAuthenticated(r.Context())
		} else {
			// An error means that the connection is closed. The handler notices that itself.
			_ = http.NewResponseController(w).SetReadDeadline(time.Now().Add(unauthenticatedTimeout))
		}
		next.ServeHTTP(w, r)
	})
}

// live answers that the process is running.
func live(w http.ResponseWriter, _ *http.Request) { say(w, http.StatusOK, "ok") }

// ready answers whether the node can serve clients. Only local and authenticated clients see the
// reason if it can't. With the query "voter", it also needs a vote, so that a disruption budget counts only voters.
func (s *Server) ready(w http.ResponseWriter, r *http.Request) {
	err := s.config.Ready()
	needsVote := r.URL.Query().Has("voter") && s.config.Votes != nil
	if err == nil && needsVote && !s.config.Votes() {
		err = errors.New("the node has no vote yet: run ticketing members promote")
	}

	switch {
	case err == nil:
		say(w, http.StatusOK, s.readyText())
	case s.config.Local || access.Of(r.Context()).Role >= access.Metrics:
		say(w, http.StatusServiceUnavailable, err.Error())
	default:
		say(w, http.StatusServiceUnavailable, "not ready")
	}
}

// readyText returns the answer of a node that is ready. A caveat doesn't change the status, because a load balancer
// would then close connections that still work.
func (s *Server) readyText() string {
	if s.config.Caveat == nil {
		return "ok"
	}
	if caveat := s.config.Caveat(); caveat != "" {
		return "ok, but " + caveat
	}
	return "ok"
}

// say answers with one line of plain text.
func say(w http.ResponseWriter, status int, line string) {
	w.Header().Set("Content-Type", "text/plain; charset=utf-8")
	w.WriteHeader(status)
	fmt.Fprintln(w, strings.ReplaceAll(line, "\n", "; "))
}

// withProfileTime extends the deadlines of a request: a profile can take minutes.
func withProfileTime(h http.HandlerFunc) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if err := extend(w, profileTime); err != nil {
			return // the connection has ended
		}
		h(w, r)
	})
}
