package access

import (
	"crypto/sha256"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"time"
)

// Limits for the duration of a session.
const (
	idleTime    = 30 * time.Minute // without a request or an open WebSocket
	sessionTime = 12 * time.Hour   // in total
)

// maxSessions is the limit of sessions per credential, and per user of the provider. At the limit, a new session
// ends the oldest one of the same user. So no user can sign out another one.
const maxSessions = 64

// maxProviderSessions limits the sessions of all users of the provider together, whose number has no limit.
const maxProviderSessions = 4096

// session is a signed-in browser. It has either a credential or a person.
type session struct {
	user    User // without Address and Via
	by      *holder
	person  *person
	began   time.Time
	used    time.Time
	sockets int
	ended   chan struct{}
	timer   *time.Timer

	freshUntil time.Time         // see FreshFor
	cookieHash [sha256.Size]byte // see sharesCookie; zero in a copy

	// Only for the copy of another node's session.
	home      string
	confirmed time.Time // when the home was last asked
}

// begin starts a session for a credential. It returns the page's secret, or "" if h is nil, may not use the console, or
// has been removed in the meantime.
func (a *Access) begin(w http.ResponseWriter, r *http.Request, h *holder) (secret string) {
	if h == nil || h.Role < Viewer {
		return ""
	}
	s := &session{user: h.user(), by: h}
	usesCode := h.Name == ScreenName || h.Hash == linkCredential.Hash
	if !usesCode {
		s.freshUntil = time.Now().Add(freshTime)
	}
	secret, err := a.beginSession(w, r, s)
	if err != nil {
		return ""
	}
	return secret
}

// beginSession starts a session, sets its cookie, and returns the page's secret. It ends the page's earlier sessions,
// which a sign-out might not reach.
func (a *Access) beginSession(w http.ResponseWriter, r *http.Request, s *session) (secret string, err error) {
	p := a.newPair(r)
	s.cookieHash = p.cookieHash()
	if err := a.add(p.key(), s); err != nil {
		return "", err
	}

	a.endByKey(a.pairOf(r).key(), "")
	for _, cookie := range a.foreignCookies(r) {
		// The console at another port may need the cookie. But requests would keep waiting for a dead home.
		if err := a.endForeignSession(cookie); err != nil {
			a.deleteCookie(w, cookie.name)
		}
	}
	a.setCookie(w, a.cookie, p.cookie, sessionTime)
	return p.secret, nil
}

func (a *Access) add(key sessionKey, s *session) error {
	a.mu.Lock()
	defer a.mu.Unlock()
	credentialRemoved := s.by != nil && !slices.Contains(a.holders, s.by)
	grantsChanged := s.person != nil && a.provider.userOf(s.person) != s.user
	if credentialRemoved || grantsChanged || a.closed {
		return errors.New("the node's configuration has just changed")
	}
	if !a.makeRoom(s) {
		return fmt.Errorf("too many sessions on this node: the limit is %d", maxProviderSessions)
	}

	now := time.Now()
	s.began, s.used, s.ended = now, now, make(chan struct{})
	s.timer = time.AfterFunc(idleTime, func() { a.expire(key, s) })
	a.sessions[key] = s
	return nil
}

// makeRoom ends the oldest session of a user who has reached the limit. It reports whether there is room for the new
// session. The caller holds the lock.
func (a *Access) makeRoom(added *session) bool {
	var oldestKey sessionKey
	var oldest *session
	ofUser, ofProvider := 0, 0
	for key, s := range a.sessions {
		if s.home != "" {
			continue
		}
		if s.person != nil {
			ofProvider++
		}
		if s.by != added.by || s.user.Identity != added.user.Identity {
			continue
		}
		ofUser++
		if oldest == nil || s.began.Before(oldest.began) {
			oldestKey, oldest = key, s
		}
	}
	if ofUser >= maxSessions {
		a.endSession(oldestKey, oldest)
		return true
	}
	return added.person == nil || ofProvider < maxProviderSessions
}

// left returns how long a session remains valid if it is not used.
func (s *session) left(now time.Time) time.Duration {
	all := s.began.Add(sessionTime).Sub(now)
	if s.sockets > 0 {
		return min(all, idleTime)
	}
	return min(all, s.used.Add(idleTime).Sub(now))
}

// expire ends a session whose time is over. If the session was used since, it sets the timer again.
func (a *Access) expire(key sessionKey, s *session) {
	a.mu.Lock()
	defer a.mu.Unlock()
	if left := s.left(time.Now()); left > 0 {
		s.timer.Reset(left)
		return
	}
	a.endSession(key, s)
}

// endSession ends a session and its WebSockets. The caller holds the lock.
func (a *Access) endSession(key sessionKey, s *session) {
	if a.sessions[key] != s {
		return
	}
	delete(a.sessions, key)
	s.timer.Stop()
	close(s.ended)
}

// sessionOf returns the session of a request and marks it as used. It returns nil if there is none.
func (a *Access) sessionOf(r *http.Request) *session {
	if s := a.use(a.pairOf(r).key(), ""); s != nil {
		return s
	}
	return a.foreignSessionOf(r)
}

// use returns a valid session and marks it as used, or returns nil. home is "" for a session of this node.
func (a *Access) use(key sessionKey, home string) *session {
	a.mu.Lock()
	defer a.mu.Unlock()
	s := a.sessions[key]
	if s == nil || s.home != home {
		return nil
	}
	now := time.Now()
	credentialExpired := s.by != nil && s.by.Expired(now)
	if s.left(now) <= 0 || credentialExpired {
		return nil // a timer is about to end it
	}
	s.used = now
	return s
}

// endByKey ends a session, and reports whether it existed. home is "" for a session of this node.
func (a *Access) endByKey(key sessionKey, home string) bool {
	a.mu.Lock()
	defer a.mu.Unlock()
	s := a.sessions[key]
	if s == nil || s.home != home {
		return false
	}
	a.endSession(key, s)
	return true
}

// leave ends the sessions of a request on all nodes, and deletes their cookies.
func (a *Access) leave(w http.ResponseWriter, r *http.Request) {
	a.endByKey(a.pairOf(r).key(), "")
	for _, cookie := range a.foreignCookies(r) {
		_ = a.endForeignSession(cookie) // the session then ends when it is idle
		a.deleteCookie(w, cookie.name)
	}
	a.deleteCookie(w, a.cookie)
}
