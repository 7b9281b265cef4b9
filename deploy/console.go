package deploy

import (
	"fmt"
	"slices"
)

const consoleCAField = "console_tls.ca"

// ConsoleTLS lets admins replace a node's tls/admin.pem and tls/admin-key.pem with a certificate from their own CA.
// The nodes' settings and the clients' CA stay the same.
type ConsoleTLS struct {
	// CA is the root CA of that certificate, as PEM text. Commands and Prometheus verify the console with it.
	CA string `toml:"ca,multiline" json:"ca"`
}

// consoleTLS validates the section of that name.
func (c *checker) consoleTLS() {
	switch {
	case c.s.ConsoleTLS == nil:
	case c.s.ownCertificates():
		c.fault("console_tls", "the console already uses the certificate that you provide for clients: remove this section")
	case c.s.scheme() == "http":
		c.fault("console_tls", "the console of a local cluster without TLS uses plain HTTP: remove this section, or change client_tls.mode")
	default:
		c.caText(consoleCAField, c.s.ConsoleTLS.CA)
	}
}

// consoleCertificate keeps the console certificate that an admin has put into a node's directory, or else adds a generated one.
func (m *maker) consoleCertificate(dir string, generated leaf) error {
	note := func(text string) { m.out.Notes = append(m.out.Notes, Note{dir + adminCert, text}) }
	isForeign := m.keep.isForeign(dir + adminCert)
	if isForeign && m.s.ConsoleTLS != nil {
		m.keepFile(dir + adminCert)
		m.keepFile(dir + adminKey)
		if m.change.renew {
			note("wasn't renewed, because it comes from your own CA")
		}
		return nil
	}
	if isForeign {
		note("is replaced with a generated certificate. To use your own, set " + consoleCAField + " in " + SpecFile)
	}
	return m.certificate(m.service, dir+adminCert, dir+adminKey, generated, false)
}

// checkConsoleKeyStays returns an error if a render would destroy a provided key, of which the admin may have no other copy.
func (m *maker) checkConsoleKeyStays(dir string) error {
	losesSection := m.before.Cluster.ConsoleTLS != nil && m.s.ConsoleTLS == nil
	if losesSection && m.keep.isForeign(dir+adminCert) {
		return fmt.Errorf("%s comes from your own CA, but %s no longer has [console_tls]: "+
			"add that section again, or move the certificate and its key out of the bundle", dir+adminCert, SpecFile)
	}
	return nil
}

// consoleCA is serverCA for the console's users. It keeps the service CA, so that the nodes can switch one at a time.
func (m *maker) consoleCA() []byte {
	if m.s.ConsoleTLS == nil {
		return m.serverCA()
	}
	return slices.Concat(m.serverCA(), onlyCertificates([]byte(m.s.ConsoleTLS.CA)))
}

// noteNewConsoleCA reminds the admin of the copies that a new CA makes outdated.
func (m *maker) noteNewConsoleCA() {
	isNew := m.s.ConsoleTLS != nil && !sameValue(m.s.ConsoleTLS, m.before.Cluster.ConsoleTLS)
	if isNew && m.keep.File(manifestFile) != nil {
		m.out.Notes = append(m.out.Notes, Note{consoleCAField, "is new. Before you apply its certificates, " +
			"give Prometheus the new monitoring/ca.pem, and anyone who uses --admin the new admins/NAME/ca.pem"})
	}
}
