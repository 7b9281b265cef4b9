//go:build e2e

package librarytest

import (
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"os"
	"os/exec"
	"regexp"
	"slices"
	"sync"
	"testing"

	"github.com/ticketing-io/ticketing/internal/test/testenv"
)

const javaAgent = "io.opentelemetry.javaagent:opentelemetry-javaagent:2.21.0"

// javaAgentOptions make the agent trace one method, and print its span instead of sending it anywhere.
var javaAgentOptions = []string{
	"-Dotel.instrumentation.common.default-enabled=false",
	"-Dotel.instrumentation.methods.enabled=true",
	"-Dotel.instrumentation.methods.include=Traced[handle]",
	"-Dotel.java.enabled.resource.providers=io.opentelemetry.instrumentation.resources.ProcessRuntimeResourceProvider",
	"-Dotel.traces.exporter=console", "-Dotel.metrics.exporter=none", "-Dotel.logs.exporter=none",
}

var printedSpan = regexp.MustCompile(`'Traced.handle' : (\w{32}) (\w{16})`)

func TestJavaAgentGivesRequestsTheCallersTrace(t *testing.T) {
	onlyWith(t, "java")
	t.Parallel()
	server := watchRequests(t, serve(t).HTTP)
	agent := "-javaagent:" + testenv.JavaTool(t, javaAgent)
	java := testenv.JavaTestProgram(t, "Traced", "/opentelemetry/") // the program lacks OpenTelemetry's API
	cmd := exec.CommandContext(t.Context(), java[0], slices.Concat([]string{agent}, javaAgentOptions, java[1:])...)
	cmd.Env = slices.Concat(os.Environ(), clientEnv, []string{"TICKETING_URL=" + server.url})
	out, err := cmd.CombinedOutput()
	span := printedSpan.FindStringSubmatch(string(out))
	if err != nil || span == nil {
		t.Fatalf("want a span, got %v:\n%s", err, out)
	}

	want := "00-" + span[1] + "-" + span[2] + "-01"
	requests := server.takeRequests()
	if len(requests) < 2 {
		t.Errorf("got %d requests, want an acquire and a release", len(requests))
	}
	for _, header := range requests {
		if got := header.Get("traceparent"); got != want {
			t.Errorf("got the traceparent %q, want %q", got, want)
		}
	}
}

// watchedNode is a proxy in front of a node's HTTP API. It keeps the headers of the lock requests.
type watchedNode struct {
	url string

	mu       sync.Mutex
	requests []http.Header
}

func watchRequests(t *testing.T, addr string) *watchedNode {
	n := new(watchedNode)
	proxy := httputil.NewSingleHostReverseProxy(&url.URL{Scheme: "http", Host: addr})
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.Method == http.MethodPost {
			n.mu.Lock()
			n.requests = append(n.requests, r.Header)
			n.mu.Unlock()
		}
		proxy.ServeHTTP(w, r)
	}))
	t.Cleanup(server.Close)
	n.url = server.URL
	return n
}

// takeRequests returns the headers of the requests since its last call.
func (n *watchedNode) takeRequests() []http.Header {
	n.mu.Lock()
	defer n.mu.Unlock()
	requests := n.requests
	n.requests = nil
	return requests
}
