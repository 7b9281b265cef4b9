package access

import (
	"context"
	"log/slog"
	"net"
	"net/http"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"
)

// Config configures an Access.
type Config struct {
	// Credentials are the content of the credentials file. With Local, there may be none.
	Credentials []Credential
	// Local means that only this machine can connect. Without credentials, the server then accepts
	// the one-time link of Link.
	Local bool
	// TLS means that browsers connect over TLS. The session cookie is then restricted to it.
	TLS bool
	// Suffix makes the name of the cookie unique per node, because cookies ignore ports.
	Suffix string
	// Hosts are the host names under which clients may reach the server, in addition to localhost
	// and IP addresses.
	Hosts []string
	// Base is the URL of the console, without a slash at its end. It is empty if no console is served.
	Base string
	// Provider is the identity provider; nil for none.
	Provider *Provider
	// Cluster reaches the other nodes, whose IDs are the suffixes of their cookies; nil for none.
	Cluster Cluster
	Logger  *slog.Logger // nil discards the log
}

// User is the client that sent a request.
type User struct {
	Name    string
	Role    Role
	Manages Manages
	Address string // IP address of the client
	Via     string // how the user was authenticated: one of the constants below
	Node    string // the node that forwarded the request; "" if it arrived directly

	// Identity is the issuer and the subject of a provider's user, with a space between them. It is "" for all others.
	Identity string
}

// The ways to authenticate.
const (
	ViaBearer  = "bearer"
	ViaSession = "session"
	ViaNode    = "node" // another node has authenticated the user

	ViaCertificate = "certificate" // of an operator or a node, on the link between nodes
	ViaSocket      = "socket"      // the local socket, see ListenLocal
)

// Access authenticates requests. Its methods are safe for concurrent use.
type Access struct {
	config  Config
	cookie  string
	log     *slog.Logger
	limiter *limiter
	cross   *http.CrossOriginProtection
	hosts   atomic.Pointer[[]string] // see SetHosts

	ctx        context.Context // ends with Close
	cancel     context.CancelFunc
	confirming sync.WaitGroup // see confirm

	mu        sync.Mutex
	holders   []*holder // the current credentials
	provider  *Provider
	sessions  map[sessionKey]*session
	misses    map[sessionKey]time.Time // see noteMiss
	questions map[lane]chan struct{}   // each has one element for each open question
	code      string                   // of the one-time link; "" if there is none
	codeEnds  time.Time                // when the one-time link expires
	screen    screenCode
	closed    bool
}

// holder is a credential in use.
type holder struct {
	Credential
	ended  chan struct{} // closed when the credential expires or is removed
	expiry *time.Timer   // nil if it never expires
}

func (h *holder) user() User { return User{Name: h.Name, Role: h.Role, Manages: h.Manages} }

// New returns an Access. Call Close to end its sessions.
func New(c Config) *Access {
	a := &Access{
		config: c, log: c.Logger, limiter: newLimiter(), cross: http.NewCrossOriginProtection(),
		provider: c.Provider, sessions: make(map[sessionKey]*session),
		misses: make(map[sessionKey]time.Time), questions: make(map[lane]chan struct{}),
	}
	a.ctx, a.cancel = context.WithCancel(context.Background())
	if a.log == nil {
		a.log = slog.New(slog.DiscardHandler)
	}
	a.cookie = a.cookieName(sessionCookie + c.Suffix)
	a.SetHosts(c.Hosts)
	a.SetCredentials(c.Credentials)
	return a
}

// Credentials returns the configured credentials, including expired ones.
func (a *Access) Credentials() []Credential {
	a.mu.Lock()
	defer a.mu.Unlock()
	return slices.Clone(a.config.Credentials)
}

// SetCredentials replaces the credentials. It ends the sessions and WebSockets of those that were
// removed or changed.
func (a *Access) SetCredentials(list []Credential) {
	a.mu.Lock()
	defer a.mu.Unlock()
	a.config.Credentials = list
	if len(list) > 0 {
		a.code = "" // an unused one-time link is no longer valid
	} else if a.config.Local {
		list = []Credential{linkCredential}
	}
	before := a.holders
	a.holders = nil
	for _, c := range list {
		a.holders = append(a.holders, a.hold(before, c))
	}
	for _, h := range before {
		if !slices.Contains(a.holders, h) {
			a.end(h)
		}
	}
}

