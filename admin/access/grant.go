package access

import (
	"fmt"
	"slices"
	"strings"
	"unicode"

	"github.com/ticketing-io/ticketing/admin/access/openid"
	"github.com/ticketing-io/ticketing/internal/base/input"
)

// Provider is an OpenID Connect provider, with the rights of its users.
type Provider struct {
	Client *openid.Client
	Grants []Grant
}

// Grant gives rights to the provider's users who meet its condition.
type Grant struct {
	Condition Condition
	Role      Role
	Manages   Manages
}

// Condition is a fact about a user that the provider must confirm.
type Condition struct {
	Kind  string `json:"kind"` // one of the constants below
	Value string `json:"value"`
}

// The kinds of conditions.
const (
	ByGroup   = "group"
	ByEmail   = "email"  // only if the provider has verified it
	ByDomain  = "domain" // of a Google Workspace; never the end of an email address
	BySubject = "subject"
)

func (c Condition) metBy(u *openid.User) bool {
	switch c.Kind {
	case ByGroup:
		return slices.Contains(u.Groups, c.Value)
	case ByEmail:
		return u.EmailVerified && lowerASCII(u.Email) == lowerASCII(c.Value)
	case ByDomain:
		return lowerASCII(u.Domain) == lowerASCII(c.Value)
	case BySubject:
		return u.Subject == c.Value
	}
	return false
}

// lowerASCII leaves other letters alone: in Unicode, the Kelvin sign is an upper-case k.
func lowerASCII(text string) string {
	return strings.Map(func(r rune) rune {
		if r > unicode.MaxASCII {
			return r
		}
		return unicode.ToLower(r)
	}, text)
}

// providerSuffix ends the name of each user of the provider. The name of a credential can't contain its space.
const providerSuffix = " (oidc)"

// maxPersonName limits the name of a provider's user in bytes. With providerSuffix, it fits into a stop or a pause.
const maxPersonName = 100

// person is a user whom the provider has signed in.
type person struct {
	Issuer   string `json:"issuer"`
	ClientID string `json:"client_id"`
	Subject  string `json:"subject"`
	Name     string `json:"name"`
	// GroupsClaim is where the groups in Meets came from. They no longer count if the setting names another claim.
	GroupsClaim string `json:"groups_claim"`
	// Meets has the conditions of the grants that matched at the sign-in. Unlike the user's groups, they are few.
	Meets []Condition `json:"meets"`
}

func (p *Provider) personOf(u *openid.User) *person {
	who := &person{
		Issuer: p.Client.Issuer(), ClientID: p.Client.ClientID(), GroupsClaim: p.Client.GroupsClaim(),
		Subject: u.Subject, Name: plainName(u.Name),
	}
	for _, g := range p.Grants {
		if g.Condition.metBy(u) {
			who.Meets = append(who.Meets, g.Condition)
		}
	}
	return who
}

// plainName returns a name that can't imitate what follows it in User.AuditName, or hide text.
func plainName(name string) string {
	return strings.Map(func(r rune) rune {
		if r == '(' || r == ')' || !unicode.IsPrint(r) {
			return '_'
		}
		return r
	}, input.Truncate(name, maxPersonName))
}

// userOf returns a person with the highest role and all namespaces of the matching grants. The role is None without
// such a grant, or if another provider has signed the person in. p may be nil.
func (p *Provider) userOf(who *person) User {
	if p == nil || who.Issuer != p.Client.Issuer() || who.ClientID != p.Client.ClientID() {
		return User{}
	}
	user := User{Name: who.Name + providerSuffix, Identity: who.Issuer + " " + who.Subject}
	var prefixes []string
	for _, g := range p.Grants {
		isOutdated := g.Condition.Kind == ByGroup && who.GroupsClaim != p.Client.GroupsClaim()
		if !isOutdated && slices.Contains(who.Meets, g.Condition) {
			user.Role = max(user.Role, g.Role)
			prefixes = append(prefixes, g.Manages.Prefixes()...)
		}
	}
	user.Manages, _ = NewManages(prefixes...) // the configuration limits all grants together; an error gives no namespace
	return user
}

// AuditName returns the user as the audit log names it. For a user of the provider, that is
// "NAME (oidc ISSUER SUBJECT)".
func (u User) AuditName() string {
	if u.Identity == "" {
		return u.Name
	}
	return fmt.Sprintf("%s (oidc %s)", strings.TrimSuffix(u.Name, providerSuffix), u.Identity)
}

// SetProvider replaces the provider; nil turns it off. It ends the sessions and WebSockets of the users whose rights
// have changed.
func (a *Access) SetProvider(p *Provider) {
	a.mu.Lock()
	defer a.mu.Unlock()
	a.provider = p
	for key, s := range a.sessions {
		rightsChanged := s.person != nil && p.userOf(s.person) != s.user
		noLongerShared := s.home != "" && p == nil
		if rightsChanged || noLongerShared {
			a.endSession(key, s)
		}
	}
}

func (a *Access) currentProvider() *Provider {
	a.mu.Lock()
	defer a.mu.Unlock()
	return a.provider
}
