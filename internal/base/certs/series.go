// Package certs reads certificate files and reports when their certificates expire. A file may contain a series, which is several
// certificates for the same key that are valid one after the other.
//
// The client library imports this package, so it uses only the standard library.
package certs

import (
	"bytes"
	"crypto/tls"
	"crypto/x509"
	"encoding/pem"
	"errors"
	"fmt"
	"slices"
	"time"
)

// The types of PEM blocks in a certificate file. Other programs and earlier releases skip the last two, so they
// read such a file as one ordinary certificate.
const (
	// Block is the first certificate, or a part of its chain.
	Block = "CERTIFICATE"
	// NextBlock is a certificate for the same key that takes over before the previous one ends.
	NextBlock = "NEXT CERTIFICATE"
	// IssuerBlock is the CA that signed the series. A server watches its last day, but never sends or trusts it.
	IssuerBlock = "ISSUER CERTIFICATE"
)

// Series is the content of a certificate file: one or more certificates for one key, valid one after the other.
type Series struct {
	// Leaves has at least one certificate. Each starts before the previous one ends, and ends later.
	Leaves []*x509.Certificate
	// Chain has the intermediate CAs that are sent with each leaf.
	Chain []*x509.Certificate

	issuers []*x509.Certificate
}

// Parse reads a certificate file in PEM form.
func Parse(text []byte) (*Series, error) {
	blocks, err := decode(text)
	if err != nil {
		return nil, err
	}
	plain := blocks[Block]
	if len(plain) == 0 {
		return nil, errors.New("no PEM certificate found")
	}
	s := &Series{Leaves: []*x509.Certificate{plain[0]}, Chain: plain[1:], issuers: blocks[IssuerBlock]}
	for _, next := range blocks[NextBlock] {
		if err := checkSuccessor(s.Leaves[len(s.Leaves)-1], next); err != nil {
			return nil, fmt.Errorf("certificate %d of the series %w", len(s.Leaves)+1, err)
		}
		s.Leaves = append(s.Leaves, next)
	}
	return s, nil
}

// decode returns the certificates of a PEM file by the type of their block.
func decode(text []byte) (map[string][]*x509.Certificate, error) {
	blocks := map[string][]*x509.Certificate{}
	for block, rest := pem.Decode(text); block != nil; block, rest = pem.Decode(rest) {
		if !slices.Contains([]string{Block, NextBlock, IssuerBlock}, block.Type) {
			continue
		}
		cert, err := x509.ParseCertificate(block.Bytes)
		isChain := block.Type == Block && len(blocks[Block]) > 0
		if err != nil && isChain {
			continue // only the other side of a connection must understand the chain
		}
		if err != nil {
			return nil, err
		}
		blocks[block.Type] = append(blocks[block.Type], cert)
	}
	return blocks, nil
}

func checkSuccessor(previous, next *x509.Certificate) error {
	switch {
	case !bytes.Equal(next.RawSubjectPublicKeyInfo, previous.RawSubjectPublicKeyInfo):
		return errors.New("is for another key")
	case next.NotBefore.After(previous.NotAfter):
		return errors.New("starts after the previous one has ended")
	case !next.NotAfter.After(previous.NotAfter):
		return errors.New("doesn't end later than the previous one")
	}
	return nil
}

// CheckOrder returns an error if a file starts with the CA of a later certificate. Unlike KeyPair, it needs no key.
func (s *Series) CheckOrder() error {
	first := s.Leaves[0]
	belongsBefore := func(c *x509.Certificate) bool {
		isIssuedByFirst := !c.Equal(first) && c.CheckSignatureFrom(first) == nil
		return first.IsCA && !c.IsCA || isIssuedByFirst
	}
	if slices.ContainsFunc(s.Chain, belongsBefore) {
		return errChainOrder
	}
	return nil
}

// Start returns when the first certificate becomes valid.
func (s *Series) Start() time.Time { return s.Leaves[0].NotBefore }

