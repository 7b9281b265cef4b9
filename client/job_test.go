package client

import (
	"context"
	"encoding/hex"
	"encoding/json"
	"errors"
	"os"
	"strings"
	"testing"
	"time"
)

func TestAJobStopsWaitingBeforeItsNextCall(t *testing.T) {
	for _, c := range []struct {
		name    string
		options HoldOptions
		outage  bool
		want    time.Duration
	}{
		{"outage", HoldOptions{Schedule: "*/5 * * * *"}, true, 5*time.Minute - jobMargin},
		{"outage of a daily job", HoldOptions{Schedule: "@daily"}, true, time.Hour - jobMargin},
		{"outage with a limit", HoldOptions{Schedule: "@daily", Wait: 2 * time.Hour}, true, 2 * time.Hour},
		{"outage with a period", HoldOptions{OncePer: time.Minute}, true, time.Minute - jobMargin},
		{"held beyond the assumed tick", HoldOptions{Schedule: "0 */2 * * *"}, false, 2*time.Hour - jobMargin},
		{"held with a long limit", HoldOptions{Schedule: "* * * * *", Wait: time.Hour}, false, time.Minute - jobMargin},
	} {
		t.Run(c.name, func(t *testing.T) {
			inCluster(t, func(l *lab, _ *cluster, b *Broker) {
				midnight := time.Now().Truncate(time.Hour)
				if c.outage {
					b = l.broker(func(c *Config) { c.Addrs = []string{"nowhere:5225"} })
				} else {
					holder := l.holdKeys(b, HoldOptions{}, "k")
					holder.wantWorking(true)
					defer holder.succeed()
				}
				c.options.Location = time.UTC
				job, err := b.Job(l.Context(), "k", c.options, func(context.Context, *Ticket) error {
					l.Error("the work has started")
					return nil
				})
				if err != nil {
					l.Fatal(err)
				}
				job()
				wantBetween(l, "the wait", time.Since(midnight), c.want, c.want+jobMargin/2)
			})
		})
	}
}

func TestAnInvalidJobFailsBeforeItsFirstTick(t *testing.T) {
	inLab(t, func(l *lab) {
		b := l.broker(func(c *Config) { c.Addrs = []string{"nowhere:5225"} })
		if _, err := b.Job(l.Context(), "Nightly report", nightly, nil); !errors.Is(err, ErrInvalidKey) {
			l.Errorf("a key with a space: got %v", err)
		}
		fixed := with(nightly, func(o *HoldOptions) { o.ScheduledAt = time.Now() })
		if _, err := b.Job(l.Context(), "k", fixed, nil); !errors.Is(err, ErrInvalidOptions) {
			l.Errorf("a fixed start: got %v", err)
		}
	})
}

func TestAJobMustSayHowOftenItRuns(t *testing.T) {
	for name, c := range map[string]struct {
		options HoldOptions
		runs    int
	}{
		"nothing":    {HoldOptions{Try: true, Record: true, Overdue: Day}, 0},
		"period":     {hourly, 1},
		"cooldown":   {HoldOptions{Cooldown: time.Minute}, 1},
		"minimum":    {HoldOptions{Minimum: time.Minute}, 1},
		"every call": {HoldOptions{EveryCall: true}, 2},
	} {
		inCluster(t, func(l *lab, _ *cluster, b *Broker) {
			runs := 0
			job, err := b.Job(l.Context(), "k", c.options, func(context.Context, *Ticket) error { runs++; return nil })
			if c.runs == 0 {
				wantText(l, err, "EveryCall")
				return
			}
			job()
			job()
			if runs != c.runs {
				l.Errorf("%s: got %d runs, want %d", name, runs, c.runs)
			}
		})
	}
}

func TestAJobRefusesAGuardBelowASecond(t *testing.T) {
	inLab(t, func(l *lab) {
		b := l.broker()
		const brief = 999 * time.Millisecond
		for _, options := range []HoldOptions{{Cooldown: 60}, {Minimum: 300}, {Cooldown: brief, Minimum: brief}} {
			_, err := b.Job(l.Context(), "k", options, nil)
			wantKinds(l, err, "unsupported duration")
			wantText(l, err, "must be 1s to 7 days", "nanoseconds")
		}
		for _, options := range []HoldOptions{
			{Cooldown: time.Second}, {Cooldown: time.Hour, Minimum: brief},
			{Schedule: "@daily", Cooldown: brief}, {EveryCall: true, Cooldown: brief},
		} {
			_, err := b.Job(l.Context(), "k", options, nil)
			wantKinds(l, err)
		}
	})
}

func TestTheErrorForAnInvalidKeyNamesKeyFor(t *testing.T) {
	inCluster(t, func(l *lab, _ *cluster, b *Broker) {
		err := l.holdKeys(b, HoldOptions{}, "a b").join().err
		if !errors.Is(err, ErrInvalidKey) || !strings.Contains(err.Error(), "client.KeyFor") {
			l.Errorf("got %v", err)
		}
		l.holdKeys(b, HoldOptions{}, KeyFor("a b")).succeed()
	})
}

func TestKeyForAgreesWithTheOtherLibraries(t *testing.T) {
	text, err := os.ReadFile("../clients/testdata/keys.json")
	if err != nil {
		t.Fatal(err)
	}
	var cases []struct{ Name, Hex, Key string }
	if err := json.Unmarshal(text, &cases); err != nil || len(cases) == 0 {
		t.Fatalf("%d cases: %v", len(cases), err)
	}
	for _, c := range cases {
		if strings.ContainsRune(c.Name, '\ufffd') { // half of a surrogate pair, which JSON can't give to Go
			continue
		}
		bytes, err := hex.DecodeString(c.Hex)
		if got := KeyFor(c.Name + string(bytes)); got != c.Key || err != nil {
			t.Errorf("%+v: got %q, %v", c, got, err)
		}
	}
}
