package config

import (
	"net/url"
	"strings"
	"testing"
)

var mailURLs = map[string]bool{
	"smtp://localhost\n": true, "smtps://me%40example.com:p%2Fw@mail.example:465/": true, "smtp://me@example.com:pw@[::1]:587": true,
	"https://mail.example": false, "smtp://": false, "smtp://me@mail.example": false, "smtp://mail.example:65536": false,
	"smtp://me:12/34@mail.example": false, "smtp://me:12#34@mail.example": false, "smtp://me:12?34@mail.example": false,
}

func TestAMailURLHasOnlyAServerAndALogin(t *testing.T) {
	for text, want := range mailURLs {
		if ValidMailURL(text) != want {
			t.Errorf("%q: want %t", text, want)
		}
	}
}

func FuzzMailSettings(f *testing.F) {
	f.Add("ops@example.com")
	for text := range mailURLs {
		f.Add(text)
	}
	f.Fuzz(func(t *testing.T, text string) {
		if isMailAddress(text) && strings.ContainsAny(text, "\r\n\x00<> ") {
			t.Errorf("the address %q can end a command or a header", text)
		}
		u, err := url.Parse(text)
		hasUnreadLogin := err == nil && u.User == nil && strings.Contains(text, "@")
		if ValidMailURL(text) && hasUnreadLogin {
			t.Errorf("a part of the login in %q is taken for the server", text)
		}
	})
}
