package replica

import (
	"context"
	"errors"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"
)

func TestAVoterIsNeededOnlyIfTheRestLacksAConnectedMajority(t *testing.T) {
	for _, test := range []struct {
		voters                int
		running, cuts, needed string
	}{
		{3, "abc", "", ""},
		{3, "abc", "bc", "a"},
		{3, "abc", "bc ba", "ac"},
		{2, "ab", "ba", ""},
		{5, "abcde", "bc cb de", ""},
		{5, "abcde", "eb ec ed", ""},
		{5, "abcde", "bd be cd ce", "a"},
		{5, "abcd", "db dc", "a"},
	} {
		known := reach{quorum: test.voters/2 + 1, running: strings.Split(test.running, "")}
		for cut := range strings.FieldsSeq(test.cuts) {
			known.cuts = append(known.cuts, Cut{cut[:1], cut[1:]})
		}
		needed := ""
		for _, id := range known.running {
			if known.whyNeeded(id) != "" {
				needed += id
			}
		}
		if needed != test.needed {
			t.Errorf("%+v: got %q", test, needed)
		}
	}
}

func TestTheSuccessorReachesTheOtherVoters(t *testing.T) {
	for first := range 2 {
		var cut atomic.Pointer[Cut]
		cut.Store(new(Cut))
		withCut := func(o *Options) {
			ask := o.Ask
			o.Ask = func(ctx context.Context, m Member) (Status, error) {
				if *cut.Load() == (Cut{o.NodeID, m.ID}) {
					return Status{}, errors.New("no such host")
				}
				return ask(ctx, m)
			}
		}
		inMesh(t, 3, withCut, func(t *testing.T, m *mesh) {
			leader := m.leader(t)
			stale, moved := m.others(leader)[first], m.others(leader)[1-first]
			cut.Store(&Cut{stale.opts.NodeID, moved.opts.NodeID})
			time.Sleep((followerRounds + 2) * askPause)
			if got := leader.Cuts(); !slices.Equal(got, []Cut{*cut.Load()}) {
				t.Errorf("got the cuts %v", got)
			}

			leader.HandOver(t.Context())
			if m.leader(t, leader) != moved {
				t.Fatal("the successor can't reach the other follower")
			}

			cut.Store(new(Cut))
			time.Sleep(3 * askPause)
			if got := moved.Cuts(); len(got) > 0 {
				t.Errorf("after the repair: %v", got)
			}
		})
	}
}

func TestANodeSaysWhetherItIsStartingOrEmpty(t *testing.T) {
	inMesh(t, 1, nil, func(t *testing.T, m *mesh) {
		slowDisk := func(o *Options) {
			open := o.Stores
			o.Stores = func() (*Stores, error) {
				time.Sleep(time.Second)
				return open()
			}
		}
		n := m.start(t, meshMember("x"), []Member{meshMember("x"), meshMember("y")}, slowDisk)
		synctest.Wait()
		if got := n.Members()[0]; !got.Starting || got.Empty {
			t.Errorf("before it has seen its data: %+v", got)
		}
		time.Sleep(2 * time.Second)
		if got := n.Members()[0]; got.Starting || !got.Empty {
			t.Errorf("afterwards: %+v", got)
		}
	})
}
