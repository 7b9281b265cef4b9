package replica

import (
	"errors"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/raft"

	"github.com/ticketing-io/ticketing/core/lock"
)

const testSign = "this machine has served before"

func withSign(o *Options) { o.EarlierLife = func() string { return testSign } }

// inEmptyMesh runs a test with fake time and without nodes.
func inEmptyMesh(t *testing.T, test func(*testing.T, *mesh)) {
	synctest.Test(t, func(t *testing.T) {
		m := &mesh{transports: make(map[string]*raft.InmemTransport)}
		defer m.end(t)
		test(t, m)
	})
}

// startFounders starts a, b and c. Only a has a sign.
func (m *mesh) startFounders(t *testing.T) (a, b, c *meshNode) {
	members := []Member{meshMember("a"), meshMember("b"), meshMember("c")}
	return m.start(t, members[0], members, withSign), m.start(t, members[1], members, nil), m.start(t, members[2], members, nil)
}

func wantDelayed(t *testing.T, nodes ...*meshNode) {
	t.Helper()
	for _, n := range nodes {
		st := n.Status()
		saysWhy := strings.Contains(st.Reason, testSign) && strings.Contains(st.Reason, waiverAdvice)
		if st.Ready || len(st.Voters) > 0 || !saysWhy || !n.Opened() {
			t.Fatalf("%s doesn't wait, or doesn't say why: %+v", st.Self.ID, st)
		}
	}
}

// wantGrantsSoon fails the test unless a node serves within 15 s, without a grace period.
func (m *mesh) wantGrantsSoon(t *testing.T) *meshNode {
	t.Helper()
	began := time.Now()
	leader := m.leader(t)
	if took, grace := time.Since(began), leader.Status().GracePeriod; took > 15*time.Second || grace > 0 {
		t.Fatalf("a leader serves after %v, with a grace period of %v", took, grace)
	}
	return leader
}

func TestSingleServerWithASignWaitsForTheGracePeriod(t *testing.T) {
	options := func(o *Options) { singleIn(t.TempDir())(o); withSign(o) }
	inEmptyMesh(t, func(t *testing.T, m *mesh) {
		n := m.start(t, meshMember("a"), nil, options)
		time.Sleep(GracePeriod - time.Second)
		wantDelayed(t, n)
		if reason := n.Status().Reason; !strings.Contains(reason, "another 1s") {
			t.Errorf("got %q", reason)
		}
		m.wantGrantsSoon(t)
	})
}

func TestOneFounderWithASignDelaysAll(t *testing.T) {
	inEmptyMesh(t, func(t *testing.T, m *mesh) {
		a, b, c := m.startFounders(t)
		time.Sleep(GracePeriod - time.Second)
		wantDelayed(t, a, b, c)
		m.wantGrantsSoon(t)
	})
}

// A member that can't be reached may still be serving.
func TestGracePeriodBeginsWhenAllFoundersAreEmpty(t *testing.T) {
	inEmptyMesh(t, func(t *testing.T, m *mesh) {
		members := []Member{meshMember("a"), meshMember("b")}
		a := m.start(t, members[0], members, withSign)
		time.Sleep(2 * GracePeriod)
		b := m.start(t, members[1], members, nil)
		time.Sleep(GracePeriod - time.Second)
		wantDelayed(t, a, b)
	})
}

func TestRestartDoesNotShortenTheWait(t *testing.T) {
	inEmptyMesh(t, func(t *testing.T, m *mesh) {
		a, _, _ := m.startFounders(t)
		time.Sleep(GracePeriod / 2)
		a.end(t)
		a = m.start(t, a.opts.Self, a.opts.Members, func(o *Options) { withSign(o); o.Notes = a.notes })
		time.Sleep(GracePeriod - time.Second)
		wantDelayed(t, a)
	})
}

