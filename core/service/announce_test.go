package service

import (
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/ticketing-io/ticketing/core/local"
	"github.com/ticketing-io/ticketing/core/lock"
	"github.com/ticketing-io/ticketing/core/wire"
)

var (
	firstLife  = lock.Identity{Origin: 7, Life: 8, Generation: 1}
	secondLife = lock.Identity{Origin: 7, Life: 9, Generation: 2}
)

func lifeCommand(id lock.Identity) lock.Command {
	return lock.Command{Kind: lock.KindLife, Lineage: &lock.Lineage{Identity: id}}
}

// replicate gives the table an identity, as the entry of another leader does.
func (w *world) replicate(id lock.Identity) {
	w.slow.Proposer.Propose(&lock.Entry{Commands: []lock.Command{lifeCommand(id)}})
}

// wantIdentities compares the identities of the states since the last take.
func (c *client) wantIdentities(want ...lock.Identity) {
	c.w.t.Helper()
	var got []lock.Identity
	for _, m := range c.take() {
		if m.Outcome == State {
			got = append(got, lock.Identity{Origin: m.Ext.Origin, Life: m.Ext.Life, Generation: m.Ext.Generation})
		}
	}
	if !slices.Equal(got, want) {
		c.w.t.Fatalf("got the identities %v, want %v", got, want)
	}
}

func TestNodeAnnouncesItsIdentityOnlyWhileItServesOrKnowsTheLeader(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newCluster(t, DefaultLimits(), nil)
		w.replicate(firstLife)
		c, plain := w.openExtended(), w.open()
		c.wantIdentities(lock.Identity{})

		w.s.Follow("other")
		w.s.Follow("other")
		c.wantIdentities(firstLife)
		w.openExtended().wantIdentities(firstLife)

		w.replicate(secondLife)
		w.s.Follow("other")
		c.wantIdentities(secondLife)
		plain.want("0s L other")

		for _, lacksLeader := range []func(){func() { w.s.Follow("") }, w.s.Elected} {
			lacksLeader()
			c.wantIdentities(lock.Identity{})
			w.s.Lead("self")
			c.wantIdentities(secondLife)
		}
	})
}

func TestIdentityPrecedesAGrantOfTheSameEntry(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newLeader(t, DefaultLimits(), nil)
		c := w.openExtended()
		w.open().acquire(1, "other", 0, time.Second) // in flight
		c.take()
		c.acquire(2, "k", 0, time.Second)
		w.s.ProposeCommand(lifeCommand(firstLife), func(lock.Result, error) {})
		w.commitAll()

		got := c.take()
		if len(got) != 2 || got[0].Ext.Life != firstLife.Life || got[1].Outcome != Granted {
			t.Errorf("got %v, want the state and then the grant", got)
		}
	})
}

func TestElectedNodeTellsItsIdentityOnlyWhenItServes(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newCluster(t, DefaultLimits(), nil)
		w.s.Elected()
		if _, serves := w.s.AwaitIdentity(); serves || w.s.Now() != ElectedTimeout {
			t.Fatalf("got %t after %v", serves, w.s.Now())
		}

		w.s.Follow("")
		w.s.Elected()
		time.AfterFunc(time.Second, func() {
			w.replicate(firstLife)
			w.s.Lead("self")
		})
		if id, serves := w.s.AwaitIdentity(); !serves || id != firstLife {
			t.Errorf("got %v, %t", id, serves)
		}
	})
}

type lossList []LostGrant

func (l *lossList) GrantLost(g LostGrant) { *l = append(*l, g) }

func TestOnlyATokenThatTheTableNeverGrantedIsLost(t *testing.T) {
	const beforeRestart, released, future = 50, 100, 200
	requests := map[string]func(*Service, *Session, uint64){
		"renew": func(s *Service, c *Session, token uint64) {
			s.RenewWith(c, 1, "k", token, &wire.Fields{Lease: time.Second})
		},
		"release": func(s *Service, c *Session, token uint64) { s.ReleaseWith(c, 1, "k", token, &wire.Fields{}) },
		"watch":   func(s *Service, c *Session, token uint64) { s.WatchGrant(c, 1, "k", token, &wire.Fields{}) },
		"plain":   func(s *Service, c *Session, token uint64) { s.Release(c, "k", token) },
	}
	for name, send := range requests {
		t.Run(name, func(t *testing.T) {
			var reported lossList
			s := New(local.New(released), Config{Limits: DefaultLimits(), Losses: &reported})
			defer s.Close()
			var sink lastAnswer
			c := s.Open(&sink, holder)
			s.Acquire(c, Acquire{Key: "k", Lease: time.Minute})
			s.Release(c, "k", released)
			s.Release(c, "k", 0)
			s.CancelClaim(c, 1, "k", wire.Claim{1})
			s.ForceRelease("k", future, func(bool, error) {})

			for token, want := range map[uint64]string{beforeRestart: wire.CodeLost, released: "", future: wire.CodeLost} {
				send(s, c, token)
				x := sink.a.Ext
				if sink.a.Token != token || (x == nil) != (name == "plain") || x != nil && x.Code != want {
					t.Errorf("token %d: got %+v, want the code %q", token, sink.a, want)
				}
			}
			if len(reported) != 2 || !slices.Contains(reported, LostGrant{"k", future, holder}) {
				t.Errorf("got the reports %v", reported)
			}
		})
	}
}
