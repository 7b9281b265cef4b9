//go:build e2e

package lockscmd

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/ticketing-io/ticketing/client"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli/exitcode"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/clitest"
	"github.com/ticketing-io/ticketing/internal/test/testcluster"
	"github.com/ticketing-io/ticketing/internal/test/testenv"
)

// The successor must start only when the first command is gone, and long before the lease has ended.
func TestAnAdminsReleaseCreatesNoSecondHolder(t *testing.T) {
	t.Parallel()
	s, admin := clitest.ConsoleServer(t)
	holder := testcluster.Run(t, clitest.Command(s.Env(), "run", "k", "--lease", "250s", "--",
		"sh", "-c", `echo "$$ $TICKETING_FENCE started"; exec sleep 600`))
	holder.AwaitStdout("started")
	ids := strings.Fields(holder.Stdout())
	next := testcluster.Run(t, clitest.Command(s.Env(), "run", "k", "--wait", "60s", "--",
		"sh", "-c", `! kill -0 "$0"`, ids[0]))
	s.AwaitWaiter()

	released := clitest.Run(t, admin, "locks", "release", "k", "--token", ids[1])
	if released.Code != exitcode.OK || !strings.Contains(released.Stdout, "released") {
		t.Fatal(released)
	}
	if code := next.Wait(); code != 0 {
		t.Errorf("the next holder started beside the first, or not at all: exit code %d", code)
	}
	if code := holder.Wait(); code != exitcode.RunLost {
		t.Errorf("the first holder has the exit code %d", code)
	}
	testenv.Await(t, "the forced release in the history", func() bool {
		return strings.Contains(clitest.Run(t, admin, "history", "k", "--json").Stdout, `"forced"`)
	})
}

// The work ignores the loss until the test ends it.
func TestAnAdminsReleaseOutlastsAFailover(t *testing.T) {
	t.Parallel()
	c := clitest.StartCluster(t, 3, 0)
	tokens, lost, finish := make(chan uint64, 1), make(chan struct{}), make(chan struct{})
	held := make(chan error, 1)
	broker := c.Broker()
	go func() {
		options := client.HoldOptions{Lease: 36 * time.Second}
		held <- broker.Hold(t.Context(), []string{"k"}, options, func(ctx context.Context, locks []*client.Ticket) error {
			tokens <- locks[0].Token()
			<-ctx.Done()
			close(lost)
			<-finish
			return nil
		})
	}()
	token := <-tokens

	follower := c.Follower()
	result := make(chan clitest.Result, 1)
	go func() { result <- c.Operate(follower, "locks", "release", "k", "--token", fmt.Sprint(token)) }()
	testenv.Await(t, "the release to begin", func() bool {
		return strings.Contains(c.Operate(follower, "history", "k", "--json").Stdout, `"pending"`)
	})
	c.TransferTo(follower)
	<-lost
	if !c.IsHeld("k") || len(result) > 0 {
		t.Error("the lock was released while its work went on")
	}

	close(finish)
	if err := <-held; !errors.Is(err, client.ErrLost) {
		t.Errorf("the holder got %v", err)
	}
	r := <-result
	if r.Code != exitcode.OK || !strings.Contains(r.Stderr, "waiting up to") || c.IsHeld("k") {
		t.Errorf("got %v", r)
	}
}

// The second answer is that of a new leader, which finds none of the remaining locks.
func TestReleaseAllDoesNotCountLocksThatTheLeaderCannotMatch(t *testing.T) {
	t.Parallel()
	for byClientToken, want := range map[bool]struct {
		code int
		text string
	}{
		true:  {exitcode.Indeterminate, "cannot confirm the release of 2 of 3 locks"},
		false: {exitcode.OK, "released locks: 3"},
	} {
		var requests atomic.Int32
		leader := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			w.Header().Set("Content-Type", "application/json")
			if r.Method == http.MethodPost && requests.Add(1) == 1 {
				fmt.Fprintf(w, `{"released":1,"remaining":2,"left_ms":9000,"by_client_token":%t}`, byClientToken)
				return
			}
			fmt.Fprint(w, `{"released":0,"remaining":0}`)
		}))
		t.Cleanup(leader.Close)
		r := clitest.Run(t, []string{"TICKETING_ADMIN=" + leader.URL},
			"locks", "release-all", "--client", "web", "--up-to-token", "9")
		if r.Code != want.code || !strings.Contains(r.Stdout+r.Stderr, want.text) {
			t.Errorf("got %v, want %v", r, want)
		}
	}
}
