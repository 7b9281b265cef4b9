package deploy

import (
	"crypto/sha256"
	"crypto/x509"
	"encoding/hex"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/pelletier/go-toml/v2"

	"github.com/ticketing-io/ticketing/core/link"
	"github.com/ticketing-io/ticketing/internal/base/input"
	"github.com/ticketing-io/ticketing/internal/base/safedecode"
)

// credential is a console user in the format of package admin/access. It has the hash of a token
// instead of the token itself.
type credential struct {
	Name    string     `toml:"name"`
	Role    string     `toml:"role"`
	Manages []string   `toml:"manages,omitempty"`
	Hash    string     `toml:"hash"`
	Expires *time.Time `toml:"expires,omitempty"`
}

type credentialFile struct {
	Credentials []credential `toml:"credential"`
}

func hashOf(token string) string {
	sum := sha256.Sum256([]byte(token))
	return "sha256:" + hex.EncodeToString(sum[:])
}

// metricsToken is the file with Prometheus' token.
const metricsToken = "monitoring/metrics-token"

// tokenFileOf returns the file with a user's admin token.
func tokenFileOf(name, role string) string {
	if role == "metrics" {
		return metricsToken
	}
	return adminDir(name) + "/admin-token"
}

// credentials returns the console users in the nodes' files, by name.
func (b *Bundle) credentials() (map[string]credential, error) {
	users := map[string]credential{}
	for _, id := range b.below("nodes") {
		var file credentialFile
		if err := safedecode.Settings.TOML(b.text(nodeDir(id)+"/admin-credentials"), &file); err != nil {
			return nil, fmt.Errorf("%s/admin-credentials: %w", nodeDir(id), err)
		}
		for _, c := range file.Credentials {
			users[c.Name] = c
		}
	}
	return users, nil
}

// credentials collects the existing console users and creates tokens for new ones.
func (m *maker) credentials() error {
	existing, err := m.keep.credentials()
	if err != nil {
		return err
	}
	users := m.s.Admins
	if m.s.metrics() {
		users = append(users[:len(users):len(users)], Admin{Name: metricsUser, Role: "metrics"})
	}
	isOf := func(users []Admin, name string) bool {
		return slices.ContainsFunc(users, func(a Admin) bool { return a.Name == name })
	}
	for _, name := range slices.Sorted(maps.Keys(existing)) {
		if name != metricsUser && !isOf(m.before.Cluster.Admins, name) && !isOf(users, name) {
			m.credentialList = append(m.credentialList, existing[name]) // manually added
		}
	}
	for _, user := range users {
		file := tokenFileOf(user.Name, user.Role)
		c, known := existing[user.Name]
		token := input.Trim(string(m.keep.text(file)))
		switch {
		case user.Name == m.change.user:
			token = newToken(adminTokenPrefix)
		case token != "":
		case known: // the token was handed out
			m.credentialList = append(m.credentialList, credential{user.Name, user.Role, user.managed(), c.Hash, c.Expires})
			continue
		default:
			token = newToken(adminTokenPrefix)
		}
		m.out.put(file, modeSecret, []byte(token+"\n"))
		m.credentialList = append(m.credentialList, credential{user.Name, user.Role, user.managed(), hashOf(token), c.Expires})
	}
	return nil
}

// isAdmin reports whether a user has the role admin.
func (s *Spec) isAdmin(name string) bool {
	return slices.ContainsFunc(s.Admins, func(a Admin) bool { return a.Name == name && a.Role == "admin" })
}

func (m *maker) credentialsFile() ([]byte, error) {
	text, err := toml.Marshal(credentialFile{m.credentialList})
	if err != nil {
		return nil, err
	}
	text = append([]byte("# Users of the console, with the hashes of their tokens. The server reloads this file on SIGHUP.\n\n"), text...)
	if len(text) > maxCredentialsFile {
		return nil, fmt.Errorf("the users' credentials have %d bytes, the limit is %d: shorten their lists manages", len(text), maxCredentialsFile)
	}
	return text, nil
}

// serverCA returns the CA with which clients and browsers verify the servers. It is nil if they
// use the CAs of their system, or no TLS.
func (m *maker) serverCA() []byte {
	switch {
	case m.s.scheme() == "http":
	case !m.s.ownCertificates():
		return m.service.file
	case m.s.ClientTLS.CA != "":
		return onlyCertificates([]byte(m.s.ClientTLS.CA))
	}
	return nil
}

// admins creates the directory of each console user. It contains the token already.
func (m *maker) admins() error {
	for _, a := range m.s.Admins {
		dir := adminDir(a.Name) + "/"
		if ca := m.consoleCA(); ca != nil {
			m.out.put(dir+"ca.pem", modeOpen, ca)
		}
		if a.Role != "admin" {
			continue
		}
		m.out.put(dir+"cluster-ca.pem", modeOpen, m.cluster.file)
		if m.cluster.signer == nil && m.keep.lookup(dir+"operator.pem") == nil {
			m.out.Notes = append(m.out.Notes, Note{dir + "operator.pem", "is not in the bundle, and can't be created without the CA key. " +
				"The console works without it, but \"ticketing apply\" doesn't. To create it, render the bundle with --ca-keys"})
			continue
		}
		if err := m.certificate(m.cluster, dir+"operator.pem", dir+"operator-key.pem", m.s.operatorLeaf(a.Name), false); err != nil {
			return err
		}
	}
	return nil
}

// operatorLeaf describes an admin's operator certificate.
func (s *Spec) operatorLeaf(name string) leaf {
	return leaf{s.Name + " operator " + name, nil, link.OperatorURI + name, []x509.ExtKeyUsage{x509.ExtKeyUsageClientAuth}}
}
