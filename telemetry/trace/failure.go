package trace

import (
	"context"
	"errors"
	"regexp"
	"strings"
	"sync"
)

// httpStatus matches the status in the SDK's error for a response. The type of that error is internal.
var httpStatus = sync.OnceValue(func() *regexp.Regexp {
	return regexp.MustCompile(`failed to send to \S+ (\d{3}) `)
})

// summarize says why an export failed, or returns "" for nil. Every console user can read the result, so it doesn't quote the error,
// in which a collector may repeat the API key.
func summarize(err error) string {
	if err == nil {
		return ""
	}
	text := err.Error()
	status := httpStatus().FindStringSubmatch(text)
	switch {
	case errors.Is(err, errRedirect):
		return errRedirect.Error()
	case errors.Is(err, errWebPage):
		return errWebPage.Error()
	case grpcAnswer().MatchString(text):
		return "the collector expects gRPC on this port, but the server sends HTTP"
	case status != nil:
		return "HTTP status " + status[1]
	case strings.Contains(text, "x509: "): // gRPC keeps only the text
		return "the collector's certificate isn't trusted"
	case strings.Contains(text, "proxyconnect "):
		return "the proxy can't be reached"
	case isUnreachable(err), errors.Is(err, context.DeadlineExceeded):
		return "the collector is unavailable"
	}
	return "the collector or a proxy rejected them"
}

// LastFailure says why the last export failed, without any secret. It returns "" after a success, and before the first export.
func (e *Exporter) LastFailure() string {
	if e == nil {
		return ""
	}
	text, _ := e.lastFailure.Load().(string)
	return text
}
