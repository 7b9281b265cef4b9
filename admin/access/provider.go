package access

import (
	"errors"
	"net/http"
	"net/url"
	"path"
	"regexp"
	"strings"
	"sync"

	"github.com/ticketing-io/ticketing/admin/access/openid"
	"github.com/ticketing-io/ticketing/admin/answer"
	"github.com/ticketing-io/ticketing/internal/base/input"
	"github.com/ticketing-io/ticketing/internal/base/safedecode"
)

// A sign-in through the provider has three steps, and another node may answer each:
//
//  1. The console calls startSignIn, receives the attempt as a cookie, and goes to the provider.
//  2. The provider redirects to relayAnswer, which only redirects to the console.
//  3. The console calls finishSignIn with the provider's answer.
//
// Step 2 comes from another site, so it has no cookies with SameSite=Strict. Step 3 has them.

const (
	// callbackPath is the redirect URL, relative to the console.
	callbackPath = "signin/callback"
	// attemptCookie and the attempt's state are the name of its cookie. So several tabs can sign in at once.
	attemptCookie = "ticketing.signin."

	// maxAttempts limits the attempts of one browser, because all its requests carry their cookies.
	maxAttempts = 8
	// maxConsoleURL and maxProviderRequest are limits in bytes. Microsoft's codes have about 2 KiB.
	maxConsoleURL      = 300
	maxProviderRequest = 16 << 10
	// maxShownGroups and maxShownText limit what a user without a grant sees of the provider's claims.
	maxShownGroups = 200
	maxShownText   = 255
)

const providerHint = "Try again. If it fails again, show this message to an administrator, or sign in with an admin token."

// showProvider tells the sign-in page what to offer. It doesn't contact the provider.
func (a *Access) showProvider(w http.ResponseWriter, _ *http.Request) {
	var form struct {
		Issuer     string `json:"issuer"` // "" without a provider
		ScreenCode bool   `json:"screen_code,omitempty"`
	}
	form.ScreenCode = a.takesOnlyCodes()
	if p := a.currentProvider(); p != nil {
		form.Issuer = p.Client.Issuer()
	}
	answer.JSON(w, form)
}

// readProviderRequest decodes the body of a request and returns the provider. After an error, it answers and returns nil.
func (a *Access) readProviderRequest(w http.ResponseWriter, r *http.Request, into any) *Provider {
	p := a.currentProvider()
	if p == nil {
		answer.Refuse(w, &answer.Problem{
			Status: http.StatusConflict, Code: answer.Rejected,
			Message: "this node has no identity provider", Hint: "Sign in with an admin token, or set [admin.oidc] on all nodes.",
		})
		return nil
	}
	data, problem := readSignIn(r, maxProviderRequest)
	if problem != nil {
		answer.Refuse(w, problem)
		return nil
	}
	if err := safedecode.Settings.StrictJSON(data, into); err != nil {
		answer.Refuse(w, &answer.Problem{
			Status: http.StatusBadRequest, Code: answer.BadRequest, Message: "invalid sign-in request", Hint: "Reload the page.",
		})
		return nil
	}
	return p
}

// startSignIn answers with the provider's URL, and gives the browser the attempt.
func (a *Access) startSignIn(w http.ResponseWriter, r *http.Request) {
	var form struct {
		Console string        `json:"console"`
		Prompt  openid.Prompt `json:"prompt"`
	}
	p := a.readProviderRequest(w, r, &form)
	if p == nil {
		return
	}
	if !a.isConsoleURL(form.Console, r.Host) {
		answer.Refuse(w, &answer.Problem{
			Status: http.StatusBadRequest, Code: answer.BadRequest,
			Message: "the return address is not this console", Hint: "Use this server's own console. " + proxyHint,
		})
		return
	}

	attempt := openid.NewAttempt(form.Console+callbackPath, form.Prompt)
	address, err := p.Client.Start(r.Context(), attempt)
	if err != nil {
		a.refuseSignIn(w, r, &answer.Problem{
			Status: http.StatusFailedDependency, Code: answer.Unavailable, // a proxy may take a 5xx for a failure of this node
			Message: "cannot use the identity provider: " + err.Error(), Hint: providerHint,
		})
		return
	}
	a.limitAttempts(w, r)
	a.setCookie(w, a.cookieName(attemptCookie+attempt.State()), attempt.Encode(), openid.AttemptTime)
	answer.JSON(w, struct {
		URL string `json:"url"`
	}{address})
}

