package main

import (
	"context"
	"crypto/rand"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"strings"
	"sync/atomic"
)

// httpLocker uses the HTTP API with Go's standard client, and a claim for each acquire.
type httpLocker struct {
	client *http.Client
	url    string
	token  string // the client token, or ""
}

var httpWorkers atomic.Int64

// openHTTP spreads the workers over all addresses, like a load balancer.
func openHTTP(_ context.Context, addrs []string) (locker, error) {
	addr := addrs[httpWorkers.Add(1)%int64(len(addrs))]
	scheme := "http://"
	if clientTLS != nil {
		scheme = "https://"
	}
	client := &http.Client{Transport: &http.Transport{TLSClientConfig: clientTLS}}
	return httpLocker{client, scheme + addr + "/v1/", clientToken}, nil
}

func (h httpLocker) lock(ctx context.Context, key string) (func() error, error) {
	var claim [16]byte
	rand.Read(claim[:])
	answer, err := h.post(ctx, "acquire", fmt.Sprintf(`{"key":%q,"claim":"%x","lease":"%v","wait":"%ds"}`, key, claim, lease, ticketingWait))
	if err != nil {
		return nil, err
	}
	var grant struct{ Token string }
	if err := json.Unmarshal(answer, &grant); err != nil {
		return nil, err
	}
	return func() error {
		_, err := h.post(ctx, "release", fmt.Sprintf(`{"key":%q,"token":%q}`, key, grant.Token))
		return err
	}, nil
}

func (h httpLocker) post(ctx context.Context, operation, body string) ([]byte, error) {
	req, err := http.NewRequestWithContext(ctx, http.MethodPost, h.url+operation, strings.NewReader(body))
	if err != nil {
		return nil, err
	}
	req.Header.Set("Content-Type", "application/json")
	if h.token != "" {
		req.Header.Set("Authorization", "Bearer "+h.token)
	}
	resp, err := h.client.Do(req)
	if err != nil {
		return nil, err
	}
	defer resp.Body.Close()
	answer, err := io.ReadAll(resp.Body)
	if resp.StatusCode != http.StatusOK {
		return nil, fmt.Errorf("%s: %s", resp.Status, answer)
	}
	return answer, err
}
