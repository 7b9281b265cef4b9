package nodeconfig

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/ticketing-io/ticketing/core/config/revision"
	"github.com/ticketing-io/ticketing/deploy/bundle/threeway"
)

// The settings that belong to revision.Credentials.
const (
	namespaceKey = "namespace"
	grantKey     = "admin.oidc.grant"
	issuerKey    = "admin.oidc.issuer"
)

func isGrant(e entry) bool  { return e.setting.key() == grantKey }
func isIssuer(e entry) bool { return e.id == issuerKey }
func isRule(e entry) bool   { return isGrant(e) || e.setting.key() == namespaceKey }

// taken returns the credentials from another node, or nil. Their revision follows l.Revision.
// In a pod, it returns the credentials in effect.
func (l *Loaded) taken() *revision.Credentials {
	if l.record == nil {
		return nil
	}
	return l.record.Taken
}

// CredentialRevision returns the revision of the credentials in effect. It follows Revision if the node has taken them
// from another one.
func (l *Loaded) CredentialRevision() revision.Revision {
	if c := l.taken(); c != nil {
		return c.Revision
	}
	return l.Revision
}

// HasTaken reports whether the node uses credentials from another node, of a revision whose files it lacks.
func (l *Loaded) HasTaken() bool { return l.CredentialRevision().ID != l.Revision.ID }

// takenList returns tokensFile or credentialsFile from another node.
func (l *Loaded) takenList(name string) (data []byte, ok bool) {
	c := l.taken()
	if c == nil {
		return nil, false
	}
	data, ok = listsOf(c)[name]
	return data, ok
}

func listsOf(c *revision.Credentials) map[string][]byte {
	return map[string][]byte{tokensFile: c.Tokens, credentialsFile: c.Users}
}

// taking returns the configuration that the credentials of a later revision give. It changes nothing on disk.
func (l *Loaded) taking(c *revision.Credentials) (*Loaded, error) {
	if err := checkCredentials(c); err != nil {
		return nil, err
	}
	if l.InPod() {
		return l.podTaking(c)
	}

	lists, err := l.stageLists(listsOf(c))
	if err != nil {
		return nil, err
	}
	r := *l.record
	r.Taken, r.Lists = c, lists
	return l.with(&r)
}

func checkCredentials(c *revision.Credentials) error {
	if err := c.Revision.Check(); err != nil {
		return err
	}
	if max(len(c.Tokens), len(c.Users), len(c.Rules)) > maxFile {
		return fmt.Errorf("a file is too large: the limit is %d bytes", maxFile)
	}
	if err := checkTokens(c.Tokens); err != nil {
		return fmt.Errorf("%s: %w", tokensFile, err)
	}
	return nil
}

// keeping returns the configuration with the credentials that an earlier record has taken, if they are still newer.
// So neither an older installer nor a lost record brings back what the other nodes have revoked. Its result is never nil.
func (l *Loaded) keeping(earlier *record) (*Loaded, error) {
	isNewer := l.record != nil && earlier != nil && earlier.Taken != nil && revision.Follows(earlier.Taken.Revision, l.CredentialRevision())
	if !isNewer {
		return l, nil
	}
	next, err := l.taking(earlier.Taken)
	if err != nil {
		return cmp.Or(next, l), fmt.Errorf("cannot use the credentials of revision %s from another node: %w", earlier.Taken.Revision, err)
	}
	return next, nil
}

// withTakenRules returns the settings of a bundle with the namespaces and grants from another node. It ignores any
// other setting that this node was sent.
//
// A grant for one identity provider must not apply to the users of another. So if the issuer has changed, the node
// has no grants from the bundle until an apply brings the new provider.
func (l *Loaded) withTakenRules(settings []entry) ([]entry, error) {
	c := l.taken()
	if c == nil {
		return settings, nil
	}
	origin := "revision " + c.Revision.String()
	if !l.InPod() {
		origin += " from another node"
	}
	rules, err := parseSettings(origin, c.Rules)
	if err != nil {
		return nil, err
	}

	issuer := threeway.Texts(settings)[issuerKey]
	if issuer == "" || issuer != threeway.Texts(rules)[issuerKey] {
		rules = slices.DeleteFunc(rules, isGrant)
	}
	rules = slices.DeleteFunc(rules, func(e entry) bool { return !isRule(e) })
	return append(slices.DeleteFunc(slices.Clone(settings), isRule), rules...), nil
}

// bundleCredentials returns the credentials in effect, as far as possible without the edits on the machine.
func (l *Loaded) bundleCredentials() (*revision.Credentials, error) {
	if c := l.taken(); c != nil {
		return c, nil
	}
	if l.Revision.IsZero() {
		return nil, errors.New("no bundle has installed the files")
	}
	return credentialsOf(l.Revision, l.contents)
}

// credentialsOf returns the credentials in a node's files.
func credentialsOf(r revision.Revision, files map[string][]byte) (*revision.Credentials, error) {
	settings, err := parseSettings(SettingsFile, files[SettingsFile])
	if err != nil {
		return nil, err
	}

	settings = slices.DeleteFunc(settings, func(e entry) bool { return !isRule(e) && !isIssuer(e) })
	rules, _, err := formatSettings(settings, func(name string) string { return name })
	return &revision.Credentials{Revision: r, Tokens: files[tokensFile], Users: files[credentialsFile], Rules: rules}, err
}

// knowsDelivered reports whether bundleCredentials has no edit. Files that were only copied or mounted may have any,
// unless an apply has found them equal to its own.
func (l *Loaded) knowsDelivered() bool {
	if l.taken() != nil || l.Received() || l.hasCopies {
		return true
	}
	return l.record != nil && l.record.Sent != "" && l.record.Sent == l.credentialDigest()
}

// credentialDigest returns a hash of bundleCredentials without their revision, or "" if the node has none.
func (l *Loaded) credentialDigest() string {
	c, err := l.bundleCredentials()
	if err != nil {
		return ""
	}
	tokens, _ := parseTokens(c.Tokens) // the node couldn't use an invalid list
	users, _ := parseCredentials(c.Users)
	rules, _ := parseSettings(SettingsFile, c.Rules)

	var texts []string
	for _, e := range slices.Concat(tokens, users, rules) {
		texts = append(texts, e.text)
	}
	for _, w := range c.Revision.Withdrawn {
		texts = append(texts, fmt.Sprint(w.Name, w.Through.Unix()))
	}
	return digestOf(texts)
}

// tokenDigest returns a hash of the client tokens in effect, without their names.
func (l *Loaded) tokenDigest() string {
	var secrets []string
	for _, t := range l.clientTokens() {
		secrets = append(secrets, string(t.Secret()))
	}
	return digestOf(secrets)
}

// digestOf returns a hash of texts in any order. Nodes compare it, so all versions must return the same.
func digestOf(texts []string) string {
	const length = 12
	return sumOf([]byte(strings.Join(slices.Sorted(slices.Values(texts)), "\n")))[:length]
}
