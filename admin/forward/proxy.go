package forward

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net/http"
	"net/http/httptrace"
	"net/http/httputil"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/ticketing-io/ticketing/admin/answer"
	"github.com/ticketing-io/ticketing/admin/internal/transfer"
	"github.com/ticketing-io/ticketing/core/link"
	"github.com/ticketing-io/ticketing/core/node"
)

// Handler handles requests from outside. It calls local if this node is the leader, or if each node
// answers the request itself. It forwards all others to the leader, with the user from Config.User.
// local also rejects requests of unauthenticated users.
func (f *Forwarder) Handler(local http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		r = strip(r)
		st := f.config.Node.State()
		k := kindOf(r)
		isRescue := st.Displacement.Stranded && r.URL.Path == prefix+"actions/snapshot" // there may never be a leader again
		isOwn := k == localKind || isRescue || st.Leads() || st.Records.Founding && concernsFirstStart(r)
		switch who := f.config.User(r); {
		case k != localKind && !st.Leads() && isForwarded(r.Context()):
			refuse(w, notLeader(st))
		case isOwn || who.Role == "" || who.Role == RoleNone:
			answeredBy(w, st.ID)
			local.ServeHTTP(w, r)
		case !knowsLeader(st):
			answeredBy(w, st.ID)
			refuse(w, noLeader(st))
		default:
			answeredBy(w, st.ID)
			f.forward(w, r, k, who, st)
		}
	})
}

// answeredBy sets the header that names the answering node. A single server has no ID.
func answeredBy(w http.ResponseWriter, id string) {
	if id != "" {
		w.Header().Set(nodeHeader, id)
	}
}

func knowsLeader(st node.State) bool { return st.Leader.ID != "" && st.Leader.ID != st.ID }

// forward sends a request to the leader and returns its answer.
func (f *Forwarder) forward(w http.ResponseWriter, r *http.Request, k kind, who User, st node.State) {
	who.Node = st.ID
	if r.ContentLength > k.maxBody() {
		refuse(w, bodyTooLarge(k.maxBody()))
		return
	}
	upgrade := r.Header.Get("Upgrade") != ""
	if upgrade && (k != feed || f.config.CheckOrigin == nil || !f.config.CheckOrigin(r)) {
		refuse(w, &answer.Problem{Status: http.StatusForbidden, Code: answer.Forbidden, Message: "cross-origin WebSocket rejected", Hint: "Open the console at this node's own address."})
		return
	}
	leave, problem := f.begin(r, k, who)
	if problem != nil {
		refuse(w, problem)
		return
	}
	defer leave()
	to := f.to(st.Leader)
	ctx, cancel := f.bounded(r, k, to)
	defer cancel()
	out := w
	switch k {
	case feed:
		feeding := newFeedWriter(w, ctx, false)
		if feeding.unbounded() != nil {
			return // the connection has ended
		}
		out = feeding
	case snapshot:
		var t *transfer.Transfer
		t, r = transfer.Begin(w, r)
		defer t.End()
		w, out = t, relayWriter{t, http.Header{}}
	default:
		if setDeadlines(w, time.Now().Add(answerTime+stallTime)) != nil {
			return
		}
	}
	r = r.WithContext(ctx)
	if r.Body != nil {
		r.Body = http.MaxBytesReader(w, r.Body, k.maxBody())
	}
	f.proxy(w, r, to, who).ServeHTTP(out, r)
}

// begin reserves a forwarded request and returns the function to release it, or an error if the
// limit is reached.
func (f *Forwarder) begin(r *http.Request, k kind, who User) (leave func(), problem *answer.Problem) {
	slots, limit := f.slotsFor(r, k, who)
	taken := slots.take(limit)
	switch {
	case !taken && k == feed:
		return nil, &answer.Problem{
			Status: http.StatusServiceUnavailable, Code: answer.TooMany,
			Message: fmt.Sprintf("too many open consoles and event streams on this node: the limit is %d", limit),
			Hint:    "Close a console, or try again later.",
		}
	case !taken:
		return nil, &answer.Problem{
			Status: http.StatusServiceUnavailable, Code: answer.TooMany,
			Message: fmt.Sprintf("too many requests to the leader from this node: the limit is %d", limit),
			Hint:    "Try again in a second, or use the leader's console.",
		}
	}
	if !f.enter() {
		slots.release()
		return nil, &answer.Problem{Status: http.StatusServiceUnavailable, Code: answer.Unavailable, Message: "this node is stopping", Hint: "Use another node."}
	}
	return func() {
		slots.release()
		f.wg.Done()
	}, nil
}

var errDeposed = errors.New("it is no longer the leader")

