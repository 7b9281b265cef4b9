//go:build e2e

package servecmd

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/ticketing-io/ticketing/admin/apitypes"
	"github.com/ticketing-io/ticketing/client"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli/exitcode"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli/view"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/clitest"
	"github.com/ticketing-io/ticketing/internal/test/testcluster"
	"github.com/ticketing-io/ticketing/internal/test/testenv"
)

const (
	// floodLocks and floodWaiters nearly reach 75 % of the server's limits.
	floodLocks, floodWaiters = 49_000, 100

	teamRules = `max_total_waiters = 200
namespace = [
  {prefix = "", clients = []},
  {prefix = "shop/", clients = ["shop"], max_locks = 49000, max_waiters = 100},
  {prefix = "billing/", clients = ["billing"], observers = ["shop"], max_locks = 100, max_waiters = 40},
]
`
)

// teams is a cluster with teamRules.
type teams struct {
	*clitest.Cluster
	settings map[*testcluster.Node]string // the rest of each node's configuration
}

func TestTeamsShareACluster(t *testing.T) {
	tokens := clitest.WriteFile(t, "tokens", "shop the-token-of-shop\nbilling the-token-of-billing\nbilling.new the-token-of-next\n")
	c := teams{clitest.NewCluster(t, 3, 0, "--client-tokens-file", tokens), map[*testcluster.Node]string{}}
	c.TokenFile = clitest.WriteFile(t, "token", "the-token-of-next")
	for _, n := range c.Nodes {
		c.settings[n] = clitest.ReadFile(t, n.Config)
		c.writeRules(n, teamRules)
	}
	c.Start()
	c.awaitStatus(view.Verdicts[apitypes.StateHealthy])
	c.guessedTokenReleasesNothing()
	c.floodRejectsOnlyItsOwnTeam()

	// The lock of a restart is outside all teams' keys, and the next leader keeps the quota.
	old := c.Serving()
	c.MustOperate(old, "drain", "--in-turn")
	c.StopCleanly(old)
	old.Start()
	c.awaitStatus(view.Verdicts[apitypes.StateHealthy])
	c.awaitStatus("49000 of 49000, FULL")
	c.wantFailure("shop", "max_locks = 49000", "run", "shop/one-more", "--", "true")

	c.releaseTheLeak()
	c.reloadTheRules()
}

func (c teams) writeRules(n *testcluster.Node, rules string) {
	clitest.NoErrors(c.T, os.WriteFile(n.Config, []byte(rules+c.settings[n]), 0o600))
}

func (c teams) as(team string) []string {
	return c.Env("TICKETING_TOKEN=the-token-of-" + team)
}

func (c teams) brokerOf(team string) *client.Broker {
	b, err := client.New(client.Config{Addrs: c.Addrs(), Token: "the-token-of-" + team, Name: "billing"}) // the name grants nothing
	if err != nil {
		c.T.Fatal(err)
	}
	c.T.Cleanup(func() { b.Close() })
	return b
}

func (c teams) awaitStatus(text string) {
	c.T.Helper()
	testenv.Await(c.T, "the status "+text, func() bool { return strings.Contains(c.Operate(c.Nodes[0], "status").Stdout, text) })
}

func (c teams) ask(into any, args ...string) {
	c.T.Helper()
	r := c.Operate(c.Nodes[0], append(args, "--json")...)
	if err := json.Unmarshal([]byte(r.Stdout), into); err != nil || r.Code != exitcode.OK {
		c.T.Fatalf("%v: %v", args, r)
	}
}

func (c teams) wantFailure(team, text string, args ...string) {
	c.T.Helper()
	if r := clitest.Run(c.T, c.as(team), args...); r.Code == exitcode.OK || !strings.Contains(r.Stderr, text) {
		c.T.Errorf("%s, %v: got %v, want a failure with %q", team, args, r, text)
	}
}

func (c teams) guessedTokenReleasesNothing() {
	theirs := clitest.AcquireToken(c.T, c.as("billing"), "billing/invoices", "--lease", "250s")
	clitest.AcquireToken(c.T, c.as("shop"), "shop/door", "--lease", "250s") // usually the next token, which gives theirs away
	c.wantFailure("shop", "not among the clients", "release", "billing/invoices", theirs)
	c.Serving().AwaitLog(`"namespace":"billing/","operation":"release","token_name":"shop"`)
	if r := clitest.Run(c.T, c.as("next"), "release", "billing/invoices", theirs); r.Code != exitcode.OK {
		c.T.Errorf("the holder's release, with its next client token: %v", r)
	}
	c.wantFailure("billing", "--prefix", "bench", "--count", "1")
}

