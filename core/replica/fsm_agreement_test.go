package replica

import (
	"context"
	"errors"
	"slices"
	"testing"
	"testing/synctest"
	"time"
)

// diverge changes a node's state outside the log.
func (n *meshNode) diverge() {
	f := n.fsm.Load()
	f.mu.Lock()
	defer f.mu.Unlock()
	f.machine.Recover(0)
}

func TestDivergedNodeGoesOutOfService(t *testing.T) {
	for _, role := range []string{"leader", "follower", "follower that loads its snapshot in an idle cluster"} {
		inMesh(t, 3, nil, func(t *testing.T, m *mesh) {
			bad := m.leader(t)
			if role != "leader" {
				bad = m.others(bad)[0]
			}
			bad.diverge()
			if role == "leader" || role == "follower" {
				m.commitGrant(t, "x")
			} else {
				if err := bad.takeSnapshot(); err != nil {
					t.Fatal(err)
				}
				m.reboot(t, bad)
			}
			for range 2 {
				m.run(10 * time.Second)
				leader := m.leader(t, bad)
				if st := bad.Status(); st.Ready || !st.Diverged || bad.serving.Load() || bad.Stats().Diverged != 1 || leader.Stats().Diverged != 1 {
					t.Fatalf("%s: %+v", role, st)
				}
				for _, member := range leader.Members() {
					if (member.Health == Diverged) != (member.ID == bad.opts.NodeID) {
						t.Errorf("%s: the leader reports %+v", role, member)
					}
				}
				m.reboot(t, bad)
			}
		})
	}
}

// With one node down, the other two can't know which of them is right.
func TestUnconfirmedLeaderNeverServes(t *testing.T) {
	inMesh(t, 3, nil, func(t *testing.T, m *mesh) {
		old := m.leader(t)
		bad, good := m.others(old)[0], m.others(old)[1]
		bad.diverge()
		if err := bad.takeSnapshot(); err != nil { // otherwise, replaying the log cures it
			t.Fatal(err)
		}
		old.end(t)
		for i := range 6000 {
			if i == 3000 {
				m.reboot(t, old)
			}
			if m.run(10 * time.Millisecond); bad.serving.Load() || i < 3000 && good.serving.Load() {
				t.Fatalf("after %d steps, an unconfirmed node serves:\n%+v\n%+v", i, bad.Status(), good.Status())
			}
		}
		if m.leader(t, bad); !bad.Status().Diverged || good.Status().Diverged {
			t.Errorf("diverged: the wrong node %t, the right one %t", bad.Status().Diverged, good.Status().Diverged)
		}
	})
}

func TestOnlyStatesAfterTheSameEntryAreCompared(t *testing.T) {
	f := new(fsm)
	const newest = 2*checkpointsKept + 1
	for index := range uint64(newest) {
		f.checkpoints.add(Checkpoint{Index: index + 1, Term: 2, Hash: 7})
	}
	for _, c := range []struct {
		other       Checkpoint
		same, known bool
	}{
		{Checkpoint{newest, 2, 7}, true, true},
		{Checkpoint{newest - checkpointsKept, 2, 7}, true, true},
		{Checkpoint{newest, 2, 8}, false, true},
		{Checkpoint{newest, 1, 7}, false, false},
		{Checkpoint{newest + 1, 2, 7}, false, false},
		{Checkpoint{1, 2, 7}, false, false},
	} {
		if same, known := f.compare(c.other); same != c.same || known != c.known {
			t.Errorf("%+v: got same %t, known %t", c, same, known)
		}
	}
}

// hasState returns a peer whose state is a node's, with a change.
func hasState(ri *raftInstance, change func(*Checkpoint)) peer {
	return func(st *Status) {
		st.State = new(ri.fsm.checkpoint())
		change(st.State)
	}
}

