package catchup

import (
	"context"
	"encoding/json"
	"errors"
	"log/slog"
	"net/url"
	"slices"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/ticketing-io/ticketing/core/config/facts"
	"github.com/ticketing-io/ticketing/core/config/revision"
	"github.com/ticketing-io/ticketing/core/replica"
)

var (
	first  = revision.First()
	second = first.Next()
)

// fake is the files and the cluster of the node a, which leads.
type fake struct {
	sync.Mutex
	has       revision.Revision
	closed    bool  // it lacks allow_apply
	broken    error // of Take
	members   []replica.MemberState
	removed   []string
	answers   map[string]answer // other members never answer
	transfers []string
}

func newFake() *fake {
	f := &fake{has: first, answers: map[string]answer{"b": {}, "c": {}}}
	for _, id := range []string{"a", "b", "c"} {
		f.members = append(f.members, replica.MemberState{
			Member: replica.Member{ID: id}, Voter: true, Leader: id == "a", Health: replica.Healthy, Facts: &facts.Facts{Revision: &first},
		})
	}
	return f
}

func (f *fake) change(do func()) {
	f.Lock()
	defer f.Unlock()
	do()
}

func (f *fake) Wants() (has revision.Revision, ok bool) {
	f.change(func() { has = f.has })
	return has, !f.closed
}

func (f *fake) Offer(revision.Revision) *revision.Credentials {
	return &revision.Credentials{Revision: second}
}
func (f *fake) RemovedMembers() []string { return slices.Clone(f.removed) }

func (f *fake) Members() (list []replica.MemberState) {
	f.change(func() { list = slices.Clone(f.members) })
	return list
}

func (f *fake) Take(_ context.Context, _ string, c *revision.Credentials) error {
	f.Lock()
	defer f.Unlock()
	if f.broken == nil {
		f.has = c.Revision
	}
	return f.broken
}

func (f *fake) AskCredentials(ctx context.Context, m replica.Member, _ url.Values, into any) error {
	f.Lock()
	a, answers := f.answers[m.ID]
	f.Unlock()
	if !answers {
		<-ctx.Done()
		return ctx.Err()
	}
	data, _ := json.Marshal(a)
	return json.Unmarshal(data, into)
}

func (f *fake) TransferLeadership(_ context.Context, id string) error {
	f.change(func() { f.transfers = append(f.transfers, id) })
	return nil
}

func (f *fake) run(t *testing.T) *CatchUp {
	u := New(Config{Self: "a", Files: f, Changed: func() {}, Logger: slog.New(slog.DiscardHandler)})
	go u.Run(t.Context(), f)
	return u
}

func (f *fake) want(t *testing.T, r revision.Revision) {
	t.Helper()
	synctest.Wait()
	if has, _ := f.Wants(); has.ID != r.ID {
		t.Errorf("got revision %s, want %s", has, r)
	}
}

func offerOf(r revision.Revision) answer {
	return answer{Credentials: &revision.Credentials{Revision: r}}
}

func wantDelay(t *testing.T, wait func(context.Context), want time.Duration) {
	t.Helper()
	began := time.Now()
	wait(t.Context())
	if got := time.Since(began); got != want {
		t.Errorf("got a delay of %v, want %v", got, want)
	}
}

func TestWhatANodeTakesBeforeItServes(t *testing.T) {
	third := second.Next()
	for name, c := range map[string]struct {
		prepare func(*fake)
		want    revision.Revision
		delay   time.Duration
	}{
		"the newest":          {func(f *fake) { f.answers["c"] = offerOf(third) }, third, 0},
		"one member hangs":    {func(f *fake) { delete(f.answers, "c") }, second, lateTimeout},
		"alone":               {func(f *fake) { clear(f.answers) }, first, roundTimeout},
		"another copy":        {func(f *fake) { f.has = third; f.answers["b"] = offerOf(second.Next()) }, third, 0},
		"a removed member":    {func(f *fake) { f.removed = []string{"b"} }, first, 0},
		"a missed removal":    {func(f *fake) { f.answers["c"] = answer{Removed: []string{"b"}} }, first, 0},
		"without allow_apply": {func(f *fake) { f.closed = true }, first, 0},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				f := newFake()
				f.answers["b"] = offerOf(second)
				c.prepare(f)
				wantDelay(t, f.run(t).Wait, c.delay)
				f.want(t, c.want)
			})
		})
	}
}

