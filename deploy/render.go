package deploy

import (
	"bytes"
	"cmp"
	"crypto/rand"
	"encoding/base64"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/ticketing-io/ticketing/core/config/revision"
	"github.com/ticketing-io/ticketing/core/link"
	"github.com/ticketing-io/ticketing/internal/base/safedecode"
)

// Options configures Render.
type Options struct {
	// Keep is an earlier bundle of the cluster. Render keeps its secrets, and its certificates if
	// they still match the Spec. If it is nil, everything is new.
	Keep *Bundle
	// Now is the creation time. The default is the current time. Certificates start an hour
	// earlier.
	Now time.Time
	// Version is the program's version, for the manifest.
	Version string
	// CAKeys is a directory outside the bundle for the keys of the CAs. If it is set, Render reads them
	// there, and Write stores them there instead of in the bundle.
	CAKeys string
	// WebhookURL becomes the bundle's file webhook-url, if it is set.
	WebhookURL string
	// MembersConfirmed allows the last node that is known to have joined the cluster to leave or to get other
	// hosts. It states that the nodes of the bundle have the cluster's data, or that no old cluster runs.
	MembersConfirmed bool

	change change
}

// change selects the secrets that are replaced although Options.Keep has them.
type change struct {
	renew  bool   // all leaf certificates
	token  string // name of a client that gets a second token
	again  bool   // that token replaces an earlier second one
	finish string // name of a client whose old token is removed
	user   string // name of a console user, or metricsUser, whose credentials are replaced
	ca     string // clusterCA or serviceCA
	step   CAStep
	remove string // ID of a node that leaves the bundle
	heir   string // ID of the node that replaces it

	fromCopy bool // the Spec is from a file outside the bundle
	pull     bool // Options.Keep is from a description, whose revision and certificates stay as they are

	overruled *[]revision.Revision // see Overrule; the pointer keeps Options comparable
}

// Render creates the bundle of a Spec. It returns Faults if the Spec is invalid, lacks a node of
// Options.Keep or has a removed one. It returns ErrNoCAKey if a certificate must be signed but the CA
// key is missing.
func Render(s Spec, o Options) (*Bundle, error) {
	s = s.withDefaults()
	version := cmp.Or(o.Version, "devel")
	if s.has(TargetCompose, TargetKubernetes) {
		fill(&s.Image, ReleasedImage+":"+version) // cluster.toml keeps it, so that only a change there upgrades the nodes
	}
	before, manifestErr := parseManifest(o.Keep.File(manifestFile))
	s = s.withTidyCAs(&before.Cluster)
	notes, err := s.checkAfter(&before.Cluster)
	if err != nil {
		return nil, err
	}
	if o.Now.IsZero() {
		o.Now = time.Now()
	}
	m := &maker{s: s, keep: o.Keep, out: &Bundle{Notes: notes, before: o.Keep.File(manifestFile)}, now: o.Now.UTC().Truncate(time.Second), change: o.change, known: map[string]bool{}, edited: map[string]string{}}
	m.out.caKeysDir, m.webhookURL = o.CAKeys, o.WebhookURL
	m.outdated = map[string][]fact{}
	// A missing or damaged manifest is replaced, but not that of a newer program, or one past the limits.
	m.before = before
	_, pastLimits := errors.AsType[*safedecode.Error](manifestErr)
	if m.before.Format > manifestFormat || pastLimits {
		return nil, manifestErr
	}
	m.completeOldManifest()
	if faults := m.before.checkNodes(&s, o.change.remove); faults != nil {
		return nil, faults
	}
	if faults := m.checkCopy(); faults != nil {
		return nil, faults
	}
	if err := m.trackNewcomers(o.MembersConfirmed); err != nil {
		return nil, err
	}
	m.revision = m.lastRevision()
	m.noteRemoved()
	for _, step := range []func() error{
		m.borrowCAKeys, m.authorities, m.setCAKeysAside, m.tokens, m.credentials, m.withdrawOperators, m.webhook, m.addFiles, m.outbound,
		m.nodes, m.clients, m.admins, m.otherTargets, m.revise, m.spec, m.describe, m.firstBootFiles, m.documents,
	} {
		if err := step(); err != nil {
			return nil, m.explainMissingCAKey(err)
		}
	}
	m.noteOldForms()
	m.noteUnpublished()
	m.noteUnusableCertificates()
	m.noteNewConsoleCA()
	m.noteUntidyCAs()
	err = m.manifest(version)
	m.saveEdits()
	m.putIgnoreFile()
	m.saveRemovedSecrets()
	return m.out, err
}

// noteRemoved adds a note for each client of the earlier bundle that is not in the Spec.
func (m *maker) noteRemoved() {
	for _, c := range m.before.Cluster.Clients {
		if !slices.Contains(m.s.Clients, c) {
			m.out.Notes = append(m.out.Notes, Note{"client", fmt.Sprintf("%s is no longer in %s: the nodes reject it as soon as they have their new files", c.Name, SpecFile)})
		}
	}
}

// maker creates one bundle.
type maker struct {
	s      Spec
	keep   *Bundle
	out    *Bundle
	now    time.Time
	change change

	webhookURL string
	revision   revision.Revision // that of the earlier bundle, until revise
	withdrawn  revision.Withdrawals
	newcomers  []string
	conversion conversion

	cluster, service *trust
	clientTokens     []clientToken
	credentialList   []credential
	known            map[string]bool // directories of clients that already had credentials

	before manifest          // manifest of the earlier bundle
	edited map[string]string // files kept with manual changes, with their generated hashes

	outdated map[string][]fact // see maker.gaps
}

