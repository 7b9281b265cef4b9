//go:build unix

package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"slices"
	"strings"
	"time"

	"github.com/ticketing-io/ticketing/deploy"
	"github.com/ticketing-io/ticketing/tools/localcluster/internal/shop"
)

const (
	// downtime is how long a killed node stays down after the failover, so that the visitor can see the cluster without it.
	downtime = 8 * time.Second
	// leadTime is how long a leader serves after a transfer before it is killed, so that the clients have found it.
	leadTime = 3 * time.Second
	// maxTypedAhead is how many keys are remembered while the demo is busy.
	maxTypedAhead = 4
)

const demoPortAdvice = `Is another demo running? To use other ports: make demo ARGS='-port 5525'`

// demoSettings are the settings in which the demo's nodes differ from the defaults.
func demoSettings() map[string]any {
	return map[string]any{
		"max_total_waiters": shop.MaxWaiters,
		"trace":             map[string]any{"sample_ratio": 1.0},
		"metrics":           map[string]any{"max_job_keys": 100},
		// With longer timeouts, a busy laptop causes no elections of its own.
		"cluster": map[string]any{"heartbeat_timeout": "1s", "election_timeout": "1s", "leader_lease_timeout": "1s"},
	}
}

// demo is the cluster of "make demo".
type demo struct {
	*cluster
	display
	console  string           // the node that serves the visitor's console, and is never killed
	comeback <-chan time.Time // fires when the dead nodes must start again; nil while all are running
}

// runDemo runs the shop on a temporary cluster until ctx ends or the visitor quits.
func runDemo(ctx context.Context, o options, in io.Reader, out io.Writer) (err error) {
	spec := newSpec("shop", "shop", o.port)
	spec.Settings = demoSettings()
	spec.ConsoleChanges = true
	err = checkPorts(spec.Nodes, demoPortAdvice)
	if err != nil {
		return err
	}
	dir, err := os.MkdirTemp("", "ticketing-demo-")
	if err != nil {
		return err
	}
	g, err := newGroup(dir)
	if err != nil {
		return errors.Join(err, os.Remove(dir))
	}
	d := &demo{cluster: newCluster(dir, o.program, g, io.Discard), display: newDisplay(out)}
	d.spec = spec
	// The visitor's variables could point the nodes at real data. The local sockets go where they are deleted with the rest.
	d.env = []string{"PATH=" + os.Getenv("PATH"), "HOME=" + dir, "TMPDIR=" + dir, "RUNTIME_DIRECTORY=" + dir}

	ctx, quit := context.WithCancel(ctx)
	defer quit()
	keys := make(chan rune, maxTypedAhead)
	restore := readKeys(in, func(key rune) {
		if key == quitKey {
			quit()
		}
		select {
		case keys <- key:
		default:
		}
	})
	defer restore()

	err = d.play(ctx, keys)
	if ctx.Err() != nil {
		err = nil
	}
	err = errors.Join(err, g.end())
	d.awaitEnd()
	if err == nil {
		d.printf("\nThe demo has ended, and its data is deleted.\n")
	}
	return err
}

// play starts the nodes and the shop, and obeys the visitor's keys until ctx ends. It leaves the nodes running.
func (d *demo) play(ctx context.Context, keys <-chan rune) error {
	d.printf("Starting three nodes...\n")
	err := d.render(nil)
	if err != nil {
		return err
	}
	err = d.startNodes()
	if err != nil {
		return err
	}
	state, err := d.awaitMembers(ctx, d.spec.Nodes[0].ID, members.allHealthy)
	if err != nil {
		return err
	}
	d.console = state.follower()

	business, err := shop.Open(ctx, shop.Config{
		Addrs: d.addrs(), TokenFile: d.path("clients", "shop", "token"), Program: d.program, Dir: d.path("scripts"),
		Command: d.command, Announce: d.event,
	})
	if err != nil {
		return err
	}
	defer business.Close()
	d.welcome()
	return d.serve(ctx, keys)
}

// startNodes starts the nodes that aren't running. They live until their group ends, so the shop can release its locks first.
func (d *demo) startNodes() error { return d.startMissing(context.Background()) }

