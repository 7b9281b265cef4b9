package access

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"time"

	"github.com/ticketing-io/ticketing/admin/answer"
)

// With a provider, all nodes of a cluster accept each other's sessions, also those of credentials.
//
// A session lives on the node that began it, its home. The name of its cookie says which node that is. Another node asks
// the home, and keeps a copy while it is in use. The home only says who the user is: each node takes the rights from its
// own grants and credentials. A copy ends as soon as the home doesn't confirm it, also if the home is unreachable.

const (
	sharedPath = "/session/shared"

	// confirmTime is the interval at which the home confirms a copy. The home counts that as a use.
	confirmTime = 5 * time.Second
	// homeTime is how long the home has to answer.
	homeTime = 2 * time.Second
	// maxQuestions limits the open questions of one lane. A home accepts few streams, and forwarded requests need them too.
	maxQuestions = 4
	// maxMisses limits the cookies that are remembered as invalid, each for confirmTime. At the limit, all are forgotten.
	maxMisses = 1024
)

// Cluster connects an Access with those of the other nodes.
type Cluster interface {
	// Has reports whether a node is a member.
	Has(node string) bool
	// Send sends a request of the API to a member, and decodes its answer.
	Send(ctx context.Context, node, method, path string, query url.Values, into any) error
}

// lane is a kind of questions to one home. Anybody can send cookies, so the questions about them never delay the
// confirmation of a copy.
type lane struct {
	home     string
	confirms bool
}

// sharedForm is a session as its home describes it.
type sharedForm struct {
	AgeMs      int64   `json:"age_ms"`
	FreshMs    int64   `json:"fresh_ms,omitempty"` // see FreshFor
	Person     *person `json:"person,omitempty"`
	Credential string  `json:"credential,omitempty"` // see Credential.fingerprint
}

// fingerprint identifies a credential and its token among nodes.
func (c *Credential) fingerprint() string {
	sum := sha256.Sum256(append(c.Hash[:], c.Name...))
	return hex.EncodeToString(sum[:])
}

// foreignCookie is the session cookie of another node.
type foreignCookie struct {
	name, home string
	key        sessionKey
}

// foreignCookies returns at most one cookie for each other member. It returns none without a provider.
func (a *Access) foreignCookies(r *http.Request) (list []foreignCookie) {
	if a.config.Cluster == nil || a.currentProvider() == nil {
		return nil
	}
	for _, cookie := range r.Cookies() {
		home, isSession := strings.CutPrefix(cookie.Name, a.cookieName(sessionCookie))
		isListed := slices.ContainsFunc(list, func(c foreignCookie) bool { return c.home == home })
		if isSession && home != a.config.Suffix && !isListed && a.config.Cluster.Has(home) {
			sent := pair{cookie: cookie.Value, secret: r.Header.Get(secretHeader)}
			list = append(list, foreignCookie{name: cookie.Name, home: home, key: sent.key()})
		}
	}
	return list
}

// foreignSessionOf returns the copy of a request's session on another node, or nil.
func (a *Access) foreignSessionOf(r *http.Request) *session {
	cookies := a.foreignCookies(r)
	for _, cookie := range cookies {
		if s := a.use(cookie.key, cookie.home); s != nil {
			return s
		}
	}
	for _, cookie := range cookies {
		a.copySession(cookie)
		if s := a.use(cookie.key, cookie.home); s != nil {
			return s
		}
	}
	return nil
}

// copySession asks a cookie's home for its session, and keeps a copy if this node gives the user any rights.
func (a *Access) copySession(cookie foreignCookie) {
	if !a.isUnknown(cookie.key) {
		return
	}
	ctx, cancel := context.WithTimeout(a.ctx, homeTime)
	defer cancel()
	leave, err := a.enter(ctx, lane{home: cookie.home})
	if err != nil {
		return
	}
	defer leave()
	if !a.isUnknown(cookie.key) {
		return // another request of the same page has asked in the meantime
	}

	var form sharedForm
	err = a.send(ctx, http.MethodGet, cookie.home, cookie.key, &form)

	a.mu.Lock()
	defer a.mu.Unlock()
	s := a.copyOf(cookie.home, &form)
	switch {
	case err != nil || s.user.Role < Viewer || a.closed:
		a.noteMiss(cookie.key)
	case a.sessions[cookie.key] == nil && !a.missedRecently(cookie.key): // a sign-out may have come in between
		a.sessions[cookie.key] = s
		s.timer = time.AfterFunc(confirmTime, func() { a.confirm(cookie.key, s) })
	}
}

// copyOf returns a session with this node's rights for its user. The caller holds the lock.
func (a *Access) copyOf(home string, form *sharedForm) *session {
	now := time.Now()
	age := time.Duration(form.AgeMs) * time.Millisecond
	s := &session{home: home, person: form.Person, began: now.Add(-age), used: now, confirmed: now, ended: make(chan struct{})}
	s.freshUntil = now.Add(time.Duration(form.FreshMs) * time.Millisecond)
	if form.Person != nil {
		s.user = a.provider.userOf(form.Person)
		return s
	}
	for _, h := range a.holders {
		if h.fingerprint() == form.Credential {
			s.by, s.user = h, h.user()
		}
	}
	return s
}

