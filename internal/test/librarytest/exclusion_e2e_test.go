//go:build e2e && unix

package librarytest

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/ticketing-io/ticketing/client"
	"github.com/ticketing-io/ticketing/internal/test/testcluster"
	"github.com/ticketing-io/ticketing/internal/test/testenv"
)

// rivals are two programs that want the same key. The fault hits the first. Their languages differ, unless
// LANGUAGES has only one.
type rivals struct {
	first, second *libraryDriver
	key           string
	token         uint64 // of the first
}

// rivalry has one pair of rivals for each library.
type rivalry struct {
	t     *testing.T
	pairs []*rivals
}

func startRivalry(t *testing.T, libraries []library, firstEnv, secondEnv []string) *rivalry {
	s := &rivalry{t: t}
	for i, l := range libraries {
		next := libraries[(i+1)%len(libraries)]
		s.pairs = append(s.pairs, &rivals{
			first:  startLibraryDriver(t, l, firstEnv),
			second: startLibraryDriver(t, next, secondEnv),
		})
	}
	return s
}

// relayedRivals are rivals whose connections pass relays.
type relayedRivals struct {
	*relayedCluster
	*rivalry
}

// The libraries never hold a lock at the same time, whatever fails. They use TLS and client tokens.
func TestLibrariesExcludeEachOther(t *testing.T) {
	t.Parallel()
	libraries := buildLibraries(t)
	c := startRelayedCluster(t)
	s := &relayedRivals{c, startRivalry(t, libraries, c.clientEnv(c.revocableFile), c.clientEnv(c.TokenFile))}
	s.swallowedReply()
	s.leaderKills()
	s.revokedToken()
}

// ask lets the first of each pair ask for a new key.
func (s *rivalry) ask(step string, lease int) {
	s.t.Log("step:", step)
	for _, p := range s.pairs {
		p.key = step + "/" + p.first.name
		p.first.hold(p.key, lease)
	}
}

// queue waits until the first of each pair holds its key, and lets the second ask for it.
func (s *rivalry) queue() {
	for _, p := range s.pairs {
		p.token = p.first.held(0)
		p.second.hold(p.key, scenarioLongLease)
	}
}

// handOver checks that the second of each pair gets the key, but only when the first releases it.
func (s *rivalry) handOver() {
	for _, p := range s.pairs {
		p.first.send("check")
		p.first.expect("valid")
		if len(p.second.lines) > 0 {
			s.t.Fatalf("%s printed %q while %s is held", p.second.name, <-p.second.lines, p.key)
		}
		p.first.release()
		p.second.held(p.token)
		p.second.release()
	}
}

// takeOver checks that the first of each pair knows of its loss once the second has the key. A stopped
// process finds the question waiting when it wakes up.
func (s *rivalry) takeOver() {
	for _, p := range s.pairs {
		p.second.held(p.token)
		p.first.send("check")
		p.first.Thaw()
	}
	for _, p := range s.pairs {
		p.first.expect("end lost")
		p.second.release()
	}
}

// swallowedReply checks that each library recovers the grant whose reply it never got.
func (s *relayedRivals) swallowedReply() {
	s.ask(swallowedPrefix, scenarioLongLease)
	granted := map[string]uint64{}
	for _, p := range s.pairs {
		testenv.Await(s.t, "the swallowed grant of "+p.key, func() bool {
			granted[p.key] = s.holder(p.key)
			_, swallowed := s.swallowed.Load(p.key)
			return swallowed && granted[p.key] != 0
		})
	}
	s.stopSwallowing()
	s.queue()
	for _, p := range s.pairs {
		if p.token != granted[p.key] {
			s.t.Errorf("%s: token %d, want the swallowed %d", p.key, p.token, granted[p.key])
		}
	}
	s.handOver()
}

// leaderKills first kills a leader while each library holds and waits. It kills two more while all take
// turns on one key, beside many tasks of one Go and one Rust broker.
func (s *relayedRivals) leaderKills() {
	s.ask("kill", scenarioLongLease)
	s.queue()
	killed := s.killLeader()
	s.handOver()
	restart(killed)

	ctx, stop := context.WithCancel(s.t.Context())
	var workers sync.WaitGroup
	defer workers.Wait()
	defer stop()
	var turns []*atomic.Int64
	for _, turn := range s.contenders() {
		count := new(atomic.Int64)
		turns = append(turns, count)
		workers.Go(func() {
			for ; ctx.Err() == nil; count.Add(1) {
				if err := turn(); err != nil {
					s.t.Error(err)
					stop()
				}
			}
		})
	}
	allTakeTurns := func() {
		for _, count := range turns {
			count.Store(0)
		}
		for _, count := range turns {
			testenv.Await(s.t, "turns of each contender", func() bool { return count.Load() >= 2 || ctx.Err() != nil })
		}
	}
	allTakeTurns()
	for range 2 {
		restart(s.killLeader())
		allTakeTurns()
	}
}

func restart(n *testcluster.Node) {
	n.Start()
	n.AwaitLog("serving")
}

// contenders returns functions that each take one turn. A holder creates the file of its key, which must not
// exist yet.
func (s *relayedRivals) contenders() (turns []func() error) {
	const tasks, keys, rustPairs, lease = 16, 8, 200, 10
	files := s.t.TempDir()
	work := func(key string) error {
		name := filepath.Join(files, key)
		if err := os.Mkdir(name, 0o700); err != nil {
			return fmt.Errorf("%s has two holders: %w", key, err)
		}
		time.Sleep(time.Millisecond)
		return os.Remove(name)
	}
	for _, p := range s.pairs {
		turns = append(turns, func() error { return p.first.during("bench-0", work) })
	}
	trust := client.TLS{Mode: client.TLSCA, CAFile: s.CAFile}
	broker, err := client.New(client.Config{Addrs: s.addrs, TokenFile: s.revocableFile, TLS: trust})
	check(s.t, err)
	s.t.Cleanup(func() { broker.Close() })
	for i := range tasks {
		key, options := fmt.Sprint("bench-", i%keys), client.HoldOptions{Wait: testenv.Patience, Lease: testenv.Patience}
		turns = append(turns, func() error {
			return broker.Hold(s.t.Context(), []string{key}, options, func(context.Context, []*client.Ticket) error { return work(key) })
		})
	}
	if !testenv.WantsLanguage(s.t, "rust") {
		return turns
	}
	bench, env := testenv.RustExample(s.t, "bench"), s.clientEnv(s.revocableFile)
	return append(turns, func() error {
		ctx, cancel := context.WithTimeout(s.t.Context(), testenv.Patience)
		defer cancel()
		cmd := exec.CommandContext(ctx, bench, fmt.Sprint(tasks), fmt.Sprint(keys), fmt.Sprint(rustPairs), fmt.Sprint(lease), files)
		cmd.Env = env
		if out, err := cmd.CombinedOutput(); err != nil {
			return fmt.Errorf("tasks in Rust: %w\n%s", err, out)
		}
		return nil
	})
}

func (s *rivalry) pause() {
	s.ask("pause", scenarioShortLease)
	s.queue()
	for _, p := range s.pairs {
		p.first.Freeze()
	}
	s.takeOver()
}

func (s *relayedRivals) revokedToken() {
	s.ask("revoke", scenarioShortLease)
	s.queue()
	setTokens(s.t, s.Cluster, s.ownTokens())
	for _, n := range s.Nodes {
		n.AwaitLog("configuration reloaded")
	}
	s.takeOver()
	s.ask("rejected", scenarioShortLease)
	for _, p := range s.pairs {
		p.first.expect("end unauthorized")
	}
}