func TestOnlyMembersGetCredentials(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := newFake()
		f.removed = []string{"c"}
		u := f.run(t)
		synctest.Wait()
		for peer, want := range map[string]bool{"b": true, "c": false, "stranger": false} {
			if got := u.Offer(peer, nil).(answer).Credentials != nil; got != want {
				t.Errorf("%s gets credentials: %v", peer, got)
			}
		}
	})
}

func TestAnUnknownTokenWaitsForANewRound(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := newFake()
		u := f.run(t)
		synctest.Wait()
		f.change(func() { f.answers["b"] = offerOf(second) })
		wantDelay(t, u.Recheck, minPause)
		f.want(t, second)
	})
}

func TestAnUnknownTokenOutwaitsARoundFromBeforeThePartitionEnded(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := newFake()
		u := f.run(t)
		synctest.Wait()
		f.change(func() { clear(f.answers) })
		<-time.After(roundPause)
		synctest.Wait()
		f.change(func() { f.answers["b"] = offerOf(second) })
		wantDelay(t, u.Recheck, roundTimeout+minPause+lateTimeout)
		f.want(t, second)
	})
}

func TestANodeThatCannotCatchUpYieldsButServes(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := newFake()
		f.broken, f.answers["b"] = errors.New("invalid edit"), offerOf(second)
		f.members[1].Facts, f.members[1].Health = &facts.Facts{Revision: &second}, replica.Draining
		u := f.run(t)
		wantDelay(t, u.Wait, maxDelay)
		<-time.After(time.Minute)
		wantDelay(t, u.Wait, 0)
		f.change(func() {
			if len(f.transfers) > 0 || !u.CatchingUp() {
				t.Errorf("without a successor, got the transfers %v, catching up: %v", f.transfers, u.CatchingUp())
			}
			f.members[1].Health = replica.Healthy
		})

		<-time.After(handOverPause / 2)
		f.change(func() {
			if !slices.Equal(f.transfers, []string{"b"}) {
				t.Errorf("got the transfers %v, want one to b", f.transfers)
			}
			f.broken, f.answers["b"] = nil, answer{}
		})
		<-time.After(2 * roundPause)
		f.want(t, second)
		if u.CatchingUp() {
			t.Error("the node is still catching up")
		}
	})
}

func TestDisagreement(t *testing.T) {
	bundle := facts.Facts{Revision: &first, Credentials: "x", Tokens: "x"}
	caughtUp := facts.Facts{Revision: &first, Taken: &facts.Label{Number: second.Number, ID: second.ID}}
	for name, c := range map[string]struct {
		own, other facts.Facts
		want       bool
	}{
		"other credentials":         {bundle, facts.Facts{Revision: &second, Credentials: "y"}, true},
		"only other settings":       {bundle, facts.Facts{Revision: &second, Credentials: "x"}, false},
		"an edit":                   {bundle, facts.Facts{Revision: &first, Credentials: "y", Tokens: "y"}, false},
		"ahead, without hashes":     {bundle, facts.Facts{Revision: &second}, true},
		"caught up, without hashes": {caughtUp, facts.Facts{Revision: &second}, false},
		"no bundle":                 {facts.Facts{Tokens: "x"}, facts.Facts{Tokens: "y"}, true},
		"no bundle, and no hashes":  {facts.Facts{Tokens: "x"}, facts.Facts{}, false},
	} {
		synctest.Test(t, func(t *testing.T) {
			f := newFake()
			f.members[0].Facts, f.members[1].Facts, f.members[2].Health = &c.own, &c.other, replica.Unreachable
			u := f.run(t)
			<-time.After(time.Minute)
			members, lasted := u.Disagreement()
			if got := slices.Equal(members, []string{"b"}) && lasted == time.Minute; got != c.want {
				t.Errorf("%s: got %v for %v", name, members, lasted)
			}
		})
	}
}

func TestTheGateIsOpenOnlyOnceNobodyHasToWait(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := newFake()
		u := New(Config{Self: "a", Files: f, Changed: func() {}, Logger: slog.New(slog.DiscardHandler)})
		if u.IsOpen() {
			t.Error("the gate is open before the node has asked the other members")
		}
		go u.Run(t.Context(), f)
		u.Wait(t.Context())
		if !u.IsOpen() {
			t.Error("the gate is closed after Wait has returned")
		}
	})
}
