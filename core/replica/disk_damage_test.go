package replica

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/raft"

	"github.com/ticketing-io/ticketing/core/lock"
	"github.com/ticketing-io/ticketing/core/service"
)

// site is a single server or a cluster on real files, in fake time. It remembers what clients were granted.
type site struct {
	mesh
	t       *testing.T
	options []Options
	guards  sync.Map // by node ID
	held    []string
	highest uint64 // token
}

// onSite runs a test when a new site serves. change may modify the options of each node.
func onSite(t *testing.T, nodes int, do func(s *site), change ...func(*Options)) {
	synctest.Test(t, func(t *testing.T) {
		s := &site{t: t, mesh: mesh{transports: map[string]*raft.InmemTransport{}}}
		var members []Member
		for i := range nodes {
			members = append(members, meshMember(string(rune('a'+i))))
		}
		for _, who := range members {
			o := Options{Single: nodes == 1, NodeID: who.ID, Self: who, Members: members, Timers: DefaultTimers(), Ask: s.ask, DataDir: t.TempDir(), segmentSize: 1 << 10}
			if os.Getenv("DAMAGES") == "1" {
				o.Logger = slog.New(slog.NewTextHandler(t.Output(), nil)).With("node", who.ID)
			}
			if !o.Single {
				o.Transport = func(g Guard) (Transport, error) {
					s.guards.Store(who.ID, g)
					return guardedTransport{s.join(who.Raft), s}, nil
				}
			}
			for _, c := range change {
				c(&o)
			}
			s.options, s.nodes = append(s.options, o), append(s.nodes, &meshNode{})
		}
		defer s.halt(s.all()...)
		s.boot(s.all()...)
		s.leader(t)
		time.Sleep(3 * time.Second) // until all nodes have joined
		do(s)
	})
}

// guardedTransport checks vote requests as the receiver's transport does in production.
type guardedTransport struct {
	meshTransport
	site *site
}

func (t guardedTransport) admitted(id raft.ServerID, request any) bool {
	g, ok := t.site.guards.Load(string(id))
	return ok && MayVote(g.(Guard), raft.RPC{Command: request})
}

func (t guardedTransport) RequestVote(id raft.ServerID, a raft.ServerAddress, args *raft.RequestVoteRequest, resp *raft.RequestVoteResponse) error {
	if !t.admitted(id, args) {
		return errWithheld
	}
	return t.InmemTransport.RequestVote(id, a, args, resp)
}

func (t guardedTransport) RequestPreVote(id raft.ServerID, a raft.ServerAddress, args *raft.RequestPreVoteRequest, resp *raft.RequestPreVoteResponse) error {
	if !t.admitted(id, args) {
		return errWithheld
	}
	return t.InmemTransport.RequestPreVote(id, a, args, resp)
}

func (s *site) must(errs ...error) {
	s.t.Helper()
	if err := errors.Join(errs...); err != nil {
		s.t.Fatal(err)
	}
}

func (s *site) all() []int { return []int{0, 1, 2, 3, 4}[:len(s.nodes)] }

// try starts a node, and returns why it has stopped at once.
func (s *site) try(i int) (err error) {
	n, o := &meshNode{}, s.options[i]
	o.Fatal = func(err error) { n.fatal.Store(&err) }
	if n.Replica, err = New(o); err != nil {
		return err
	}
	n.service = service.New(n.Replica, service.Config{Limits: service.DefaultLimits(), Clustered: true})
	n.up.Store(true)
	s.mu.Lock()
	for j, other := range s.nodes {
		if j == i || other.Replica == nil {
			s.nodes[j] = &meshNode{Replica: n.Replica} // not up
		}
	}
	s.nodes[i] = n
	s.mu.Unlock()
	n.Start(n.service)
	time.Sleep(10 * time.Millisecond)
	if n.Status().Emptied {
		time.Sleep(2 * askPause) // announceEmptied delays the exit
	}
	if err := n.fatal.Load(); err != nil {
		n.end(s.t)
		return *err
	}
	return nil
}

func (s *site) boot(nodes ...int) {
	s.t.Helper()
	for _, i := range nodes {
		s.must(s.try(i))
	}
}

