package openid

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"slices"
	"time"

	"github.com/coreos/go-oidc/v3/oidc"
	"golang.org/x/oauth2"

	"github.com/ticketing-io/ticketing/internal/base/loopback"
)

const (
	// callTime is the time for one call to the provider.
	callTime = 4 * time.Second
	// maxResponse and maxResponseHeader limit a response of the provider, in bytes.
	maxResponse       = 1 << 20
	maxResponseHeader = 64 << 10

	// discoveryTime is how long the result of a discovery is used, even a failure. It is short, so that a browser
	// isn't sent to a provider that is down, and a repaired provider works at once. It still keeps strangers from
	// flooding the provider through this process.
	discoveryTime = 2 * time.Second
)

// provider is a discovered provider.
type provider struct {
	*oidc.Provider
	endpoint    oauth2.Endpoint
	acceptsBody bool // it offers client_secret_post
}

// discovery is the result of the last discovery.
type discovery struct {
	provider *provider
	err      error
	at       time.Time
}

// discover returns the provider's current endpoints.
func (c *Client) discover(ctx context.Context) (*provider, error) {
	select {
	case c.discovering <- struct{}{}:
		defer func() { <-c.discovering }()
	case <-ctx.Done():
		return nil, fmt.Errorf("discover the provider: %w", ctx.Err())
	}
	if time.Since(c.discovered.at) < discoveryTime {
		return c.discovered.provider, c.discovered.err
	}

	ctx = context.WithoutCancel(ctx) // other users get the result too; callTime limits each call
	p, err := c.readDiscovery(ctx)
	if _, isUnreachable := errors.AsType[*url.Error](err); isUnreachable {
		p, err = c.readDiscovery(ctx)
	}
	if err != nil {
		err = fmt.Errorf("discover the provider: %w", err)
	}
	c.discovered = discovery{provider: p, err: err, at: time.Now()}
	return p, err
}

func (c *Client) readDiscovery(ctx context.Context) (*provider, error) {
	found, err := oidc.NewProvider(ctx, c.config.Issuer)
	if mismatch, ok := errors.AsType[*oidc.IssuerMismatchError](err); ok {
		return nil, fmt.Errorf("its issuer is %q, but admin.oidc.issuer is %q", mismatch.Discovered, mismatch.Provided)
	}
	if _, ok := errors.AsType[x509.UnknownAuthorityError](err); ok {
		return nil, errors.New("its certificate is from an unknown CA, which admin.oidc.ca must name, or outbound.ca in cluster.toml")
	}
	if err != nil {
		return nil, err
	}

	endpoint := found.Endpoint()
	page, err := url.Parse(endpoint.AuthURL)
	if err != nil || !isSecure(page) {
		return nil, fmt.Errorf("its authorization endpoint doesn't use https: %q", endpoint.AuthURL)
	}

	// The library would try both styles. The second attempt would then hide the error of the first.
	var offers struct {
		Methods []string `json:"token_endpoint_auth_methods_supported"`
	}
	if err := found.Claims(&offers); err != nil {
		return nil, err
	}
	acceptsHeader := len(offers.Methods) == 0 || slices.Contains(offers.Methods, "client_secret_basic")
	endpoint.AuthStyle = oauth2.AuthStyleInParams
	if acceptsHeader && c.config.ClientSecret != "" {
		endpoint.AuthStyle = oauth2.AuthStyleInHeader
	}
	acceptsBody := slices.Contains(offers.Methods, "client_secret_post")
	return &provider{Provider: found, endpoint: endpoint, acceptsBody: acceptsBody}, nil
}

func isSecure(u *url.URL) bool {
	return u.Scheme == "https" || u.Scheme == "http" && loopback.Is(u.Host)
}

// newWebClient returns the client for all calls to the provider. It follows no redirect, because that could lead
// the client secret to another host.
func newWebClient(c *Config) *http.Client {
	transport := &http.Transport{
		Proxy:                  c.Proxy,
		OnProxyConnectResponse: checkTunnel,
		TLSClientConfig:        &tls.Config{RootCAs: c.CA, MinVersion: tls.VersionTLS12},
		TLSHandshakeTimeout:    callTime,
		DisableKeepAlives:      true,
		MaxResponseHeaderBytes: maxResponseHeader,
	}
	return &http.Client{
		Transport:     limitedTransport{transport},
		Timeout:       callTime,
		CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse },
	}
}

// checkTunnel keeps a proxy's refusal from reading like the provider's. Go's own error is a bare status text.
func checkTunnel(_ context.Context, _ *url.URL, _ *http.Request, response *http.Response) error {
	if response.StatusCode == http.StatusOK {
		return nil
	}
	return fmt.Errorf("the proxy refused the connection with HTTP status %d: "+
		"check its login, or add the provider to no_proxy", response.StatusCode)
}

// limitedTransport requires TLS, and limits the size of responses.
type limitedTransport struct{ next http.RoundTripper }

// RoundTrip implements http.RoundTripper.
func (t limitedTransport) RoundTrip(r *http.Request) (*http.Response, error) {
	if !isSecure(r.URL) {
		return nil, errors.New("the provider's endpoint doesn't use https")
	}
	response, err := t.next.RoundTrip(r)
	if err != nil {
		return nil, err
	}
	response.Body = http.MaxBytesReader(nil, response.Body, maxResponse)
	return response, nil
}
