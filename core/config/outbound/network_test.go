package outbound

import (
	"encoding/pem"
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
)

func TestWhichRequestsUseTheProxy(t *testing.T) {
	n, err := Parse(Settings{Proxy: "me@proxy.test:3128/", ProxyPassword: "p@ss/1", NoProxy: []string{"corp.test", "10.0.0.0/8"}}.Encode())
	if err != nil {
		t.Fatal(err)
	}
	const proxy, direct = "http://me:p%40ss%2F1@proxy.test:3128", "<nil>"
	for address, want := range map[string]string{
		"https://chat.test": proxy, "http://othercorp.test": proxy,
		"https://chat.corp.test": direct, "http://10.1.2.3:9093": direct, "http://localhost": direct,
	} {
		got, err := n.Proxy(httptest.NewRequest(http.MethodGet, address, nil))
		if err != nil || fmt.Sprint(got) != want {
			t.Errorf("%s: got %v and error %v, want %s", address, got, err, want)
		}
	}
}

func TestTheRestOfTheProcessDoesNotTrustTheCA(t *testing.T) {
	server := httptest.NewTLSServer(http.NotFoundHandler())
	defer server.Close()
	ca := pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: server.Certificate().Raw})
	n, err := Parse(Settings{CA: string(ca)}.Encode())
	if err != nil {
		t.Fatal(err)
	}
	for i, transport := range []http.RoundTripper{n, new(Current), http.DefaultTransport} {
		response, err := (&http.Client{Transport: transport}).Get(server.URL)
		if err == nil {
			response.Body.Close()
		}
		if isTrusted := err == nil; isTrusted != (i == 0) {
			t.Errorf("%T: got the error %v", transport, err)
		}
	}
}

func FuzzErrorsHideThePassword(f *testing.F) {
	f.Add(`{"proxy": "http://me:s3cret@proxy:port"}`)
	f.Add(`{"proxy_password": s3cret}`)
	f.Add(`{"proxy": "proxy", "no_proxy": ["*.", ":", "[::1]:1"]}`)
	f.Fuzz(func(t *testing.T, text string) {
		_, err := Parse([]byte(text))
		if strings.Contains(fmt.Sprint(err), "s3cret") {
			t.Error(err)
		}
	})
}
