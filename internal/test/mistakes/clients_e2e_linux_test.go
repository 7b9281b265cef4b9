//go:build e2e && linux

package mistakes

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/ticketing-io/ticketing/client"
	"github.com/ticketing-io/ticketing/internal/test/testcluster"
	"github.com/ticketing-io/ticketing/internal/test/testenv"
)

// twoClusters returns a running cluster and one that is not started, with the same credentials. both has all nodes.
func twoClusters(t *testing.T) (first, second, both *testcluster.Cluster) {
	first = testcluster.Start(t, testcluster.Options{Spares: 1})
	spare := first.Spares[0]
	spare.SetMembers(spare)
	return first, first.Of(spare), first.Of(slices.Concat(first.Nodes, first.Spares)...)
}

// brokerFor returns a broker with the addresses of all nodes.
func brokerFor(t *testing.T, c *testcluster.Cluster) *client.Broker {
	cfg := client.Config{TokenFile: c.TokenFile}
	for _, n := range c.Nodes {
		cfg.Addrs = append(cfg.Addrs, n.Addr)
	}
	broker, err := client.New(cfg)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { broker.Close() })
	return broker
}

// ticketFrom returns a grant with the longest lease.
func ticketFrom(t *testing.T, c *testcluster.Cluster, broker *client.Broker, key string) (ticket *client.Ticket) {
	testenv.Await(t, "a ticket for "+key, func() bool {
		ticket, _ = broker.Acquire(t.Context(), key, 0, 250*time.Second, 0)
		return ticket != nil
	})
	return ticket
}

// background is a client's command that keeps running.
type background struct {
	cmd     *exec.Cmd
	logFile string
}

func startInBackground(t *testing.T, c *testcluster.Cluster, args ...string) *background {
	log, err := os.Create(filepath.Join(t.TempDir(), "log"))
	if err != nil {
		t.Fatal(err)
	}
	defer log.Close()
	ctx, cancel := context.WithTimeout(t.Context(), 3*time.Minute)
	b := &background{exec.CommandContext(ctx, c.Program, args...), log.Name()}
	b.cmd.Env, b.cmd.Stdout, b.cmd.Stderr = append(c.Env(), "PATH="+os.Getenv("PATH")), log, log
	if err := b.cmd.Start(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		cancel()
		b.cmd.Wait() // it may have ended already
		if t.Failed() {
			t.Logf("%v printed:\n%s", args, b.output())
		}
	})
	return b
}

func (b *background) output() string {
	text, _ := os.ReadFile(b.logFile) // an error shows as missing output
	return string(text)
}

func (b *background) await(t *testing.T, text string) {
	testenv.Await(t, fmt.Sprintf("the output %q", text), func() bool { return strings.Contains(b.output(), text) })
}

// After the first answer, a new client gives the other addresses only a fraction of a second.
func TestTimingTheCommandsRefuseAListOfTwoClusters(t *testing.T) {
	t.Parallel()
	_, second, both := twoClusters(t)
	second.Start()
	for _, test := range []struct {
		args []string
		code int // as with two single servers
	}{
		{[]string{"acquire", "key", "--lease", "1s"}, 1},
		{[]string{"holder", "key"}, 1},
		{[]string{"release", "key", "1"}, 1},
		{[]string{"run", "key", "--", "/bin/true"}, 121},
	} {
		r := both.Command(test.args...)
		isRefused := strings.Contains(r.Output, "belong to different clusters")
		explained := strings.Contains(r.Output, second.Nodes[0].Addr) && strings.Contains(r.Output, "Keep only the addresses of one cluster")
		if r.Code != test.code || !isRefused || !explained {
			t.Errorf("%v: got the exit code %d, want %d:\n%s", test.args, r.Code, test.code, r.Output)
		}
	}

	second.Kill()
	if r := both.Command("run", "key", "--", "/bin/true"); r.Code != 0 || r.Output != "" {
		t.Errorf("with one cluster left: got %+v", r)
	}
}

func TestTheGoLibraryRefusesAListOfTwoClustersAndKeepsItsLocks(t *testing.T) {
	t.Parallel()
	first, second, both := twoClusters(t)
	broker := brokerFor(t, both)
	held := ticketFrom(t, first, broker, "held")

	second.Start()
	testenv.Await(t, "the refusal", func() bool { return errors.Is(broker.WaitReady(t.Context()), client.ErrConfig) })
	if _, err := broker.Acquire(t.Context(), "held", 0, time.Second, 0); !errors.Is(err, client.ErrConfig) {
		t.Errorf("acquire: got %v, want ErrConfig", err)
	}
	if err := held.Renew(t.Context(), 250*time.Second); err != nil {
		t.Error(err)
	}

	second.Nodes[0].Freeze()
	wantHolder(t, first, "next", ticketFrom(t, first, broker, "next").Token())
}

