package deploy

import (
	"crypto/tls"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/ticketing-io/ticketing/internal/base/certs"
)

// seriesOf returns the certificate files of nodes, clients and operators.
func seriesOf(t *testing.T, b *Bundle) map[string]*certs.Series {
	all := map[string]*certs.Series{}
	for _, f := range b.Files {
		if s, err := certs.Parse(f.Data); err == nil && strings.HasSuffix(f.Path, ".pem") && !s.Leaves[0].IsCA {
			all[f.Path] = s
		}
	}
	if len(all) == 0 {
		t.Fatal("no certificates")
	}
	return all
}

func TestCertificatesLastFiveYearsWithinTheLimitOfBrowsers(t *testing.T) {
	s := specOf("a")
	s.ClientTLS.ClientCertificates = true
	b := render(t, s, Options{})
	for file, series := range seriesOf(t, b) {
		term := certs.Term{NotBefore: series.Start(), NotAfter: series.End()}
		if term.Stage(testTime.AddDate(5, 0, 0)) != certs.Valid {
			t.Errorf("%s needs attention within five years: it ends on %v", file, series.End())
		}
		if !strings.HasSuffix(file, serverCert) && !strings.HasSuffix(file, adminCert) {
			if len(series.Leaves) != 1 {
				t.Errorf("%s is a series, but other programs read it", file)
			}
			continue
		}
		for _, c := range series.Leaves {
			if life := c.NotAfter.Sub(c.NotBefore); life >= 825*day {
				t.Errorf("%s: Apple's systems reject a life of %v", file, life)
			}
		}
		if series.Issuer() == nil {
			t.Errorf("%s: the node can't watch its CA", file)
		}
		plain, err := tls.X509KeyPair(b.File(file), b.File(strings.TrimSuffix(file, ".pem")+"-key.pem"))
		if err != nil || len(plain.Certificate) != 1 || !plain.Leaf.Equal(series.Leaves[0]) {
			t.Errorf("%s: earlier releases must read only the first certificate: got %d, %v", file, len(plain.Certificate), err)
		}
	}
}

func TestBundleNeedsNoCAKeyForFiveYears(t *testing.T) {
	s := specOf("a")
	b := render(t, s, Options{})
	e := &editedBundle{t: t, b: b, dir: writeBundle(t, b)}
	e.remove("ca/cluster-ca-key.pem")
	e.remove("ca/service-ca-key.pem")
	offline, err := Load(e.dir)
	if err != nil {
		t.Fatal(err)
	}
	later := testTime.AddDate(5, 0, 0)
	again := render(t, s, Options{Keep: offline, Now: later})
	if file := "nodes/a/" + serverCert; string(again.File(file)) != string(b.File(file)) {
		t.Errorf("%s was replaced", file)
	}
	if r := verify(t, e.dir, later); r.Faults != nil || strings.Contains(fmt.Sprint(r.Notes), "expires") {
		t.Errorf("after five years: %v, %v", r.Faults, r.Notes)
	}
}

func TestRenewFollowsTheChosenLifeAndTheCA(t *testing.T) {
	s := specOf("a")
	expectEnd := func(b *Bundle, end time.Time, note string) {
		t.Helper()
		for file, series := range seriesOf(t, b) {
			if !series.End().Equal(end) {
				t.Errorf("%s ends on %v, want %v", file, series.End(), end)
			}
		}
		notes := fmt.Sprint(b.Notes)
		for _, text := range []string{"generate renew", "generate rotate-ca"} {
			if strings.Contains(notes, text) != (text == note) {
				t.Errorf("want the note %q, got %s", note, notes)
			}
		}
	}
	renew := func(b *Bundle, now time.Time) *Bundle {
		c, err := Renew(b, Options{Now: now})
		if err != nil {
			t.Fatal(err)
		}
		return c.Bundle
	}

	s.CertificateDays = 365 // as in the bundles of earlier releases
	short := render(t, s, Options{})
	expectEnd(short, testTime.Add(365*day), "")
	long := renew(render(t, specOf("a"), Options{Keep: short}), testTime)
	expectEnd(long, testTime.Add(leafTime), "")
	expectEnd(render(t, s, Options{Keep: long}), testTime.Add(leafTime), "generate renew")

	expectEnd(renew(long, testTime.Add(leafTime)), testTime.Add(2*leafTime), "")
	expectEnd(renew(long, testTime.Add(caTime-1000*day)), testTime.Add(caTime), "generate rotate-ca")
	if _, err := Renew(long, Options{Now: testTime.Add(caTime + day)}); err == nil || !strings.Contains(err.Error(), "rotate-ca") {
		t.Errorf("with an expired CA: got %v", err)
	}
	for _, s.CertificateDays = range []int{-1, maxCertificateDays + 1} {
		if _, err := s.Check(); err == nil {
			t.Errorf("%d days were accepted", s.CertificateDays)
		}
	}
}
