package nodeconfig

import (
	"bytes"
	"fmt"
	"net"

	"github.com/ticketing-io/ticketing/internal/base/certs"
	"github.com/ticketing-io/ticketing/internal/base/input"
)

// The files of a certificate that the user provides.
const (
	providedCert = "tls/server.pem"
	providedKey  = "tls/server-key.pem"
)

// takeCertificate puts the certificate of the mounted Secret into a pod's record. After an error, the record is unchanged.
// Without the mount, the bundle makes its own certificates, and the installed one counts.
func (l *Loaded) takeCertificate(p *podRecord) error {
	secret := l.installation.mount(certificatesSuffix)
	if secret.version() == "" {
		p.Certificate, p.Key = nil, nil
		return nil
	}
	files, err := secret.read(l.Config.Cluster.NodeID, providedCert, providedKey)
	if err != nil {
		return err
	}

	current := p.Certificate
	if current == nil {
		current = l.installation.content(providedCert)
	}
	err = checkProvided(current, files[providedCert], files[providedKey], l.clientHost())
	if err != nil {
		return err
	}
	p.Certificate, p.Key = files[providedCert], files[providedKey]
	return nil
}

// checkProvided returns an error if clients that reach the node at a host would reject a certificate that replaces another.
func checkProvided(current, cert, key []byte, host string) error {
	next, err := certs.ParsePair(cleanPEM(cert), cleanPEM(key))
	if err != nil {
		return fmt.Errorf("invalid certificate %s or private key %s: %w", providedCert, providedKey, err)
	}
	if bytes.Equal(cert, current) {
		return nil // the health reports its end
	}

	now := certs.Now()
	err = checkTerm(providedCert, next.Series, now)
	if err != nil {
		return fmt.Errorf("%w, but not now: renew it, or correct the clock", err)
	}

	// Clients may verify another name, so only the loss of this one is a mistake.
	before, err := certs.Parse(cleanPEM(current))
	hadName := err == nil && before.At(now).VerifyHostname(host) == nil
	if hadName && next.At(now).VerifyHostname(host) != nil {
		return fmt.Errorf("%s is not valid for %s, where clients reach this node", providedCert, host)
	}
	return nil
}

// clientHost returns the host at which clients reach this node, or "".
func (l *Loaded) clientHost() string {
	for _, m := range l.Config.Cluster.Members {
		if m.ID == l.Config.Cluster.NodeID {
			host, _, _ := net.SplitHostPort(m.Client) // config.Load has reported the error
			return host
		}
	}
	return ""
}

// cleanPEM returns the content of a PEM file as config.Load reads it. It is empty for an unknown encoding.
func cleanPEM(data []byte) []byte {
	text, _ := input.Decode(data)
	return input.CleanPEM(text)
}
