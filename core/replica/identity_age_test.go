package replica

import (
	"bytes"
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
		time.Sleep((followerRounds + 1) * askPause) // a follower may learn it only when it next asks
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

func TestAgeStartsAnewWithTheOriginOfABackup(t *testing.T) {
	inEmptyMesh(t, func(t *testing.T, m *mesh) {
		source := m.start(t, meshMember("a"), nil, singleIn(t.TempDir()))
		target := m.start(t, meshMember("b"), nil, func(o *Options) { singleIn(t.TempDir())(o); withSign(o) })
		time.Sleep(GracePeriod + time.Minute)
		wantAge(t, target, GracePeriod, GracePeriod+time.Minute) // mostly the wait of its first start

		var backup bytes.Buffer
		if err := source.SaveSnapshot(t.Context(), &backup); err != nil {
			t.Fatal(err)
		}
		began := time.Now()
		if err := target.RestoreSnapshot(t.Context(), &backup, true); err != nil {
			t.Fatal(err)
		}
		time.Sleep(time.Second)
		wantAge(t, target, time.Second, time.Since(began))
	})
}

func TestAgeLacksTheWaitOfANodeThatJoins(t *testing.T) {
	r := new(Replica)
	r.countWait(time.Now().Add(-GracePeriod))
	if err := r.unprepare(); err != nil || r.OriginAge(0) != 0 {
		t.Errorf("got the age %v, and %v", r.OriginAge(0), err)
	}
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
