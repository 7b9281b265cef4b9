package access

import (
	"context"
	"fmt"
	"net"
	"net/http"
	"net/netip"
	"net/url"
	"slices"
	"strings"

	"github.com/ticketing-io/ticketing/admin/answer"
	"github.com/ticketing-io/ticketing/internal/base/loopback"
)

// contentPolicy lets the console load only files of this server. So a script in the name of a key
// can't run, even if the console fails to escape it.
const contentPolicy = "default-src 'none'; script-src 'self'; style-src 'self'; connect-src 'self'; img-src 'self' data:; " +
	"frame-ancestors 'none'; base-uri 'none'; form-action 'self'"

// probeHeader carries the origin of a console that asks why its WebSocket was rejected. Browsers hide
// the response to a failed handshake, and send no Origin with an ordinary GET.
const probeHeader = "Ticketing-Origin"

const wrongToken, wrongTokenHint = "invalid or expired admin token", "Check the token, or ask an admin for a new one."

const proxyHint = "A reverse proxy must pass the Host header unchanged. In nginx: proxy_set_header Host $http_host;"

// Handler authenticates requests. It rejects unknown host names, requests from other websites, and
// wrong tokens after too many failed attempts.
func (a *Access) Handler(next http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		h := w.Header()
		h.Set("Content-Security-Policy", contentPolicy)
		h.Set("X-Content-Type-Options", "nosniff")
		h.Set("Cache-Control", "no-store") // a proxy would serve a stored answer to anybody; static files override it
		h.Set("Referrer-Policy", "no-referrer")
		h.Set("Cross-Origin-Opener-Policy", "same-origin")
		h.Set("Cross-Origin-Resource-Policy", "same-origin")
		// Health checks of load balancers may use HTTP/1.0 and send no Host. Browsers always send
		// one.
		nameless := r.Host == "" && !r.ProtoAtLeast(1, 1)
		if !nameless && !a.knowsHost(r.Host) {
			answer.Refuse(w, &answer.Problem{
				Status: http.StatusForbidden, Code: answer.Forbidden,
				Message: "host name not allowed",
				Hint:    "Use localhost or an IP address, or add the name to admin.allowed_hosts.",
			})
			return
		}
		if err := a.cross.Check(r); err != nil {
			answer.Refuse(w, &answer.Problem{
				Status: http.StatusForbidden, Code: answer.Forbidden,
				Message: "cross-origin request rejected", Hint: "Use this server's own console. " + proxyHint,
			})
			return
		}
		if origin := r.Header.Get(probeHeader); origin != "" && !a.ownOrigin(origin, r.Host) {
			answer.Refuse(w, a.foreignOrigin(origin, r.Host))
			return
		}
		r = withSecretInHeader(r)
		p, blocked := a.authenticate(r)
		if blocked {
			tooMany(w)
			return
		}
		next.ServeHTTP(w, r.WithContext(context.WithValue(r.Context(), proofKey{}, p)))
	})
}

func tooMany(w http.ResponseWriter) {
	w.Header().Set("Retry-After", "5")
	answer.Refuse(w, &answer.Problem{
		Status: http.StatusTooManyRequests, Code: answer.TooMany,
		Message: "too many failed sign-in attempts", Hint: "Wait a few seconds and try again.",
	})
}

// knowsHost reports whether a Host header names this server: localhost, a configured name, or an IP
// address if other machines can connect. This prevents DNS rebinding, where another site's name
// resolves to this server.
func (a *Access) knowsHost(header string) bool {
	if loopback.Is(header) {
		return true
	}
	host := hostOf(header)
	if _, err := netip.ParseAddr(host); err == nil && !a.config.Local {
		return true
	}
	return slices.ContainsFunc(*a.hosts.Load(), func(name string) bool { return covers(name, host) })
}

// SetHosts replaces Config.Hosts.
func (a *Access) SetHosts(hosts []string) { a.hosts.Store(&hosts) }

// covers reports whether a name matches a host. As in certificates, *.example.com matches one
// label: a.example.com, but not a.b.example.com.
func covers(name, host string) bool {
	if above, ok := strings.CutPrefix(name, "*."); ok {
		label, rest, _ := strings.Cut(host, ".")
		return label != "" && strings.EqualFold(above, rest)
	}
	return strings.EqualFold(name, host)
}

// hostOf returns the host of a Host header, without the port.
func hostOf(header string) string {
	if host, _, err := net.SplitHostPort(header); err == nil {
		return host
	}
	if strings.HasPrefix(header, "[") && strings.HasSuffix(header, "]") {
		return header[1 : len(header)-1]
	}
	return header
}

// CheckOrigin reports whether a WebSocket request comes from a page of this server. Programs other
// than browsers send no Origin. They must then use a token, which no other website knows.
func (a *Access) CheckOrigin(r *http.Request) bool {
	if !a.knowsHost(r.Host) {
		return false
	}
	origin := r.Header.Get("Origin")
	if origin == "" {
		return Of(r.Context()).Via != ViaSession
	}
	if !a.ownOrigin(origin, r.Host) {
		p := a.foreignOrigin(origin, r.Host)
		a.log.Warn("console WebSocket rejected", "reason", p.Message, "hint", p.Hint, "remote", addressOf(r))
		return false
	}
	return true
}

// foreignOrigin explains why a page may not open a WebSocket.
func (a *Access) foreignOrigin(origin, host string) *answer.Problem {
	p := &answer.Problem{
		Status: http.StatusForbidden, Code: answer.Forbidden,
		Message: fmt.Sprintf("the page is at %.100q, but the server received the host %.100q", origin, host), Hint: proxyHint,
	}
	if a.config.TLS && strings.HasPrefix(origin, "http:") {
		p.Message, p.Hint = "the server uses TLS, but the page doesn't", "Let the reverse proxy serve the console over HTTPS."
	}
	return p
}

// ownOrigin reports whether an origin is this server, reached under host.
func (a *Access) ownOrigin(origin, host string) bool {
	u, err := url.Parse(origin)
	// With TLS, an http page is not from this server: an attacker on the network could have changed
	// it. Without TLS, a proxy in front of this server may add it.
	own := err == nil && (u.Scheme == "https" || u.Scheme == "http" && !a.config.TLS)
	return own && strings.EqualFold(u.Host, host)
}

// Require rejects requests whose user doesn't have at least the given role.
func Require(role Role, next http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		switch user := Of(r.Context()); {
		case user.Role >= role:
			next.ServeHTTP(w, r)
		case user.Role == None:
			w.Header().Set("WWW-Authenticate", "Bearer")
			p := answer.Problem{Status: http.StatusUnauthorized, Code: answer.Unauthenticated}
			p.Message, p.Hint = "not signed in", "Sign in, or send an admin token as a bearer token."
			if _, hasToken := bearer(r); hasToken {
				p.Message, p.Hint = wrongToken, wrongTokenHint
			}
			answer.Refuse(w, &p)
		default:
			answer.Refuse(w, &answer.Problem{
				Status: http.StatusForbidden, Code: answer.Forbidden,
				Message: "permission denied for the role " + user.Role.String(), Hint: "This needs the role " + role.String() + ".",
			})
		}
	})
}