// isUnknown reports whether only the home can say if a cookie is valid.
func (a *Access) isUnknown(key sessionKey) bool {
	a.mu.Lock()
	defer a.mu.Unlock()
	return a.sessions[key] == nil && !a.missedRecently(key)
}

// missedRecently reports whether a cookie was just found invalid. The caller holds the lock.
func (a *Access) missedRecently(key sessionKey) bool { return time.Since(a.misses[key]) < confirmTime }

// noteMiss remembers an invalid cookie, so that not every file of a page waits for a dead home. The caller holds the lock.
func (a *Access) noteMiss(key sessionKey) {
	if len(a.misses) >= maxMisses {
		clear(a.misses)
	}
	a.misses[key] = time.Now()
}

// enter waits until a lane has room for a question. Call leave after the answer.
func (a *Access) enter(ctx context.Context, l lane) (leave func(), err error) {
	a.mu.Lock()
	if a.questions[l] == nil {
		a.questions[l] = make(chan struct{}, maxQuestions)
	}
	open := a.questions[l]
	a.mu.Unlock()

	select {
	case open <- struct{}{}:
		return func() { <-open }, nil
	case <-ctx.Done():
		return nil, ctx.Err()
	}
}

// askHome sends a request in a lane, and reports only whether it has succeeded.
func (a *Access) askHome(l lane, method string, key sessionKey) error {
	ctx, cancel := context.WithTimeout(a.ctx, homeTime)
	defer cancel()
	leave, err := a.enter(ctx, l)
	if err != nil {
		return err
	}
	defer leave()
	return a.send(ctx, method, l.home, key, &struct{}{})
}

// send names the session by its key, so the cookie and the secret stay on this node.
func (a *Access) send(ctx context.Context, method, home string, key sessionKey, into any) error {
	return a.config.Cluster.Send(ctx, home, method, sharedPath, url.Values{"session": {hex.EncodeToString(key[:])}}, into)
}

// confirm keeps a copy for another confirmTime if it is in use and its home still has the session.
func (a *Access) confirm(key sessionKey, s *session) {
	if !a.startConfirming(key, s) {
		return
	}
	defer a.confirming.Done()
	err := a.askHome(lane{home: s.home, confirms: true}, http.MethodGet, key)

	a.mu.Lock()
	defer a.mu.Unlock()
	if err != nil {
		a.log.Debug("console session ended: its node did not confirm it", "user", s.user.Name, "node", s.home, "error", err)
		a.noteMiss(key)
		a.endSession(key, s)
	} else if a.sessions[key] == s {
		s.timer.Reset(confirmTime)
	}
}

// startConfirming drops a copy that is not in use, and returns false then. Otherwise Close waits for confirming.Done.
func (a *Access) startConfirming(key sessionKey, s *session) bool {
	a.mu.Lock()
	defer a.mu.Unlock()
	isInUse := s.sockets > 0 || s.used.After(s.confirmed)
	if !isInUse || a.sessions[key] != s {
		a.endSession(key, s)
		return false
	}
	s.confirmed = time.Now()
	a.confirming.Add(1)
	return true
}

// endForeignSession ends a session on another node, and fails if that node doesn't answer. It also tells the home about
// a session that this node rejects, because the home may have other grants, or may just have been slow.
func (a *Access) endForeignSession(cookie foreignCookie) error {
	a.mu.Lock()
	a.noteMiss(cookie.key)
	a.mu.Unlock()
	hadCopy := a.endByKey(cookie.key, cookie.home)

	err := a.askHome(lane{home: cookie.home}, http.MethodDelete, cookie.key)
	if err != nil && hadCopy { // otherwise strangers could flood the log
		a.log.Warn("cannot end a console session on its node; it ends there when it is idle", "node", cookie.home, "error", err)
	}
	return err
}

// showShared describes one of this node's own sessions to another node, and counts that as a use.
func (a *Access) showShared(w http.ResponseWriter, r *http.Request) {
	s := a.use(sharedKeyOf(r), "")
	if s == nil {
		answer.Refuse(w, &answer.Problem{
			Status: http.StatusNotFound, Code: answer.NotFound, Message: "the session has ended", Hint: "Sign in again.",
		})
		return
	}
	form := sharedForm{AgeMs: time.Since(s.began).Milliseconds(), FreshMs: s.freshFor().Milliseconds(), Person: s.person}
	if s.by != nil {
		form.Credential = s.by.fingerprint()
	}
	answer.JSON(w, form)
}

// endShared ends one of this node's own sessions for another node.
func (a *Access) endShared(w http.ResponseWriter, r *http.Request) {
	a.endByKey(sharedKeyOf(r), "")
	answerDone(w)
}

// sharedKeyOf returns the key that another node names. An invalid one matches no session.
func sharedKeyOf(r *http.Request) (key sessionKey) {
	decoded, _ := hex.DecodeString(r.URL.Query().Get("session"))
	copy(key[:], decoded)
	return key
}

// betweenNodes accepts only requests on the cluster's port.
func betweenNodes(next http.HandlerFunc) http.Handler {
	return Require(Admin, http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if Of(r.Context()).Via != ViaCertificate {
			answer.Refuse(w, &answer.Problem{
				Status: http.StatusForbidden, Code: answer.Forbidden,
				Message: "this request is only for the nodes of a cluster", Hint: "Use /api/v1/session.",
			})
			return
		}
		next(w, r)
	}))
}
