package instance

import (
	"context"
	"log/slog"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/ticketing-io/ticketing/internal/base/certs"
)

func TestLogRemindsOfACertificateDaily(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const day = 24 * time.Hour
		term := certs.Term{Use: certs.UseAdmin, NotBefore: time.Now().Add(-1000 * day), NotAfter: time.Now().Add(92 * day)}
		ctx, cancel := context.WithTimeout(t.Context(), 93*day+time.Hour)
		defer cancel()
		var log strings.Builder
		logCertificates(ctx, slog.New(slog.NewTextHandler(&log, nil)), func() []certs.Term { return []certs.Term{term} })
		for text, want := range map[string]int{
			`WARN msg="certificate expires soon" use=admin`: 90, "Act now": 14, `ERROR msg="certificate has expired`: 2, "generate renew": 92,
		} {
			if got := strings.Count(log.String(), text); got != want {
				t.Errorf("got %d lines with %s, want %d", got, text, want)
			}
		}
	})
}