// The flood asks for more keys and waiters than the whole server has.
func (c teams) floodRejectsOnlyItsOwnTeam() {
	ctx, stop := context.WithCancel(c.T.Context())
	shop := c.brokerOf("shop")
	var keys, others sync.WaitGroup
	defer others.Wait()
	defer stop()
	for range 3 * floodWaiters {
		others.Go(func() { shop.Acquire(ctx, "shop/door", clitest.LongLease, clitest.LongLease, 0) })
	}
	for worker := range 256 {
		keys.Go(func() {
			for i := range 260 {
				shop.Acquire(ctx, fmt.Sprint("shop/cart/", worker, "-", i), testenv.Patience, clitest.LongLease, 0)
			}
		})
	}
	billing := c.brokerOf("billing")
	for range 4 {
		others.Go(func() {
			for ctx.Err() == nil {
				ticket, err := billing.Acquire(c.T.Context(), "billing/contended", testenv.Patience, clitest.LongLease, 0)
				if err == nil {
					err = ticket.Release(c.T.Context())
				}
				if err != nil {
					c.T.Errorf("billing during the flood: %v", err)
					return
				}
			}
		})
	}
	keys.Wait()
	if r := clitest.Run(c.T, c.as("billing"), "bench", "--prefix", "billing/bench-", "--keys", "4", "--count", "64"); r.Code != exitcode.OK {
		c.T.Errorf("billing at the height of the flood: %v", r)
	}
	var list apitypes.NamespaceList
	c.ask(&list, "locks", "usage")
	b, s := list.Namespaces[1], list.Namespaces[2]
	if b.Granted < 64 || b.Busy+b.Locks.Rejected+b.Waiters.Rejected > 0 || b.Denied != 1 {
		c.T.Errorf("billing: %+v", b)
	}
	if s.Locks.Use != floodLocks || s.Waiters.Use != floodWaiters || s.Locks.Rejected == 0 || s.Waiters.Rejected == 0 {
		c.T.Errorf("shop: %+v", s)
	}
	if err := shop.Hold(ctx, []string{"billing/invoices"}, client.HoldOptions{Try: true}, func(context.Context, []*client.Ticket) error { return nil }); !errors.Is(err, client.ErrDenied) {
		c.T.Errorf("shop under the name billing: got %v", err)
	}
}

func (c teams) releaseTheLeak() {
	var preview apitypes.ReleasePreview
	c.ask(&preview, "locks", "release-all", "--prefix", "shop/cart/")
	var result apitypes.ReleasedAll
	start := time.Now()
	c.ask(&result, "locks", "release-all", "--prefix", "shop/cart/", "--now", "--up-to-token", preview.UpToToken)
	c.T.Logf("released %d locks in %v", result.Released, time.Since(start))
	if preview.Total != floodLocks-1 || result.Released != preview.Total {
		c.T.Errorf("previewed %d locks and released %d, want %d", preview.Total, result.Released, floodLocks-1)
	}
	clitest.AcquireToken(c.T, c.as("shop"), "shop/one-more")
}

func (c teams) reloadTheRules() {
	leader := c.Serving()
	reload := func(text string, nodes ...*testcluster.Node) {
		for _, n := range nodes {
			c.writeRules(n, text)
			n.Signal(syscall.SIGHUP)
		}
	}
	reload(strings.Replace(teamRules, "clients = []", "client = []", 1), leader)
	leader.AwaitLog("reload failed")
	c.wantFailure("shop", "not among the clients", "run", "common", "--", "true")

	open := strings.Replace(teamRules, "clients = []", `clients = ["shop"]`, 1)
	reload(open, leader)
	c.awaitStatus("node " + c.Running(leader)[0].ID + " has different namespace settings from the leader")
	clitest.AcquireToken(c.T, c.as("shop"), "common")
	reload(open, c.Running(leader)...)
	c.awaitStatus(view.Verdicts[apitypes.StateHealthy])
}

// A server gets its first namespaces together with names for its tokens, while clients hold locks.
func TestNamingATokenKeepsItsLocks(t *testing.T) {
	t.Parallel()
	rules, tokens := clitest.WriteFile(t, "ticketing.toml", ""), clitest.WriteFile(t, "tokens", "the-token-of-billing\n")
	s := clitest.StartServer(t, "--in-memory", "--config", rules, "--client-tokens-file", tokens)
	b, err := client.New(client.Config{Addrs: []string{s.Addr}, Token: "the-token-of-billing"})
	if err != nil {
		t.Fatal(err)
	}
	defer b.Close()
	ticket, err := b.Acquire(t.Context(), "k", testenv.Patience, clitest.LongLease, 0)
	if err := errors.Join(err, os.WriteFile(tokens, []byte("billing the-token-of-billing\n"), 0o600),
		os.WriteFile(rules, []byte(`namespace = [{prefix = "", clients = ["billing"]}]`), 0o600)); err != nil {
		t.Fatal(err)
	}
	s.Signal(syscall.SIGHUP)
	s.AwaitLog("configuration reloaded")
	if err := ticket.Release(t.Context()); err != nil {
		t.Error(err)
	}
}
