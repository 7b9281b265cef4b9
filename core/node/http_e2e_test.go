package node_test

import (
	"crypto/tls"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"slices"
	"strings"
	"testing"
	"time"
	_ "time/tzdata"

	"github.com/ticketing-io/ticketing/core/internal/testca"
	"github.com/ticketing-io/ticketing/core/node"
	"github.com/ticketing-io/ticketing/internal/test/testenv"
)

// httpAnswer is an answer of the HTTP API. Its Status is 0 after an error.
type httpAnswer struct {
	Status               int
	Code, Message, Token string
	Durable              bool
}

// postJSON sends one request on a new connection. headers are names and values.
func postJSON(n *node.Node, secure *tls.Config, operation, body string, headers ...string) (a httpAnswer) {
	req, _ := http.NewRequest(http.MethodPost, fmt.Sprintf("http://%s/v1/%s", n.HTTPAddr(), operation), strings.NewReader(body))
	if secure != nil {
		req.URL.Scheme = "https"
	}
	req.Header.Set("Content-Type", "application/json")
	for i := 0; i < len(headers); i += 2 {
		req.Header.Set(headers[i], headers[i+1])
	}
	resp, err := (&http.Client{Timeout: 2 * time.Minute, Transport: &http.Transport{TLSClientConfig: secure, DisableKeepAlives: true}}).Do(req)
	if err != nil {
		return httpAnswer{Message: err.Error()}
	}
	defer resp.Body.Close()
	a.Status = resp.StatusCode
	json.NewDecoder(resp.Body).Decode(&a)
	return a
}

// postToLeader repeats a request until a leader answers. Unlike testenv.Await, it may run in any goroutine.
func postToLeader(n *node.Node, operation, body string) httpAnswer {
	for end := time.Now().Add(testenv.Patience); ; time.Sleep(20 * time.Millisecond) {
		if a := postJSON(n, nil, operation, body); a.Status != http.StatusServiceUnavailable || time.Now().After(end) {
			return a
		}
	}
}

// awaitWaiter returns the index of the node on which a key has a waiter.
func awaitWaiter(t *testing.T, key string, nodes ...*node.Node) (i int) {
	t.Helper()
	testenv.Await(t, "a waiter for "+key, func() bool {
		i = slices.IndexFunc(nodes, func(n *node.Node) bool { return n != nil && n.Service().Key(key).Waiters > 0 })
		return i >= 0
	})
	return i
}

func TestHTTPJobRunsOnceThroughAnyNodeAndAChangeOfLeader(t *testing.T) {
	t.Parallel()
	c := newTestCluster(t, 3)
	for _, flags := range c.flags {
		flags["http-listen"] = "127.0.0.1:0"
	}
	c.startAll()
	now, zone := time.Now().UTC(), "UTC"
	if now.Hour() == 23 {
		zone = "Asia/Tokyo" // the day must not end during the test
	}
	run := func(claim int) string {
		return fmt.Sprintf(`{"key": "job", "claim": "0123456789abcdef%016d", "lease": "250s", "wait": "100s", "once_per": "day", "zone": %q, "scheduled_at": %q}`,
			claim, zone, now.Format(time.RFC3339))
	}
	first := postToLeader(c.nodes[0], "acquire", run(1))
	for _, n := range c.nodes {
		if a := postToLeader(n, "acquire", run(1)); a != first || a.Status != 200 || !a.Durable {
			t.Fatalf("got %+v, then %+v", first, a)
		}
	}
	leader := max(0, slices.IndexFunc(c.nodes, func(n *node.Node) bool { return n.State().Serving }))
	follower, second := c.nodes[(leader+1)%3], make(chan httpAnswer, 1)
	go func() { second <- postToLeader(follower, "acquire", run(2)) }()
	awaitWaiter(t, "job", c.nodes...)
	c.stop(leader)
	awaitWaiter(t, "job", c.nodes...)
	if a := postToLeader(follower, "release", `{"key": "job", "outcome": "succeeded", "token": "`+first.Token+`"}`); a.Status != 200 {
		t.Fatalf("release: got %+v", a)
	}
	if a := <-second; a.Status != 409 || a.Code != "done" || a.Token != "" {
		t.Errorf("second run: got %+v", a)
	}
}

