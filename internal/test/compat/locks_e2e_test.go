//go:build e2e && unix

package compat

import (
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"time"

	"github.com/ticketing-io/ticketing/internal/test/testenv"
)

const clientToken = "the-client-token-of-these-tests"

// single starts a single server with client tokens, namespaces, a webhook and the HTTP API for locks.
// The returned observer uses it, and adds to the same names.
func (o *observer) single() *observer {
	posts := make(chan string, 1)
	webhook := httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		body, _ := io.ReadAll(r.Body) // an incomplete one fails as JSON
		select {
		case posts <- string(body):
		default:
		}
	}))
	o.t.Cleanup(webhook.Close)
	check(o.t, os.WriteFile(filepath.Join(o.dir, "webhook-url"), []byte(webhook.URL), 0o600))

	n := o.newServer("single")
	n.HTTP = testenv.FreeAddr(o.t)
	tokens := "us " + clientToken + "\nthem another-token-than-that-of-the-tests\n"
	check(o.t, os.WriteFile(filepath.Join(o.dir, "tokens"), []byte(tokens), 0o600))
	check(o.t, os.WriteFile(n.Config, fmt.Appendf(nil, `listen = %q
data_dir = "single"
client_tokens_file = "tokens"
http.listen = %q
webhook.url_file = "webhook-url"
admin = {listen = %q, credentials_file = "credentials"}
namespace = [
  {prefix = "theirs/", clients = ["them"], observers = ["us"]},
  {prefix = "small/", max_locks = 1, max_waiters = 1},
]
`, n.Addr, n.HTTP, n.Admin), 0o600))
	n.Start()
	s := *o
	s.addr, s.locks, s.admin = n.Addr, "http://"+n.HTTP, n.AdminURL
	s.env = []string{
		"TICKETING_ADDR=" + s.addr, "TICKETING_TOKEN=" + clientToken, "TICKETING_ADMIN=" + s.admin, "TICKETING_ADMIN_CREDENTIAL=" + s.token,
	}
	testenv.Await(o.t, "the single server", func() bool {
		_, _, code := s.run("acquire first --lease 30s --wait 5s")
		return code == 0
	})
	testenv.Await(o.t, "the first message to the webhook", func() bool { return len(posts) > 0 })
	s.document("webhook", <-posts)
	return &s
}

// call sends a request to the HTTP API for locks. It notes the status, the code and the fields of the answer under
// a name for the case. headers has pairs of name and value.
func (o *observer) call(name, route, body string, headers ...string) map[string]any {
	method, path, _ := strings.Cut(route, " ")
	r := must(http.NewRequestWithContext(o.t.Context(), method, o.locks+path, strings.NewReader(body)))
	r.Header = http.Header{"Authorization": {"Bearer " + clientToken}, "Content-Type": {"application/json"}}
	for i := 0; i < len(headers); i += 2 {
		r.Header.Set(headers[i], headers[i+1])
	}
	response, err := (&http.Client{Timeout: testenv.Patience}).Do(r)
	check(o.t, err)
	defer response.Body.Close()
	name = fmt.Sprintf("%s (%s)", route, name)
	answer := o.document(name, string(must(io.ReadAll(response.Body))))
	o.note("status", name, fmt.Sprint(response.StatusCode))
	for _, field := range []string{"code", "released", "exclusive", "durable", "ready"} {
		if value, ok := answer[field]; ok {
			o.note("value", name, field, fmt.Sprint(value))
		}
	}
	return answer
}

