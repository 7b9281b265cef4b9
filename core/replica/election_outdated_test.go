package replica

import (
	"context"
	"testing"
	"time"

	"github.com/hashicorp/raft"
)

// A needless recovery would cost a working cluster a grace period.
func TestAnOutdatedNodeJoinsARecoveryOnlyIfTheCandidateHasNoLeader(t *testing.T) {
	for leader, joins := range map[string]bool{"": true, "y": false} {
		candidate := Status{
			Self: meshMember("x"), Leader: Member{ID: leader}, Voters: []string{"a", "x", "y"},
			Tail: TailRecovering, LastTerm: 1000, Introduction: Introduction{Blank: true},
		}
		options := func(o *Options) {
			ask := o.Ask
			o.Ask = func(ctx context.Context, who Member) (Status, error) {
				if who.ID == "x" {
					return candidate, nil
				}
				return ask(ctx, who)
			}
		}
		inMesh(t, 3, options, func(t *testing.T, m *mesh) {
			outdated := m.nodes[0]
			m.end(t)
			m.reboot(t, outdated)
			m.run(10 * time.Second)

			preVote := &raft.RequestPreVoteRequest{RPCHeader: raft.RPCHeader{ID: []byte("x"), Addr: []byte("x:1")}, Term: 1001}
			MayVote(outdated.running(t), raft.RPC{Command: preVote})
			m.run(10 * time.Second)
			if got := outdated.Status().Tail == TailRecovering; got != joins {
				t.Errorf("the candidate's leader is %q: joined %t, want %t", leader, got, joins)
			}
		})
	}
}