// bounded returns the context of a forwarded request. It ends with the Forwarder, and for an ordinary
// request after answerTime. For a feed, it ends with the user's session and after a change of leader. A read ends soon
// after such a change, because the old leader may hang. An action needs a new stream, which such a node doesn't accept.
func (f *Forwarder) bounded(r *http.Request, k kind, to *route) (context.Context, context.CancelFunc) {
	if k == ordinary {
		ctx, abandon := context.WithCancelCause(r.Context())
		ctx, cancel := context.WithTimeout(ctx, answerTime)
		forget := context.AfterFunc(f.ctx, cancel)
		forgetRoute := context.AfterFunc(to.ctx, func() {
			if !changes(r) {
				time.AfterFunc(lastAnswerTime, func() { abandon(errDeposed) })
			}
		})
		return ctx, func() { forget(); forgetRoute(); cancel(); abandon(nil) }
	}
	ctx, cancel := context.WithCancel(r.Context())
	if k == snapshot {
		forget := context.AfterFunc(f.ctx, cancel)
		return ctx, func() { forget(); cancel() }
	}
	forget := context.AfterFunc(to.ctx, cancel)
	var ended <-chan struct{}
	if f.config.Ended != nil {
		ended = f.config.Ended(r)
	}
	if ended != nil {
		f.wg.Go(func() { // this request is already counted in wg, so Go is allowed
			select {
			case <-ended:
				cancel()
			case <-ctx.Done():
			}
		})
	}
	return ctx, func() { forget(); cancel() }
}

// proxy returns the reverse proxy for one request. w receives its answer.
func (f *Forwarder) proxy(w http.ResponseWriter, r *http.Request, to *route, who User) *httputil.ReverseProxy {
	var connected atomic.Bool
	transport := to.reused
	if changes(r) {
		transport = to.single
	}
	return &httputil.ReverseProxy{
		Transport:     transport,
		FlushInterval: -1, // send events at once
		BufferPool:    buffers{},
		ErrorLog:      slog.NewLogLogger(f.log.Handler(), slog.LevelDebug),
		Rewrite: func(p *httputil.ProxyRequest) {
			p.Out.URL.Scheme, p.Out.URL.Host, p.Out.Host = "http", to.leader.ID, ""
			p.Out.Header = forwardHeaders(p.Out.Header, who)
			if lacksNow(r) {
				p.Out.URL.RawQuery = strings.TrimPrefix(p.Out.URL.RawQuery+"&now=0", "&")
			}
			if kindOf(r) == snapshot { // this node needs interim answers, even if its client wants none
				p.Out.Header.Set(answer.PreferHeader, answer.PreferProcessing)
			}
			p.Out.Trailer = nil
			p.Out = p.Out.WithContext(httptrace.WithClientTrace(p.Out.Context(), &httptrace.ClientTrace{
				GotConn: func(httptrace.GotConnInfo) { connected.Store(true) },
			}))
		},
		ModifyResponse: func(res *http.Response) error {
			res.Header.Del("Set-Cookie") // cookies belong to this node
			for name := range w.Header() {
				res.Header.Del(name) // this node has already set it
			}
			w.Header().Set(nodeHeader, to.leader.ID)
			return nil
		},
		ErrorHandler: func(_ http.ResponseWriter, out *http.Request, err error) {
			refuse(w, f.failure(out, to, who, connected.Load(), err))
		},
	}
}

// failure returns the error for a request that the leader did not answer.
func (f *Forwarder) failure(r *http.Request, to *route, who User, connected bool, err error) *answer.Problem {
	leader := to.leader
	big, isBig := errors.AsType[*http.MaxBytesError](err)
	switch {
	case isBig:
		return bodyTooLarge(big.Limit)
	case !connected:
		p := &answer.Problem{
			Status: http.StatusServiceUnavailable, Code: answer.Unavailable,
			Message: fmt.Sprintf("leader %s is unreachable from node %s: %v", leader.ID, who.Node, err), Hint: leaderHint(leader),
		}
		if errors.Is(err, link.ErrRemoved) {
			p.RemovedNode = who.Node
		}
		return withLeader(p, leader)
	case changes(r):
		return withLeader(&answer.Problem{
			Status: http.StatusBadGateway, Code: answer.Unknown,
			Message: fmt.Sprintf("no response from leader %s: %v; the action may have been carried out", leader.ID, err),
			Hint:    "Check before you try again.",
		}, leader)
	}
	return withLeader(&answer.Problem{
		Status: http.StatusServiceUnavailable, Code: answer.Unavailable,
		Message: fmt.Sprintf("no response from leader %s: %v", leader.ID, err), Hint: "Try again. " + leaderHint(leader),
	}, leader)
}

func bodyTooLarge(limit int64) *answer.Problem {
	return &answer.Problem{
		Status: http.StatusRequestEntityTooLarge, Code: answer.TooLarge,
		Message: fmt.Sprintf("request body is too large: the limit is %d bytes", limit), Hint: "Send a smaller request.",
	}
}

// buffers lets all proxies share their buffers.
type buffers struct{}

const bufferSize = 16 << 10 // bytes

var pool = sync.Pool{New: func() any { return new([bufferSize]byte) }}

// Get and Put implement httputil.BufferPool.
func (buffers) Get() []byte  { return pool.Get().(*[bufferSize]byte)[:] }
func (buffers) Put(b []byte) { pool.Put((*[bufferSize]byte)(b)) }
