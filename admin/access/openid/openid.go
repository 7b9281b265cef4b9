// Package openid implements single sign-on for the console with OpenID Connect, using the authorization code flow and PKCE. It
// keeps no state about a sign-in that is in progress, so one process can start a sign-in and another can finish it. Start reading
// at Client.
package openid

import (
	"context"
	"crypto/x509"
	"encoding/base64"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/coreos/go-oidc/v3/oidc"
	"golang.org/x/oauth2"

	"github.com/ticketing-io/ticketing/internal/base/input"
)

// MaxAge is how long an authentication at the provider counts as recent.
const MaxAge = 5 * time.Minute

const (
	// stepTime is the time for all calls to the provider that start or finish one sign-in.
	stepTime = 10 * time.Second
	// maxFinishing limits the sign-ins that call the provider at one time. Anybody can ask for that.
	maxFinishing = 8
	// maxErrorText limits an error in bytes. The libraries repeat whole responses.
	maxErrorText = 400

	googleIssuer = "https://accounts.google.com"
)

// Config configures a Client.
type Config struct {
	Issuer       string
	ClientID     string
	ClientSecret string         // "" for a public client
	CA           *x509.CertPool // nil for the CAs of the system
	Scopes       []string       // in addition to openid
	GroupsClaim  string
	// NeedsGroups and NeedsEmail make the client ask for the user's information if the ID token lacks these claims.
	NeedsGroups, NeedsEmail bool
	// Proxy is that of http.Transport. It may be nil.
	Proxy func(*http.Request) (*url.URL, error)
}

// Client is the client of one provider. It contacts the provider only during a sign-in, and keeps no connection.
// Its methods are safe for concurrent use.
type Client struct {
	config    Config
	web       *http.Client
	finishing chan struct{} // has one element for each call of Finish

	discovering chan struct{} // a lock for the field below, for which callers wait only until their deadline
	discovered  discovery
}

// New returns a Client.
func New(c Config) *Client {
	return &Client{
		config: c, web: newWebClient(&c),
		finishing: make(chan struct{}, maxFinishing), discovering: make(chan struct{}, 1),
	}
}

// Issuer returns the configured issuer.
func (c *Client) Issuer() string { return c.config.Issuer }

// ClientID returns the configured client ID.
func (c *Client) ClientID() string { return c.config.ClientID }

// GroupsClaim returns the configured claim for groups.
func (c *Client) GroupsClaim() string { return c.config.GroupsClaim }

// Prompt says whether the provider shows pages to the user.
type Prompt string

// The prompts.
const (
	IfNeeded       Prompt = ""
	Silent         Prompt = "silent"  // never; Finish then may return ErrNeedsUser
	AnotherAccount Prompt = "another" // also if the user is signed in there
	Login          Prompt = "login"   // the user must authenticate again; see User.Authenticated
)

// ErrNeedsUser means that a silent sign-in is not possible, usually because the user is not signed in at the provider.
var ErrNeedsUser = errors.New("the provider needs input from the user")

// Start returns the URL of the provider to which the browser must go.
func (c *Client) Start(ctx context.Context, a Attempt) (string, error) {
	ctx, cancel := context.WithTimeout(oidc.ClientContext(ctx, c.web), stepTime)
	defer cancel()
	p, err := c.discover(ctx)
	if err != nil {
		return "", c.printable(err)
	}

	options := []oauth2.AuthCodeOption{oidc.Nonce(a.nonce()), oauth2.S256ChallengeOption(a.verifier())}
	for name, value := range c.parametersOf(a.prompt()) {
		options = append(options, oauth2.SetAuthURLParam(name, value))
	}
	return c.oauth(p, a).AuthCodeURL(a.State(), options...), nil
}

// parametersOf returns the parameters that ask the provider for a prompt.
//
// Google can't be asked to authenticate a user again, and documents neither max_age nor prompt=login. It reports the
// last authentication only as a requested claim, and only to applications that have turned that on.
//
// For the others, prompt=login forces the authentication, and max_age obliges them to send auth_time. max_age can't be
// 0, because Microsoft Entra's ID token expires at auth_time + max_age.
func (c *Client) parametersOf(prompt Prompt) map[string]string {
	isGoogle := c.config.Issuer == googleIssuer
	switch {
	case prompt == Silent:
		return map[string]string{"prompt": "none"}
	case prompt == AnotherAccount && isGoogle:
		return map[string]string{"prompt": "select_account"}
	case prompt == AnotherAccount:
		return map[string]string{"prompt": "login"}
	case prompt == Login && isGoogle:
		return map[string]string{"prompt": "select_account", "claims": `{"id_token":{"auth_time":{"essential":true}}}`}
	case prompt == Login:
		return map[string]string{"prompt": "login", "max_age": strconv.Itoa(int(MaxAge.Seconds()))}
	}
	return nil
}

func (c *Client) oauth(p *provider, a Attempt) *oauth2.Config {
	scopes := slices.Concat([]string{oidc.ScopeOpenID}, c.config.Scopes)
	slices.Sort(scopes)
	return &oauth2.Config{
		ClientID: c.config.ClientID, ClientSecret: c.config.ClientSecret,
		Endpoint: p.endpoint, RedirectURL: a.redirectURL, Scopes: slices.Compact(scopes),
	}
}

