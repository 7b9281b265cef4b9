package crontabcmd

import (
	"context"
	"fmt"
	"time"

	"github.com/ticketing-io/ticketing/client"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli/lockcli"
	"github.com/ticketing-io/ticketing/core/wire"
	"github.com/ticketing-io/ticketing/internal/clientlib/clienthook"
)

// declareTime is how long each request of a declaration is repeated while no server takes it. An election takes less.
const declareTime = 10 * time.Second

// declareGap separates a declaration from the previous one. The server doesn't withdraw jobs that were declared after
// a declaration began, but the wire's rounding and the server's clock can each make that moment a millisecond too early.
const declareGap = 10 * time.Millisecond

// declaredJob is a job that a file starts.
type declaredJob struct {
	Key, Schedule, Zone string
	LateAfter           time.Duration // 0 for the default
	Watched             bool
	Label, Caveat       string
}

// declareJobs replaces what this machine has declared for a file, and returns the keys that the file no longer has.
// It withdraws those last, so the server expects too much after an error, never too little.
func declareJobs(ctx context.Context, broker *client.Broker, file string, jobs []declaredJob) (withdrawn []string, err error) {
	lockcli.Sleep(ctx, declareGap)
	version, began := lockcli.RandomID(), time.Now()
	ask := func(j declaredJob) (*wire.Fields, error) {
		x := &wire.Fields{Declaration: wire.Declaration{File: file, Watched: j.Watched, Caveat: j.Caveat}}
		x.Label = j.Label
		x.Version, x.Schedule, x.Zone, x.LateAfter = version, j.Schedule, j.Zone, j.LateAfter
		return declareOne(ctx, broker, wire.Request{Op: wire.OpDeclare, Key: j.Key, Ext: x}, began)
	}

	for _, j := range jobs {
		if j.Key == "" { // the request would withdraw the jobs that follow
			return nil, fmt.Errorf("declare: %w: it is empty", client.ErrInvalidKey)
		}
		_, err = ask(j)
		if err != nil {
			return nil, err
		}
	}
	for {
		answer, err := ask(declaredJob{})
		if err != nil || answer.Withdrawn == "" {
			return withdrawn, err
		}
		withdrawn = append(withdrawn, answer.Withdrawn)
	}
}

func declareOne(ctx context.Context, broker *client.Broker, r wire.Request, began time.Time) (*wire.Fields, error) {
	err := r.Check()
	if err != nil {
		return nil, fmt.Errorf("declare %q: %w: %w", r.Key, client.ErrInvalidOptions, err)
	}
	giveUp := time.Now().Add(declareTime)
	for {
		r.Ext.Waited = time.Since(began)
		answer, err := clienthook.Query(ctx, broker, r)
		if !clienthook.WorthRetrying(err) || time.Now().After(giveUp) {
			return answer, err
		}
		lockcli.Sleep(ctx, lockcli.QueryPause) // the next attempt notices its end
	}
}
