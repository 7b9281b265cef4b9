//go:build linux || darwin

package runreport

import (
	"bufio"
	"context"
	"errors"
	"net"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/ticketing-io/ticketing/client"
	"github.com/ticketing-io/ticketing/core/wire"
)

var addrs = []string{"a:1", "b:1", "c:1"}

// state is what a test can change in its world.
type state struct {
	leader        string
	level, origin uint64
	held          uint64 // the only fencing token whose release is accepted
	down          bool
	frozen        string        // this address accepts connections, and says nothing
	delay         time.Duration // of each frame
	mute          bool          // reports get no answer
	rejectsToken  bool
	stop          bool     // answers ask the run to stop
	failure       string   // the code with which reports fail
	balanced      []string // where the next dials lead, whatever their address

	step  time.Duration // by which the wall clock is set
	slept time.Duration // in suspension
	boot  string
}

// arrival is a report that the cluster has received.
type arrival struct {
	wire.Fields
	name, key string
	at        time.Time
}

// world is a cluster and a machine, in fake time.
type world struct {
	t *testing.T
	Machine
	bootedAt time.Time

	mu sync.Mutex
	state
	dials         []time.Time
	open, senders int
	arrivals      []arrival
	killSenders   context.CancelFunc
	senderLife    context.Context
}

func inWorld(t *testing.T, test func(t *testing.T, w *world)) {
	t.Parallel()
	dir := filepath.Join(t.TempDir(), "store")
	synctest.Test(t, func(t *testing.T) {
		w := &world{t: t, bootedAt: time.Now(), state: state{leader: "b:1", level: wire.BaseLevel, origin: 7, boot: "first"}}
		w.held = heldToken
		w.senderLife, w.killSenders = context.WithCancel(t.Context())
		w.Machine = Machine{Dirs: []string{dir}, StartSender: w.startSender, clock: w.now}
		w.Client = client.Config{Addrs: addrs, Token: "the-secret", Name: "web-1 job[1]", Dial: w.dial}
		test(t, w)
		w.killSenders()
		time.Sleep(time.Minute) // for delayed frames
	})
}

func (w *world) set(change func(*state)) {
	w.mu.Lock()
	defer w.mu.Unlock()
	change(&w.state)
}

func (w *world) get() state {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.state
}

func (w *world) setDown(down bool) { w.set(func(s *state) { s.down = down }) }

func (w *world) now() moment {
	s := w.get()
	return moment{Wall: time.Now().Add(s.step + s.slept), Uptime: time.Since(w.bootedAt) + s.slept, Boot: s.boot, Machine: "m"}
}

func (w *world) startSender(o Order) error {
	w.set(func(*state) { w.senders++ })
	life := w.senderLife
	go func() {
		_ = Send(life, o) // a test kills it
		w.set(func(*state) { w.senders-- })
	}()
	return nil
}

// kill ends the senders that run now.
func (w *world) kill() {
	w.killSenders()
	synctest.Wait()
	w.senderLife, w.killSenders = context.WithCancel(w.t.Context())
}

// pass lets time go by. The test may then read all fields.
func (w *world) pass(d time.Duration) {
	time.Sleep(d)
	synctest.Wait()
}

// finish returns the line, and checks that the run can exit within a second.
func (w *world) finish(r *Reporter) string {
	w.t.Helper()
	began := time.Now()
	line := r.Finish(client.ReleaseOptions{Outcome: client.Succeeded})
	if time.Since(began) > finishTime {
		w.t.Errorf("Finish took %s", time.Since(began))
	}
	synctest.Wait()
	return line
}

// job runs a job that takes no time, and checks its line. want is a part of it, or "" for none.
func (w *world) job(key, want string) {
	w.t.Helper()
	r := w.Start(Run{Key: key})
	w.pass(0)
	wantLine(w.t, w.finish(r), want)
}

