package nodeconfig

import (
	"bytes"
	"cmp"
	"crypto/x509"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/ticketing-io/ticketing/admin/access"
	"github.com/ticketing-io/ticketing/core/config"
	"github.com/ticketing-io/ticketing/core/config/revision"
	"github.com/ticketing-io/ticketing/core/link"
	"github.com/ticketing-io/ticketing/internal/base/certs"
)

// fixed are settings that no upload can change if that needs a restart. A wrong value would show only then, as
// a node that is unreachable or has forgotten its locks.
var fixed = []string{
	"data_dir", "cluster.data_dir", "admin.audit_file", "listen", "admin.listen", "cluster.listen",
	"tls.cert", "admin.cert", "cluster.cert", "admin.credentials_file",
}

// FixedError reports a change that only a new installation can make.
type FixedError struct{ What string }

// Error names the change.
func (e FixedError) Error() string { return "cannot change " + e.What }

// CheckUpload returns an error unless an appliance may replace its files for any administrator. loadErr is the
// error of loading next.
func CheckUpload(old, next *Loaded, loadErr error, now time.Time) error {
	// checkPaths comes first, because other errors could describe files that the sender may not read.
	if err := cmp.Or(checkPaths(old, next), loadErr); err != nil {
		return err
	}
	if err := checkFixed(&old.Config, &next.Config, membersKey); err != nil {
		return err
	}
	if !slices.ContainsFunc(next.Credentials, isAdmin) {
		return errors.New("no admin token has the role admin: add a user with that role to cluster.toml")
	}
	return checkCertificates(old, next, now)
}

func isAdmin(c access.Credential) bool { return c.Role == access.Admin }

// checkDescent returns an error unless a revision is that of the node or a later one.
func checkDescent(own, sent revision.Revision) error {
	switch {
	case sent.Descends(own):
		return nil
	case sent.Cluster != own.Cluster:
		return errors.New("the files are from the bundle of another cluster")
	case own.Descends(sent):
		return fmt.Errorf("the bundle is outdated: it has revision %s, and this node already has %s; run ticketing generate pull", sent, own)
	}
	return fmt.Errorf("revision %s of the bundle does not descend from this node's revision %s: "+
		"another copy of the bundle was applied; run ticketing generate pull, and repeat your changes", sent, own)
}

// checkPaths returns an error if the server would read another file than before, unless it is one of the bundle.
func checkPaths(old, next *Loaded) error {
	before, after := old.files(), next.files()
	for _, key := range slices.Sorted(maps.Keys(after)) {
		name := next.nameOf(after[key])
		unchanged := before[key] != "" && old.nameOf(before[key]) == name
		if !unchanged && !Accepted(name) {
			return FixedError{key + ", which must be the relative path of a file in the node's directory"}
		}
	}
	return nil
}

// checkFixed returns an error if a node that has started with one configuration would be another node with the
// next, or if that changes a fixed setting or one of more.
func checkFixed(started, next *config.Config, more ...string) error {
	if next.Cluster.NodeID != started.Cluster.NodeID {
		return fmt.Errorf("the files are for node %s, but this is node %s", next.Cluster.NodeID, started.Cluster.NodeID)
	}
	for _, name := range config.NeedRestart(*started, *next) {
		if slices.Contains(fixed, name) || slices.Contains(more, name) {
			return FixedError{name}
		}
	}
	return nil
}

// checkGrowth returns an error if a node would get other members, while its installed files list only itself.
//
// The received list is lost with the data directory. A node without data that lists only itself asks nobody,
// and starts a new cluster beside the running one.
func checkGrowth(next *Loaded) error {
	installed, _ := LoadInstalled(next.sources) // the new files may cure its errors
	if len(installed.Config.Cluster.Members) != 1 || len(next.Config.Cluster.Members) == 1 {
		return nil
	}
	return errors.New("it was installed as a cluster of one, and would start a second cluster if it lost its data: " +
		"install it once more from this bundle, which needs no restart, and apply again")
}

