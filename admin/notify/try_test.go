package notify

import (
	"crypto/tls"
	"encoding/pem"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/ticketing-io/ticketing/admin/apitypes"
	"github.com/ticketing-io/ticketing/core/config"
	"github.com/ticketing-io/ticketing/core/config/outbound"
)

func tryThrough(t *testing.T, company outbound.Settings, target config.Target) apitypes.ReceiverTest {
	t.Helper()
	network, err := outbound.Parse(company.Encode())
	if err != nil {
		t.Fatal(err)
	}
	var current outbound.Current
	current.Store(network)
	results, err := Try(t.Context(), &current, Settings{Targets: config.Targets{Receivers: []config.Target{target}}}, "")
	if err != nil {
		t.Fatal(err)
	}
	return results[0]
}

func TestAProxysErrorPageRevealsNeitherItsPasswordNorTheURL(t *testing.T) {
	proxy := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		http.Error(w, fmt.Sprintln("denied:", r.URL, r.Header.Get("Proxy-Authorization"), "pa55word!"), http.StatusProxyAuthRequired)
	}))
	defer proxy.Close()
	company := outbound.Settings{Proxy: "me@" + proxy.Listener.Addr().String(), ProxyPassword: "pa55word!"}
	got := tryThrough(t, company, config.Target{Receiver: config.Receiver{Format: config.FormatSlack}, URL: "http://chat.invalid/s3cret"})
	if got.Answer != "denied: http://(hidden) Basic (hidden) (hidden)" || !strings.Contains(got.Advice, "proxy-password") {
		t.Errorf("got %+v", got)
	}
}

func TestARefusedTunnelIsBlamedOnTheProxy(t *testing.T) {
	for status, want := range map[int]string{
		http.StatusProxyAuthRequired: "the proxy needs a valid login",
		http.StatusForbidden:         "the proxy refused the connection with HTTP status 403",
	} {
		proxy := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { w.WriteHeader(status) }))
		t.Cleanup(proxy.Close)
		target := config.Target{Receiver: config.Receiver{Format: config.FormatSlack}, URL: "https://chat.invalid/s3cret"}
		if got := tryThrough(t, outbound.Settings{Proxy: proxy.URL}, target); !strings.Contains(got.Error, want) {
			t.Errorf("got %+v, want %q", got, want)
		}
	}
}

func TestAMailServerCanHaveACertificateFromTheCompanysCA(t *testing.T) {
	web := httptest.NewTLSServer(nil) // only for its certificate
	web.Close()
	ln, err := tls.Listen("tcp", "127.0.0.1:0", web.TLS)
	if err != nil {
		t.Fatal(err)
	}
	defer ln.Close()
	go func() {
		for {
			conn, err := ln.Accept()
			if err != nil {
				return
			}
			io.WriteString(conn, "554 closed today\r\n")
			conn.Close()
		}
	}()

	company := string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: web.Certificate().Raw}))
	for ca, want := range map[string]string{"": "failed to verify certificate", company: "SMTP status 554"} {
		got := tryThrough(t, outbound.Settings{CA: ca}, mailReceiver("smtps://"+ln.Addr().String(), "ops@example.com"))
		if !strings.Contains(got.Error, want) {
			t.Errorf("got %+v, want %q", got, want)
		}
	}
}

func TestAProxysRefusalPointsToNoProxy(t *testing.T) {
	forbidding := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		w.WriteHeader(http.StatusForbidden)
	}))
	defer forbidding.Close()
	for address, usesProxy := range map[string]bool{"http://alerts.invalid": true, "https://alerts.invalid": true, forbidding.URL: false} {
		target := config.Target{Receiver: config.Receiver{Format: config.FormatAlertmanager}, URL: address}
		got := tryThrough(t, outbound.Settings{Proxy: forbidding.URL}, target)
		blamesSecret := strings.HasPrefix(got.Advice, "The URL's secret")
		if strings.Contains(got.Advice, "outbound.no_proxy") != usesProxy || blamesSecret == usesProxy {
			t.Errorf("%s: got %+v", address, got)
		}
	}
}