// End returns when the last certificate expires.
func (s *Series) End() time.Time { return s.Leaves[len(s.Leaves)-1].NotAfter }

// At returns the certificate to use at a time. It changes in the middle of an overlap, which leaves the most room
// for clocks that differ. Outside the series, it is the nearest one.
func (s *Series) At(now time.Time) *x509.Certificate { return s.Leaves[s.index(now)] }

func (s *Series) index(now time.Time) int {
	for i, next := range s.Leaves[1:] {
		overlap := s.Leaves[i].NotAfter.Sub(next.NotBefore)
		if now.Before(next.NotBefore.Add(overlap / 2)) {
			return i
		}
	}
	return len(s.Leaves) - 1
}

// Issuer returns the CA that signed the series, from its own file or from more. If the CA was issued several times,
// it is the one that ends last. It returns nil if the CA is unknown, and for a self-signed certificate.
func (s *Series) Issuer(more ...*x509.Certificate) *x509.Certificate {
	leaf := s.Leaves[0]
	isOther := func(ca *x509.Certificate) bool { return ca.Equal(leaf) || leaf.CheckSignatureFrom(ca) != nil }
	return Latest(slices.DeleteFunc(slices.Concat(s.Chain, s.issuers, more), isOther))
}

// Latest returns the certificate that ends last, or nil for an empty list.
func Latest(list []*x509.Certificate) *x509.Certificate {
	if len(list) == 0 {
		return nil
	}
	return slices.MaxFunc(list, func(a, b *x509.Certificate) int { return a.NotAfter.Compare(b.NotAfter) })
}

// Authorities returns the certificates in a file of CAs. Like x509.CertPool, it skips invalid ones.
func Authorities(text []byte) (list []*x509.Certificate) {
	for block, rest := pem.Decode(text); block != nil; block, rest = pem.Decode(rest) {
		cert, err := x509.ParseCertificate(block.Bytes)
		if err == nil && block.Type == Block {
			list = append(list, cert)
		}
	}
	return list
}

// Pair is a series with its private key.
type Pair struct {
	*Series
	ready []tls.Certificate // one for each leaf
}

// ParsePair is KeyPair for a file that may hold a series.
func ParsePair(certPEM, keyPEM []byte) (*Pair, error) {
	first, err := KeyPair(certPEM, keyPEM)
	if err != nil {
		return nil, err
	}
	series, err := Parse(certPEM)
	if err != nil {
		return nil, err
	}
	p := &Pair{Series: series}
	for _, leaf := range series.Leaves {
		chain := append([][]byte{leaf.Raw}, first.Certificate[1:]...)
		p.ready = append(p.ready, tls.Certificate{Certificate: chain, PrivateKey: first.PrivateKey, Leaf: leaf})
	}
	return p, nil
}

// Certificate returns the certificate of Series.At with its chain and key.
func (p *Pair) Certificate(now time.Time) *tls.Certificate { return &p.ready[p.index(now)] }

// ServerConfig returns a TLS configuration that chooses the certificate for each connection, by its field Time.
func (p *Pair) ServerConfig() *tls.Config {
	conf := &tls.Config{MinVersion: tls.VersionTLS12, Time: Now}
	if len(p.ready) == 1 {
		conf.Certificates = p.ready
		return conf
	}
	// Certificates must stay empty: otherwise, crypto/tls doesn't ask for a client that connects to an IP address.
	conf.GetCertificate = func(*tls.ClientHelloInfo) (*tls.Certificate, error) { return p.Certificate(conf.Time()), nil }
	return conf
}

// Served returns the certificate that a server with this configuration presents now.
func Served(conf *tls.Config) *x509.Certificate {
	if len(conf.Certificates) > 0 {
		return conf.Certificates[0].Leaf
	}
	cert, _ := conf.GetCertificate(&tls.ClientHelloInfo{}) // that of ServerConfig never fails
	return cert.Leaf
}
