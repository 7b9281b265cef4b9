package notify

import (
	"bytes"
	"context"
	"crypto/x509"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"strings"
	"time"

	"github.com/ticketing-io/ticketing/core/config"
)

const (
	postTimeout = 5 * time.Second
	// maxError limits the text of an error in bytes. It can quote a response that is not HTTP.
	maxError = 400
)

// companyNetwork is a transport from package outbound.
type companyNetwork interface {
	Proxy(*http.Request) (*url.URL, error)
	Roots() *x509.CertPool
}

// post sends JSON or a mail to a receiver, or a GET request if the body is nil. Its answer and its error contain no secret.
func post(ctx context.Context, transport http.RoundTripper, t config.Target, body []byte) (Answer, error) {
	if formats[t.Format].mails {
		return sendMail(ctx, transport, t, body)
	}
	ctx, cancel := context.WithTimeout(ctx, postTimeout)
	defer cancel()
	method := http.MethodPost
	if body == nil {
		method = http.MethodGet
	}
	req, err := http.NewRequestWithContext(ctx, method, formats[t.Format].url(t), bytes.NewReader(body))
	if err != nil {
		return Answer{}, errors.New("invalid URL")
	}
	if body != nil {
		req.Header.Set("Content-Type", "application/json")
	}
	req.Close = true
	proxy := proxyOf(transport, req)
	hidden := append(secretsOf(t), proxySecrets(proxy)...)

	// Following a redirect could turn the POST into a GET that succeeds.
	client := http.Client{Transport: transport, CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse }}
	res, err := client.Do(req)
	if e, ok := errors.AsType[*url.Error](err); ok {
		err = withoutHost(e.Err, req.URL.Hostname())
	}
	if err != nil {
		return Answer{viaProxy: proxy != nil}, errors.New(shorten(hidden.hide(plainText(err.Error())), maxError))
	}
	defer res.Body.Close()

	text, _ := io.ReadAll(io.LimitReader(res.Body, maxAnswer)) // the status decides, even if the body breaks off
	answer := Answer{Status: res.StatusCode, Body: hidden.hide(plainText(string(text)))}
	answer.viaProxy = proxy != nil && req.URL.Scheme == "http" // an answer within TLS is the receiver's
	if res.StatusCode/100 != 2 {
		answer.RetryAfter = retryAfter(res.Header, time.Now())
		return answer, fmt.Errorf("HTTP status %d", res.StatusCode)
	}
	return answer, nil
}

// proxyOf returns the proxy for a request, or nil.
func proxyOf(transport http.RoundTripper, req *http.Request) *url.URL {
	network, isCompany := transport.(companyNetwork)
	if !isCompany {
		return nil
	}
	proxy, _ := network.Proxy(req) // the request fails with the same error
	return proxy
}

// proxySecrets returns the login for a proxy, whose error page may repeat it.
func proxySecrets(proxy *url.URL) secrets {
	if proxy == nil || proxy.User == nil {
		return nil
	}
	return secretsOf(config.Target{URL: "http://" + proxy.User.String() + "@"})
}

// withoutHost hides the host in an error, because some services have the secret there.
func withoutHost(err error, host string) error {
	text := err.Error()
	if host != "" && strings.Contains(text, host) {
		text = strings.ReplaceAll(text, host, "***") + " (the host is hidden, because the URL is confidential)"
	}
	return errors.New(text)
}
