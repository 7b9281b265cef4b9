package access

import (
	"crypto/rand"
	"crypto/subtle"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"time"

	"github.com/ticketing-io/ticketing/admin/answer"
	"github.com/ticketing-io/ticketing/internal/base/jsonbody"
	"github.com/ticketing-io/ticketing/internal/base/safedecode"
)

// maxSignIn is the limit for the body of a sign-in request in bytes.
const maxSignIn = 1 << 10

// linkTime is how long the one-time link is valid. It is limited, because the link stays in a terminal's scrollback.
const linkTime = 24 * time.Hour

// localName is the name of a user on this machine whose real name is unknown.
const localName = "local"

// linkCredential belongs to users who signed in with the one-time link. No token has its hash.
var linkCredential = Credential{Name: localName, Role: Admin}

// Routes registers the handlers for signing in and out.
func (a *Access) Routes(mux *http.ServeMux) {
	mux.HandleFunc("GET /api/v1/session", a.show)
	mux.HandleFunc("POST /api/v1/session", a.signIn)
	mux.HandleFunc("DELETE /api/v1/session", a.signOut)
	mux.Handle("POST /api/v1/session/link", Require(Admin, http.HandlerFunc(a.makeLink)))
	mux.Handle("POST /api/v1/session/code", Require(Admin, http.HandlerFunc(a.showCode)))
	mux.HandleFunc("GET /signin", a.followLink)

	mux.HandleFunc("GET /api/v1/session/provider", a.showProvider)
	mux.HandleFunc("POST /api/v1/session/provider/start", a.startSignIn)
	mux.HandleFunc("GET /signin/callback", relayAnswer)
	mux.HandleFunc("POST /api/v1/session/provider/finish", a.finishSignIn)
	mux.Handle("GET /api/v1/session/shared", betweenNodes(a.showShared))
	mux.Handle("DELETE /api/v1/session/shared", betweenNodes(a.endShared))
}

// sessionForm is a session as the API shows it.
type sessionForm struct {
	User      string  `json:"user"`
	Role      string  `json:"role"`
	Manages   Manages `json:"manages,omitzero"`
	Identity  string  `json:"identity,omitempty"`
	Via       string  `json:"via"`
	ExpiresIn int64   `json:"expires_in_ms"`    // when the session ends at the latest; 0 without a session
	Secret    string  `json:"secret,omitempty"` // only in the answer to a sign-in; see pair
}

func (a *Access) show(w http.ResponseWriter, r *http.Request) {
	Require(Metrics, http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		p, _ := r.Context().Value(proofKey{}).(proof)
		form := sessionForm{
			User: p.user.Name, Role: p.user.Role.String(), Manages: p.user.Manages, Identity: p.user.Identity, Via: p.user.Via,
		}
		if p.session != nil {
			form.ExpiresIn = time.Until(p.session.began.Add(sessionTime)).Milliseconds()
		}
		answer.JSON(w, form)
	})).ServeHTTP(w, r)
}

// readSignIn returns the body of a sign-in request, which may have limit bytes.
func readSignIn(r *http.Request, limit int) ([]byte, *answer.Problem) {
	data, err := io.ReadAll(io.LimitReader(r.Body, int64(limit)+1))
	switch {
	case err != nil:
		return nil, &answer.Problem{
			Status: http.StatusBadRequest, Code: answer.BadRequest, Message: "incomplete sign-in request", Hint: "Try again.",
		}
	case len(data) > limit:
		return nil, &answer.Problem{
			Status: http.StatusBadRequest, Code: answer.BadRequest,
			Message: fmt.Sprintf("sign-in request is too large: the limit is %d bytes", limit),
			Hint:    "Sign in again. If you use an admin token, send only the token itself.",
		}
	}
	return data, nil
}