// clientToken is an entry of the servers' tokens file.
type clientToken struct{ name, secret string }

// Prefixes show the type of a token, so that a leaked one can be recognized. Package admin/access
// defines the one of admin credentials.
const (
	clientTokenPrefix = "tkc_"
	adminTokenPrefix  = "tka_"
	tokenBytes        = 32
)

func newToken(prefix string) string {
	secret := make([]byte, tokenBytes)
	rand.Read(secret) // never fails
	return prefix + base64.RawURLEncoding.EncodeToString(secret)
}

// keepFile copies a file from the earlier bundle. It returns false if there is none.
func (m *maker) keepFile(name string) bool {
	data := m.keep.text(name)
	if data == nil {
		return false
	}
	mode := modeOpen
	if secretName(name) {
		mode = modeSecret
	}
	m.out.put(name, mode, data)
	return true
}

func nodeDir(id string) string     { return "nodes/" + id }
func clientDir(name string) string { return "clients/" + name }
func adminDir(name string) string  { return "admins/" + name }

// errNoNodes means that the earlier bundle has no tokens file of any node.
var errNoNodes = errors.New("no tokens file is left in nodes/, and new tokens would lock out every client: copy a node's directory back from its machine")

// tokens returns the client tokens of a bundle by name. It reads them from the nodes,
// because the operator may have handed out and removed the directory of a client. A token without
// a name is its own name.
func (b *Bundle) tokens() (map[string]string, error) {
	existing, found := map[string]string{}, false
	for _, id := range b.below("nodes") {
		data := b.text(nodeDir(id) + "/tokens")
		found = found || data != nil
		for text := range strings.Lines(string(data)) {
			if fields := strings.Fields(text); len(fields) > 0 && fields[0][0] != '#' {
				existing[fields[0]] = fields[len(fields)-1]
			}
		}
	}
	if b != nil && len(b.Files) > 0 && !found {
		return nil, errNoNodes
	}
	return existing, nil
}

// tokens collects the existing client tokens and creates the missing ones.
func (m *maker) tokens() error {
	existing, err := m.keep.tokens()
	if err != nil {
		return err
	}
	m.continueOldRotations(existing)
	for _, name := range []string{m.change.token, m.change.finish} {
		if _, ok := existing[name]; name != "" && !ok {
			return fmt.Errorf("no client or user %q with a token in the bundle", name)
		}
	}
	if name := m.change.token; len(name+newSuffix) > link.MaxID {
		return fmt.Errorf("the name %q is too long for a second token: the limit is %d bytes; "+
			"add a client with a shorter name, move the jobs to it, and remove this one", name, link.MaxID-len(newSuffix))
	}
	if name := m.change.token; name != "" && existing[name+newSuffix] != "" && !m.change.again {
		return fmt.Errorf("client %q already has a new token: finish that first with --finish", name)
	}
	if name := m.change.finish; name != "" && existing[name+newSuffix] == "" {
		return fmt.Errorf("client %q has no new token: create it first, without --finish", name)
	}
	for _, c := range m.s.Clients {
		secret, next := existing[c.Name], existing[c.Name+newSuffix]
		m.known[clientDir(c.Name)+"/"] = secret != ""
		switch {
		case secret == "":
			secret = newToken(clientTokenPrefix)
		case m.change.token == c.Name:
			next = newToken(clientTokenPrefix)
		case m.change.finish == c.Name:
			secret, next = next, ""
		}
		m.clientTokens = append(m.clientTokens, clientToken{c.Name, secret})
		if next != "" {
			m.clientTokens = append(m.clientTokens, clientToken{c.Name + newSuffix, next})
		}
	}
	for _, name := range slices.Sorted(maps.Keys(existing)) { // keep manually added tokens
		owns := func(c Client) bool { return name == c.Name || name == c.Name+newSuffix }
		if !slices.ContainsFunc(m.before.Cluster.Clients, owns) && !slices.ContainsFunc(m.s.Clients, owns) {
			m.clientTokens = append(m.clientTokens, clientToken{name, existing[name]})
		}
	}
	return nil
}

// token returns the token in the client's directory.
func (m *maker) token(client string) string {
	for _, t := range m.clientTokens {
		if t.name == client {
			return t.secret
		}
	}
	return ""
}

// spec adds cluster.toml. A file that the operator has edited keeps its form and comments.
func (m *maker) spec() error {
	data, err := m.s.format(markLine)
	if err != nil {
		return err
	}
	m.out.put(SpecFile, modeOpen, data)

	if f := m.editOf(SpecFile); f != nil {
		if text, ok := editSpecText(f.Data, m.s); ok && !bytes.Equal(text, data) {
			m.putEdit(SpecFile, modeOpen, data, text)
		}
	}
	if text := m.out.File(SpecFile); len(text) > MaxSpec { // no command could read the bundle
		return tooLarge("the rendered "+SpecFile+" would be", text, "shorten it")
	}
	return nil
}

// ErrNoCAKey means that a certificate must be signed, but the CA key is not in the bundle.
var ErrNoCAKey = errors.New("the CA key is not in the bundle: add --ca-keys DIR, with the directory that has it")
