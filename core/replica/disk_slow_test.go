package replica

import (
	"context"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/raft"

	"github.com/ticketing-io/ticketing/core/config/facts"
)

// handsOverIfSlow lets a leader judge its disk after all members have proved faster.
func (ri *raftInstance) handsOverIfSlow() bool {
	ri.log.race.mu.Lock()
	for _, other := range ri.otherMembers() {
		ri.log.race.streaks[raft.ServerID(other.ID)] = streak{last: time.Now(), losses: slowWrites, spent: slowTime}
	}
	ri.log.race.mu.Unlock()
	ri.judgeDisk()
	return !ri.isRaftLeader()
}

func TestASlowLeaderHandsOverOnlyToMembersThatCanLead(t *testing.T) {
	for name, c := range map[string]struct {
		change func(*Status)
		want   bool
	}{
		"healthy":              {func(*Status) {}, true},
		"displaced":            {func(st *Status) { st.Displacement.Dir = "data" }, false},
		"with old credentials": {func(st *Status) { st.Facts = &facts.Facts{CatchingUp: true} }, false},
	} {
		changeAnswers := func(o *Options) {
			ask := o.Ask
			o.Ask = func(ctx context.Context, m Member) (Status, error) {
				st, err := ask(ctx, m)
				c.change(&st)
				return st, err
			}
		}
		inMesh(t, 3, changeAnswers, func(t *testing.T, m *mesh) {
			ri := m.leader(t).running(t)
			time.Sleep(2*followerRounds*askPause + askPause/3)
			synctest.Wait()
			if got := ri.handsOverIfSlow(); got != c.want {
				t.Errorf("members %s: handed over: %t", name, got)
			}
		})
	}
}

func TestASlowLeaderWaitsForAnHourWithoutSlownessAndForMembershipChanges(t *testing.T) {
	inMesh(t, 3, func(*Options) {}, func(t *testing.T, m *mesh) {
		leader := m.leader(t)
		time.Sleep(2*followerRounds*askPause + askPause/3) // between two rounds of syncMembers
		synctest.Wait()
		ri, _ := leader.current()
		// handsOverAfter ages the node's memory, which is cheaper than running a cluster for hours.
		handsOverAfter := func(d time.Duration) bool {
			leader.slowDisk.lastSlow = leader.slowDisk.lastSlow.Add(-d)
			return ri.handsOverIfSlow()
		}

		leader.slowDisk.lastSlow = time.Now()
		for range 3 {
			if handsOverAfter(slowMemory - time.Minute) {
				t.Fatal("it has handed over, although it was slow within every hour")
			}
		}
		_, done, err := leader.lockMembers(t.Context())
		if err != nil {
			t.Fatal(err)
		}
		if handsOverAfter(slowMemory) {
			t.Error("it has handed over during a membership change")
		}
		done()
		if !handsOverAfter(0) {
			t.Error("it still leads")
		}
		leader.slowDisk.warned = time.Time{}
		ri.judgeDisk() // for the write that the transfer has waited for
		if !leader.slowDisk.warned.IsZero() {
			t.Error("it has logged that it remains the leader")
		}
	})
}