func (d *demo) welcome() {
	d.printf(`
  A small shop now runs on a cluster of three nodes. Sign in to its console:

    Address      %s
    Admin token  %s

  Within three minutes, you can find out:

    Who makes the checkout wait?         Overview
    When does the current lease expire?  Keys, then checkout
    Was an order processed twice?        Overview
    Which job failed, and why?           Overview
    Why were clients rejected?           Overview, after the flash sale
    What did the last deploy break?      Overview, after two minutes
    What happens when the leader dies?   History, after you press k
    How do I add a client or a user?     Settings

  Press %s to kill the leader, %s to see the admin token again, or %s to quit.

`, d.bold(d.address()), d.bold(d.adminToken()), d.bold("k"), d.bold("l"), d.bold("q"))
}

// serve obeys the visitor's keys and restarts killed nodes, until ctx ends or a node fails.
func (d *demo) serve(ctx context.Context, keys <-chan rune) error {
	for {
		var err error
		select {
		case <-ctx.Done():
			return nil
		case key := <-keys:
			err = d.obey(ctx, key)
		case <-d.comeback:
			err = d.revive(ctx)
		case p := <-d.ended:
			d.forget(p)
			if p.cmd.ProcessState.ExitCode() > 0 {
				return p.failure()
			}
			d.event("%s was stopped from outside.", p.id)
		}
		if ctx.Err() != nil {
			return nil
		}
		if err != nil {
			d.event("%v", err)
		}
		isNodeDown := len(d.running) < len(d.spec.Nodes)
		if isNodeDown && d.comeback == nil {
			d.comeback = time.After(downtime)
		}
	}
}

func (d *demo) obey(ctx context.Context, key rune) error {
	switch key {
	case 'k':
		return d.killLeader(ctx)
	case 'l':
		d.event("Sign in at %s with the admin token %s", d.bold(d.address()), d.bold(d.adminToken()))
	}
	return nil
}

// address returns the URL of the visitor's console.
func (d *demo) address() string {
	i := slices.IndexFunc(d.spec.Nodes, func(n deploy.Node) bool { return n.ID == d.console })
	return "http://" + loopback(d.spec.Nodes[i].AdminPort) + "/"
}

// adminToken returns the visitor's admin token. A one-time link wouldn't do, because it can't change the settings.
func (d *demo) adminToken() string {
	return strings.TrimSpace(string(d.bundle.File("admins/admin/admin-token")))
}

// killLeader kills the leader, and waits for the next one. It never takes the cluster's majority, or the visitor's console.
func (d *demo) killLeader(ctx context.Context) error {
	if d.comeback != nil {
		d.event("A node is still down, and the cluster needs two of its three. Try again when it is back.")
		return nil
	}
	state, err := d.awaitMembers(ctx, d.console, members.allHealthy)
	if err != nil {
		return err
	}
	if state.Leader == d.console {
		state, err = d.handOver(ctx, state.follower())
		if err != nil {
			return err
		}
	}

	killed := state.Leader
	err = d.running[killed].cmd.Process.Kill()
	if err != nil {
		return err
	}
	for d.running[killed] != nil {
		d.forget(<-d.ended)
	}
	d.event("Killed the leader %s with SIGKILL.", killed)
	state, err = d.awaitMembers(ctx, d.console, func(m members) bool { return m.hasLeader() && m.Leader != killed })
	if err != nil {
		return err
	}
	d.event("%s is the new leader. %s starts again in %.0f seconds.", state.Leader, killed, downtime.Seconds())
	return nil
}

// handOver moves the leadership from the console's node to another one, and returns the new state.
func (d *demo) handOver(ctx context.Context, to string) (members, error) {
	d.event("The leader %s serves your console, so it first hands over to %s.", d.console, to)
	_, err := d.admin(ctx, d.console, "members", "transfer-leader", to, "--reason", "the demo never kills the node of your console")
	if err != nil {
		return members{}, fmt.Errorf("%w. Press k to try again", err)
	}
	err = pause(ctx, leadTime)
	if err != nil {
		return members{}, err
	}
	return d.awaitMembers(ctx, d.console, func(m members) bool { return m.allHealthy() && m.Leader != d.console })
}

// revive starts the dead nodes, and waits until they have caught up.
func (d *demo) revive(ctx context.Context) error {
	d.comeback = nil
	err := d.startNodes()
	if err != nil {
		return err
	}
	d.event("The node has started again, and is catching up.")
	_, err = d.awaitMembers(ctx, d.console, members.allHealthy)
	if err != nil {
		return err
	}
	d.event("All three nodes are healthy again.")
	return nil
}
