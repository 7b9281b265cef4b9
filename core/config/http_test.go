package config

import (
	"strings"
	"testing"
)

func TestHTTPBeyondLoopbackNeedsTokensAndTLS(t *testing.T) {
	const tokens = "client_tokens = ['a-long-and-random-client-token']\n"
	for file, want := range map[string]string{
		"http.listen = '127.0.0.1:5227'":         "",
		"http.listen = '127.0.0.1:5225'":         "port conflict",
		"http.listen = ':5227'":                  "without a client token",
		tokens + "http.listen = ':5227'":         "without TLS",
		"insecure = true\nhttp.listen = ':5227'": "",
	} {
		if _, _, err := Load(Sources{Data: []byte(file)}); (err == nil) != (want == "") || err != nil && !strings.Contains(err.Error(), want) {
			t.Errorf("%s: got %v, want %q", file, err, want)
		}
	}
}
