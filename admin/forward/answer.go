package forward

import (
	"cmp"
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"net/http"
	"net/url"
	"time"
	"unicode/utf8"

	"github.com/ticketing-io/ticketing/admin/answer"
	"github.com/ticketing-io/ticketing/core/link"
	"github.com/ticketing-io/ticketing/core/node"
)

type (
	peerKey      struct{} // context key of the connection
	forwardedKey struct{} // context key of the ID of the node that forwarded the request
)

// ForwardedBy returns the node that forwarded a request, and false if the request arrived directly.
// That node has already checked Origin and Host.
func ForwardedBy(ctx context.Context) (node string, ok bool) {
	node, ok = ctx.Value(forwardedKey{}).(string)
	return node, ok
}

func isForwarded(ctx context.Context) bool {
	_, ok := ForwardedBy(ctx)
	return ok
}

// peerConn is a connection whose peer is authenticated.
type peerConn interface{ Peer() link.Identity }

// Operator returns the certificate chain of the operator who sent a request to Serve. It returns nil for
// every other sender, and in a cluster without TLS, where anybody can claim to be an operator.
func Operator(ctx context.Context) []*x509.Certificate {
	c, ok := ctx.Value(peerKey{}).(*link.Conn)
	if !ok || !c.Peer().Operator {
		return nil
	}
	secured, ok := c.Conn.(*tls.Conn)
	if !ok {
		return nil
	}
	return secured.ConnectionState().PeerCertificates
}

// Serve handles requests on connections that need no credential: streams of nodes and operators
// (core/link), and local sockets. If a node forwards a request of a user, local answers it. All
// other requests have the role admin and are handled as by Handler.
//
// Serve returns nil after Close, if the listener is closed, or if it is nil.
func (f *Forwarder) Serve(ln net.Listener, local http.Handler) error {
	if ln == nil {
		return nil
	}
	server := &http.Server{
		Handler:           f.streamHandler(local),
		ReadHeaderTimeout: headerTime,
		IdleTimeout:       idleTime,
		MaxHeaderBytes:    maxHeader,
		ErrorLog:          slog.NewLogLogger(f.log.Handler(), slog.LevelDebug),
		BaseContext:       func(net.Listener) context.Context { return f.ctx },
		ConnContext:       func(ctx context.Context, c net.Conn) context.Context { return context.WithValue(ctx, peerKey{}, c) },
	}
	f.mu.Lock()
	f.servers = append(f.servers, server)
	closed := f.closed
	f.mu.Unlock()
	if closed {
		return ln.Close()
	}
	if err := server.Serve(ln); !errors.Is(err, http.ErrServerClosed) && !errors.Is(err, net.ErrClosed) {
		return fmt.Errorf("serve requests on %s: %w", ln.Addr(), err)
	}
	return nil
}

// streamHandler returns the handler for Serve.
func (f *Forwarder) streamHandler(local http.Handler) http.Handler {
	own := f.Handler(local)
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if !f.enter() {
			panic(http.ErrAbortHandler) // no answer: the connection is closing anyway
		}
		defer f.wg.Done()
		if f.config.DelayOperator != nil && Operator(r.Context()) != nil {
			f.config.DelayOperator(r.Context())
		}
		st := f.config.Node.State()
		k := kindOf(r)
		who, problem := f.userOf(r)
		isFromConsole := k == feed || who.Node != ""
		if problem == nil && isFromConsole {
			setApart(r)
		}
		if problem == nil && who.Via != "" {
			if k != feed && setDeadlines(w, time.Now().Add(answerTime)) != nil {
				return // the connection has ended
			}
			stop := f.closeIfWithdrawn(r.Context())
			defer stop()
			own.ServeHTTP(w, r.WithContext(f.config.WithUser(r.Context(), who)))
			return
		}
		answeredBy(w, st.ID)
		switch {
		case problem != nil:
			f.log.Warn("rejected a request from another node or an operator", "remote", r.RemoteAddr, "reason", problem.Message)
			refuse(w, problem)
		case k == localKind:
			refuse(w, &answer.Problem{Status: http.StatusNotFound, Code: answer.NotFound, Message: "this request cannot be forwarded", Hint: "Send it to the node itself."})
		case !st.Leads():
			refuse(w, notLeader(st))
		default:
			f.answer(w, strip(r), k, who, local)
		}
	})
}

