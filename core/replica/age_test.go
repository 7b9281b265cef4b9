package replica

import (
	"testing"
	"testing/synctest"
	"time"
)

func wantAge(t *testing.T, n *meshNode, least, most time.Duration) {
	t.Helper()
	origin := n.Identity().Origin
	if age := n.OriginAge(origin); origin == 0 || age < least || age > most {
		t.Errorf("%s: origin %x has the age %v, want %v to %v", n.Self().ID, origin, age, least, most)
	}
}

func TestAgeIncludesTheWaitOfAnyFounder(t *testing.T) {
	inEmptyMesh(t, func(t *testing.T, m *mesh) {
		began := time.Now()
		m.startFounders(t)
		time.Sleep(GracePeriod)
		wantAge(t, m.leader(t), GracePeriod, time.Since(began))
		time.Sleep(time.Second)
		for _, n := range m.nodes {
			wantAge(t, n, GracePeriod, time.Since(began))
		}
	})
}

func TestAgeLacksThePartOfTheWaitThatWasWaived(t *testing.T) {
	options := func(o *Options) { singleIn(t.TempDir())(o); withSign(o) }
	inEmptyMesh(t, func(t *testing.T, m *mesh) {
		began := time.Now()
		n := m.start(t, meshMember("a"), nil, options)
		time.Sleep(time.Minute)
		if err := n.WaiveGracePeriod(); err != nil {
			t.Fatal(err)
		}
		wantAge(t, m.leader(t), time.Minute, time.Since(began))
	})
}

// The other machines may still run the old cluster meanwhile.
func TestAgeLacksTheWaitForOtherFounders(t *testing.T) {
	inEmptyMesh(t, func(t *testing.T, m *mesh) {
		members := []Member{meshMember("a"), meshMember("b"), meshMember("c")}
		m.start(t, members[0], members, nil)
		time.Sleep(GracePeriod)
		complete := time.Now()
		m.start(t, members[1], members, nil)
		m.start(t, members[2], members, nil)
		wantAge(t, m.leader(t), 0, time.Since(complete))
	})
}

func TestAgeBelongsToOneOrigin(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := new(Replica)
		for _, origin := range []uint64{1, 2, 1} { // as after restores
			other := 3 - origin
			r.age.setOrigin(origin)
			r.age.raise(other, 24*time.Hour)
			time.Sleep(time.Hour)
			if r.OriginAge(origin) != time.Hour || r.OriginAge(other) != 0 {
				t.Errorf("origin %d has the age %v, and the other one %v", origin, r.OriginAge(origin), r.OriginAge(other))
			}
		}
	})
}
