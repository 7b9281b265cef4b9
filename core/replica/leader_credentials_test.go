package replica

import (
	"context"
	"testing"
	"time"

	"github.com/ticketing-io/ticketing/core/config/facts"
	"github.com/ticketing-io/ticketing/core/config/revision"
)

// handOver is HandOver with a deadline. Without one, it would wait forever if the node were elected again.
func (n *meshNode) handOver(t *testing.T) {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	n.HandOver(ctx)
	if ctx.Err() != nil {
		t.Fatalf("no node has taken over from %s", n.opts.NodeID)
	}
}

func TestANodeWithOlderCredentialsIsTheLastToTakeOver(t *testing.T) {
	aIsBehind := func(o *Options) {
		ask := o.Ask
		o.Ask = func(ctx context.Context, m Member) (Status, error) {
			st, err := ask(ctx, m)
			st.Facts = &facts.Facts{Revision: &revision.Revision{Number: 2}}
			if m.ID == "a" {
				st.Facts = &facts.Facts{Revision: &revision.Revision{Number: 1}, CatchingUp: true}
			}
			return st, err
		}
	}
	inMesh(t, 3, aIsBehind, func(t *testing.T, m *mesh) {
		leader := m.leader(t)
		for range 2 {
			<-time.After(3 * time.Second)
			leader.handOver(t)
			leader = m.leader(t, leader)
			if leader.opts.NodeID == "a" {
				t.Fatal("a has taken over, although another voter could")
			}
		}
		<-time.After(3 * time.Second)
		if err := leader.TransferLeadership(t.Context(), "a"); !isRefusal(err) {
			t.Errorf("got %v, want a refusal", err)
		}

		for _, n := range m.others(leader) {
			if n.opts.NodeID != "a" {
				n.end(t) // an isolated node would still report its status, and be the first target
			}
		}
		<-time.After(10 * time.Second)
		leader = m.leader(t)
		if leader.opts.NodeID != "a" {
			leader.handOver(t)
			leader = m.leader(t, leader)
		}
		if leader.opts.NodeID != "a" {
			t.Errorf("got the leader %s, want the only other voter", leader.opts.NodeID)
		}
	})
}

func TestNewerCredentialsDoNotMakeALaggingNodeTakeOver(t *testing.T) {
	aLags := func(o *Options) {
		ask := o.Ask
		o.Ask = func(ctx context.Context, m Member) (Status, error) {
			st, err := ask(ctx, m)
			st.Facts = &facts.Facts{Revision: &revision.Revision{Number: 1}}
			if m.ID == "a" {
				st.Facts, st.Applied = &facts.Facts{Revision: &revision.Revision{Number: 2}}, 0
			}
			return st, err
		}
	}
	inMesh(t, 3, aLags, func(t *testing.T, m *mesh) {
		leader := m.leader(t)
		for range 2 {
			<-time.After(3 * time.Second)
			leader.handOver(t)
			leader = m.leader(t, leader)
			if leader.opts.NodeID == "a" {
				t.Fatal("a has taken over, although a healthy voter could")
			}
		}
	})
}
