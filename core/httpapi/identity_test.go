package httpapi

import (
	"bytes"
	"encoding/gob"
	"testing"

	"github.com/ticketing-io/ticketing/core/lock"
)

var (
	testIdentity = lock.Identity{Origin: 0xfedcba9876543210, Life: 0xa, Generation: 20}
	otherOrigin  = lock.Identity{Origin: 1, Life: 0xa, Generation: 20}
)

func (w *world) beginLife(id lock.Identity) {
	w.service.ProposeCommand(lock.Command{Kind: lock.KindLife, Lineage: &lock.Lineage{Identity: id}}, func(lock.Result, error) {})
}

func following(id lock.Identity) []string { return []string{identityHeader, id.String()} }

func (p *pending) wantIdentity(want string, status int, fields ...string) {
	p.t.Helper()
	p.want(status, fields...)
	if got := p.header.Get(identityHeader); got != want {
		p.t.Fatalf("got the identity %q, want %q", got, want)
	}
}

func TestAnswersHaveTheIdentity(t *testing.T) {
	anywhere(t, func(t *testing.T, n *testNode) {
		const want = "fedcba9876543210-000000000000000a-20"
		ready := func() string {
			l := n.connect()
			l.send(getReady)
			header, _ := l.want(200)
			return header.Get(identityHeader)
		}
		n.claim(1, longLease).wantIdentity("", 200)
		before := ready()
		n.beginLife(testIdentity)
		if after := ready(); before != "" || after != want {
			t.Errorf("ready: got %q and then %q", before, after)
		}

		n.claim(1, longLease).wantIdentity(want, 200)
		n.claim(2, longLease).wantIdentity(want, 409, "code=held")
		n.claim(3, `"wait": "1m", "poll": "1s"`).wantIdentity(want, 409, "code=waiting")
		n.post("holders", `{"key": "k"}`).wantIdentity(want, 200)
		n.post("renew", `{"key": "k", "token": "1"}`).wantIdentity(want, 200)
		n.post("release", `{"key": "k", "token": "1"}`).wantIdentity(want, 200)
		n.post("release", `{}`).wantIdentity(want, 400)

		n.elect("", 0)
		n.post("holders", `{"key": "k"}`).wantIdentity("", 503, "code=no_leader")
	})
}

func TestLeaderDoesNothingForAClientOfAnotherCluster(t *testing.T) {
	anywhere(t, func(t *testing.T, n *testNode) {
		own, origin := testIdentity.String(), testIdentity.Origin
		n.claim(1, longLease, following(testIdentity)...).wantIdentity("", 503, "code=other_cluster")
		n.beginLife(testIdentity)
		for _, other := range []lock.Identity{otherOrigin, {Origin: origin, Life: 1, Generation: 21}, {Origin: origin, Life: 1, Generation: 20}} {
			n.claim(1, longLease, following(other)...).wantIdentity(own, 503, "code=other_cluster")
			n.post("holders", `{"key": "k"}`, following(other)...).wantIdentity(own, 503, "code=other_cluster")
		}
		for _, invalid := range []string{"", "1-2", "1-2-3-4", "x-2-3", "1-2-a"} {
			n.claim(1, longLease, identityHeader, invalid).want(400, "code=invalid")
		}
		n.post("holders", `{"key": "k"}`, following(testIdentity)...).want(200, "count=0")

		earlier := lock.Identity{Origin: origin, Life: 1, Generation: 19}
		n.claim(1, longLease, following(earlier)...).wantIdentity(own, 200, "token=1")
		n.post("renew", `{"key": "k", "token": "1"}`, following(otherOrigin)...).want(200)
		n.post("release", `{"key": "k", "token": "1"}`, identityHeader, "invalid").want(200)
	})
}

func TestLostGrantKeepsItsStatusAndCode(t *testing.T) {
	anywhere(t, func(t *testing.T, n *testNode) {
		n.claim(1, longLease).want(200)
		n.release(1)
		for _, operation := range []string{"renew", "release"} {
			n.post(operation, `{"key": "k", "token": "1"}`).want(410, "code=not_current", "lost=<nil>")
			n.post(operation, `{"key": "k", "token": "2", "name": "web-3"}`).want(410, "code=not_current", "lost=true")
		}
	})
}

func TestLateCopyOfAReleasedClaimIsSuperseded(t *testing.T) {
	anywhere(t, func(t *testing.T, n *testNode) {
		n.claim(1, longLease).want(200)
		n.release(1)
		n.claim(1, longLease).want(410, "code=superseded")
	})
}

// recode sends a value as one node does to another.
func recode(t *testing.T, from, into any) {
	t.Helper()
	var stream bytes.Buffer
	if err := gob.NewEncoder(&stream).Encode(from); err != nil {
		t.Fatal(err)
	}
	if err := gob.NewDecoder(&stream).Decode(into); err != nil {
		t.Fatal(err)
	}
}

func TestNodesWithoutIdentitiesReadCallsAndReplies(t *testing.T) {
	var older struct{ ID uint64 }
	for _, newer := range []any{&call{ID: 7, Follows: testIdentity}, &reply{ID: 7, Identity: testIdentity}} {
		older.ID = 0
		recode(t, newer, &older)
		if older.ID != 7 {
			t.Errorf("%T: got %+v", newer, older)
		}
	}
}
