package client

import (
	"context"
	"errors"
	"log/slog"
	"testing"
	"time"

	"github.com/ticketing-io/ticketing/core/wire"
	"github.com/ticketing-io/ticketing/internal/clientlib/clienthook"
)

func TestHookSaysWhichQueryIsWorthRetrying(t *testing.T) {
	inLab(t, func(l *lab) {
		b := l.broker()
		report := wire.Request{Op: wire.OpWatch, Key: "k", Ext: &wire.Fields{}}
		_, err := clienthook.Query(context.Background(), b, report)
		if !errors.Is(err, ErrTimeout) || !clienthook.WorthRetrying(err) {
			l.Errorf("without a server: got %v, want a timeout that is worth retrying", err)
		}

		report.Key = ""
		_, err = clienthook.Query(context.Background(), b, report)
		if !errors.Is(err, ErrInvalidKey) || clienthook.WorthRetrying(err) {
			l.Errorf("without a key: got %v, want a final ErrInvalidKey", err)
		}
	})
}

func TestHookReturnsTheTermsOfHold(t *testing.T) {
	inLab(t, func(l *lab) {
		b := l.broker()
		terms, err := clienthook.Terms(b, "k", HoldOptions{Overdue: time.Hour})
		if err != nil || terms.Overdue != time.Hour {
			l.Errorf("got %+v, %v", terms, err)
		}

		_, err = clienthook.Terms(b, "k", HoldOptions{Again: true})
		if !errors.Is(err, ErrInvalidOptions) {
			l.Errorf("got %v, want ErrInvalidOptions", err)
		}
	})
}

func TestHookReturnsTheLoggerOfATicket(t *testing.T) {
	own := slog.New(slog.DiscardHandler)
	for configured, want := range map[*slog.Logger]*slog.Logger{own: own, nil: slog.Default()} {
		inLab(t, func(l *lab) {
			l.node(testAddr).auto = grantEverything(singleReady)
			b := l.broker(func(c *Config) { c.Logger = configured })
			ticket, err := b.Acquire(context.Background(), "k", time.Second, DefaultLease, 0)
			if err != nil {
				l.Fatal(err)
			}
			if clienthook.Logger(ticket) != want {
				l.Errorf("wrong logger with Config.Logger %v", configured)
			}
		})
	}
}
