package deploy

import (
	"bytes"
	"maps"
	"slices"
	"strings"

	"github.com/ticketing-io/ticketing/internal/base/certs"
	"github.com/ticketing-io/ticketing/internal/base/input"
)

// This file keeps the CA certificates that admins paste from getting lost. A new text is tidied, and refused if a part
// of it is still unreadable. A text that the bundle already has stays as it is and causes a note, so it can't block a
// revocation.

const clientCAField, outboundCAField = "client_tls.ca", "outbound.ca"

// caTexts returns the CA certificates in cluster.toml, by their keys.
func (s *Spec) caTexts() map[string]string {
	texts := map[string]string{clientCAField: s.ClientTLS.CA}
	if s.ConsoleTLS != nil {
		texts[consoleCAField] = s.ConsoleTLS.CA
	}
	if s.Outbound != nil {
		texts[outboundCAField] = s.Outbound.CA
	}
	return texts
}

// withTidyCAs returns the Spec with its new CA texts tidied. The result goes into cluster.toml, so that all versions
// of the generator find the same certificates there.
func (s Spec) withTidyCAs(before *Spec) Spec {
	tidy := func(field string, text *string) {
		if *text != before.caTexts()[field] && isUntidy(*text) {
			*text = string(input.CleanPEM([]byte(*text)))
		}
	}
	tidy(clientCAField, &s.ClientTLS.CA)
	if s.ConsoleTLS != nil {
		s.ConsoleTLS = new(*s.ConsoleTLS)
		tidy(consoleCAField, &s.ConsoleTLS.CA)
	}
	if s.Outbound != nil {
		s.Outbound = new(*s.Outbound)
		tidy(outboundCAField, &s.Outbound.CA)
	}
	return s
}

// isUntidy reports whether indentation or a missing line break hides a certificate.
func isUntidy(text string) bool {
	return !bytes.Equal(onlyCertificates([]byte(text)), onlyCertificates(input.CleanPEM([]byte(text))))
}

// noteUntidyCAs adds a note for each text that withTidyCAs has left alone, although it hides a certificate.
func (m *maker) noteUntidyCAs() {
	texts := m.s.caTexts()
	for _, field := range slices.Sorted(maps.Keys(texts)) {
		if isUntidy(texts[field]) {
			m.out.Notes = append(m.out.Notes, Note{field, "some of its certificates are ignored: " +
				"remove any indentation, and put each BEGIN and END marker on a line of its own"})
		}
	}
}

// caText checks a field that contains CA certificates.
func (c *checker) caText(field, text string) {
	clean := input.CleanPEM([]byte(text))
	skipped, isEmpty := certs.CheckComplete(clean), certs.Authorities(clean) == nil
	switch {
	case strings.Contains(text, "PRIVATE KEY"):
		c.fault(field, "contains a private key: remove it, and treat the key as compromised")
	case skipped != nil && !isEmpty && text == c.before.caTexts()[field]:
		c.note(field, "a part is ignored: %v", skipped)
	case skipped != nil:
		c.fault(field, "%v", skipped)
	case isEmpty:
		c.fault(field, "no PEM certificate found: "+
			"paste the certificate's text from -----BEGIN CERTIFICATE----- on, without indentation")
	}
}

// checkCAFile is caText for a file that the admin adds to the bundle.
func (m *maker) checkCAFile(name string) error {
	skipped := certs.CheckComplete(input.CleanPEM(m.keep.text(name)))
	switch {
	case skipped == nil:
	case m.editOf(name) == nil:
		m.out.Notes = append(m.out.Notes, Note{name, "a part is ignored: " + skipped.Error()})
	default:
		return Faults{{name, skipped.Error()}}
	}
	return nil
}

// isOnlyCA reports whether a file has a certificate, and no private key.
func isOnlyCA(text []byte) bool {
	return certs.Authorities(input.CleanPEM(text)) != nil && !bytes.Contains(text, []byte("PRIVATE KEY"))
}
