//go:build e2e && unix

package librarytest

import (
	"fmt"
	"io"
	"net/http"
	"slices"
	"strings"
	"sync"

	otlp "go.opentelemetry.io/proto/otlp/trace/v1"
	"google.golang.org/protobuf/proto"
)

// collector keeps the spans that servers export with OTLP over HTTP.
type collector struct {
	mu    sync.Mutex
	spans []*otlp.Span
}

func (c *collector) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	body, _ := io.ReadAll(r.Body) // an incomplete one doesn't decode
	var export otlp.TracesData
	err := proto.Unmarshal(body, &export)
	if err != nil {
		w.WriteHeader(http.StatusBadRequest)
		return
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	for _, resource := range export.ResourceSpans {
		for _, scope := range resource.ScopeSpans {
			c.spans = append(c.spans, scope.Spans...)
		}
	}
}

func (c *collector) all() []*otlp.Span {
	c.mu.Lock()
	defer c.mu.Unlock()
	return slices.Clone(c.spans)
}

// below describes the spans in a caller's trace. It leaves out the stages of an acquire, and the answers of followers.
func (c *collector) below(traceparent string) string {
	var names []string
	for _, span := range c.all() {
		name := describeSpan(span)
		isInTrace := strings.HasPrefix(traceparent, fmt.Sprintf("00-%x-", span.TraceId))
		isDetail := slices.Contains([]string{"queue", "commit", "deliver", "acquire:redirected"}, name)
		if isInTrace && !isDetail {
			names = append(names, name)
		}
	}
	return listed(names)
}

func describeSpan(span *otlp.Span) string {
	text := span.Name
	for _, a := range span.Attributes {
		if span.Name == "acquire" && a.Key == "ticketing.outcome" {
			text += ":" + a.Value.GetStringValue()
		}
	}
	if span.Status.GetCode() == otlp.Status_STATUS_CODE_ERROR {
		text += "!"
	}
	return text
}