func (s *site) halt(nodes ...int) {
	var wg sync.WaitGroup
	for _, i := range nodes {
		wg.Go(func() { s.nodes[i].end(s.t) })
	}
	wg.Wait()
}

// roles returns the leader and two followers.
func (s *site) roles() (leader, one, other int) {
	leader = slices.Index(s.nodes, s.leader(s.t))
	return leader, (leader + 1) % len(s.nodes), (leader + 2) % len(s.nodes)
}

func (s *site) acquire(key string) lock.Result {
	s.t.Helper()
	return s.run(lock.Command{Kind: lock.KindGrant, Key: key, Owner: 1, Lease: GracePeriod})
}

func (s *site) run(c lock.Command) (result lock.Result) {
	s.t.Helper()
	done := make(chan error, 1)
	s.leader(s.t).service.ProposeCommand(c, func(r lock.Result, err error) { result = r; done <- err })
	s.must(<-done)
	return result
}

// hold acquires n new keys, each in an entry of its own.
func (s *site) hold(n int) {
	s.t.Helper()
	for range n {
		key := fmt.Sprintf("key-%03d", len(s.held))
		r := s.acquire(key)
		if r.Status != lock.Granted || r.Token <= s.highest {
			s.t.Fatalf("%s: got %+v, want a token above %d", key, r, s.highest)
		}
		s.held, s.highest = append(s.held, key), r.Token
	}
}

// snapshot makes a node store a snapshot, and keep that many entries.
func (s *site) snapshot(i int, trailing uint64) {
	s.t.Helper()
	time.Sleep(3 * commitTimeout)
	ri, err := s.nodes[i].current()
	s.must(err)
	c := ri.raft.ReloadableConfig()
	c.TrailingLogs = trailing
	s.must(ri.raft.ReloadConfig(c), ri.snapshot())
}

// safe checks that no held key is granted again and no token falls. It reports a grace period.
func (s *site) safe() (grace bool) {
	s.t.Helper()
	st := s.leader(s.t).Status()
	if st.Next <= s.highest {
		s.t.Fatalf("the next token is %d, but %d was granted", st.Next, s.highest)
	}
	for _, key := range s.held {
		if r := s.acquire(key); r.Status != lock.Held && r.Status != lock.InGracePeriod {
			s.t.Fatalf("second holder of %s: %+v", key, r)
		}
	}
	return st.GracePeriod > 0
}

// expire moves the time of a single server past all leases and the grace period. Waiting would cost a disk
// write for each second.
func (s *site) expire() {
	n := s.leader(s.t)
	ri, err := n.current()
	s.must(err)
	_, err = ri.apply(lock.AppendEntry(nil, &lock.Entry{Epoch: n.Status().Epoch, Elapsed: n.service.Now() + GracePeriod}), func() {})
	s.must(err)
	s.halt(0)
	time.Sleep(GracePeriod)
	s.boot(0)
	s.held = nil
}

// path returns the last file of a node that matches a pattern.
func (s *site) path(i int, pattern string) string {
	s.t.Helper()
	paths, _ := filepath.Glob(filepath.Join(s.options[i].DataDir, pattern))
	if len(paths) == 0 {
		s.t.Fatal("no file matches", pattern)
	}
	return slices.Max(paths)
}

func (s *site) edit(path string, change func([]byte) []byte) {
	s.t.Helper()
	data, err := os.ReadFile(path)
	s.must(err, os.WriteFile(path, change(data), 0o600))
}

// flipAfter flips a bit at an offset from the start of a text.
func flipAfter(text string, offset int) func([]byte) []byte {
	return func(b []byte) []byte { b[bytes.Index(b, []byte(text))+offset] ^= 1; return b }
}

// salvage brings a damaged single server back.
func (s *site) salvage() Salvaged {
	s.t.Helper()
	result, err := Salvage(s.options[0], false)
	again, errAgain := Salvage(s.options[0], true)
	if s.must(err, errAgain); result.Damage == nil || again.Damage != nil {
		s.t.Fatalf("got %+v, then %+v", result, again)
	}
	s.boot(0)
	if grace := s.leader(s.t).Status().GracePeriod; grace < GracePeriod-time.Second {
		s.t.Fatalf("grace period: got %v", grace)
	}
	return result
}

