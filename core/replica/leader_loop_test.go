package replica

import (
	"errors"
	"fmt"
	"io"
	"log/slog"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/raft"
)

func TestALeaderLogsWhyItStepsDown(t *testing.T) {
	for reason, stepDown := range map[string]func(t *testing.T, m *mesh, old *meshNode){
		"leadership was transferred":                   func(t *testing.T, m *mesh, old *meshNode) { old.TransferLeadership(t.Context(), "") },
		"lost contact with the majority of the voters": func(t *testing.T, m *mesh, old *meshNode) { m.isolate(old) },
		"this node was removed from the cluster": func(t *testing.T, m *mesh, old *meshNode) {
			old.RemoveMember(t.Context(), old.opts.NodeID)
		},
		"disk full": func(t *testing.T, m *mesh, old *meshNode) {
			ri, _ := old.current()
			ri.fail(errors.New("disk full"))
		},
	} {
		var mu sync.Mutex
		var log strings.Builder
		logs := func(o *Options) {
			o.Logger = slog.New(slog.NewTextHandler(lockedWriter{&mu, &log}, &slog.HandlerOptions{Level: slog.LevelWarn}))
		}
		inMesh(t, 3, logs, func(t *testing.T, m *mesh) {
			old := m.leader(t)
			stepDown(t, m, old)
			m.leader(t, old)
			synctest.Wait() // the old leader may log after the new one serves
			mu.Lock()
			defer mu.Unlock()
			want := fmt.Sprintf(`level=WARN msg="this node is no longer the leader" reason=%q`, reason)
			if got := log.String(); strings.Count(got, want) != 1 {
				t.Errorf("the log lacks %s:\n%s", want, got)
			}
		})
	}
}

// Clients that reach both leaders would otherwise send acquires to the old one, which can only fail them.
func TestADeposedLeaderStopsServingBeforeItHasStoredTheNewTerm(t *testing.T) {
	for reason, depose := range map[string]func(t *testing.T, m *mesh, old, next *meshNode) error{
		"leadership was transferred": func(t *testing.T, m *mesh, old, next *meshNode) error {
			return old.TransferLeadership(t.Context(), next.opts.NodeID)
		},
		"another member called an election": func(t *testing.T, m *mesh, old, next *meshNode) error {
			request := raft.TimeoutNowRequest{RPCHeader: raft.RPCHeader{ProtocolVersion: raft.ProtocolVersionMax}}
			id, addr := raft.ServerID(next.opts.NodeID), raft.ServerAddress(next.opts.Self.Raft)
			return m.transportOf(old.opts.Self.Raft).TimeoutNow(id, addr, &request, &raft.TimeoutNowResponse{})
		},
	} {
		var mu sync.Mutex
		var log strings.Builder
		logs := func(o *Options) {
			o.Logger = slog.New(slog.NewTextHandler(lockedWriter{&mu, &log}, nil))
		}
		inMesh(t, 3, logs, func(t *testing.T, m *mesh) {
			old := m.leader(t)
			term := old.Status().Term
			old.disk.blocksTerm.Store(true)
			if err := depose(t, m, old, m.others(old)[0]); err != nil {
				t.Fatal(err)
			}
			m.leader(t, old)
			synctest.Wait()

			if old.Status().Term != term {
				t.Fatalf("%s: the old leader has stored the new term already", reason)
			}
			if old.service.Serves() {
				t.Errorf("%s: the old leader serves beside the new one", reason)
			}
			mu.Lock()
			defer mu.Unlock()
			if !strings.Contains(log.String(), reason) {
				t.Errorf("the log lacks %q:\n%s", reason, &log)
			}
		})
	}
}

func TestADeposedLeaderReportsThatTheWriteOfItsTermHangs(t *testing.T) {
	inMesh(t, 3, nil, func(t *testing.T, m *mesh) {
		old := m.leader(t)
		old.disk.blocksTerm.Store(true)
		if err := old.TransferLeadership(t.Context(), ""); err != nil {
			t.Fatal(err)
		}
		time.Sleep(termTimeout + hungTimeout + time.Second)

		fatal := old.fatal.Load()
		if fatal == nil {
			t.Fatal("the node runs on")
		}
		if !errors.Is(*fatal, errHung) {
			t.Errorf("got %v, want %v", *fatal, errHung)
		}
	})
}

// On a slow disk, the leader would step down before it gets the answer.
func TestACandidateFollowsTheLeaderOfItsTermWithoutAWrite(t *testing.T) {
	inMesh(t, 3, nil, func(t *testing.T, m *mesh) {
		leader := m.leader(t)
		n := m.others(leader)[0]
		n.disk.blocksTerm.Store(true)
		addr, fromLeader := n.opts.Self.Raft, m.transportOf(leader.opts.Self.Raft)
		fromLeader.Disconnect(raft.ServerAddress(addr))
		time.Sleep(2 * time.Second)
		if role := n.Status().Role; role != Candidate {
			t.Fatalf("without heartbeats, it is a %s", role)
		}

		fromLeader.Connect(raft.ServerAddress(addr), m.transportOf(addr))
		time.Sleep(time.Second)
		if st := n.Status(); !st.Ready {
			t.Errorf("it is not ready: %s", st.Reason)
		}
	})
}

// lockedWriter lets a test read the log while nodes write to it.
type lockedWriter struct {
	mu *sync.Mutex
	io.Writer
}

func (w lockedWriter) Write(b []byte) (int, error) {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.Writer.Write(b)
}
