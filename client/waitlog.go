package client

import (
	"context"
	"log/slog"
	"sync"
	"time"
)

const (
	// firstWaitWarning is when a wait of Hold is logged first. The pause between two warnings then doubles,
	// up to longestWaitSilence.
	firstWaitWarning   = 10 * time.Second
	longestWaitSilence = time.Hour
)

// tryAdvice is added to the warning of a try that stalls.
const tryAdvice = "Try looks for a server for up to 30 seconds; to fail sooner, set a short Wait instead, or give the context a deadline"

// waitLog logs who holds the key during a long wait of Hold. Until the first warning, it is only a timer.
type waitLog struct {
	h      *holder
	ctx    context.Context // for the logger's handler
	logger *slog.Logger
	began  time.Duration

	mu    sync.Mutex
	timer *time.Timer // nil when the wait has ended
	pause time.Duration
}

// logLongWait starts the log of a wait. It returns nil if the program has no logger for it.
func (h *holder) logLongWait(ctx context.Context) *waitLog {
	logger := h.waitLogger()
	if logger == nil || !logger.Enabled(ctx, slog.LevelWarn) {
		return nil
	}
	w := &waitLog{h: h, ctx: ctx, logger: logger, began: h.b.clock.mono(), pause: firstWaitWarning}
	w.mu.Lock()
	defer w.mu.Unlock()
	w.timer = time.AfterFunc(w.pause, w.warn)
	return w
}

// waitLogger returns the logger for a long wait, or nil.
func (h *holder) waitLogger() *slog.Logger {
	reportsItself := h.options.Waiting != nil || h.options.OnWait != nil
	if reportsItself && !h.b.hasLogger {
		return nil
	}
	if h.forScheduler {
		return h.logger
	}
	return h.b.programLogger()
}

// stop ends the log. No warning follows, although a request for the holders may still be on its way. w may be nil.
func (w *waitLog) stop() {
	if w == nil {
		return
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	w.timer.Stop()
	w.timer = nil
}

func (w *waitLog) warn() {
	waited := w.h.b.clock.mono() - w.began
	key := w.h.waitingKey()
	attrs := []slog.Attr{slog.String("key", key), slog.Duration("waited", waited.Round(time.Second))}
	attrs = append(attrs, w.explain(key)...)
	if w.h.options.Try {
		attrs = append(attrs, slog.String("advice", tryAdvice))
	}
	level := slog.LevelWarn
	isStandby := w.h.campaign != nil && w.h.waitStatus().Queued
	if isStandby {
		level = slog.LevelInfo
	}

	w.mu.Lock()
	defer w.mu.Unlock()
	if w.timer == nil {
		return
	}
	w.logger.LogAttrs(w.ctx, level, "still waiting for the lock", attrs...)
	w.pause = min(2*w.pause, longestWaitSilence)
	w.timer.Reset(w.pause)
}

// explain returns the reason of the wait, and the oldest holder if a server names one.
func (w *waitLog) explain(key string) []slog.Attr {
	status := w.h.waitStatus()
	if !status.Queued { // during an outage nobody would answer, and a crowded server must be left alone
		return []slog.Attr{slog.String("reason", status.Reason)}
	}
	answer, err := w.h.b.observeOnce(w.ctx, key, observeRequest{})
	if err != nil {
		return []slog.Attr{slog.String("reason", status.Reason)}
	}
	seen := observationOf(answer)
	if len(seen.Holders) == 0 {
		return []slog.Attr{slog.String("reason", "the key is cooling down")}
	}

	oldest := seen.Holders[0]
	attrs := []slog.Attr{slog.String("reason", "another client holds the lock"), slog.String("holder", oldest.Name)}
	if oldest.Note != "" {
		attrs = append(attrs, slog.String("note", oldest.Note))
	}
	if oldest.ReservedFor > 0 {
		attrs = append(attrs, slog.Duration("reserved_for", oldest.ReservedFor.Round(time.Second)))
	}
	if seen.Count > 1 {
		attrs = append(attrs, slog.Int("holders", seen.Count))
	}
	return attrs
}
