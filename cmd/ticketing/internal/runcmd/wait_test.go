package runcmd

import (
	"context"
	"errors"
	"net"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/ticketing-io/ticketing/client"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli/exitcode"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli/lockcli"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli/runflags"
	"github.com/ticketing-io/ticketing/core/calendar/period"
	"github.com/ticketing-io/ticketing/internal/clientlib/clienthook"
)

// brokerWithoutServer returns a broker whose connections all fail, without touching the network.
func brokerWithoutServer(t *testing.T) *client.Broker {
	broker, err := client.New(client.Config{Addrs: []string{lockcli.DefaultAddr}, Dial: func(context.Context, string, string) (net.Conn, error) {
		return nil, errors.New("connection refused")
	}})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { broker.Close() })
	return broker
}

func TestAJobWithoutAServerWarnsOnceAndGivesUp(t *testing.T) {
	t.Setenv("TZ", "") // an unknown zone would be an error
	for wait, want := range map[time.Duration]time.Duration{runflags.WaitForever: outageLimit, time.Hour: time.Hour} {
		synctest.Test(t, func(t *testing.T) {
			broker := brokerWithoutServer(t)
			var stderr strings.Builder
			r := &runner{p: &cli.Program{Stderr: &stderr}, key: "k", broker: broker, flags: runflags.Flags{OncePer: period.Week, Wait: wait, WaitGiven: wait != runflags.WaitForever}}
			began := time.Now() // a Friday or Saturday
			f, _ := errors.AsType[*cli.Fault](r.hold(t.Context(), nil))
			if took := time.Since(began); f == nil || f.Exit != exitcode.RunUnavailable || !strings.Contains(f.Error(), "refused") || took.Round(time.Minute) != want {
				t.Errorf("after %v: %v", took, f)
			}
			if text := stderr.String(); strings.Count(text, "\n") != 1 || !strings.Contains(text, "after 5s: not connected") {
				t.Errorf("stderr: %q", text)
			}
		})
	}
}

func TestAJobThatTriesWaitsOutAGracePeriodWithinItsPeriod(t *testing.T) {
	synctest.Test(t, func(t *testing.T) { // it is midnight
		grace := clienthook.GracePeriodError("no grants")
		for flags, want := range map[string]bool{
			"--try --schedule=@daily --zone=UTC":         true,
			"--try --once-per=day --zone=UTC":            true,
			"--try --cooldown=1m":                        true,
			"--try --once-per=minute --zone=UTC --again": true,
			"--try --once-per=minute --zone=UTC":         false,
			"--try --schedule=@hourly --zone=UTC":        false,
			"--wait=5s --schedule=@daily --zone=UTC":     false,
			"--try":                                      false,
		} {
			r := runnerWith(t, time.Now(), strings.Fields(flags)...)
			<-time.After(time.Hour)
			if r.triesAgain(grace, time.Now()) != want {
				t.Errorf("%s: want %t", flags, want)
			}
			if r.triesAgain(client.ErrBusy, time.Now()) || r.triesAgain(grace, time.Now().Add(-outageLimit)) {
				t.Errorf("%s: it tries again without a grace period, or without a limit", flags)
			}
		}
	})
}
