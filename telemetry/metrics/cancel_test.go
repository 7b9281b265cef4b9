package metrics

import (
	"context"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"testing/synctest"
	"time"
)

func TestACancelledScrapeLogsNothing(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var log strings.Builder
		m := New(Config{Logger: slog.New(slog.NewTextHandler(&log, nil))})
		ctx, cancel := context.WithCancel(t.Context())
		defer cancel()
		m.Watch(Sources{Ready: func() error { cancel(); time.Sleep(time.Second); return nil }})
		m.Handler().ServeHTTP(httptest.NewRecorder(), httptest.NewRequestWithContext(ctx, http.MethodGet, "/metrics", nil))
		time.Sleep(time.Minute)
		if synctest.Wait(); log.Len() > 0 {
			t.Errorf("logged %d lines: %.200s", strings.Count(log.String(), "\n"), log.String())
		}
	})
}
