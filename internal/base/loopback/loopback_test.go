package loopback

import "testing"

func TestIs(t *testing.T) {
	for addr, want := range map[string]bool{
		"127.0.0.1": true, "127.0.0.1:80": true, "127.8.9.10:80": true, "::1": true, "[::1]": true, "[::1]:80": true,
		"::ffff:127.0.0.1": true, "LocalHost": true, "localhost:80": true,
		"": false, ":80": false, "0.0.0.0:80": false, "[::]:80": false, "10.0.0.1": false, "128.0.0.1:80": false,
		"localhost.example.com": false, "127.0.0.1.example.com:80": false, "127.0.0.1:80:90": false,
		"[::1": false, "::1]": false, "[localhost:1]:80": false, "[127.0.0.1:1]:80": false,
	} {
		if got := Is(addr); got != want {
			t.Errorf("Is(%q) = %v, want %v", addr, got, want)
		}
	}
}