// A damaged single server stops at each start and names the file. Salvage keeps all locks before the damage.
func TestADamagedSingleServerStopsUntilItIsSalvaged(t *testing.T) {
	const firstFrame = 32
	for _, c := range []struct {
		name, file string
		change     func([]byte) []byte // nil deletes the file
		locks      int                 // at least
	}{
		{"type of a frame", "log/*.wal", flipAfter("", firstFrame), 30},
		{"length of a frame", "log/*.wal", flipAfter("", firstFrame+6), 30},
		{"log is gone", "log", nil, 20},
		{"last segment is gone", "log/*.wal", nil, 30},
		{"sealed segment", "log/*2.wal", flipAfter("key-", 0), 20},
		{"sealed segment before the snapshot", "log/*1.wal", flipAfter("key-", 0), 42},
		{"metadata is gone", "log/wal-meta.db", nil, 42},
		{"metadata is empty", "log/wal-meta.db", func([]byte) []byte { return nil }, 42},
		{"index of the snapshot", "snapshots/*/meta.json", flipAfter(`"Index":`, 8), 10},
		{"newest snapshot", "snapshots/*/state.bin", flipAfter("key-", 0), 10},
		{"snapshots are gone", "snapshots", nil, 0},
		{"note", noteFile, flipAfter("began", 0), 42},
		{"name of the note's checksum", noteFile, flipAfter("checksum", 0), 42},
		{"note is gone", noteFile, nil, 42},
	} {
		t.Run(c.name, func(t *testing.T) {
			t.Parallel()
			onSite(t, 1, func(s *site) {
				for range 2 {
					s.hold(10)
					s.snapshot(0, 5)
				}
				s.hold(22)
				s.halt(0)
				path := s.path(0, c.file)
				if c.change == nil {
					s.must(os.RemoveAll(path))
				} else {
					s.edit(path, c.change)
				}
				damaged, _ := os.ReadFile(path)
				for range 2 {
					if err := s.try(0); !errors.Is(err, ErrDamaged) || !strings.Contains(err.Error(), path) {
						s.t.Fatalf("got %v, want ErrDamaged for %s", err, path)
					}
				}
				result := s.salvage()
				kept, _ := os.ReadFile(strings.Replace(path, s.options[0].DataDir, result.Aside, 1))
				if s.safe(); result.Locks < c.locks || !bytes.Equal(kept, damaged) {
					s.t.Errorf("got %+v, want %d locks and the damaged file", result, c.locks)
				}
			})
		})
	}
}

func TestTokensRiseIfTheDamageHidesEarlierRecoveries(t *testing.T) {
	onSite(t, 1, func(s *site) {
		for _, lost := range [][]string{{"log"}, {"log"}, {"log", "snapshots", grantedFile}, {"log", "snapshots/*", noteFile}, {"log", "snapshots/*", noteFile, grantedFile}} {
			s.hold(1)
			s.halt(0)
			for _, name := range lost {
				s.must(os.RemoveAll(s.path(0, name)))
			}
			s.salvage()
			if next := s.nodes[0].Status().Next; next < s.highest+lock.TokenJump {
				s.t.Fatalf("without %v: token %d follows %d", lost, next, s.highest)
			}
			if level := s.nodes[0].Status().Level; level != lock.Level {
				s.t.Fatalf("without %v: the level fell to %d", lost, level)
			}
			s.expire()
		}
	})
}

