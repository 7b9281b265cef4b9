package instance

import (
	"context"
	"log/slog"
	"slices"
	"time"

	"github.com/ticketing-io/ticketing/internal/base/certs"
	"github.com/ticketing-io/ticketing/telemetry/metrics"
)

const (
	// certificateCheck is how often a node compares its certificates with the clock.
	certificateCheck = time.Minute
	// certificateReminder is how often it repeats a message about them in its log.
	certificateReminder = 24 * time.Hour
)

// certificates returns the terms of the certificates in effect, and of their CAs.
func (i *Instance) certificates() []certs.Term { return i.node.State().Facts.Certificates }

func (i *Instance) certificateMetrics() (list []metrics.Certificate) {
	for _, term := range i.certificates() {
		list = append(list, metrics.Certificate(term))
	}
	return list
}

// expiredCaveat returns what /readyz adds to its answer after a certificate has expired, or "".
func (i *Instance) expiredCaveat() string {
	expired := func(t certs.Term) bool { return t.Stage(certs.Now()) == certs.Expired }
	if !slices.ContainsFunc(i.certificates(), expired) {
		return ""
	}
	return "a certificate has expired, so new connections fail: renew it (ticketing generate renew)"
}

// logCertificates logs each certificate that ends soon or has ended: when it reaches a stage, and then daily.
// It returns when the context ends.
func logCertificates(ctx context.Context, log *slog.Logger, terms func() []certs.Term) {
	type subject struct {
		use   string
		stage certs.Stage
	}
	next := map[subject]time.Time{}
	for {
		now := certs.Now()
		for _, term := range terms() {
			s := subject{term.Use, term.Stage(now)}
			if s.stage != certs.Valid && !now.Before(next[s]) {
				logTerm(ctx, log, term, s.stage)
				next[s] = now.Add(certificateReminder)
			}
		}
		select {
		case <-time.After(certificateCheck):
		case <-ctx.Done():
			return
		}
	}
}

func logTerm(ctx context.Context, log *slog.Logger, term certs.Term, stage certs.Stage) {
	level, text := slog.LevelWarn, "certificate expires soon"
	if stage == certs.Expired {
		level, text = slog.LevelError, "certificate has expired; new connections fail"
	}
	log.Log(ctx, level, text, "use", term.Use, "expires", term.NotAfter.UTC().Format(time.RFC3339), "hint", certs.Cure(term.IsCA(), stage))
}