// checkCertificates returns an error if new certificates would cut the node off. Its old files stand in for
// those of the nodes that are configured after it.
func checkCertificates(old, next *Loaded, now time.Time) error {
	cfg := &next.Config
	for _, file := range []string{cfg.Cluster.Cert, cfg.Admin.Cert, cfg.TLS.Cert} {
		name := next.nameOf(file)
		isInUse := bytes.Equal(old.contents[name], next.contents[name]) // even if it has expired, it must not block a revocation
		s, err := certs.Parse(next.pem(file))
		if err != nil || isInUse {
			continue
		}
		err = checkTerm(name, s, now)
		if err != nil {
			return fmt.Errorf("%w, but the node's time is %s: renew it, or correct the clock", err, now.UTC().Format(time.RFC3339))
		}
	}
	if !old.trusts(next) || !next.trusts(old) {
		return errors.New("the node would lose contact with its cluster: the files are from another bundle, or skip a step of rotate-ca")
	}
	return nil
}

// checkTerm returns an error unless the certificate in a file is valid at a time.
func checkTerm(name string, s *certs.Series, now time.Time) error {
	if now.Before(s.Start()) || now.After(s.End()) {
		return fmt.Errorf("%s is valid from %s to %s", name, s.Start().Format(time.RFC3339), s.End().Format(time.RFC3339))
	}
	return nil
}

// trusts reports whether a node with this configuration accepts the certificate of a node with the other.
func (l *Loaded) trusts(other *Loaded) bool {
	s, err := certs.Parse(other.pem(other.Config.Cluster.Cert))
	return err == nil && l.hasSigned(linkedChain(s))
}

// linkedChain returns a file's leaves and their issuers. It skips unrelated certificates, because anybody can append a public one.
func linkedChain(s *certs.Series) []*x509.Certificate {
	chain := slices.Clone(s.Leaves)
	for _, issuer := range s.Chain {
		if slices.ContainsFunc(chain, func(c *x509.Certificate) bool { return c.CheckSignatureFrom(issuer) == nil }) {
			chain = append(chain, issuer)
		}
	}
	return chain
}

// hasSigned reports whether one of the cluster's CAs has signed a certificate of a chain.
func (l *Loaded) hasSigned(chain []*x509.Certificate) bool {
	for _, ca := range certs.Authorities(l.pem(l.Config.Cluster.CA)) {
		if slices.ContainsFunc(chain, func(c *x509.Certificate) bool { return c.CheckSignatureFrom(ca) == nil }) {
			return true
		}
	}
	return false
}

// pem returns what a file of certificates contained when the configuration was loaded.
func (l *Loaded) pem(path string) []byte { return cleanPEM(l.contents[l.nameOf(path)]) }

// checkOperator returns an error if the operator with a certificate chain would lose access. Without a chain, any admin must remain.
func checkOperator(old, next *Loaded, chain []*x509.Certificate) error {
	if chain == nil {
		return checkAdminRemains(next)
	}
	name := operatorName(chain[0])
	if old.withdraws(chain[0]) { // while the request was on its way
		return fmt.Errorf("the certificate of the operator %s was withdrawn", name)
	}
	if !next.hasSigned(chain) {
		return fmt.Errorf("the bundle would lock out its operator %s: it no longer trusts the CA of that certificate; "+
			"use the certificate from the new bundle", name)
	}
	isOwn := func(c access.Credential) bool { return c.Name == name && isAdmin(c) }
	if slices.ContainsFunc(old.Credentials, isOwn) && !slices.ContainsFunc(next.Credentials, isOwn) {
		return fmt.Errorf("the bundle would lock out its operator %s, who loses the role admin: let another admin apply it", name)
	}
	if next.withdraws(chain[0]) {
		return fmt.Errorf("the bundle would lock out its operator %s, whose certificate it withdraws: let another admin apply it", name)
	}
	return nil
}

func (l *Loaded) withdraws(operator *x509.Certificate) bool {
	name, start := operatorName(operator), operator.NotBefore
	return l.CredentialRevision().Withdrawn.Covers(name, start) || l.hasForgottenOperator(name, start)
}

func operatorName(c *x509.Certificate) string {
	for _, uri := range c.URIs {
		if name, ok := strings.CutPrefix(uri.String(), link.OperatorURI); ok {
			return name
		}
	}
	return ""
}

// checkAllowance returns an error if a received SettingsFile withdraws the permission to apply. Only the
// installed file decides about that, so the bundle would not have its way.
func checkAllowance(settings []byte) error {
	cfg, _, _ := config.Load(config.Sources{Data: settings, Elsewhere: true}) // its files are not here
	if !cfg.Cluster.AllowApply {
		return FixedError{allowKey}
	}
	return nil
}