// A new client avoids the forgotten nodes only if the restored one answers within a fraction of a second.
func TestTimingRunningClientsFollowARestoreAtOnce(t *testing.T) {
	t.Parallel()
	old, restored, both := twoClusters(t)
	backup := filepath.Join(t.TempDir(), "backup")
	operate(t, old, old.Leader(), "snapshot", "save", backup)
	broker := brokerFor(t, both)
	ticket := ticketFrom(t, old, broker, "key")
	waiter := startInBackground(t, both, "run", "key", "--", "echo", "the work has begun")
	waiter.await(t, "still waiting")

	// Until the restore, the new cluster is a stranger.
	old.Kill()
	restored.Start()
	waiter.await(t, "this client waits until only the new one has served")
	if err := ticket.Renew(t.Context(), time.Minute); !errors.Is(err, client.ErrDataLost) {
		t.Errorf("renew: got %v, want ErrDataLost", err)
	}

	operate(t, restored, restored.Leader(), "snapshot", "restore", backup, "--without-grace-period", "no-lease-is-live")
	waiter.await(t, "was restored or recovered")
	waiter.await(t, "the work has begun")
	ticketFrom(t, restored, broker, "first")

	// Neither a running client nor a new one goes back to the forgotten nodes.
	old.Start()
	wantHolder(t, restored, "second", ticketFrom(t, restored, broker, "second").Token())
	if r := both.Command("acquire", "second", "--try", "--lease", "1s"); r.Code != 3 {
		t.Errorf("a new client doesn't see the held key: %+v", r)
	}
}

func TestRunSaysThatTheServerHasLostItsData(t *testing.T) {
	t.Parallel()
	for name, keepsCopy := range map[string]bool{"an empty directory": false, "an older copy": true} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			c := testcluster.Start(t, testcluster.Options{Single: true})
			server := c.Nodes[0]
			server.Freeze()
			older := server.CopyData()
			server.Thaw()
			token := fmt.Sprint(grantOf(t, c, "by-token"))
			run := startInBackground(t, c, "run", "key", "--lease", "2m", "--", "sh", "-c", "echo begun; sleep 600")
			run.await(t, "begun")

			server.Kill()
			server.EmptyData()
			if keepsCopy {
				server.RevertData(older)
			}
			server.Start()
			run.cmd.Wait() // its error only names the exit code

			results := map[string]testcluster.Result{
				"run":     {Code: run.cmd.ProcessState.ExitCode(), Output: run.output()},
				"renew":   c.Command("renew", "by-token", token),
				"release": c.Command("release", "by-token", token),
			}
			for command, code := range map[string]int{"run": 123, "renew": 6, "release": 6} {
				r := results[command]
				saysWhy := strings.Contains(r.Output, "the server has lost its data") && !strings.Contains(r.Output, "released it")
				if r.Code != code || !saysWhy {
					t.Errorf("%s: got the exit code %d, want %d:\n%s", command, r.Code, code, r.Output)
				}
			}
		})
	}
}

// A frozen follower keeps its connections, so it seems to serve the emptied cluster beside the restored one.
func TestWaitingClientsOutlastARestoreBesideAFrozenFollower(t *testing.T) {
	t.Parallel()
	c := testcluster.Start(t, testcluster.Options{})
	backup := saveBackup(t, c)
	broker := brokerFor(t, c)
	ticketFrom(t, c, broker, "key")
	waiter := startInBackground(t, c, "run", "key", "--", "echo", "the work has begun")
	waiter.await(t, "still waiting")

	c.Kill()
	for _, n := range c.Nodes {
		n.EmptyData()
		n.Start()
	}
	held := make(chan error, 1)
	go func() {
		options := client.HoldOptions{Wait: testenv.Patience}
		held <- broker.Hold(t.Context(), []string{"other"}, options, func(context.Context, []*client.Ticket) error { return nil })
	}()
	waiter.await(t, "this client waits until only the new one has served")

	leader := c.Leader()
	c.Running(leader)[0].Freeze()
	operate(t, c, leader, "snapshot", "restore", backup, noGracePeriod)
	if err := <-held; err != nil {
		t.Fatal(err)
	}
	waiter.await(t, "the work has begun")
}

// The empty cluster has an origin of its own, and its nodes change to that of the backup one after the other.
func TestWaitingClientOutlastsARestoreIntoThreeNodes(t *testing.T) {
	t.Parallel()
	c := testcluster.Start(t, testcluster.Options{ProductionTimers: true})
	backup := saveBackup(t, c)
	grantOf(t, c, "key")
	waiter := startInBackground(t, c, "run", "key", "--", "echo", "the work has begun")
	waiter.await(t, "still waiting")

	c.Kill()
	for _, n := range c.Nodes {
		n.EmptyData()
		n.Start()
	}
	waiter.await(t, "this client waits until only the new one has served")
	operate(t, c, c.Nodes[2], "snapshot", "restore", backup, noGracePeriod)
	waiter.await(t, "the work has begun")
}
