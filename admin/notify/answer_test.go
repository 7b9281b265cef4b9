package notify

import (
	"encoding/base64"
	"net/http"
	"net/url"
	"strings"
	"testing"
	"time"
	"unicode/utf8"

	"github.com/ticketing-io/ticketing/admin/apitypes"
	"github.com/ticketing-io/ticketing/core/config"
	"github.com/ticketing-io/ticketing/internal/base/display"
)

func TestEachFailingReceiverIsNamedWithItsAnswer(t *testing.T) {
	inWorld(t, []config.Target{receiver("chat", config.FormatSlack), allPagers[0], allPagers[1]}, func(w *world) {
		w.settings.HeartbeatURL = "https://secret.invalid/beat/secret"
		w.reload()
		w.status = map[string]int{"chat": http.StatusGone, "pager": http.StatusBadRequest, "beat": hangs}
		w.answer = "rejected:\nsecret.invalid " + strings.Repeat("x", 2*maxAnswer)
		w.beginDeadlock()
		w.during(time.Minute)

		got := w.nodes["a"].LastError().(interface{ Unwrap() []error }).Unwrap()
		want := [][3]string{
			{"receiver chat: HTTP status 410", "rejected: (hidden) xxx", "no longer exists"},
			{"receiver pager: HTTP status 400", "rejected: (hidden) xxx", "integration key"},
			{"heartbeat: no answer", "", "can reach it"},
		}
		if len(got) != len(want) || strings.Contains(w.log, "rejected") {
			t.Fatalf("got %q, and the log:\n%s", got, w.log)
		}
		for i, err := range got {
			f := err.(apitypes.WebhookFailure)
			fits := strings.HasPrefix(f.Error(), want[i][0]) && strings.HasPrefix(f.Answer(), want[i][1]) && strings.Contains(f.Advice(), want[i][2])
			if !fits || len(f.Answer()) > maxShownAnswer {
				t.Errorf("got %q, %q, %q; want %q", f, f.Answer(), f.Advice(), want[i])
			}
		}
	})
}

var talkative = config.Target{URL: "https://bot:pw%3F1@Sub7domain.example/services/T0/B1/aZ9+qq%20Lw7/k3y?sig=4242", RoutingKey: "R0abcdefghijklmnopqrstuvwxyz1234"}

func TestAnAnswerHasNoSecrets(t *testing.T) {
	for body, want := range map[string]string{
		`{"errors":["Invalid routing key"]}`: `{"errors":["Invalid routing key"]}`,
		"no route: " + talkative.URL:         "no route: https://(hidden)",
		url.QueryEscape(talkative.URL):       "https%3A%2F%2F(hidden)",
		`"\/services\/T0\/B1\/aZ9+qq Lw7"`:   `"(hidden)"`,
		"&#47;services&#47;T0&#47;B1":        "(hidden)",
		"host sub7domain.example":            "host (hidden)",
		"key R0ABCDEFGH… is unknown":         "key (hidden)… is unknown",
		"topic k3y, sig 4242, password pw?1": "topic (hidden), sig (hidden), password (hidden)",

		"Basic " + base64.StdEncoding.EncodeToString([]byte("bot:pw?1")):            "Basic (hidden)",
		"<html><style>p {}</style>\r\n<h1>502 Bad\x1b\u202eGateway\xff</h1></html>": "502 Bad Gateway?",
	} {
		if got := secretsOf(talkative).hide(plainText(body)); got != want {
			t.Errorf("%q: got %q, want %q", body, got, want)
		}
	}
}

func FuzzAnswer(f *testing.F) {
	f.Add("<p>&#x41;\x00", "120")
	f.Add("é", "Sat, 01 Jan 2000 00:02:00 GMT")
	f.Fuzz(func(t *testing.T, body, header string) {
		got := secretsOf(talkative).hide(plainText(body + " " + talkative.RoutingKey))
		isInvisible := func(r rune) bool { return r != ' ' && !display.IsVisible(r) }
		if !utf8.ValidString(got) || strings.ContainsFunc(got, isInvisible) || strings.Contains(got, talkative.RoutingKey[:secretPiece]) {
			t.Errorf("got %q", got)
		}
		if pause := retryAfter(http.Header{"Retry-After": {header}}, time.Now()); pause < 0 || pause > maxRetryAfter {
			t.Errorf("got a pause of %s", pause)
		}
	})
}

func TestRetryAfter(t *testing.T) {
	now := time.Date(2000, 1, 1, 0, 0, 0, 0, time.UTC)
	for _, c := range []struct {
		header, date string
		want         time.Duration
	}{
		{"", "", 0},
		{"soon", "", 0},
		{"-5", "", 0},
		{"0", "", time.Second},
		{" 60", "", time.Minute},
		{"99999999999999999999999", "", maxRetryAfter},
		{"Sat, 01 Jan 2000 00:02:00 GMT", "", 2 * time.Minute},
		{"Sat, 01 Jan 2000 05:02:00 GMT", "Sat, 01 Jan 2000 05:00:00 GMT", 2 * time.Minute},
		{"Friday, 31-Dec-99 23:00:00 GMT", "", time.Second},
		{"Fri, 31 Dec 9999 23:59:59 GMT", "", maxRetryAfter},
	} {
		if got := retryAfter(http.Header{"Retry-After": {c.header}, "Date": {c.date}}, now); got != c.want {
			t.Errorf("%+v: got %s", c, got)
		}
	}
}

func TestAReceiverThatAsksForAPauseLosesNothingAndDelaysNoOther(t *testing.T) {
	for _, slow := range allPagers[:2] {
		inWorld(t, []config.Target{slow, allPagers[2]}, func(w *world) {
			w.status[slow.Name] = http.StatusTooManyRequests
			w.header.Set("Retry-After", "300")
			w.beginDeadlock()
			w.during(time.Hour)
			_, dropped := w.nodes["a"].Messages()
			if tries, others := len(decoded[any](w, slow.Name)), len(decoded[any](w, "alerts2")); tries != 12 || others < 60 || dropped > 0 {
				t.Errorf("%s: %d tries, %d dropped, %d requests to the other", slow.Name, tries, dropped, others)
			}

			w.status[slow.Name] = http.StatusOK
			w.during(10 * time.Second)
			if len(decoded[any](w, slow.Name)) == 0 || w.nodes["a"].LastError() != nil {
				t.Errorf("%s: after the pause: %q", slow.Name, w.requests)
			}
		})
	}
}

func TestTheHeartbeatHonorsRetryAfter(t *testing.T) {
	inWorld(t, nil, func(w *world) {
		w.settings.HeartbeatURL = "https://secret.invalid/beat/secret"
		w.reload()
		w.status["beat"] = http.StatusTooManyRequests
		w.header.Set("Retry-After", "120")
		if w.during(5 * time.Minute); len(w.requests) != 3 {
			t.Errorf("got %d requests", len(w.requests))
		}
	})
}
