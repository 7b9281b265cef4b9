package service

import (
	"testing"
	"testing/synctest"

	"github.com/ticketing-io/ticketing/core/lock"
)

type tokenClient struct {
	*client
	sum TokenSum
}

func (c tokenClient) TokenSum() TokenSum { return c.sum }

func TestRightsFollowARenamedToken(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t, DefaultLimits(), nil)
		open := func(name string, sum byte) *client {
			c := &client{w: w}
			c.session = w.s.Open(tokenClient{c, TokenSum{sum}}, lock.Holder{Name: name})
			return c
		}
		one, other := open("a", 1), open("b", 2)
		one.send(1, "k", tryOnce)
		w.s.SetAccess([]Namespace{{Clients: []string{"b"}}}, map[TokenSum]string{{1}: "b", {2}: "a"})
		late := open("b", 2) // its handshake came before the change
		for _, c := range []*client{other, late} {
			c.release("k", 1)
			c.wantBrief("N0")
		}
		one.release("k", 1)
		one.wantBrief("A1 R0")
	})
}

func TestAnExemptSessionPassesRulesAndTheLockQuota(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t, DefaultLimits(), nil)
		w.s.SetNamespaces([]Namespace{{Clients: []string{}, MaxLocks: 1}})
		c := w.open()
		w.s.Exempt(c.session)
		c.send(1, "a", tryOnce)
		c.send(2, "b", tryOnce)
		c.wantBrief("A1 A2")
	})
}
