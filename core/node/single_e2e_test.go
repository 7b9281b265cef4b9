//go:build e2e

package node_test

import (
	"net/http"
	"testing"
)

// The request waits for only two seconds, so the start must not take longer.
func TestTimingTheFirstHTTPRequestWaitsForASingleServerToStart(t *testing.T) {
	t.Parallel()
	n, _, _ := start(t, map[string]string{"http-listen": "127.0.0.1:0", "data-dir": t.TempDir()})
	if a := postJSON(n, nil, "acquire", `{"key": "k"}`); a.Status != http.StatusOK {
		t.Errorf("got %+v", a)
	}
}
