package deploycmd

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/ticketing-io/ticketing/admin/apitypes"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli/admincli"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli/exitcode"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli/view"
)

const (
	defaultTurnTimeout = 2 * time.Minute
	// turnPoll is the time between two attempts to get a turn.
	turnPoll = time.Second
	// turnCheck limits the check of the members after the turn was granted, because the turn ends soon
	// (restartLease in admin/api).
	turnCheck = 2 * time.Second
)

// restartTurn makes nodes restart one after the other. The cluster itself has a lock for that.
type restartTurn struct {
	on      bool
	timeout time.Duration
}

// await returns when this node may be drained and then restarted, or an error after the timeout.
func (t *restartTurn) await(ctx context.Context, c *admincli.Call, reason string) error {
	if !t.on {
		return nil
	}
	var node struct {
		ID                 string
		Clustered, Durable bool
	}
	if err := c.Get(ctx, "/node", nil, &node); err != nil {
		return err
	}
	if !node.Durable {
		return cli.NewFault(exitcode.Refused, errors.New("this server keeps its locks in memory: a restart would lose them"),
			"The server was not drained.", "Restart it when no job needs its lock. To keep locks over a restart, start it without --in-memory.")
	}
	if !node.Clustered {
		return nil
	}
	waiting, cancel := context.WithTimeout(ctx, t.timeout)
	defer cancel()
	for last := ""; ; {
		err := takeTurn(waiting, c, node.ID, reason)
		if err == nil {
			return nil
		}
		if waiting.Err() == nil && err.Error() != last {
			last = err.Error()
			fmt.Fprintf(c.Cmd.ErrOrStderr(), "waiting: %s\n", cli.Indented(cli.Printable(last)))
		}
		select {
		case <-time.After(turnPoll):
		case <-waiting.Done():
			if ctx.Err() != nil {
				return err
			}
			const todo = `When "ticketing status --can-restart" succeeds, ` +
				`run "ticketing drain --in-turn" and then restart the node.`
			return cli.NewFault(exitcode.Error, fmt.Errorf("no turn to restart within %s: %s", t.timeout, cmp.Or(last, err.Error())),
				"The node was not drained. It still has to be restarted.", todo)
		}
	}
}

// takeTurn makes one attempt. Other nodes may restart while it waits for the lock, so it checks them again.
func takeTurn(ctx context.Context, c *admincli.Call, id, reason string) error {
	if err := othersHealthy(ctx, c, id); err != nil {
		return err
	}
	if err := c.Act(ctx, "take-restart-turn", reason, admincli.Fields{"id": id}); err != nil {
		return err
	}
	ctx, cancel := context.WithTimeout(ctx, turnCheck)
	defer cancel()
	return othersHealthy(ctx, c, id)
}

// othersHealthy returns an error unless the leader sees that the other members are healthy and can do without
// this one. A cluster of one voter restarts like a single server.
func othersHealthy(ctx context.Context, c *admincli.Call, id string) error {
	var cluster apitypes.Cluster
	if err := c.Get(ctx, "/cluster", nil, &cluster); err != nil {
		return err
	}
	var voters []string
	for _, m := range cluster.Members {
		if m.Votes() {
			voters = append(voters, m.ID)
		}
		switch {
		case m.ID == id && m.Needed != "":
			return admincli.NeededError(&m)
		case m.ID == id:
		case m.Health != apitypes.Healthy:
			m.For = 0 // each attempt would give another text
			return fmt.Errorf("member %s is %s", m.ID, strings.ToLower(view.HealthOf(&m)))
		case m.Reason != "":
			return fmt.Errorf("member %s is not ready: %s", m.ID, m.Reason)
		}
	}
	if len(voters) == 2 && slices.Contains(voters, id) {
		return errors.New("the cluster needs both of its voters: add or promote a third, or accept an outage and drain without --in-turn")
	}
	return nil
}
