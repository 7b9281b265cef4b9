package instance

import (
	"context"
	"log/slog"
	"testing"
	"time"

	"github.com/ticketing-io/ticketing/core/config"
	"github.com/ticketing-io/ticketing/core/lock"
	"github.com/ticketing-io/ticketing/core/node"
	"github.com/ticketing-io/ticketing/core/service"
	"github.com/ticketing-io/ticketing/telemetry/events"
)

func TestAPlannedRestartIsNoExpiredLock(t *testing.T) {
	cfg := config.Default()
	cfg.Listen, cfg.Admin.Listen = "127.0.0.1:0", "127.0.0.1:0"
	noEnv := func(string) (string, bool) { return "", false }
	i, err := Start(t.Context(), Config{Node: cfg, Env: noEnv, Logger: slog.New(slog.DiscardHandler), Level: new(slog.LevelVar)})
	if err != nil {
		t.Fatal(err)
	}
	const key = "ticketing-restart"
	for n, holder := range []lock.Holder{{Name: "restart of n1"}, {Name: "an admin's script", Addr: "10.0.0.1:5"}} {
		end := service.End{Token: uint64(n + 1), Holder: holder, Expired: true, At: time.Now(), Held: 10 * time.Second}
		i.observe(node.Options{}).Service.LeaseEnded(&service.LeaseEvent{Key: key, End: end})
	}
	i.Close(context.Background()) // passes the events on

	past := i.console.api.Memory.History.Past(key)
	if len(past) != 2 || past[1].End != events.Released || past[0].End != events.Expired {
		t.Errorf("only the script's lock has expired, but got %+v", past)
	}
}
