package openid

import (
	"context"
	"maps"
	"net"
	"net/http"
	"testing"
	"testing/synctest"
	"time"
)

func TestASilentProviderCostsALimitedTimeAndFewCalls(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := New(Config{Issuer: "https://localhost"})
		calls := make(chan struct{}, 100)
		c.web.Transport.(limitedTransport).next.(*http.Transport).DialContext = func(context.Context, string, string) (net.Conn, error) {
			calls <- struct{}{}
			conn, _ := net.Pipe()
			return conn, nil
		}
		began := time.Now()
		for range 20 {
			if _, err := c.Start(t.Context(), NewAttempt("", IfNeeded)); err == nil {
				t.Fatal("got no error")
			}
		}
		if took := time.Since(began); took > stepTime || len(calls) != 2 {
			t.Errorf("20 sign-ins took %v and %d calls, want one discovery with one retry", took, len(calls))
		}

		time.Sleep(discoveryTime)
		if _, err := c.Start(t.Context(), NewAttempt("", IfNeeded)); err == nil || len(calls) == 2 {
			t.Errorf("a later sign-in did not try again: %v", err)
		}
	})
}

func TestGoogleVouchesOnlyForAddressesThatItHosts(t *testing.T) {
	c := New(Config{Issuer: googleIssuer})
	for _, test := range []struct {
		email, domain string
		want          bool
	}{{"a@gmail.com", "", true}, {"a@example.com", "example.com", true}, {"a@example.com", "", false}} {
		user := c.userOf(claims{"email": test.email, "hd": test.domain, "email_verified": true})
		if user.EmailVerified != test.want {
			t.Errorf("%+v: got %v", test, user.EmailVerified)
		}
	}
}

func TestGoogleIsAskedOnlyWhatItDocuments(t *testing.T) {
	got := New(Config{Issuer: googleIssuer}).parametersOf(Login)
	want := map[string]string{"prompt": "select_account", "claims": `{"id_token":{"auth_time":{"essential":true}}}`}
	if !maps.Equal(got, want) {
		t.Errorf("got %v", got)
	}
}