func TestANodeDivergesOnlyFromMostVoters(t *testing.T) {
	for voters, most := range map[int]int{4: 3, 5: 3} {
		alone(t, voters, nil, func(t *testing.T, l lonely) {
			same := hasState(l.raftInstance, func(*Checkpoint) {})
			differs := hasState(l.raftInstance, func(c *Checkpoint) { c.Hash++ })
			ahead := hasState(l.raftInstance, func(c *Checkpoint) { c.Index++ })
			divergesAfter := func(id string, p peer) bool {
				var st Status
				p(&st)
				l.r.recordAnswer(answer{member: Member{ID: id}, status: st}, 0)
				l.compareStates()
				return l.r.currentNote().Diverged
			}
			cured, last := l.others[most-1], l.others[most-2]
			for i, step := range []struct {
				id string
				peer
			}{{nonVoter, differs}, {cured, differs}, {cured, same}, {l.others[0], differs}, {last, differs}, {last, ahead}} {
				if divergesAfter(step.id, step.peer) {
					t.Fatalf("%d voters: diverged in step %d", voters, i)
				}
			}
			if !divergesAfter(cured, differs) {
				t.Errorf("%d voters: not diverged from %d", voters, most)
			}
		})
	}
}

func TestANewLeaderNeedsAMajorityWithItsNewestState(t *testing.T) {
	for voters, needed := range map[int]int{2: 1, 4: 2, 5: 2} {
		s := new(script)
		inMesh(t, voters, s.install, func(t *testing.T, m *mesh) {
			leader := m.leader(t)
			ri := leader.running(t)
			if err := ri.raft.AddNonvoter(nonVoter, "x:1", 0, 0).Error(); err != nil {
				t.Fatal(err)
			}
			m.commitGrant(t, "x")
			var agreeing []string
			for _, n := range m.others(leader)[:needed] {
				agreeing = append(agreeing, n.opts.NodeID)
			}
			same := hasState(ri, func(*Checkpoint) {})
			confirm := func(last peer) error {
				s.set(func(id string, _ Status, _ error) (st Status, _ error) {
					switch {
					case id == agreeing[0] && last != nil:
						last(&st)
					case id == nonVoter || slices.Contains(agreeing[1:], id):
						same(&st)
					default:
						return st, errNoRoute
					}
					st.Introduction = leader.Introduction()
					return st, nil
				})
				return ri.confirmState()
			}
			if err := confirm(same); err != nil {
				t.Errorf("%d voters: %v", voters, err)
			}
			m.commitGrant(t, "y")
			older := ri.fsm.checkpoint()
			m.commitGrant(t, "z")
			if err := confirm(hasState(ri, func(c *Checkpoint) { *c = older })); !errors.Is(err, errUnconfirmed) {
				t.Errorf("%d voters, one of the majority is behind: got %v", voters, err)
			}
			for name, last := range map[string]peer{
				"is absent":         nil,
				"has another entry": hasState(ri, func(c *Checkpoint) { c.Term++ }),
				"differs":           hasState(ri, func(c *Checkpoint) { c.Hash++ }),
			} {
				if err := confirm(last); !errors.Is(err, errUnconfirmed) {
					t.Errorf("%d voters, one of the majority %s: got %v", voters, name, err)
				}
			}
		})
	}
}

// Any leader would wait for a member that replays its log. For one that is stuck, another may do better.
func TestAMemberThatIsBehindConfirmsNothing(t *testing.T) {
	for _, step := range []uint64{0, 1} {
		synctest.Test(t, func(t *testing.T) {
			var progress uint64
			ri := &raftInstance{r: &Replica{opts: Options{Ask: func(context.Context, Member) (Status, error) {
				progress += step
				return Status{State: new(Checkpoint), Progress: progress}, nil
			}}}}
			ctx, cancel := context.WithTimeout(t.Context(), askTimeout)
			defer cancel()
			if ri.confirms(ctx, Member{}, 1) || ri.progress.Load() != (step > 0) {
				t.Errorf("with steps of %d: confirmed, or got progress %t", step, ri.progress.Load())
			}
		})
	}
}

func TestAConfirmationEndsWithTheLeadership(t *testing.T) {
	for want, end := range map[error]func(ri *raftInstance){
		errLeadershipChanged: func(ri *raftInstance) { ri.leadership.set(false) },
		errStopped:           func(ri *raftInstance) { ri.fail(errStalled) },
	} {
		s := new(script)
		inMesh(t, 3, s.install, func(t *testing.T, m *mesh) {
			ri := m.leader(t).running(t)
			s.set(func(string, Status, error) (Status, error) { return Status{}, errNoRoute })
			result := make(chan error, 1)
			ri.tasks <- func() { result <- ri.confirmState() }
			time.Sleep(askTimeout / 2)
			end(ri)
			if err := <-result; !errors.Is(err, want) {
				t.Errorf("got %v, want %v", err, want)
			}
		})
	}
}
