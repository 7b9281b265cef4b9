package control

import (
	"context"
	"errors"
	"log/slog"
	"net"
	"reflect"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/ticketing-io/ticketing/core/config/facts"
	"github.com/ticketing-io/ticketing/core/link"
	"github.com/ticketing-io/ticketing/core/lock"
	"github.com/ticketing-io/ticketing/core/replica"
	"github.com/ticketing-io/ticketing/internal/base/certs"
)

// memListener accepts in-memory connections.
type memListener struct {
	conns  chan net.Conn
	closed chan struct{}
	once   sync.Once
}

func (l *memListener) Accept() (net.Conn, error) {
	select {
	case c := <-l.conns:
		return c, nil
	case <-l.closed:
		return nil, net.ErrClosed
	}
}
func (l *memListener) Close() error   { l.once.Do(func() { close(l.closed) }); return nil }
func (l *memListener) Addr() net.Addr { return &net.TCPAddr{} }

var errDown = errors.New("node is down")

// All fields of the status must arrive. The client keeps its connection.
func TestClientReceivesTheWholeStatus(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		b := replica.Member{ID: "b", Raft: "[fd00::b]:5226", Client: "b:5225", Admin: "b:5280"}
		life := lock.Identity{Origin: 1<<63 + 1, Life: 2, Generation: 3}
		said := replica.Status{
			Self: b, Role: replica.Leader, Ready: true, Reason: "why", Draining: true, Leader: b, Term: 7, Voters: []string{"a", "b"},
			Storage: replica.HasState, List: "4f1d", LastTerm: 6, Last: 1203, Commit: 1202, Applied: 1201, Held: 42,
			Next: 1<<63 + 1, Epoch: 3, Time: time.Hour, GracePeriod: time.Minute, Supports: lock.BaseLevel, Level: 1, Skipped: new(uint64(0)),
			State: &replica.Checkpoint{Index: 1201}, Diverged: true, Configuration: "9c2e", OriginAge: time.Hour, Survivor: &replica.Survivor{},
			Tail: replica.TailTorn, LongTail: true, Lossless: true, Progress: 77, Namespaces: "0f31", ReloadFailed: true,
			Introduction: replica.Introduction{Lineage: lock.Lineage{Identity: life, Continues: []uint64{1<<63 + 1}}, Directory: 4, Replaces: 5},
			Strangers:    []replica.Stranger{{ID: "c", Identity: life}}, Successor: &replica.Successor{Member: b, Identity: life},
			RecoveryRefused: true, VoterAddresses: []replica.Member{b}, Delayed: true, LeasesEnded: true,
			Starting: true, Process: 9, AgreesToMove: true, Wait: &replica.Wait{Reason: "why", Remaining: time.Minute}, Unreachable: []string{"c"},
			Founding: replica.Founding{LostAt: time.Hour, Waived: true, OwesWait: true}, Restoring: true, LostData: true, LostAt: time.Unix(1e9, 0).UTC(),
			Replaced: "replaced.snapshot", Reached: 1<<63 + 2, Displacement: replica.Displacement{Dir: "data", Stranded: true},
			LimitsReached: "connections", Emptied: true, AppointedTerm: 8, SlowDiskHandOver: true, SlowVote: true,
			MarkerSkipped: 1 << 46, Undoes: 7, Undone: &replica.Undone{At: time.Unix(1e9, 0).UTC(), Restore: true},
			LostGrants: &replica.LostGrants{Count: 2, First: time.Unix(1e9, 0).UTC(), Last: time.Unix(2e9, 0).UTC(), Key: "k", Client: "web"},
			ReasonCode: replica.ReasonDraining,
			Version:    "0.11.0", InDoubt: true, LongestLease: time.Minute, AfterCrash: true,
			Facts: &facts.Facts{Certificates: []certs.Term{{Use: certs.UseCluster, NotAfter: time.Unix(1e9, 0).UTC()}}},
		}
		v := reflect.ValueOf(said)
		for i := range v.NumField() {
			if v.Field(i).IsZero() {
				t.Errorf("the example has no %s", v.Type().Field(i).Name)
			}
		}
		l := &memListener{conns: make(chan net.Conn), closed: make(chan struct{})}
		server := NewServer(func() replica.Status { return said }, slog.New(slog.DiscardHandler))
		served := make(chan error, 1)
		go func() { served <- server.Serve(l) }()
		var dials []string
		client := NewClient(func(_ context.Context, addr, id string) (net.Conn, error) {
			dials = append(dials, id+" at "+addr)
			if id != "b" {
				return nil, errDown
			}
			near, far := net.Pipe()
			l.conns <- far
			return near, nil
		})
		for range 2 {
			if got, err := client.Status(t.Context(), b); err != nil || !reflect.DeepEqual(got, said) {
				t.Errorf("status of b: got %+v, %v; want %+v", got, err, said)
			}
		}
		if _, err := client.Status(t.Context(), replica.Member{ID: "c", Raft: "c:1"}); !errors.Is(err, errDown) {
			t.Errorf("status of a node that is down: got %v, want %v", err, errDown)
		}
		if got, want := strings.Join(dials, ", "), "b at [fd00::b]:5226, c at c:1"; got != want {
			t.Errorf("dialled %s, want %s", got, want)
		}
		said.Version = ""
		if got, err := client.Status(t.Context(), b); !errors.Is(err, link.ErrTooOld) || got.Ready {
			t.Errorf("status of a node that is too old: got %+v, %v", got, err)
		}
		client.Close()
		if err := errors.Join(server.Close(t.Context()), <-served); err != nil {
			t.Error(err)
		}
	})
}
