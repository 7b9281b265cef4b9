//go:build e2e

package inspectcmd

import (
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"regexp"
	"strings"
	"sync"
	"testing"
	"time"

	collector "go.opentelemetry.io/proto/otlp/collector/trace/v1"
	otlp "go.opentelemetry.io/proto/otlp/trace/v1"
	"google.golang.org/protobuf/proto"

	"github.com/ticketing-io/ticketing/admin/access"
	"github.com/ticketing-io/ticketing/admin/apitypes"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/clitest"
	"github.com/ticketing-io/ticketing/internal/test/testenv"
)

// runSpans is a collector that keeps the spans of runs, by the TRACEPARENT that their children would have.
type runSpans struct{ sync.Map }

func (s *runSpans) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	body, _ := io.ReadAll(r.Body)
	var export collector.ExportTraceServiceRequest
	err := proto.Unmarshal(body, &export)
	if err != nil {
		w.WriteHeader(http.StatusBadRequest)
	}
	for _, resource := range export.ResourceSpans {
		for _, span := range resource.ScopeSpans[0].Spans {
			if span.Name == "run" {
				s.Store(fmt.Sprintf("00-%x-%x-01", span.TraceId, span.SpanId), span)
			}
		}
	}
}

func (s *runSpans) await(t *testing.T, traceparent string) *otlp.Span {
	t.Helper()
	var span any
	testenv.Await(t, "the span "+traceparent, func() bool {
		span, _ = s.Load(traceparent)
		return span != nil
	})
	return span.(*otlp.Span)
}

// startTraced starts a server that samples nothing by itself. exporter is the variable with its collector.
func startTraced(t *testing.T, flags ...string) (s *clitest.Server, spans *runSpans, exporter string) {
	spans = new(runSpans)
	receiver := httptest.NewServer(spans)
	t.Cleanup(receiver.Close)
	exporter = "OTEL_EXPORTER_OTLP_ENDPOINT=" + receiver.URL
	s = clitest.StartServerWith(t, []string{exporter, "OTEL_BSP_SCHEDULE_DELAY=20"}, append(flags, "--trace-sample-ratio", "0")...)
	return s, spans, exporter
}

// runEchoing runs a job that prints its TRACEPARENT, and returns that.
func runEchoing(t *testing.T, env []string, key string, watched bool, exit int) string {
	t.Helper()
	script := fmt.Sprintf(`echo "$TRACEPARENT"; exit %d`, exit)
	r := clitest.Run(t, env, "run", key, fmt.Sprint("--watch-only=", watched), "--overdue", "1h", "--", "sh", "-c", script)
	if r.Code != exit {
		t.Fatal(r)
	}
	return strings.TrimSpace(r.Stdout)
}

func TestALockedAndAWatchedFailureAppearAlike(t *testing.T) {
	t.Parallel()
	token, credential, err := access.NewCredential("viewer", access.Viewer, time.Time{})
	clitest.NoErrors(t, err)
	credentials, err := access.Format([]access.Credential{credential})
	clitest.NoErrors(t, err)
	s, spans, exporter := startTraced(t, "--admin-credentials-file", clitest.WriteFile(t, "credentials", string(credentials)))
	history := []string{"history", "--admin", s.AdminURL, "--credential-file", clitest.WriteFile(t, "token", token)}

	for key, watched := range map[string]bool{"locked": false, "watched": true} {
		span := spans.await(t, runEchoing(t, s.Env(exporter), key, watched, 3))
		traceID := fmt.Sprintf("%x", span.TraceId)
		if span.Status.GetCode() != otlp.Status_STATUS_CODE_ERROR || len(span.ParentSpanId) > 0 {
			t.Errorf("%s: got the span %v", key, span)
		}

		s.AwaitLog(fmt.Sprintf(`"msg":"job run failed","key":%q,"outcome":"failed","exit_code":3`, key))
		s.AwaitLog(`"trace_id":"` + traceID)

		listed := regexp.MustCompile(`(?s)\(0 succeeded, 1 failed.*Key ` + key + `.*  run failed\s.*exit code 3`)
		testenv.Await(t, "the history of "+key, func() bool { return listed.MatchString(clitest.Run(t, nil, append(history, key)...).Stdout) })

		var failures apitypes.Activity
		clitest.NoErrors(t, json.Unmarshal(getAs(t, s, token, "/api/v1/activity?kind=failure&key="+key), &failures))
		if len(failures.Entries) != 1 || !failures.Entries[0].Run || failures.Entries[0].Event.Trace != traceID {
			t.Fatalf("%s: got %+v", key, failures.Entries)
		}
		var page apitypes.RunDetails
		clitest.NoErrors(t, json.Unmarshal(getAs(t, s, token, "/api/v1/run?key="+key+"&token="+failures.Entries[0].Event.Token), &page))
		if page.Run.Code != 3 || page.Run.Watched != watched || page.TraceID != traceID || page.Address == "" {
			t.Errorf("%s: got the page %+v", key, page)
		}
	}
	metrics := string(getAs(t, s, token, "/metrics"))
	if !strings.Contains(metrics, `ticketing_job_runs_total{outcome="failed",prefix="*"} 2`+"\n") {
		t.Errorf("got %s", metrics)
	}

	status := clitest.Run(t, nil, append([]string{"status"}, history[1:]...)...).Stdout
	if !regexp.MustCompile(`jobs limit +1 of 10000\nwatched limit +1 of 20000\n`).MatchString(status) {
		t.Errorf("got %s", status)
	}
}

func getAs(t *testing.T, s *clitest.Server, token, path string) []byte {
	t.Helper()
	request, err := http.NewRequestWithContext(t.Context(), http.MethodGet, s.AdminURL+path, nil)
	clitest.NoErrors(t, err)
	request.Header.Set("Authorization", "Bearer "+token)
	response, err := (&http.Client{Timeout: testenv.Patience}).Do(request)
	clitest.NoErrors(t, err)
	defer response.Body.Close()
	body, err := io.ReadAll(response.Body)
	clitest.NoErrors(t, err)
	return body
}

func TestAJobGetsOnlyAParentThatIsExported(t *testing.T) {
	t.Parallel()
	const caller = "00-0102030405060708090a0b0c0d0e0f10-1112131415161718-01"
	s, spans, _ := startTraced(t)
	for _, watched := range []bool{false, true} {
		span := spans.await(t, runEchoing(t, s.Env("TRACEPARENT="+caller), "k", watched, 0))
		if fmt.Sprintf("00-%x-%x-01", span.TraceId, span.ParentSpanId) != caller {
			t.Errorf("watched: %t: got %v", watched, span)
		}
		unsampled := runEchoing(t, s.Env(), "k", watched, 0)
		if unsampled != "" {
			t.Errorf("watched: %t: an unsampled run has the parent %s", watched, unsampled)
		}
	}

	withoutCollector := clitest.StartServer(t)
	inherited := runEchoing(t, withoutCollector.Env("TRACEPARENT="+caller), "k", false, 0)
	if inherited != caller {
		t.Errorf("got %s from a server that exports nothing", inherited)
	}
}
