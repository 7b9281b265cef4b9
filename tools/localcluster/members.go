//go:build unix

package main

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/ticketing-io/ticketing/internal/base/safedecode"
)

const (
	// settleTimeout is the time within which the cluster must elect a leader, or a started node must catch up.
	settleTimeout = time.Minute
	// pollInterval is the pause between two questions about the members.
	pollInterval = 250 * time.Millisecond
)

// members is the part of "ticketing members list --json" that this program needs.
type members struct {
	Leader string   `json:"leader"`
	List   []member `json:"members"`
}

type member struct {
	ID     string `json:"id"`
	Health string `json:"health"`
}

func (m members) hasLeader() bool { return m.Leader != "" }

// allHealthy reports whether the cluster has a leader, and all nodes have caught up with it.
func (m members) allHealthy() bool {
	isUnwell := func(one member) bool { return one.Health != "healthy" }
	return m.hasLeader() && !slices.ContainsFunc(m.List, isUnwell)
}

// follower returns the first member that doesn't lead.
func (m members) follower() string {
	i := slices.IndexFunc(m.List, func(one member) bool { return one.ID != m.Leader })
	return m.List[max(i, 0)].ID
}

// members asks a node about the members.
func (c *cluster) members(ctx context.Context, id string) (m members, err error) {
	out, err := c.admin(ctx, id, "members", "list", "--json")
	if err != nil {
		return m, err
	}
	err = safedecode.Settings.JSON(out, &m)
	return m, err
}

// awaitMembers asks a node about the members until done accepts the answer. It fails at once if a node ends meanwhile.
func (c *cluster) awaitMembers(ctx context.Context, id string, done func(members) bool) (members, error) {
	ctx, cancel := context.WithTimeout(ctx, settleTimeout)
	defer cancel()
	type answer struct {
		members
		err error
	}
	result := make(chan answer, 1)
	go func() { // ends with ctx
		m, err := c.pollMembers(ctx, id, done)
		result <- answer{m, err}
	}()
	select {
	case a := <-result:
		return a.members, a.err
	case p := <-c.ended:
		c.forget(p)
		cancel()
		<-result
		return members{}, p.failure()
	}
}

func (c *cluster) pollMembers(ctx context.Context, id string, done func(members) bool) (members, error) {
	var state any = "no answer"
	for {
		err := pause(ctx, pollInterval)
		if err != nil {
			return members{}, fmt.Errorf("the cluster isn't ready after %s: %v", settleTimeout, state)
		}
		m, err := c.members(ctx, id)
		switch {
		case err == nil && done(m):
			return m, nil
		case err == nil:
			state = m.List
		case ctx.Err() == nil:
			state = err
		}
	}
}

// failure describes the unexpected end of a node.
func (p *process) failure() error {
	return fmt.Errorf("%s has ended (%s). Its log ends with:\n%s", p.id, p.cmd.ProcessState, strings.Join(p.last, "\n"))
}