// userOf returns the user of a request to Serve, or an error. Via is empty if another node
// forwarded the request of a user.
func (f *Forwarder) userOf(r *http.Request) (User, *answer.Problem) {
	var peer link.Identity
	switch c := r.Context().Value(peerKey{}).(type) {
	case *net.UnixConn:
		return User{Name: f.config.LocalUser(c), Role: RoleAdmin, Via: ViaSocket}, nil
	case peerConn:
		peer = c.Peer()
	}
	switch {
	case peer.Operator && f.isWithdrawn(r.Context()):
		return User{}, withdrawnProblem(peer.ID)
	case peer.Operator:
		return User{Name: cmp.Or(peer.ID, "operator"), Role: RoleAdmin, Address: hostOf(r.RemoteAddr), Via: ViaCertificate}, nil
	case peer.ID == "":
		return User{}, &answer.Problem{Status: http.StatusForbidden, Code: answer.Forbidden, Message: "unknown peer", Hint: "Use the certificate of a node or an operator."}
	case r.Header.Get(nodeHeader) != "":
		return forwardedUser(peer, r)
	}
	// The certificate proves which node it is. The name of its user is only a claim.
	user, err := url.QueryUnescape(r.Header.Get(userHeader))
	if err != nil || user == "" || len(user) > maxWord || !utf8.ValidString(user) {
		user = "unknown"
	}
	return User{Name: user + "@" + peer.ID, Role: RoleAdmin, Address: hostOf(r.RemoteAddr), Via: ViaCertificate}, nil
}

func hostOf(address string) string {
	if host, _, err := net.SplitHostPort(address); err == nil {
		return host
	}
	return address
}

// forwardedUser returns the user of a request that another node forwarded. It rejects the request if
// the node's name differs from its certificate.
func forwardedUser(peer link.Identity, r *http.Request) (User, *answer.Problem) {
	who, err := readWho(r.Header)
	switch {
	case err != nil:
		return User{}, &answer.Problem{Status: http.StatusBadRequest, Code: answer.BadRequest, Message: err.Error(), Hint: "Check that the versions of both nodes are compatible."}
	case who.Node != peer.ID:
		return User{}, &answer.Problem{Status: http.StatusForbidden, Code: answer.Forbidden, Message: fmt.Sprintf("node id mismatch: the request says %q, the certificate says %s", who.Node, peer), Hint: "Check the nodes' certificates."}
	}
	return who, nil
}

// answer calls local with the user of a forwarded request.
func (f *Forwarder) answer(w http.ResponseWriter, r *http.Request, k kind, who User, local http.Handler) {
	ctx := context.WithValue(f.config.WithUser(r.Context(), who), forwardedKey{}, who.Node)
	out := w
	if k == feed {
		feeding := newFeedWriter(w, f.ctx, true)
		if feeding.unbounded() != nil {
			return // the stream has ended
		}
		out = feeding
	} else if setDeadlines(w, time.Now().Add(answerTime)) != nil { // the handler of a snapshot replaces them
		return
	}
	if k == ordinary {
		bounded, cancel := context.WithTimeout(ctx, answerTime)
		defer cancel()
		ctx = bounded
	}
	r = r.WithContext(ctx)
	if !uploads(r) {
		r.Body = http.MaxBytesReader(w, r.Body, k.maxBody())
	}
	local.ServeHTTP(out, r)
}

// notLeader is the error for a forwarded request if this node is not the leader. The other node
// must find out who the new leader is, because requests are not forwarded twice.
func notLeader(st node.State) *answer.Problem {
	if !knowsLeader(st) {
		return noLeader(st)
	}
	return withLeader(&answer.Problem{
		Status: http.StatusServiceUnavailable, Code: answer.Unavailable,
		Message: fmt.Sprintf("node %s is not the leader; the leader is %s", st.ID, st.Leader.ID), Hint: "Try again. " + leaderHint(st.Leader),
	}, st.Leader)
}
