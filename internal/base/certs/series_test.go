package certs

import (
	"crypto/ed25519"
	"crypto/rand"
	"crypto/x509"
	"encoding/pem"
	"errors"
	"math/big"
	"net"
	"slices"
	"strings"
	"testing"
	"time"
)

func onDay(n int) time.Time { return time.Date(2000, 1, 1+n, 0, 0, 0, 0, time.UTC) }

// block returns a self-signed certificate for one of several keys.
func block(t testing.TB, kind string, seed byte, from, to int) []byte {
	key := ed25519.NewKeyFromSeed(slices.Repeat([]byte{seed}, ed25519.SeedSize))
	template := &x509.Certificate{SerialNumber: big.NewInt(1), NotBefore: onDay(from), NotAfter: onDay(to)}
	der, err := x509.CreateCertificate(rand.Reader, template, template, key.Public(), key)
	if err != nil {
		t.Fatal(err)
	}
	return pem.EncodeToMemory(&pem.Block{Type: kind, Bytes: der})
}

func TestSeriesChangesInTheMiddleOfAnOverlap(t *testing.T) {
	s, err := Parse(slices.Concat(block(t, Block, 1, 0, 100), block(t, Block, 2, 0, 9), block(t, NextBlock, 1, 80, 200)))
	if err != nil {
		t.Fatal(err)
	}
	if !s.Start().Equal(onDay(0)) || !s.End().Equal(onDay(200)) || len(s.Chain) != 1 || s.Issuer() != nil {
		t.Errorf("got %v to %v, a chain of %d and issuer %v", s.Start(), s.End(), len(s.Chain), s.Issuer())
	}
	for day, want := range map[int]int{-1: 0, 89: 0, 90: 1, 201: 1} {
		if s.At(onDay(day)) != s.Leaves[want] {
			t.Errorf("day %d: want certificate %d", day, want)
		}
	}
}

func TestBrokenSeriesIsRejected(t *testing.T) {
	for want, next := range map[string][]byte{
		"is for another key": block(t, NextBlock, 2, 80, 200),
		"starts after":       block(t, NextBlock, 1, 101, 200),
		"doesn't end later":  block(t, NextBlock, 1, 80, 100),
		"x509":               pem.EncodeToMemory(&pem.Block{Type: NextBlock, Bytes: []byte("damaged")}),
	} {
		if _, err := Parse(append(block(t, Block, 1, 0, 100), next...)); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("got %v, want %q", err, want)
		}
	}
}

func TestOnlyAnExpiredCertificateIsCalledExpired(t *testing.T) {
	past := &x509.Certificate{NotAfter: onDay(1)}
	future := &x509.Certificate{NotBefore: Now().Add(time.Hour), NotAfter: Now().Add(2 * time.Hour)}
	alert := &net.OpError{Op: "remote error", Err: errors.New("tls: bad certificate")}
	for i, c := range []struct {
		err  error
		own  *x509.Certificate
		want bool
	}{
		{x509.CertificateInvalidError{Cert: past, Reason: x509.Expired}, nil, true},
		{x509.CertificateInvalidError{Cert: future, Reason: x509.Expired}, nil, false},
		{alert, past, true},
		{alert, future, false},
		{net.ErrClosed, past, false},
	} {
		got := Explain(c.err, c.own)
		if errors.Is(got, ErrExpired) != c.want || strings.Contains(got.Error(), "renew") != c.want || !errors.Is(got, c.err) {
			t.Errorf("case %d: got %v", i, got)
		}
	}
}

func FuzzParse(f *testing.F) {
	f.Add(slices.Concat(block(f, Block, 1, 0, 100), block(f, NextBlock, 1, 80, 200), block(f, IssuerBlock, 2, 0, 300)))
	f.Fuzz(func(t *testing.T, text []byte) {
		s, err := Parse(text)
		if err != nil {
			return
		}
		s.Issuer()
		if s.At(onDay(90)).NotAfter.After(s.End()) {
			t.Error("a certificate ends after its series")
		}
	})
}
