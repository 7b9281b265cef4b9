package main

import (
	"encoding/json"
	"net/http"
	"strings"
	"testing"
)

func TestHTTPSharesLocksAndMetricsWithTheLockPort(t *testing.T) {
	s := startServer(t, "--admin-listen", "127.0.0.1:0", "--http-listen", "127.0.0.1:0")
	var serving struct{ HTTP string }
	if err := json.Unmarshal([]byte(s.log.await(`"http":`)), &serving); err != nil {
		t.Fatal(err)
	}
	acquireToken(t, s.env(), "taken", "--lease", "250s")
	client := http.Client{Timeout: timeout}
	for _, key := range []string{"taken", "free"} {
		resp, err := client.Post("http://"+serving.HTTP+"/v1/acquire", "application/json", strings.NewReader(`{"key": "`+key+`", "lease": "250s"}`))
		if err != nil {
			t.Fatal(err)
		}
		resp.Body.Close()
	}
	_, scrape := get(t, s.adminAddr(), "/metrics")
	has(t, scrape, "ticketing_keys_held 2", "ticketing_http_connections_limit 4096",
		`ticketing_http_requests_total{code="held",operation="acquire"} 1`, `ticketing_http_requests_total{code="ok",operation="acquire"} 1`)
}
