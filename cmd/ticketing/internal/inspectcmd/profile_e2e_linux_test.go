//go:build e2e

package inspectcmd

import (
	"context"
	"encoding/json"
	"os/exec"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/ticketing-io/ticketing/admin/apitypes"
	"github.com/ticketing-io/ticketing/client"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli/exitcode"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/clitest"
	"github.com/ticketing-io/ticketing/internal/base/units"
	"github.com/ticketing-io/ticketing/internal/test/need"
	"github.com/ticketing-io/ticketing/internal/test/testcluster"
	"github.com/ticketing-io/ticketing/internal/test/testenv"
)

// pprofTop returns the cumulative time of each frame, as "go tool pprof -top" prints it.
func pprofTop(t *testing.T, file string) map[string]time.Duration {
	t.Helper()
	out, err := exec.Command(need.Tool(t, "go"), "tool", "pprof", "-top", "-unit=ms", "-nodefraction=0", file).CombinedOutput()
	if err != nil {
		t.Fatalf("go tool pprof: %v\n%s", err, out)
	}
	t.Logf("%s", out)
	frames := map[string]time.Duration{}
	for _, m := range regexp.MustCompile(`(?m)%\s+([\d.]+)ms\s+[\d.e+-]+%\s+(\D.*)$`).FindAllStringSubmatch(string(out), -1) {
		ms, _ := strconv.ParseFloat(m[1], 64)
		frames[m[2]] = time.Duration(ms * float64(time.Millisecond))
	}
	return frames
}

// Three clients wait behind checkout while the leader is killed. Then one of them holds the key, and two wait on.
// A client can't see the moment at which the server acts, so each expected time has a lower and an upper bound.
func TestPprofShowsTheWaitingAcrossAFailOver(t *testing.T) {
	t.Parallel()
	const key, pause = "stock/42", 2500 * time.Millisecond
	c := clitest.StartCluster(t, 3, 0)
	first := c.Serving()
	// hold returns when the client has asked. Its times are valid after holding.Wait.
	type times struct{ asked, granted, releasing time.Time }
	var holding sync.WaitGroup
	hold := func(name string, work func()) *times {
		b, err := client.New(client.Config{Addrs: c.Addrs(), Name: name})
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { b.Close() })
		at := &times{asked: time.Now()}
		holding.Go(func() {
			options := client.HoldOptions{Lease: 2 * time.Minute, Wait: 2 * time.Minute}
			err := b.Hold(t.Context(), []string{key}, options, func(context.Context, []*client.Ticket) error {
				at.granted = time.Now()
				work()
				at.releasing = time.Now()
				return nil
			})
			if err != nil {
				t.Errorf("%s: %v", name, err)
			}
		})
		return at
	}
	awaitWaiters := func(n *testcluster.Node, waiters int) time.Time {
		testenv.Await(t, "the waiters are queued", func() bool {
			out := c.Operate(n, "locks", "show", key, "--json").Stdout
			return regexp.MustCompile(`"held":\s*true`).MatchString(out) &&
				regexp.MustCompile(`"queue_total":\s*`+strconv.Itoa(waiters)).MatchString(out)
		})
		return time.Now()
	}

	release := make(chan struct{})
	endCheckout := sync.OnceFunc(func() { close(release) })
	defer holding.Wait()
	defer endCheckout()
	checkout := hold("api-0 checkout[11]", func() { <-release })
	awaitWaiters(first, 0)
	batch := hold("api-1 batch[12]", func() { time.Sleep(pause) })
	awaitWaiters(first, 1)
	web1, web2 := hold("web-1 shop[13]", func() {}), hold("web-1 shop[14]", func() {})
	queued := awaitWaiters(first, 3)
	time.Sleep(pause)
	lastCommit := time.Now()
	c.Acquire("another-key", time.Second)
	first.Kill()
	second := c.Serving()
	queuedAgain := awaitWaiters(second, 3)
	time.Sleep(pause)
	endCheckout()
	holding.Wait()

	check := func(n *testcluster.Node) {
		t.Helper()
		file := filepath.Join(t.TempDir(), "locks.pb.gz")
		r := c.Operate(n, "profile", "--pprof", file)
		if r.Code != exitcode.OK || !strings.HasPrefix(r.Stdout, "api-0 checkout caused ") {
			t.Fatalf("profile: %v", r)
		}
		t.Log(r.Stdout)
		top := pprofTop(t, file)
		want := func(frame string, least, most time.Duration) {
			t.Helper()
			t.Logf("%s: %v; the clients measured %v to %v", frame, top[frame], least, most)
			if got := top[frame]; got < least*98/100 || got > most*102/100 {
				t.Errorf("%s: got %v, want %v to %v", frame, got, least, most)
			}
		}
		want("waiter api-1 batch", checkout.releasing.Sub(queued), batch.granted.Sub(batch.asked))
		want("waiter web-1 shop", 2*batch.releasing.Sub(queued), web1.granted.Sub(web1.asked)+web2.granted.Sub(web2.asked))
		handedOver := min(web1.granted.Sub(checkout.releasing), web2.granted.Sub(checkout.releasing))
		want("holder api-1 batch", 2*batch.releasing.Sub(batch.granted), 2*handedOver)
		want("(election)", 3*100*time.Millisecond, 3*queuedAgain.Sub(lastCommit))
		certainly := lastCommit.Sub(queued) + checkout.releasing.Sub(queuedAgain)
		want("holder api-0 checkout", 3*certainly, 3*batch.granted.Sub(batch.asked)-top["(election)"])
	}
	// A new leader charges the time before its term when no more counts arrive. That can be late on a busy machine.
	awaitAll := func(n *testcluster.Node) {
		testenv.Await(t, "the profile is complete", func() bool {
			var all apitypes.Contention
			err := json.Unmarshal([]byte(c.Operate(n, "profile", "--json").Stdout), &all)
			least := checkout.releasing.Sub(queued) + 2*batch.releasing.Sub(queued)
			return err == nil && all.Waiting.Waits >= 3 && units.Millis(all.Waiting.Wait).Duration() >= least*99/100
		})
	}
	awaitAll(second)
	check(second)

	// The old leader brings its own counts from its file.
	first.Start()
	first.AwaitReady()
	testenv.Await(t, "the old leader leads again", func() bool {
		c.Operate(second, "members", "transfer-leader", first.ID)
		return c.Serving() == first
	})
	awaitAll(first)
	check(first)
}