// The server doesn't start in the middle of Salvage, and a repetition neither loses locks nor skips tokens again.
func TestSalvageCanBeInterrupted(t *testing.T) {
	for step, back := range [][]string{{"snapshots/*", "log/*"}, {"log/*"}, {"log/*1.wal", "log/mark"}, {}, nil} {
		onSite(t, 1, func(s *site) {
			s.hold(3)
			s.snapshot(0, 1)
			s.hold(12)
			s.halt(0)
			s.must(os.Remove(s.path(0, "log/wal-meta.db")))
			result, err := Salvage(s.options[0], false)
			dir, notes := s.options[0].DataDir, noteInDir{s.path(0, noteFile)}
			n, errNote := readNote(notes)
			n.Salvaging = true // undo the last steps
			if s.must(err, errNote, n.write(notes)); back != nil {
				s.must(os.RemoveAll(dir+"/log"), os.Mkdir(dir+"/log", 0o700))
			}
			for _, pattern := range back {
				paths, _ := filepath.Glob(filepath.Join(result.Aside, pattern))
				for _, path := range paths {
					s.must(os.Rename(path, strings.Replace(path, result.Aside, dir, 1)))
				}
			}
			if err := s.try(0); !errors.Is(err, ErrDamaged) {
				s.t.Fatalf("step %d: got %v", step, err)
			}
			time.Sleep(time.Second)
			s.salvage()
			if st := s.nodes[0].Status(); st.Held != 15 || (st.Next-s.highest)/lock.TokenJump != 1 {
				s.t.Errorf("step %d: got %d locks, and token %d after %d", step, st.Held, st.Next, s.highest)
			}
		})
	}
}

// An older version could leave a gap behind its snapshot. Salvage must not turn such a node into a second server.
func TestANodeWithAGapAfterItsSnapshotStops(t *testing.T) {
	onSite(t, 3, func(s *site) {
		_, one, _ := s.roles()
		s.snapshot(one, 0)
		s.hold(5)
		time.Sleep(time.Second)
		ri, _ := s.nodes[one].current()
		s.must(ri.log.DeleteRange(1, ri.raft.LastIndex()-2))
		s.halt(one)
		if err := s.try(one); !errors.Is(err, ErrDamaged) {
			s.t.Errorf("got %v", err)
		}
		s.hold(1)
		s.must(os.Remove(s.path(one, noteFile)))
		if _, err := Salvage(s.options[one], false); !errors.Is(err, ErrNotData) {
			s.t.Errorf("Salvage: got %v", err)
		}
	})
}

func TestANodeWithoutItsLogStopsAndTheOthersKeepTheLocks(t *testing.T) {
	onSite(t, 3, func(s *site) {
		_, one, _ := s.roles()
		s.hold(3)
		s.halt(one)
		s.must(os.RemoveAll(s.path(one, "log")))
		if err := s.try(one); !errors.Is(err, ErrEmptied) {
			s.t.Errorf("got %v, want ErrEmptied", err)
		}
		if s.safe() {
			s.t.Error("the other nodes started a grace period")
		}
	})
}

// A running leader stops when it meets damage, and sends none of it to a follower.
func TestALeaderStopsAtDamage(t *testing.T) {
	for _, file := range []string{"log/*1.wal", "snapshots/*/state.bin", "log/wal-meta.db"} {
		onSite(t, 3, func(s *site) {
			leader, one, other := s.roles()
			s.halt(one)
			s.hold(3 * recentEntries)
			if strings.HasPrefix(file, "snapshots") {
				s.snapshot(leader, 0)
			}
			path := s.path(leader, file)
			synctest.Wait()
			s.edit(path, func(b []byte) []byte {
				return []byte(strings.NewReplacer("key-", "kez-", "Term", "Tern").Replace(string(b)))
			})
			s.boot(one)
			if strings.HasSuffix(file, ".db") {
				s.nodes[leader].TransferLeadership(s.t.Context(), s.options[other].NodeID)
			}
			time.Sleep(20 * time.Second)
			if err := s.nodes[leader].fatal.Load(); err == nil || !errors.Is(*err, ErrDamaged) || errors.Is(*err, errHung) || !strings.Contains((*err).Error(), path) {
				s.t.Fatalf("%s: got %+v", file, s.nodes[leader].Status())
			}
			if s.safe() {
				s.t.Errorf("%s: the others started a grace period", file)
			}
		})
	}
}

