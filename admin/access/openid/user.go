package openid

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	"golang.org/x/oauth2"
)

// maxSubject is the limit of OpenID Connect for a subject, in ASCII characters.
const maxSubject = 255

// User is what the provider says about a user. Only the issuer and Subject identify one.
type User struct {
	Subject string
	Name    string // for people to read; the user may have chosen it
	Email   string
	// EmailVerified means that the provider vouches for Email.
	EmailVerified bool
	Domain        string // of a Google Workspace
	Groups        []string
	// TooManyGroups means that the provider left the groups out, as Microsoft Entra does above 200.
	TooManyGroups bool
	// Authenticated is when the user last authenticated at the provider. It is zero unless the prompt was Login and the ID token says it.
	Authenticated time.Time
	// Incomplete is why the user's information could not be read. The fields then have only the claims of the ID token.
	Incomplete error
}

// claims are those of an ID token, or the user's information.
type claims map[string]any

func (c claims) text(name string) string {
	text, _ := c[name].(string)
	return text
}

// find returns a claim, or nil. A name with dots that is not a claim itself is a path, as in realm_access.roles.
func (c claims) find(name string) any {
	if value, ok := c[name]; ok {
		return value
	}
	outer, rest, _ := strings.Cut(name, ".")
	inner, ok := c[outer].(map[string]any)
	if !ok {
		return nil
	}
	return claims(inner).find(rest)
}

// list returns the strings of a claim that is a list or a single string.
func (c claims) list(name string) (list []string) {
	value := c.find(name)
	items, isList := value.([]any)
	if !isList {
		items = []any{value}
	}
	for _, item := range items {
		if text, ok := item.(string); ok {
			list = append(list, text)
		}
	}
	return list
}

func (c claims) name() string {
	return cmp.Or(c.text("preferred_username"), c.text("email"), c.text("name"))
}

// lacksClaims reports whether the user's information may add something useful. Many providers keep ID tokens small.
func (c *Client) lacksClaims(sent claims) bool {
	lacksGroups := c.config.NeedsGroups && sent.find(c.config.GroupsClaim) == nil
	lacksEmail := c.config.NeedsEmail && (sent["email"] == nil || sent["email_verified"] == nil) // Okta sends only the first
	return lacksGroups || lacksEmail || sent.name() == ""
}

// addUserInfo adds the claims that the ID token lacks.
func addUserInfo(ctx context.Context, p *provider, tokens *oauth2.Token, sent claims) error {
	info, err := p.UserInfo(ctx, oauth2.StaticTokenSource(tokens))
	if err != nil {
		text := strings.ReplaceAll(err.Error(), tokens.AccessToken, "(hidden)")
		return errors.New("read the user's information: " + text)
	}
	if info.Subject != sent.text("sub") {
		return errors.New("the user's information is about another subject")
	}
	var more claims
	if err := info.Claims(&more); err != nil {
		return fmt.Errorf("read the user's information: %w", err)
	}

	// An address and its verification must come from the same source.
	if sent["email"] == nil {
		delete(sent, "email_verified")
	} else if more.text("email") != sent.text("email") {
		delete(more, "email_verified")
	}
	for name, value := range more {
		if sent[name] == nil {
			sent[name] = value
		}
	}
	return nil
}

func (c *Client) userOf(sent claims) User {
	user := User{
		Subject: sent.text("sub"), Name: cmp.Or(sent.name(), sent.text("sub")),
		Email: sent.text("email"), Domain: sent.text("hd"), Groups: sent.list(c.config.GroupsClaim),
	}
	user.EmailVerified = sent["email_verified"] == true || sent["email_verified"] == "true"

	// A private Google account can have any address, which Google has verified only once. Its owner may have left
	// the company since.
	isHostedByGoogle := user.Domain != "" || strings.HasSuffix(user.Email, "@gmail.com")
	if c.config.Issuer == googleIssuer && !isHostedByGoogle {
		user.EmailVerified = false
	}

	elsewhere, _ := sent["_claim_names"].(map[string]any)
	user.TooManyGroups = len(user.Groups) == 0 && (elsewhere[c.config.GroupsClaim] != nil || sent["hasgroups"] == true)
	return user
}

func validSubject(subject string) bool {
	isOther := func(r rune) bool { return r < ' ' || r > '~' }
	return subject != "" && len(subject) <= maxSubject && !strings.ContainsFunc(subject, isOther)
}