// isConsoleURL reports whether a URL is a directory on the host that the request names.
//
// Only the browser knows the scheme and the path that a proxy gives the console, so it sends the URL. Handler has
// checked the host. No X-Forwarded header is trusted, and the provider accepts only registered redirect URLs.
func (a *Access) isConsoleURL(address, host string) bool {
	u, err := url.Parse(address)
	if err != nil || len(address) > maxConsoleURL || strings.ContainsAny(address, `?#\`) || u.User != nil {
		return false
	}
	isDirectory := u.Path == "/" || path.Clean(u.Path)+"/" == u.Path && u.Path != "//"
	return isDirectory && a.ownOrigin(address, host)
}

// limitAttempts deletes the browser's oldest attempts, to make room for one more. Browsers send old cookies first.
func (a *Access) limitAttempts(w http.ResponseWriter, r *http.Request) {
	var names []string
	for _, cookie := range r.Cookies() {
		if strings.HasPrefix(cookie.Name, a.cookieName(attemptCookie)) {
			names = append(names, cookie.Name)
		}
	}
	surplus := max(0, len(names)+1-maxAttempts)
	for _, name := range names[:surplus] {
		a.deleteCookie(w, name)
	}
}

// relayAnswer passes the provider's answer to the console, in the fragment. The address is relative, because a reverse
// proxy may serve the console under a path.
func relayAnswer(w http.ResponseWriter, r *http.Request) {
	w.Header().Set("Cache-Control", "no-store")
	w.Header().Set("Location", "../#/callback?"+r.URL.Query().Encode())
	w.WriteHeader(http.StatusSeeOther)
}

// The outcomes of a sign-in that has not failed.
const (
	outcomeSignedIn  = "signed_in"
	outcomeNoGrant   = "no_grant"
	outcomeNeedsUser = "needs_user" // a silent sign-in was not possible
)

type outcomeForm struct {
	Outcome string    `json:"outcome"`
	Sent    *sentForm `json:"sent,omitempty"`   // with outcomeNoGrant
	Fresh   bool      `json:"fresh,omitempty"`  // see FreshFor
	Secret  string    `json:"secret,omitempty"` // with outcomeSignedIn; see pair
}

// finishSignIn checks the provider's answer, and starts a session if a grant matches.
func (a *Access) finishSignIn(w http.ResponseWriter, r *http.Request) {
	var form struct {
		Answer string `json:"answer"`
	}
	p := a.readProviderRequest(w, r, &form)
	if p == nil {
		return
	}
	sent, err := a.userFromAnswer(w, r, p, form.Answer)
	if errors.Is(err, openid.ErrNeedsUser) {
		a.log.Debug("automatic console sign-in is not possible", "reason", err, "remote", addressOf(r))
		answer.JSON(w, outcomeForm{Outcome: outcomeNeedsUser})
		return
	}
	if err != nil {
		a.refuseSignIn(w, r, &answer.Problem{
			Status: http.StatusUnauthorized, Code: answer.Unauthenticated, Message: "sign-in failed: " + err.Error(),
			Hint: providerHint,
		})
		return
	}

	who := p.personOf(&sent)
	user := p.userOf(who)
	log := a.log.With("user", user.AuditName(), "remote", addressOf(r))
	if sent.Incomplete != nil {
		log.Warn("the identity provider's claims are incomplete; some grants may not match", "error", sent.Incomplete)
	}
	if sent.TooManyGroups {
		log.Warn("the identity provider left out the groups of a user who has too many; no grant for a group matches")
	}
	if user.Role == None {
		log.Warn("console sign-in refused: no grant matches")
		a.leave(w, r) // the page must not stay signed in as the previous user
		answer.JSON(w, outcomeForm{Outcome: outcomeNoGrant, Sent: sentFormOf(who.Issuer, &sent)})
		return
	}
	s := &session{user: user, person: who, freshUntil: freshUntil(sent.Authenticated)}
	secret, err := a.beginSession(w, r, s)
	if err != nil {
		a.refuseSignIn(w, r, &answer.Problem{
			Status: http.StatusConflict, Code: answer.Rejected, Message: "sign-in failed: " + err.Error(), Hint: providerHint,
		})
		return
	}
	log.Info("signed in to the console", "role", user.Role.String())
	answer.JSON(w, outcomeForm{Outcome: outcomeSignedIn, Fresh: s.freshFor() > 0, Secret: secret})
}

// refusalCode matches what is shown of a refusal without an attempt. Anybody can write such an answer into a link,
// so its description is not shown.
var refusalCode = sync.OnceValue(func() *regexp.Regexp { return regexp.MustCompile(`^[a-z_]{1,40}$`) })

// userFromAnswer uses up the browser's attempt that an answer names, and returns what the provider says about the user.
func (a *Access) userFromAnswer(w http.ResponseWriter, r *http.Request, p *Provider, text string) (openid.User, error) {
	query, err := url.ParseQuery(text)
	if err != nil {
		return openid.User{}, errors.New("the provider's answer is malformed")
	}
	cookie, err := r.Cookie(a.cookieName(attemptCookie + query.Get("state")))
	if err != nil && refusalCode().MatchString(query.Get("error")) {
		return openid.User{}, errors.New("the provider refused: " + query.Get("error"))
	}
	if err != nil {
		return openid.User{}, errors.New("the sign-in has expired, was already used, or began in another browser")
	}
	a.deleteCookie(w, cookie.Name)
	attempt, err := openid.ParseAttempt(cookie.Value)
	if err != nil {
		return openid.User{}, err
	}
	return p.Client.Finish(r.Context(), attempt, query)
}

// refuseSignIn answers with a problem. It also logs it, unless too many attempts have failed.
func (a *Access) refuseSignIn(w http.ResponseWriter, r *http.Request, problem *answer.Problem) {
	address := addressOf(r)
	isFlood := a.limiter.failed(address)
	if !isFlood {
		a.log.Warn("console sign-in through the identity provider failed", "error", problem.Message, "remote", address)
	}
	answer.Refuse(w, problem)
}

// sentForm shows a user without a grant what the provider sent. It has no token.
type sentForm struct {
	Issuer        string   `json:"issuer"`
	Subject       string   `json:"subject"`
	Name          string   `json:"name"`
	Email         string   `json:"email"`
	EmailVerified bool     `json:"email_verified"`
	Domain        string   `json:"domain"`
	Groups        []string `json:"groups"`
	MoreGroups    int      `json:"more_groups"` // beyond maxShownGroups
	TooManyGroups bool     `json:"too_many_groups"`
	Incomplete    string   `json:"incomplete"`
}

func sentFormOf(issuer string, u *openid.User) *sentForm {
	short := func(text string) string { return input.Truncate(text, maxShownText) }
	shown := u.Groups[:min(len(u.Groups), maxShownGroups)]
	form := &sentForm{
		Issuer: issuer, Subject: u.Subject, Name: short(u.Name), Email: short(u.Email), EmailVerified: u.EmailVerified,
		Domain: short(u.Domain), Groups: []string{}, MoreGroups: len(u.Groups) - len(shown), TooManyGroups: u.TooManyGroups,
	}
	for _, group := range shown {
		form.Groups = append(form.Groups, short(group))
	}
	if u.Incomplete != nil {
		form.Incomplete = u.Incomplete.Error()
	}
	return form
}