func TestWaiverToAnyFounderStartsTheCluster(t *testing.T) {
	for i := range 2 {
		inEmptyMesh(t, func(t *testing.T, m *mesh) {
			m.startFounders(t)
			time.Sleep(20 * time.Second)
			noError(t, m.nodes[i].WaiveGracePeriod())
			leader := m.wantGrantsSoon(t)
			if _, ok := errors.AsType[*Refusal](leader.WaiveGracePeriod()); !ok {
				t.Error("a running node accepts the waiver")
			}
		})
	}
}

func TestWaitingNodeHearsItsClusterUntilTheEnd(t *testing.T) {
	inMesh(t, 1, nil, func(t *testing.T, m *mesh) {
		first := m.leader(t)
		m.grow(t, "b", "c")
		m.end(t)
		empty := m.start(t, first.opts.Self, first.opts.Members, withSign)
		time.Sleep(GracePeriod - 10*time.Second)
		wantDelayed(t, empty)

		m.resume(t, m.nodes[1])
		wantEmptied(t, empty)
	})
}

// resume starts a node again with its data.
func (m *mesh) resume(t *testing.T, old *meshNode) *meshNode {
	return m.start(t, old.opts.Self, old.opts.Members, func(o *Options) { o.Notes, o.Stores = old.notes, old.opts.Stores })
}

// Two mounts were missing. One is back, but that node's calls don't arrive.
func TestWaitingNodeNoticesAMemberThatHasItsDataAgain(t *testing.T) {
	inMesh(t, 2, nil, func(t *testing.T, m *mesh) {
		m.end(t)
		a, b := m.nodes[0], m.nodes[1]
		waiting := m.start(t, a.opts.Self, a.opts.Members, func(o *Options) {
			withSign(o)
			o.Transport = func(Guard) (Transport, error) { return m.join("elsewhere"), nil }
		})
		unmounted := m.start(t, b.opts.Self, b.opts.Members, withSign)
		time.Sleep(time.Minute)
		unmounted.end(t)
		m.resume(t, b)
		wantEmptied(t, waiting)
	})
}

func TestSignDelaysNoNodeThatJoins(t *testing.T) {
	inMesh(t, 1, nil, func(t *testing.T, m *mesh) {
		leader := m.leader(t)
		m.start(t, meshMember("b"), leader.opts.Members, withSign)
		noError(t, leader.AddMember(t.Context(), meshMember("b")))
		time.Sleep(15 * time.Second)
		noError(t, leader.PromoteMember(t.Context(), "b"))
	})
}

func TestDiscardedLocksAndASignCostOneGracePeriod(t *testing.T) {
	dir := withGranted(t, "a", nil)
	inEmptyMesh(t, func(t *testing.T, m *mesh) {
		members := []Member{meshMember("a"), meshMember("b")}
		a := m.start(t, members[0], members, func(o *Options) { // the other node becomes the leader
			below(dir)(o)
			withSign(o)
			o.Timers.Heartbeat, o.Timers.Election = 3*time.Second, 3*time.Second
		})
		m.start(t, members[1], members, below(dir))
		time.Sleep(GracePeriod - time.Second)
		wantDelayed(t, a)
		time.Sleep(10 * time.Second)
		if next := m.wantGrantsSoon(t).Status().Next; next < lock.UnknownSkipped {
			t.Errorf("tokens continue at %d", next)
		}
	})
}

func TestWaiverLetsANodeWithDiscardedLocksJoin(t *testing.T) {
	dir := withGranted(t, "b", nil)
	inMesh(t, 1, nil, func(t *testing.T, m *mesh) {
		leader := m.leader(t)
		b := m.start(t, meshMember("b"), leader.opts.Members, below(dir))
		noError(t, leader.AddMember(t.Context(), b.Self()))
		time.Sleep(5 * time.Second)
		noError(t, b.WaiveGracePeriod())
		time.Sleep(20 * time.Second)
		noError(t, leader.PromoteMember(t.Context(), "b"))
	})
}
