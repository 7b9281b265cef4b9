package access

import (
	"encoding/json"
	"fmt"
	"net/url"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/ticketing-io/ticketing/internal/test/openidtest"
)

// providerModel returns the times in a provider's ID token, for a user who has authenticated an hour before a request.
// The models follow the providers' documentation, source code and bug reports. Only keycloak was compared with a real
// provider, of version 26.4.7.
type providerModel func(request url.Values, now int64) claims

const anHour = 3600

// keycloak authenticates the user again for prompt=login, or if max_age has passed. It always sends auth_time.
func keycloak(request url.Values, now int64) claims {
	maxAge, err := strconv.Atoi(request.Get("max_age"))
	isTooOld := err == nil && maxAge < anHour
	if request.Get("prompt") == "login" || isTooOld {
		return claims{"auth_time": now - 2} // the redirects take a moment
	}
	return claims{"auth_time": now - anHour}
}

// oktaClassic is like keycloak, except that max_age=0 has no effect. Okta's newer engine lacks that exception.
func oktaClassic(request url.Values, now int64) claims {
	if request.Get("max_age") == "0" {
		request.Del("max_age")
	}
	return keycloak(request, now)
}

// entra sends auth_time if the request has max_age, and the token then expires at their sum. It dates tokens back.
func entra(request url.Values, now int64) claims {
	token := claims{"iat": now - 300, "nbf": now - 300}
	if maxAge, err := strconv.ParseInt(request.Get("max_age"), 10, 64); err == nil {
		authTime := keycloak(request, now)["auth_time"].(int64)
		token["auth_time"], token["exp"] = authTime, authTime+maxAge
	}
	return token
}

func TestSigningInAgainWorksOrSaysThatItProvesNothing(t *testing.T) {
	const fresh, stale = `{"outcome":"signed_in","fresh":true,`, `{"outcome":"signed_in","secret"`
	p := openidtest.Start(t)
	w := nodeOf(t, p, Config{})
	expired := func(_ url.Values, now int64) claims { return claims{"auth_time": now, "exp": now - 1} }
	googleWithAge := func(_ url.Values, now int64) claims { return claims{"auth_time": now - anHour} }
	for _, test := range []struct {
		name  string
		model providerModel
		want  string
	}{
		{"Keycloak and Okta", keycloak, fresh},
		{"Okta's classic engine", oktaClassic, fresh},
		{"Entra", entra, fresh},
		{"Entra with a slow second factor", func(r url.Values, now int64) claims { return entra(r, now-120) }, fresh},
		{"an expired token", expired, "expired"},
		{"Google", func(url.Values, int64) claims { return claims{} }, stale},
		{"Google with session age claims", googleWithAge, stale},
	} {
		body := fmt.Sprintf(`{"console":%q,"prompt":"login"}`, consoleURL)
		started := w.ask("POST", "/api/v1/session/provider/start", body)
		var form struct{ URL string }
		if err := json.Unmarshal(started.Body.Bytes(), &form); err != nil {
			t.Fatal(err)
		}
		request, err := url.Parse(form.URL)
		if err != nil {
			t.Fatal(err)
		}
		token := test.model(request.Query(), time.Now().Unix())
		token["sub"] = "root"

		got, cookie := w.finish(trip{started.Result().Cookies()[0], p.Authorize(form.URL, token)})
		isFresh := cookie != nil && w.freshFor(withSession(cookie)) > 0
		if !strings.Contains(got, test.want) || isFresh != (test.want == fresh) {
			t.Errorf("%s: got %s, and fresh is %v", test.name, got, isFresh)
		}
	}
}
