package service

import (
	"maps"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"pgregory.net/rapid"

	"github.com/ticketing-io/ticketing/core/lock"
	"github.com/ticketing-io/ticketing/core/wire"
)

// mix is a number of requests or commands of each kind.
type mix struct{ renewals, releases, grants int }

func TestRenewalsReleasesAndGrantsShareAnEntry(t *testing.T) {
	const renewals, releases, grants = wire.MaxRenewalsInFlight, wire.MaxReleasesInFlight, 2 * maxCommands
	for waiting, want := range map[mix]mix{
		{renewals, releases, grants}: {768, 128, 128},
		{renewals, 0, 0}:             {1024, 0, 0},
		{renewals, 10, 20}:           {994, 10, 20},
		{renewals, 0, grants}:        {768, 0, 256},
		{100, releases, grants}:      {100, 512, 412},
	} {
		synctest.Test(t, func(t *testing.T) {
			w := newLeader(t, DefaultLimits(), nil)
			a, keys := w.open(), numberedKeys(renewals+releases+grants)
			a.acquire(1, "in-flight", 0, time.Hour)
			a.acquireAll(false, keys[:waiting.grants]...)
			w.s.ReleaseAll(a.session, requestsFor(keys[grants:][:waiting.releases]))
			w.s.RenewAll(a.session, requestsFor(keys[grants+releases:][:waiting.renewals])) // a full window would block
			w.commit()

			var got mix
			for _, c := range w.slow.inFlight.Commands {
				got.renewals += count(c.Kind == lock.KindRenew)
				got.releases += count(c.Kind == lock.KindRelease)
				got.grants += count(c.Kind == lock.KindGrant)
			}
			if got != want {
				t.Errorf("of %+v, the entry has %+v, want %+v", waiting, got, want)
			}
			w.check()
		})
	}
}

// Clients match the answers for a token by their order, and a renewal must not succeed after its release.
func TestRequestsForAKeyKeepTheirOrderWhenOthersPassThem(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		var b backlog
		want, got := map[string][]uint64{}, map[string][]uint64{}
		for token := range rapid.Uint64Range(1, 40).Draw(t, "requests") {
			r := tokenRequest{key: rapid.SampledFrom(numberedKeys(6)).Draw(t, "key"), token: token}
			r.renew = rapid.SampledFrom([]time.Duration{0, time.Second}).Draw(t, "lease")
			b.addTokenRequest(&r)
			want[r.key] = append(want[r.key], token)
		}
		for !b.empty() {
			before := len(b.tokenRequests)
			renewals, releases := rapid.IntRange(1, 4).Draw(t, "renewals"), rapid.IntRange(1, 4).Draw(t, "releases")
			b.takeTokenRequests(renewals, releases, func(r *tokenRequest) {
				got[r.key] = append(got[r.key], r.token)
				renewals -= count(r.renews())
				releases -= count(!r.renews())
			})
			if taken := before - len(b.tokenRequests); renewals < 0 || releases < 0 || taken == 0 {
				t.Fatalf("took %d requests, with room for %d and %d left", taken, renewals, releases)
			}
		}
		if !maps.EqualFunc(got, want, slices.Equal) {
			t.Errorf("got the order %v, want %v", got, want)
		}
	})
}

// crowdEntry queues as many renewals of other keys as precede the grants of an entry.
func crowdEntry(w *world) {
	other := w.open()
	other.acquire(1, "in-flight", 0, time.Hour)
	w.s.RenewAll(other.session, requestsFor(numberedKeys(maxCommands-2*maxCommands/shareDivisor)))
}

func TestARenewalBehindTheGrantsKeepsOnlyALockThatHasNotExpired(t *testing.T) {
	const lease = 10 * time.Second
	for sealedAt, want := range map[time.Duration]Outcome{lease - 1: Renewed, lease: NotCurrent} {
		synctest.Test(t, func(t *testing.T) {
			w := newSlowWorld(t, DefaultLimits(), nil)
			a, b := w.open(), w.open()
			a.acquire(1, "k", 0, lease)
			w.commit()
			a.take()
			b.acquire(2, "k", time.Minute, lease)
			crowdEntry(w)
			a.renew("k", 1, lease)
			w.sleepUntil(sealedAt)
			w.commitAll()
			w.sleep(lease / 2)
			w.commitAll()
			a.wantOutcomes(map[Outcome]int{want: 1})
			if granted := len(b.take()) > 0; granted != (want == NotCurrent) {
				t.Errorf("sealed at %v: the waiter was granted: %v", sealedAt, granted)
			}
			w.check()
		})
	}
}

func TestAReleaseWaitsOnlyForEarlierRenewalsOfItsKey(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newSlowWorld(t, DefaultLimits(), nil)
		a := w.open()
		a.acquireAll(false, "k", "other")
		w.commit()
		a.take()
		crowdEntry(w)
		a.renew("k", 1, time.Minute)
		a.release("k", 1)
		a.renew("k", 1, time.Minute)
		a.release("other", 2)
		w.commitAll()
		a.want("0s R other token=2", "0s K k token=1", "0s R k token=1", "0s N k token=1")
		w.check()
	})
}

func TestRequestsThatWaitedForASlowLeaderShareItsFirstEntry(t *testing.T) {
	pauses := map[time.Duration]time.Duration{
		slowStart - 1: 0, time.Second: time.Second / 32, 4 * time.Second: maxStartPause,
	}
	for took, pause := range pauses {
		synctest.Test(t, func(t *testing.T) {
			w := newCluster(t, DefaultLimits(), nil)
			w.s.Elected()
			a := w.open()
			go func() {
				w.s.Renew(a.session, "a", 1, time.Second)
				w.s.Renew(a.session, "b", 2, time.Second)
			}()
			w.sleep(took)
			w.s.Lead("self")
			synctest.Wait()
			if pause == 0 {
				w.wantInFlight("renew a 1")
				return
			}
			w.sleep(pause - 1)
			w.wantInFlight()
			w.sleep(1)
			w.wantInFlight("renew a 1", "renew b 2")
		})
	}
}
