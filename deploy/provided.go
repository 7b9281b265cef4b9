package deploy

import (
	"crypto/x509"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/ticketing-io/ticketing/internal/base/certs"
)

// This file checks the server certificates that admins provide, for render, verify and apply. It doesn't need their keys.

// providedCertificate is a node's certificate from a CA outside the bundle.
type providedCertificate struct {
	file, keyFile string // paths in the bundle
	ca, caField   string // PEM text, and its key in cluster.toml. Without a CA, clients use their system's.
	// The bundle's clients connect to hosts. Only the admin knows whether anything uses aliases.
	hosts, aliases []string
	// hasFallback means that the node serves its own certificate for the names that this one lacks.
	hasFallback bool
	// skipped is why a part of the file is unreadable, or nil.
	skipped error
}

// provided returns the provided certificate of node i. A node has at most one.
func (b *Bundle) provided(s *Spec, i int) (p providedCertificate, ok bool) {
	n := &s.Nodes[i]
	dir := nodeDir(n.ID) + "/"
	switch {
	case s.ownCertificates() && b.lookup(dir+serverCert) != nil:
		p = providedCertificate{file: dir + serverCert, keyFile: dir + serverKey, ca: s.ClientTLS.CA, caField: clientCAField}
	case s.ConsoleTLS != nil && b.isForeign(dir+adminCert):
		p = providedCertificate{file: dir + adminCert, keyFile: dir + adminKey, ca: s.ConsoleTLS.CA, caField: consoleCAField}
		p.hasFallback = s.ClientTLS.Mode == TLSGenerated
	default:
		return p, false
	}
	p.skipped = certs.CheckComplete(b.text(p.file))

	for j, name := range s.names(i) {
		isAlias := j > 0 && j < len(n.Hosts)+len(n.SANs)
		if isAlias {
			p.aliases = append(p.aliases, name)
		} else {
			p.hosts = append(p.hosts, name)
		}
	}
	return p, true
}

// isForeign reports whether a certificate file exists, and wasn't signed by the bundle's service CA.
func (b *Bundle) isForeign(file string) bool {
	series, err := certs.Parse(b.text(file))
	if err != nil {
		return b.text(file) != nil
	}
	hasSigned := func(ca *x509.Certificate) bool { return series.Leaves[0].CheckSignatureFrom(ca) == nil }
	return !slices.ContainsFunc(certs.Authorities(b.trustedCAs(ServiceCA)), hasSigned)
}

// check returns why clients will reject the certificate, and why some of them may. It leaves the certificate's own dates to the caller.
func (p *providedCertificate) check(series *certs.Series, now time.Time) (faults Faults, doubts []Note) {
	if err := series.CheckOrder(); err != nil {
		return Faults{{p.file, err.Error()}}, nil
	}
	cert := series.At(now)
	switch missing := missingNames(cert, p.hosts); {
	case missing == "":
	case p.suffices(cert):
		doubts = append(doubts, Note{p.file, "doesn't cover " + missing + ", where the console serves the node's own " +
			"certificate instead"})
	default:
		faults = append(faults, Fault{p.file, lacksHost(missing)})
	}
	if missing := missingNames(cert, p.aliases); missing != "" {
		doubts = append(doubts, Note{p.file, "not valid for " + missing + ", which " + SpecFile + " also lists for this node"})
	}
	if err := certs.CheckUsage(x509.ExtKeyUsageServerAuth, cert); err != nil {
		return append(faults, Fault{p.file, err.Error()}), doubts
	}

	switch err := p.checkChain(series, now); {
	case err == nil:
	case p.ca == "": // the clients' machines may trust other CAs than this one
		doubts = append(doubts, Note{p.file, fmt.Sprintf("this machine doesn't trust it, so clients may not either: %v", err)})
	default:
		faults = append(faults, Fault{p.file, err.Error()})
	}
	return faults, doubts
}

// suffices reports whether a certificate is of use although it lacks the node's hosts.
func (p *providedCertificate) suffices(cert *x509.Certificate) bool {
	return p.hasFallback && len(cert.DNSNames) > 0
}

func lacksHost(missing string) string {
	return "not valid for host " + missing + ": have it issued again with that in its subjectAltName"
}

// checkChain returns an error unless the file's certificates lead to a trusted CA.
func (p *providedCertificate) checkChain(series *certs.Series, now time.Time) error {
	cert := series.At(now)
	trusted := x509.VerifyOptions{Intermediates: x509.NewCertPool(), CurrentTime: now}
	if now.Before(cert.NotBefore) || now.After(cert.NotAfter) {
		trusted.CurrentTime = cert.NotBefore
	}
	if p.ca != "" {
		trusted.Roots = poolOf([]byte(p.ca))
	}
	for _, c := range series.Chain {
		trusted.Intermediates.AddCert(c)
	}

	_, err := cert.Verify(trusted)
	isUnknown := errors.As(err, new(x509.UnknownAuthorityError))
	if isUnknown && p.skipped != nil {
		return fmt.Errorf("its chain is incomplete, because %w", p.skipped)
	}
	if isUnknown {
		return fmt.Errorf("%w: append the intermediate certificates to the file, or put the root CA into %s", err, p.caField)
	}
	return err
}

// missingNames lists the names that a certificate doesn't cover.
func missingNames(cert *x509.Certificate, names []string) string {
	isCovered := func(name string) bool { return cert.VerifyHostname(exampleHost(name)) == nil }
	return strings.Join(slices.DeleteFunc(slices.Clone(names), isCovered), ", ")
}

// exampleHost returns a host that matches a name, which may be a wildcard.
func exampleHost(name string) string { return strings.Replace(name, "*.", "any.", 1) }

// CheckCertificates checks a node's provided certificate, if it is among files, which are paths in the node's directory.
// The faults would shut clients out. If cluster.toml doesn't have the CA, there are only warnings.
func (b *Bundle) CheckCertificates(id string, files []string, now time.Time) (faults Faults, warnings []Note) {
	m, err := parseManifest(b.File(manifestFile))
	s := m.Cluster.withDefaults()
	if err != nil || s.index(id) < 0 {
		return Faults{{manifestFile, "doesn't list node " + id + ": render the bundle again"}}, nil
	}
	p, isProvided := b.provided(&s, s.index(id))
	if !isProvided || !slices.Contains(files, strings.TrimPrefix(p.file, nodeDir(id)+"/")) {
		return nil, nil
	}
	series, err := certs.Parse(b.text(p.file))
	if err != nil {
		return Faults{{p.file, err.Error()}}, nil
	}

	faults, warnings = p.check(series, now)
	if p.ca != "" {
		return faults, warnings
	}
	return nil, append(warnings, faults...)
}

// noteUnusableCertificates reports the faults of new provided certificates, because installers, ISOs and kubectl bypass apply's check.
func (m *maker) noteUnusableCertificates() {
	for i := range m.s.Nodes {
		p, isProvided := m.out.provided(&m.s, i)
		if !isProvided || m.editOf(p.file) == nil {
			continue
		}
		series, err := certs.Parse(m.out.text(p.file))
		if err != nil {
			continue // writing the manifest fails
		}
		faults, doubts := p.check(series, m.now)
		m.out.Notes = append(m.out.Notes, faults...)
		if p.hasFallback {
			m.out.Notes = append(m.out.Notes, doubts...)
		}
	}
}