func wantLine(t *testing.T, line, want string) {
	t.Helper()
	if !strings.Contains(line, want) || want == "" && line != "" {
		t.Errorf("got the line %q, want %q", line, want)
	}
}

func (w *world) results() []arrival {
	w.mu.Lock()
	defer w.mu.Unlock()
	return slices.DeleteFunc(slices.Clone(w.arrivals), func(a arrival) bool { return a.Outcome == 0 })
}

func (w *world) wantResults(keys ...string) {
	w.t.Helper()
	var got []string
	for _, a := range w.results() {
		got = append(got, a.key)
	}
	if !slices.Equal(got, keys) {
		w.t.Fatalf("got the results %q, want %q", got, keys)
	}
}

func (w *world) dial(_ context.Context, _, addr string) (net.Conn, error) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.dials = append(w.dials, time.Now())
	if len(w.balanced) > 0 && addr == "balancer:1" {
		addr, w.balanced = w.balanced[0], w.balanced[1:]
	} else if w.down || w.balanced != nil {
		return nil, errors.New("connection refused")
	}
	w.open++
	near, far := net.Pipe()
	go w.serve(far, addr)
	return near, nil
}

func (w *world) serve(conn net.Conn, addr string) {
	defer w.set(func(*state) { w.open-- })
	s, out := w.get(), make(chan []byte, 16)
	defer close(out)
	go func() {
		for frame := range out {
			time.Sleep(s.delay)
			if s.frozen != addr {
				_, _ = conn.Write(frame) // the client may have left
			}
		}
	}()

	out <- wire.AppendChallenge(nil, wire.NewNonce())
	in := bufio.NewReader(conn)
	_, _ = in.ReadString('\n') // the digest; after an error, the next read fails
	if s.rejectsToken {
		out <- wire.Reply{Op: wire.OpError, Text: string(wire.AuthFailed)}.Append(nil)
	}
	out <- wire.Reply{Op: wire.OpLeader, Text: s.leader}.Append(nil)

	var decoder wire.RequestDecoder
	decoder.Extend()
	name := ""
	for {
		r, complete := decoder.Next()
		switch {
		case !complete:
			data := make([]byte, 8192)
			n, err := in.Read(data)
			if err != nil {
				return
			}
			decoder.Feed(data[:n])
		case r.Key == wire.Hello:
			out <- wire.Reply{Op: wire.OpState, Ext: &wire.Fields{Serving: addr == s.leader, Level: s.level, Origin: s.origin}}.Append(nil)
		case r.Op == wire.OpIdentify:
			name = r.Key
		case r.Op == wire.OpWatch || r.Ext != nil:
			w.take(name, r, out)
		}
	}
}

func (w *world) take(name string, r wire.Request, out chan<- []byte) {
	w.mu.Lock()
	defer w.mu.Unlock()
	if r.Ext.Code != "" {
		w.t.Errorf("invalid request: %s", r.Ext.Message)
	}
	if w.failure != "" {
		out <- wire.Reply{Op: wire.OpFailed, Owner: r.Owner, Ext: &wire.Fields{Code: w.failure}}.Append(nil)
		return
	}
	isLate := r.Op == wire.OpRelease && r.Token != w.held
	if isLate && (!r.Ext.InTime || r.Ext.Idle == 0) {
		out <- wire.Reply{Op: wire.OpNotCurrent, Owner: r.Owner, Text: r.Key, Token: r.Token, Ext: new(wire.Fields)}.Append(nil)
		return
	}
	w.arrivals = append(w.arrivals, arrival{*r.Ext, name, r.Key, time.Now()})
	if !w.mute {
		answer := &wire.Fields{Intervention: wire.Intervention{Stop: w.stop}}
		if isLate {
			answer.Code = wire.CodeLate
		}
		out <- wire.Reply{Op: r.Op, Owner: r.Owner, Text: r.Key, Token: r.Token, Ext: answer}.Append(nil)
	}
}