// signIn starts a session for a valid token, or for the code on an appliance's screen.
func (a *Access) signIn(w http.ResponseWriter, r *http.Request) {
	address := addressOf(r)
	var form struct {
		Token string `json:"token"`
	}
	data, problem := readSignIn(r, maxSignIn)
	if problem != nil {
		answer.Refuse(w, problem)
		return
	}
	data = jsonbody.Decode(data)
	err := safedecode.Settings.StrictJSON(data, &form)
	if err != nil || len(form.Token) > maxToken {
		message := "invalid sign-in request"
		if mistake := jsonbody.Check(data); mistake != nil {
			message += ": " + mistake.Error()
		}
		answer.Refuse(w, &answer.Problem{
			Status: http.StatusBadRequest, Code: answer.BadRequest,
			Message: message, Hint: `Send {"token":"…"}.`,
		})
		return
	}
	h := a.find(form.Token)
	if h == nil {
		h = a.redeemCode(form.Token)
	}
	secret := a.begin(w, r, h)
	if secret == "" {
		if a.limiter.failed(address) {
			tooMany(w)
			return
		}
		a.log.Warn("console sign-in failed", "remote", address)
		message, hint := wrongToken, wrongTokenHint
		if a.takesOnlyCodes() {
			message, hint = "invalid or expired sign-in code", "Enter the code that the screen shows now."
		}
		answer.Refuse(w, &answer.Problem{Status: http.StatusUnauthorized, Code: answer.Unauthenticated, Message: message, Hint: hint})
		return
	}
	a.log.Info("signed in to the console", "user", h.Name, "role", h.Role.String(), "remote", address)
	answer.JSON(w, sessionForm{
		User: h.Name, Role: h.Role.String(), Manages: h.Manages, Via: ViaSession, ExpiresIn: sessionTime.Milliseconds(),
		Secret: secret,
	})
}

func (a *Access) signOut(w http.ResponseWriter, r *http.Request) {
	a.leave(w, r)
	answerDone(w)
}

func answerDone(w http.ResponseWriter) {
	answer.JSON(w, struct {
		Done bool `json:"done"`
	}{true})
}

// OffersLinks reports whether users sign in with one-time links. They do if the server has no credentials, and only
// this machine can connect.
func (a *Access) OffersLinks() bool {
	a.mu.Lock()
	defer a.mu.Unlock()
	return a.offersLinks()
}

func (a *Access) offersLinks() bool { return a.config.Local && len(a.config.Credentials) == 0 }

// Link returns a new one-time sign-in link and invalidates the previous one. It returns "" unless OffersLinks.
func (a *Access) Link(base string) string {
	a.mu.Lock()
	defer a.mu.Unlock()
	if !a.offersLinks() {
		return ""
	}
	a.code, a.codeEnds = rand.Text(), time.Now().Add(linkTime)
	return base + "/signin?" + url.Values{"code": {a.code}}.Encode()
}

// makeLink returns a new one-time link to a command on this machine. The one from the start works
// only once. It ignores the request's host, because commands also connect to the raft port or to a socket.
func (a *Access) makeLink(w http.ResponseWriter, _ *http.Request) {
	if a.config.Base == "" {
		answer.Refuse(w, &answer.Problem{
			Status: http.StatusConflict, Code: answer.Rejected,
			Message: "this server has no console: its admin address was in use when it started",
			Hint:    "Restart it with a free address in --admin-listen.",
		})
		return
	}
	link := a.Link(a.config.Base)
	if link == "" {
		answer.Refuse(w, &answer.Problem{
			Status: http.StatusConflict, Code: answer.Rejected,
			Message: "one-time links are disabled: the server has admin tokens, or accepts connections from other machines",
			Hint:    "Sign in with an admin token.",
		})
		return
	}
	answer.JSON(w, struct {
		Link string `json:"link"`
	}{link})
}

// followLink starts a session for the first browser that opens the one-time link.
func (a *Access) followLink(w http.ResponseWriter, r *http.Request) {
	if r.Method != http.MethodGet {
		return // HEAD: a link preview must not use up the link
	}
	address := addressOf(r)
	h := a.redeem(r.URL.Query().Get("code"))
	secret := a.begin(w, r, h)
	if secret == "" {
		if a.limiter.failed(address) {
			tooMany(w)
			return
		}
		toConsole(w, "#/signin") // the console explains that the link is invalid, unless it is signed in
		return
	}
	a.log.Info("signed in to the console with the one-time link", "remote", address)
	toConsole(w, "#/signin?secret="+secret) // a browser sends a fragment to no server
}

// toConsole redirects to a page of the console. The address is relative, because a reverse proxy may
// serve the console under a path. http.Redirect would make it absolute.
func toConsole(w http.ResponseWriter, page string) {
	w.Header().Set("Cache-Control", "no-store")
	w.Header().Set("Location", "./"+page)
	w.WriteHeader(http.StatusSeeOther)
}

// redeem checks the code of the one-time link and invalidates it. It returns nil if the code is not
// valid.
func (a *Access) redeem(code string) *holder {
	a.mu.Lock()
	defer a.mu.Unlock()
	right := a.code != "" && subtle.ConstantTimeCompare([]byte(code), []byte(a.code)) == 1
	if !right || a.closed || time.Now().After(a.codeEnds) {
		return nil
	}
	a.code = ""
	return a.hold(a.holders, linkCredential)
}