// Finish checks the provider's answer, which is the query of the redirect, and returns the user.
//
// The provider accepts each code once, and only with the attempt's verifier. The ID token must have the attempt's
// nonce. So an answer is worthless a second time, in any process.
func (c *Client) Finish(ctx context.Context, a Attempt, answer url.Values) (User, error) {
	if err := c.checkAnswer(a, answer); err != nil {
		return User{}, c.printable(err)
	}

	ctx, cancel := context.WithTimeout(oidc.ClientContext(ctx, c.web), stepTime)
	defer cancel()
	select {
	case c.finishing <- struct{}{}:
		defer func() { <-c.finishing }()
	case <-ctx.Done():
		return User{}, errors.New("too many sign-ins are waiting for the provider")
	}
	user, err := c.redeem(ctx, a, answer.Get("code"))
	return user, c.printable(err)
}

func (c *Client) checkAnswer(a Attempt, answer url.Values) error {
	needsUser := []string{"login_required", "interaction_required", "consent_required", "account_selection_required"}
	switch refusal := answer.Get("error"); {
	case answer.Get("state") != a.State():
		return errors.New("the answer belongs to another sign-in")
	case a.expired():
		return errors.New("the sign-in has expired")
	case answer.Has("iss") && answer.Get("iss") != c.config.Issuer:
		return fmt.Errorf("the answer comes from another issuer: %q", answer.Get("iss"))
	case a.prompt() == Silent && slices.Contains(needsUser, refusal):
		return ErrNeedsUser
	case refusal != "":
		return fmt.Errorf("the provider refused: %s %s", refusal, answer.Get("error_description"))
	case answer.Get("code") == "":
		return errors.New("the provider sent no code")
	}
	return nil
}

// redeem exchanges a code for tokens, and returns their user.
func (c *Client) redeem(ctx context.Context, a Attempt, code string) (User, error) {
	p, err := c.discover(ctx)
	if err != nil {
		return User{}, err
	}
	tokens, err := c.exchange(ctx, p, a, code)
	if refusal, ok := errors.AsType[*oauth2.RetrieveError](err); ok { // its own text has the body, which may repeat the request
		return User{}, fmt.Errorf("the provider issued no token: status %d %s %s",
			refusal.Response.StatusCode, refusal.ErrorCode, refusal.ErrorDescription)
	}
	if err != nil {
		return User{}, fmt.Errorf("request a token: %w", err)
	}

	raw, _ := tokens.Extra("id_token").(string)
	if raw == "" {
		return User{}, errors.New("the provider sent no ID token")
	}
	sent, err := c.verify(ctx, p, raw, a.nonce())
	if err != nil {
		return User{}, fmt.Errorf("invalid ID token: %w", err)
	}

	authTime, hasAuthTime := sent["auth_time"].(float64) // before the user's information is added
	var incomplete error
	if c.lacksClaims(sent) && p.UserInfoEndpoint() != "" {
		incomplete = addUserInfo(ctx, p, tokens, sent)
	}
	user := c.userOf(sent)
	if hasAuthTime && a.prompt() == Login {
		user.Authenticated = time.Unix(int64(authTime), 0)
	}
	user.Incomplete = c.printable(incomplete)
	return user, nil
}

// exchange requests the tokens for a code.
//
// A provider may offer both ways to send the secret, but accept only the one that the client is registered for. Some
// also decode the header wrongly. So the body is tried next. If that fails too, the first error is the one to show.
func (c *Client) exchange(ctx context.Context, p *provider, a Attempt, code string) (*oauth2.Token, error) {
	config, verifier := c.oauth(p, a), oauth2.VerifierOption(a.verifier())
	tokens, err := config.Exchange(ctx, code, verifier)
	refusal, isRefused := errors.AsType[*oauth2.RetrieveError](err)
	rejectsHeader := isRefused && refusal.ErrorCode == "invalid_client" && config.Endpoint.AuthStyle == oauth2.AuthStyleInHeader
	if !rejectsHeader || !p.acceptsBody {
		return tokens, err
	}

	config.Endpoint.AuthStyle = oauth2.AuthStyleInParams
	tokens, err = config.Exchange(ctx, code, verifier)
	if err != nil {
		return nil, refusal
	}
	return tokens, nil
}

// verify returns the claims of a valid ID token. The library checks the signature, issuer, audience and times.
func (c *Client) verify(ctx context.Context, p *provider, raw, nonce string) (claims, error) {
	token, err := p.Verifier(&oidc.Config{ClientID: c.config.ClientID}).Verify(ctx, raw)
	if err != nil {
		return nil, err
	}
	var sent claims
	if err := token.Claims(&sent); err != nil {
		return nil, err
	}

	needsParty := sent["azp"] != nil || len(token.Audience) > 1
	switch {
	case token.Nonce != nonce:
		return nil, errors.New("its nonce belongs to another sign-in")
	case needsParty && sent.text("azp") != c.config.ClientID:
		return nil, errors.New("it was issued to another client")
	case !validSubject(sent.text("sub")):
		return nil, errors.New("it has no valid subject")
	}
	return sent, nil
}

// printable returns an error that is safe for logs and pages: one short line without the client secret, in any
// form in which the provider has received it.
func (c *Client) printable(err error) error {
	if err == nil || errors.Is(err, ErrNeedsUser) {
		return err
	}
	text := err.Error()
	if secret := c.config.ClientSecret; secret != "" {
		const hidden = "(hidden)"
		inBody := url.QueryEscape(secret)
		inHeader := base64.RawStdEncoding.EncodeToString([]byte(url.QueryEscape(c.config.ClientID) + ":" + inBody))
		text = strings.NewReplacer(secret, hidden, inBody, hidden, inHeader, hidden).Replace(text)
	}
	text = strings.Join(strings.Fields(text), " ")
	return errors.New(input.Truncate(text, maxErrorText))
}