// The server reads a usual request itself, and hands the connection to package http for a long one.
func TestHTTPSServesUsualAndLongRequestsOnOneConnection(t *testing.T) {
	ca := testca.New(t)
	cert, key := ca.Server(t).WriteFiles(t, t.TempDir())
	n, _, _ := start(t, map[string]string{"http-listen": "127.0.0.1:0", "tls-cert": cert, "tls-key": key})
	client := &http.Client{Timeout: time.Minute, Transport: &http.Transport{TLSClientConfig: &tls.Config{RootCAs: ca.Pool()}}}
	defer client.CloseIdleConnections()
	for i, padding := range []int{0, 0, 6000, 0} {
		body := fmt.Sprintf(`{"key": "k%d"}%s`, i, strings.Repeat(" ", padding))
		resp, err := client.Post(fmt.Sprintf("https://%s/v1/acquire", n.HTTPAddr()), "application/json", strings.NewReader(body))
		if err != nil {
			t.Fatal(err)
		}
		answer, _ := io.ReadAll(resp.Body)
		resp.Body.Close()
		if resp.StatusCode != 200 {
			t.Fatalf("request %d: got %s %s", i, resp.Status, answer)
		}
	}
	open := n.Clients().OpenConnections()
	if len(open) != 1 {
		t.Errorf("got the connections %+v", open)
	}

	plain := postJSON(n, nil, "acquire", `{"key": "k"}`)
	if plain.Status != 400 {
		t.Errorf("a client without TLS got %+v", plain)
	}
}

func TestHTTPUsesTheCertificatesAndTokensOfTheLockPort(t *testing.T) {
	ca, dir := testca.New(t), t.TempDir()
	cert, key := ca.Server(t).WriteFiles(t, dir)
	flags := map[string]string{
		"http-listen": "127.0.0.1:0", "tls-cert": cert, "tls-key": key, "tls-client-ca": ca.WriteFile(t, dir),
		"client-tokens-file": write(t, dir, "tokens", []byte("app first-secret-of-the-app\n")),
	}
	n, _, _ := start(t, flags)
	trusted := &tls.Config{RootCAs: ca.Pool(), Certificates: []tls.Certificate{ca.Client(t).TLS()}}
	send := func(secure *tls.Config, headers ...string) httpAnswer {
		return postJSON(n, secure, "acquire", `{"key": "k", "lease": "250s", "wait": "100s"}`, append(headers, "Authorization", "Bearer first-secret-of-the-app")...)
	}
	if plain, anonymous := send(nil), send(&tls.Config{RootCAs: ca.Pool()}); plain.Status == 200 || anonymous.Status != 0 {
		t.Errorf("without TLS: %+v; without a certificate: %+v", plain, anonymous)
	}
	if wrong, a := send(trusted, "Ticketing-Cluster", "required"), send(trusted); wrong.Code != "not_cluster" || a.Status != 200 {
		t.Fatalf("got %+v and %+v", wrong, a)
	}
	waiter := make(chan httpAnswer, 1)
	go func() { waiter <- send(trusted) }()
	awaitWaiter(t, "k", n)
	if open := n.Clients().OpenConnections(); open[len(open)-1].Client != "app" || open[len(open)-1].Subject == "" {
		t.Errorf("got the connections %+v", open)
	}
	write(t, dir, "tokens", []byte("app second-secret-of-the-app\n"))
	if err := n.Reload(load(t, flags)); err != nil {
		t.Fatal(err)
	}
	if a := <-waiter; a.Status != 401 {
		t.Errorf("after the reload: got %+v", a)
	}
}
