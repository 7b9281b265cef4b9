package outbound

import "testing"

func TestAProxyIsAnHTTPOrHTTPSHostWithAValidPort(t *testing.T) {
	for text, isValid := range map[string]bool{
		"proxy.test": true, "https://proxy.test:65535": true,
		"proxy.test:0": false, "proxy.test:65536": false, ":3128": false, "socks5://proxy.test": false, "proxy.test/proxy.pac": false,
	} {
		if _, err := ParseProxy(text); (err == nil) != isValid {
			t.Errorf("%s: got the error %v", text, err)
		}
	}
}