// TestRandomDamage damages the files of single servers and cluster nodes. DAMAGES sets the number of runs,
// and SEED the seed of the first. DAMAGES=1 also shows the logs.
func TestRandomDamage(t *testing.T) {
	first, errSeed := strconv.ParseUint(cmp.Or(os.Getenv("SEED"), "1"), 10, 64)
	runs, err := strconv.ParseUint(cmp.Or(os.Getenv("DAMAGES"), "12"), 10, 64)
	if err := errors.Join(errSeed, err); err != nil {
		t.Fatal(err)
	}
	outcomes := map[string]int{}
	for seed := first; seed < first+runs; seed++ {
		t.Run(fmt.Sprint("SEED=", seed), func(t *testing.T) {
			rng := rand.New(rand.NewPCG(seed, 0))
			if seed%2 == 0 {
				onSite(t, 3, func(s *site) { outcomes["cluster node "+s.damageNode(rng)]++ })
				return
			}
			onSite(t, 1, func(s *site) {
				for range 1 + rng.IntN(3) {
					outcomes["single server "+s.damageSingle(rng)]++
					s.expire()
				}
			})
		})
	}
	for what, n := range outcomes {
		t.Logf("count: %d %s", n, what)
	}
}

func (s *site) work(rng *rand.Rand, node int) {
	for range rng.IntN(3) {
		s.hold(1 + rng.IntN(10))
		s.snapshot(node, rng.Uint64N(12))
	}
	s.hold(rng.IntN(12))
}

func (s *site) damageSingle(rng *rand.Rand) string {
	s.work(rng, 0)
	s.halt(0)
	stopped := s.damage(rng, 0)
	if stopped {
		s.salvage()
	}
	return outcomeOf(stopped, s.safe())
}

// damageNode damages the only node besides the leader that has the last grants. If that node starts, the
// leader stays away.
func (s *site) damageNode(rng *rand.Rand) string {
	leader, victim, behind := s.roles()
	s.halt(behind)
	s.work(rng, victim)
	s.halt(leader, victim)
	if rng.IntN(2) == 0 {
		leader, victim = victim, leader
	}
	s.boot(behind)
	stopped := s.damage(rng, victim)
	if stopped {
		s.boot(leader)
	}
	grace := s.safe()
	if stopped && grace {
		s.t.Error("the other nodes started a grace period")
	}
	return outcomeOf(stopped, grace)
}

func outcomeOf(stopped, grace bool) string {
	switch {
	case stopped:
		return "stopped"
	case grace:
		return "recovered by itself"
	}
	return "lost nothing"
}

// damage changes one or two files of a stopped node, and starts it. It reports whether it stopped.
func (s *site) damage(rng *rand.Rand, node int) (stopped bool) {
	dir := s.options[node].DataDir
	paths := slices.Repeat([]string{s.path(node, "log/*.wal")}, 4)
	s.must(filepath.WalkDir(dir, func(path string, _ fs.DirEntry, err error) error {
		if path != dir && !strings.Contains(path, "damaged") && filepath.Base(path) != lockFile {
			paths = append(paths, path)
		}
		return err
	}))
	for range 1 + rng.IntN(4)/3 {
		path := paths[rng.IntN(len(paths))]
		data, _ := os.ReadFile(path)
		var used []int
		for at := range data {
			if len(bytes.Trim(data[max(0, at-7):at+1], "\x00")) > 0 {
				used = append(used, at)
			}
		}
		kind := rng.IntN(6)
		if kind == 0 || len(used) == 0 {
			s.t.Log("delete", path)
			s.must(os.RemoveAll(path))
			continue
		}
		switch at := used[rng.IntN(len(used))]; kind {
		case 1:
			s.t.Log("truncate", path, "at", at)
			data = data[:at]
		case 2:
			s.t.Log("erase a sector of", path, "from", at)
			clear(data[at:min(at+512, len(data))])
		default:
			s.t.Log("flip a bit of", path, "at", at)
			data[at] ^= 1 << rng.IntN(8)
		}
		s.must(os.WriteFile(path, data, 0o600))
	}
	err := s.try(node)
	if !errors.Is(err, ErrDamaged) && !errors.Is(err, ErrLogGone) && !errors.Is(err, ErrEmptied) {
		s.must(err)
	}
	return err != nil
}
