//go:build e2e

package notify

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/ticketing-io/ticketing/internal/test/released"
	"github.com/ticketing-io/ticketing/internal/test/testcluster"
	"github.com/ticketing-io/ticketing/internal/test/testenv"
)

// callerTrace is the ID of a trace that its client hasn't sampled.
const callerTrace = "4bf92f3577b34da6a3ce929d0e0e4736"

// eventLog is a stand-in for PagerDuty that keeps all events.
type eventLog struct {
	mu     sync.Mutex
	events []pagerEvent
}

func (l *eventLog) ServeHTTP(_ http.ResponseWriter, r *http.Request) {
	var e pagerEvent
	if json.NewDecoder(r.Body).Decode(&e) == nil {
		l.mu.Lock()
		defer l.mu.Unlock()
		l.events = append(l.events, e)
	}
}

// ofStuckLock returns the first trigger about a stuck lock, and whether its incident has been resolved.
func (l *eventLog) ofStuckLock() (trigger pagerEvent, wasResolved bool) {
	l.mu.Lock()
	defer l.mu.Unlock()
	for _, e := range l.events {
		if trigger.DedupKey == "" && strings.Contains(e.Payload.Summary, "is stuck") {
			trigger = e
		}
		wasResolved = wasResolved || e.Action == "resolve" && e.DedupKey == trigger.DedupKey
	}
	return trigger, wasResolved
}

// send returns the body of a response, or else the error.
func send(ctx context.Context, method, url, token, body string) string {
	ctx, cancel := context.WithTimeout(ctx, 10*time.Second)
	defer cancel()
	request, err := http.NewRequestWithContext(ctx, method, url, strings.NewReader(body))
	if err != nil {
		return err.Error()
	}
	request.Header.Set("Content-Type", "application/json")
	request.Header.Set("Authorization", "Bearer "+token)
	request.Header.Set("Traceparent", "00-"+callerTrace+"-00f067aa0ba902b7-00")
	response, err := http.DefaultClient.Do(request)
	if err != nil {
		return err.Error()
	}
	defer response.Body.Close()
	answer, _ := io.ReadAll(response.Body) // the caller misses what it looks for
	return string(answer)
}

// The test mostly waits, because a stuck lock alerts only after three minutes.
func TestAHungServiceHasARowATraceAndAnAlertThatOutlastsARollback(t *testing.T) {
	t.Parallel()
	pager := new(eventLog)
	receiver := httptest.NewServer(pager)
	t.Cleanup(receiver.Close)
	c := testcluster.New(t, testcluster.Options{Single: true, Program: released.Program(t, released.Latest)})
	n := c.Nodes[0]
	c.Start() // only data from the last release can roll back to it
	n.Stop()
	n.Program = c.Program
	for name, text := range map[string]string{"url": receiver.URL, "key": strings.Repeat("0", 32)} {
		if err := os.WriteFile(filepath.Join(n.Dir, name), []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	n.Set("webhook.receiver", []map[string]string{
		{"name": "pager", "format": "pagerduty", "url_file": "url", "routing_key_file": "key"},
	})
	c.Start()

	var held testcluster.Answer
	testenv.Await(t, "the lock", func() bool {
		held = n.Post("acquire", `{"key": "inventory", "lease": "2m", "name": "sync-0 recount[1]"}`)
		return held.Token != 0
	})
	clientToken, adminToken, api := c.Token(), c.AdminToken(), n.URL+"/v1/"
	var clients sync.WaitGroup
	t.Cleanup(clients.Wait)
	clients.Go(func() {
		renewal := fmt.Sprintf(`{"key": "inventory", "token": "%d", "lease": "2m"}`, held.Token)
		const request = `{"key": "inventory", "wait": "200ms", "name": "web-0 checkout[1]"}`
		for ctx := t.Context(); ctx.Err() == nil; time.Sleep(time.Second) {
			send(ctx, http.MethodPost, api+"renew", clientToken, renewal)
			send(ctx, http.MethodPost, api+"acquire", clientToken, request)
		}
	})
	await := func(path, text string) {
		t.Helper()
		testenv.Await(t, text+" in "+path, func() bool {
			return strings.Contains(send(t.Context(), http.MethodGet, n.AdminURL+path, adminToken, ""), text)
		})
	}
	await("/api/v1/problems", "sync-0 recount[1] has held the lock")
	await("/api/v1/search?q="+callerTrace, `"inventory"`)
	await("/api/v1/traces/"+callerTrace, "ticketing.caller_trace_id")

	var trigger pagerEvent
	testenv.AwaitWithin(t, 4*time.Minute+testenv.Patience, "the alert", func() bool {
		trigger, _ = pager.ofStuckLock()
		return trigger.DedupKey != ""
	})
	if !strings.HasPrefix(trigger.Payload.Summary, `lock "inventory" is stuck: sync-0 recount[1] has held`) {
		t.Errorf("got %+v", trigger)
	}
	const metric = `ticketing_namespace_stuck_locks{prefix="*"} 1`
	await("/metrics", metric)
	status, restart := n.Command("status"), n.Command("status", "--can-restart")
	if status.Code != 0 || !strings.Contains(status.Output, "sync-0 recount") || restart.Code != 0 || !n.Ready() {
		t.Errorf("want a healthy server that names the holder, got %+v and %+v", status, restart)
	}

	for _, n.Program = range []string{c.Program, released.Program(t, released.Latest)} {
		n.Stop()
		n.Start()
		await("/metrics", metric)
		if _, wasResolved := pager.ofStuckLock(); wasResolved {
			t.Errorf("a restart with %s has resolved the alert", n.Program)
		}
	}

	n.Post("release", `{"key": "inventory", "token": "%d"}`, held.Token)
	testenv.Await(t, "the end of the alert", func() bool {
		_, wasResolved := pager.ofStuckLock()
		return wasResolved
	})
}
