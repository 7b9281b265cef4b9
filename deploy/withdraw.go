package deploy

import (
	"crypto/x509"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/ticketing-io/ticketing/core/config/revision"
	"github.com/ticketing-io/ticketing/core/link"
	"github.com/ticketing-io/ticketing/internal/base/certs"
)

// withdrawOperators adds the users who have lost the role admin to the withdrawals of the earlier bundle.
func (m *maker) withdrawOperators() error {
	m.withdrawn = slices.Clone(m.revision.Withdrawn)
	for _, name := range m.formerAdmins() {
		m.withdraw(name)
		m.out.Notes = append(m.out.Notes, Note{"admin", name + " no longer has the role admin: " +
			"the nodes reject that user's operator certificates as soon as they have their new files"})
	}
	m.replaceOperator()

	if len(m.withdrawn) > revision.MaxWithdrawn {
		m.withdrawn = slices.DeleteFunc(m.withdrawn, m.predatesClusterCAs)
	}
	if len(m.withdrawn) > revision.MaxWithdrawn {
		return fmt.Errorf("too many former admins: the limit is %d for one cluster CA; replace it first (ticketing generate rotate-ca)",
			revision.MaxWithdrawn)
	}
	return nil
}

// withdraw withdraws all operator certificates that were issued for a name so far.
func (m *maker) withdraw(name string) {
	w := revision.Withdrawal{Name: name, Through: m.lastOperatorStart(name)}
	m.withdrawn = slices.DeleteFunc(m.withdrawn, func(earlier revision.Withdrawal) bool { return earlier.Name == name })
	m.withdrawn = append(m.withdrawn, w)
}

// replaceOperator withdraws the certificates of an admin whose credentials are replaced, if a new one can be signed.
func (m *maker) replaceOperator() {
	name := m.change.user
	switch {
	case !m.s.isAdmin(name):
	case m.cluster.signer == nil:
		m.out.Notes = append(m.out.Notes, Note{"admin", "the operator certificate of " + name + " stays valid, " +
			"because a new one needs the CA key. To replace it too, repeat this with --ca-keys"})
	default:
		m.withdraw(name)
	}
}

// formerAdmins returns the users who have the role admin only in the earlier bundle. Their directories
// count too, because the manifest may be damaged.
func (m *maker) formerAdmins() []string {
	var names []string
	for _, a := range m.before.Cluster.Admins {
		if a.Role == "admin" {
			names = append(names, a.Name)
		}
	}
	for _, name := range m.keep.below("admins") {
		cert := m.keep.operator(name)
		if cert != nil && !m.withdrawn.Covers(name, cert.NotBefore) {
			names = append(names, name)
		}
	}

	names = slices.DeleteFunc(names, func(name string) bool { return m.s.isAdmin(name) || !link.ValidID(name) })
	slices.Sort(names)
	return slices.Compact(names)
}

// operator returns a user's operator certificate, or nil.
func (b *Bundle) operator(name string) *x509.Certificate {
	list, err := parseCertificates(b.text(adminDir(name) + "/operator.pem"))
	if err != nil {
		return nil
	}
	return list[0]
}

// lastOperatorStart returns the latest start that a certificate of an operator can have. The one in the bundle
// may be from a machine whose clock is ahead.
func (m *maker) lastOperatorStart(name string) time.Time {
	start := m.issueTime(link.OperatorURI + name).Add(-clockSlack)
	if cert := m.keep.operator(name); cert != nil && cert.NotBefore.After(start) {
		return cert.NotBefore.UTC()
	}
	return start
}

// issueTime returns the time at which to issue a certificate for an identity: now, unless it would be withdrawn.
func (m *maker) issueTime(uri string) time.Time {
	if !m.isWithdrawn(uri, m.now.Add(-clockSlack)) {
		return m.now
	}
	return m.withdrawn.Through(strings.TrimPrefix(uri, link.OperatorURI)).Add(clockSlack + time.Second)
}

// isWithdrawn reports whether nodes reject a certificate with an identity and a start.
func (m *maker) isWithdrawn(uri string, start time.Time) bool {
	name, isOperator := strings.CutPrefix(uri, link.OperatorURI)
	return isOperator && m.withdrawn.Covers(name, start)
}

// predatesClusterCAs reports whether a withdrawal is older than all trusted CAs, so that none has signed its certificates.
func (m *maker) predatesClusterCAs(w revision.Withdrawal) bool {
	return !slices.ContainsFunc(certs.Authorities(m.cluster.file), func(ca *x509.Certificate) bool { return !ca.NotBefore.After(w.Through) })
}