// lockAPI sends each field of each request, and provokes the errors that a healthy server can answer.
func (o *observer) lockAPI() {
	const (
		acquire, renew, release = "POST /v1/acquire", "POST /v1/renew", "POST /v1/release"
		cancel, holders         = "POST /v1/cancel", "POST /v1/holders"
		claim                   = `"claim": "01020304-0506-0708-090a-0b0c0d0e0f10"`
	)
	// grant returns the start of a request about a new grant.
	grant := func(key, fields string) string {
		answer := o.call(key, acquire, fmt.Sprintf(`{"key": %q%s}`, key, fields))
		return fmt.Sprintf(`{"key": %q, "token": %q`, key, answer["token"])
	}
	o.call("ready", "GET /v1/ready", "")

	plain := grant("plain", "")
	o.call("plain", renew, plain+"}")
	o.call("all fields", renew, plain+`, "lease": "250s", "name": "tester"}`)
	time.Sleep(2 * time.Millisecond) // the answer leaves out a held_ms of 0
	o.call("held", acquire, `{"key": "plain"}`)
	waiter := `{"key": "plain", "wait": "1m", "poll": "50ms", ` + claim
	stamp := o.call("poll", acquire, waiter+"}")["stamp"]
	o.call("poll again", acquire, waiter+fmt.Sprintf(`, "stamp": %q, "waited": "1s", "holding": ["7"]}`, stamp))
	o.call("waiter", cancel, `{"key": "plain", "name": "tester", `+claim+"}")
	o.call("plain", release, plain+"}")
	o.call("released", release, plain+"}")
	o.call("released", renew, plain+"}")

	grant("claimed", `, "minimum": "1h", "name": "tester", `+claim)
	o.call("holder", cancel, `{"key": "claimed", `+claim+"}")
	o.call("cooldown", release, grant("cooling", "")+`, "cooldown": "1d"}`)
	o.call("cooling down", acquire, `{"key": "cooling"}`)

	grant("readers", `, "shared": true`)
	grant("pool", `, "slots": 2, "note": "web-3:8080", "lease": "250s"`)
	version := o.call("plain", holders, `{"key": "pool"}`)["version"]
	o.call("wait", holders, fmt.Sprintf(`{"key": "pool", "version": %q, "wait": "10ms"}`, version))

	period := fmt.Sprintf(`, "once_per": "week", "zone": "UTC", "scheduled_at": %[1]q, "clock": %[1]q`, time.Now().Format(time.RFC3339))
	o.call("success", release, grant("weekly", period+`, "overdue": "8d"`)+`, "outcome": "succeeded", "name": "tester"}`)
	o.call("done", acquire, `{"key": "weekly"`+period+"}")
	for _, outcome := range []string{"cut_short", "signalled", "timed_out", "failed"} {
		o.call(outcome, release, grant("failing", `, "job": true`)+fmt.Sprintf(`, "outcome": %q, "exit": 3}`, outcome))
	}
	o.call("other zone", acquire, `{"key": "weekly", "once_per": "week", "zone": "Asia/Tokyo"}`)
	o.call("wrong clock", acquire, `{"key": "k", "once_per": "day", "zone": "UTC", "clock": "2020-01-01T00:00:00Z"}`)

	grant("small/1", `, "lease": "250s"`)
	o.call("quota", acquire, `{"key": "small/2"}`)
	o.call("namespace", acquire, `{"key": "theirs/k"}`)
	o.call("no key", acquire, `{}`)
	o.call("large", acquire, `{"key": "`+strings.Repeat("k", 100_000)+`"}`)
	o.call("wrong token", acquire, `{"key": "k"}`, "Authorization", "Bearer wrong")
	o.call("web page", acquire, `{"key": "k"}`, "Origin", "http://localhost")
	o.call("cluster", acquire, `{"key": "k"}`, "Ticketing-Cluster", "required")
	o.call("text", acquire, `{"key": "k"}`, "Content-Type", "text/plain")
	o.call("method", "GET /v1/acquire", "")
	o.call("path", "POST /v1/nothing", "{}")
}

// jobs notes the commands and metrics for what lockAPI has left: jobs, holders, the history and namespaces.
func (o *observer) jobs() {
	o.result("holder", "pool")
	o.result("jobs", "")
	o.result("jobs", "failing")
	o.result("jobs reset", "weekly")
	o.result("jobs forget", "failing")
	o.result("locks usage", "")
	o.result("locks end-cooldown", "cooling")
	o.result("locks release-all", "--prefix small/")
	// Failed tries are added up first, so they reach the history up to a second after the holds.
	testenv.Await(o.t, "the hold and the failed try in the history", func() bool {
		out, _, _ := o.run("history cooling --json")
		return strings.Contains(out, `"released"`) && strings.Contains(out, `"failed_tries":`)
	})
	o.result("history", "cooling")
	o.metrics()

	env, _, _ := o.run("run job --timeout 1m -- /usr/bin/env")
	for line := range strings.Lines(env) {
		if name, _, _ := strings.Cut(line, "="); strings.HasPrefix(name, "TICKETING_") {
			o.note("variable-of-job", name)
		}
	}
	for _, line := range []string{"run small/1 --try -- /bin/sh", "run job --timeout 50ms -- /bin/sleep 60", "run", "run job -- /nothing", "jobs nothing"} {
		_, _, code := o.run(line)
		o.note("exit", fmt.Sprint(code), line)
	}
}
