package outbound

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"strings"
	"sync"
	"sync/atomic"

	"golang.org/x/net/http/httpproxy"

	"github.com/ticketing-io/ticketing/internal/base/safedecode"
)

// Network says how a node reaches other services. It never changes. A nil Network uses the system's CAs and the environment's proxy.
type Network struct {
	roots func() *x509.CertPool            // nil without a CA
	proxy func(*url.URL) (*url.URL, error) // nil without a proxy
}

// Parse returns the Network for the content of File. Its errors don't quote that content.
func Parse(data []byte) (*Network, error) {
	var s Settings
	if safedecode.Settings.JSON(data, &s) != nil {
		return nil, errors.New("invalid JSON")
	}
	n := &Network{}
	if s.CA != "" {
		hasCertificate := x509.NewCertPool().AppendCertsFromPEM([]byte(s.CA))
		if !hasCertificate {
			return nil, errors.New("invalid CA certificate")
		}
		n.roots = sync.OnceValue(func() *x509.CertPool { return systemRootsWith(s.CA) })
	}
	if s.Proxy == "" {
		return n, nil
	}

	u, err := ParseProxy(s.Proxy)
	if err != nil {
		return nil, err
	}
	if s.ProxyPassword != "" {
		u.User = url.UserPassword(u.User.Username(), s.ProxyPassword)
	}
	rules := httpproxy.Config{HTTPProxy: u.String(), HTTPSProxy: u.String(), NoProxy: strings.Join(s.NoProxy, ",")}
	n.proxy = rules.ProxyFunc()
	return n, nil
}

func systemRootsWith(ca string) *x509.CertPool {
	pool, err := x509.SystemCertPool() // a copy, so the rest of the process doesn't trust the CA
	if err != nil {
		pool = x509.NewCertPool()
	}
	pool.AppendCertsFromPEM([]byte(ca))
	return pool
}

// Roots returns the company's CAs together with the system's, or nil if only the system's count.
func (n *Network) Roots() *x509.CertPool {
	if n == nil || n.roots == nil {
		return nil
	}
	return n.roots()
}

// Proxy is for http.Transport.Proxy. Requests to a loopback address never use a proxy.
func (n *Network) Proxy(r *http.Request) (*url.URL, error) {
	if n == nil || n.proxy == nil {
		return http.ProxyFromEnvironment(r)
	}
	return n.proxy(r.URL)
}

// RoundTrip sends a request over a connection of its own.
func (n *Network) RoundTrip(r *http.Request) (*http.Response, error) {
	transport := http.DefaultTransport.(*http.Transport).Clone()
	transport.Proxy, transport.DisableKeepAlives = n.Proxy, true
	transport.TLSClientConfig = &tls.Config{RootCAs: n.Roots()}
	transport.OnProxyConnectResponse = checkTunnel
	return transport.RoundTrip(r)
}

// checkTunnel returns an error if a proxy has refused an HTTPS connection. Go's own error is a bare status text, such as "Forbidden".
func checkTunnel(_ context.Context, _ *url.URL, _ *http.Request, response *http.Response) error {
	switch response.StatusCode {
	case http.StatusOK:
		return nil
	case http.StatusProxyAuthRequired:
		return errors.New("the proxy needs a valid login: check the user in its URL, and the bundle's file proxy-password")
	}
	return fmt.Errorf("the proxy refused the connection with HTTP status %d: "+
		"a host in your own network may belong in no_proxy", response.StatusCode)
}

// Current holds the Network of a running server, which a reload replaces.
type Current struct{ atomic.Pointer[Network] }

// Roots calls that method of the current Network.
func (c *Current) Roots() *x509.CertPool { return c.Load().Roots() }

// Proxy calls that method of the current Network.
func (c *Current) Proxy(r *http.Request) (*url.URL, error) { return c.Load().Proxy(r) }

// RoundTrip calls that method of the current Network.
func (c *Current) RoundTrip(r *http.Request) (*http.Response, error) { return c.Load().RoundTrip(r) }