// hold returns the entry of a credential. It keeps the existing one if the credential has not
// changed.
func (a *Access) hold(before []*holder, c Credential) *holder {
	for _, h := range before {
		if h.Name == c.Name && h.Role == c.Role && h.Manages == c.Manages && h.Hash == c.Hash && h.Expires.Equal(c.Expires) {
			return h
		}
	}
	h := &holder{Credential: c, ended: make(chan struct{})}
	if !c.Expires.IsZero() {
		h.expiry = time.AfterFunc(time.Until(c.Expires), func() {
			a.mu.Lock()
			defer a.mu.Unlock()
			a.end(h)
		})
	}
	return h
}

// end invalidates a credential and ends its sessions. The caller holds the lock.
func (a *Access) end(h *holder) {
	select {
	case <-h.ended:
		return
	default:
	}
	close(h.ended)
	if h.expiry != nil {
		h.expiry.Stop()
	}
	for key, s := range a.sessions {
		if s.by == h {
			a.endSession(key, s)
		}
	}
}

// Close ends all sessions and WebSockets.
func (a *Access) Close() {
	a.cancel()
	defer a.confirming.Wait() // without the lock
	a.mu.Lock()
	defer a.mu.Unlock()
	a.closed = true
	for _, h := range a.holders {
		a.end(h)
	}
	for key, s := range a.sessions {
		a.endSession(key, s)
	}
	a.holders = nil
}

// proof is the result of authenticating a request.
type proof struct {
	user    User
	ended   <-chan struct{} // closed when the session or the credential ends; nil if it never does
	session *session        // nil without one
}

// authenticate returns the user of a request. A wrong token counts as a failed attempt; blocked is
// true if there were too many.
func (a *Access) authenticate(r *http.Request) (p proof, blocked bool) {
	address := addressOf(r)
	if token, ok := bearer(r); ok {
		h := a.find(token)
		if h == nil {
			return proof{user: User{Address: address}}, a.limiter.failed(address)
		}
		user := h.user()
		user.Address, user.Via = address, ViaBearer
		return proof{user: user, ended: h.ended}, false
	}
	if s := a.sessionOf(r); s != nil {
		user := s.user
		user.Address, user.Via = address, ViaSession
		return proof{user: user, ended: s.ended, session: s}, false
	}
	return proof{user: User{Address: address}}, false
}

// find returns the valid credential that a token belongs to, or nil.
func (a *Access) find(token string) *holder {
	a.mu.Lock()
	defer a.mu.Unlock()
	h := match(a.holders, token)
	if h == nil || h.Expired(time.Now()) {
		return nil
	}
	return h
}

func bearer(r *http.Request) (token string, ok bool) {
	kind, token, _ := strings.Cut(r.Header.Get("Authorization"), " ")
	if !strings.EqualFold(kind, "Bearer") || len(token) > maxToken {
		return "", strings.EqualFold(kind, "Bearer")
	}
	return strings.TrimSpace(token), true
}

// maxToken is the limit for a token in bytes.
const maxToken = 256

func addressOf(r *http.Request) string {
	host, _, err := net.SplitHostPort(r.RemoteAddr)
	if err != nil {
		return r.RemoteAddr
	}
	return host
}

type proofKey struct{}

// WithUser returns a context for a request whose user another node has authenticated.
func WithUser(ctx context.Context, u User) context.Context {
	return context.WithValue(ctx, proofKey{}, proof{user: u})
}

// Of returns the user of a request. Its role is None if it is not authenticated.
func Of(ctx context.Context) User {
	p, _ := ctx.Value(proofKey{}).(proof)
	return p.user
}

// Attend marks the session of a long-lived request as active until leave is called, so that it does
// not become idle. The channel ended is closed when the session or the credential ends.
func (a *Access) Attend(ctx context.Context) (ended <-chan struct{}, leave func()) {
	p, _ := ctx.Value(proofKey{}).(proof)
	if p.session == nil {
		return p.ended, func() {}
	}
	a.mu.Lock()
	defer a.mu.Unlock()
	p.session.sockets++
	return p.session.ended, func() {
		a.mu.Lock()
		defer a.mu.Unlock()
		p.session.sockets--
		p.session.used = time.Now()
	}
}
