package service

import (
	"bytes"
	"testing"
	"testing/synctest"
	"time"

	"pgregory.net/rapid"

	"github.com/ticketing-io/ticketing/core/lock"
	"github.com/ticketing-io/ticketing/core/wire"
)

// In a cluster, the table has an entry before the service has its outcome, and a lost entry can be applied
// late. Requests arrive in both gaps.
func TestRequestsThatMeetATableAheadOfTheServiceAreAnsweredRightly(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		rapid.SyncTest(t, func(t *rapid.T) {
			w := newLeader(t, DefaultLimits(), nil)
			t.Cleanup(func() { w.s.Follow("") })
			rules := []Namespace{{MaxLocks: rapid.SampledFrom([]int{99, 2, 1}).Draw(t, "locks"), MaxWaiters: rapid.SampledFrom([]int{99, 2}).Draw(t, "waiters")}}
			w.s.SetNamespaces(rules)
			w.sleep(Regroup)
			type task struct {
				*client
				Acquire
				token uint64
			}
			var (
				tasks   []*task
				applied *lock.Outcome
				late    *lock.Entry
			)
			send := func(k *task) {
				c, a := w.open(), k.Acquire
				k.client, a.Ext = c, new(*a.Ext)
				go w.s.Acquire(c.session, a)
			}
			acquire := func(t *rapid.T) {
				x := slots(rapid.SampledFrom([]uint64{1, 2, wire.Unlimited}).Draw(t, "slots"), 0)
				if x.Slots == 1 && rapid.Bool().Draw(t, "job") {
					x = everySecond(0)
				}
				if x.Slots <= 1 {
					x.Minimum = rapid.SampledFrom([]time.Duration{0, 3 * time.Second}).Draw(t, "minimum")
				}
				owner := uint64(len(tasks) + 1)
				x.Claim, x.Attempt = wire.Claim{byte(owner), byte(owner >> 8)}, 1
				tasks = append(tasks, &task{Acquire: Acquire{
					Key: rapid.SampledFrom([]string{"a", "a", "b"}).Draw(t, "key"), Owner: owner, Lease: 2 * time.Second, Ext: &x,
					Wait: rapid.SampledFrom([]time.Duration{time.Hour, 0, time.Second}).Draw(t, "wait"), Stateless: rapid.Bool().Draw(t, "stateless"),
				}})
				send(tasks[owner-1])
			}
			some := func(do func(*task)) func(*rapid.T) {
				return func(t *rapid.T) {
					if len(tasks) > 0 {
						do(tasks[len(tasks)-1-rapid.IntRange(0, len(tasks)-1).Draw(t, "task")])
					}
				}
			}
			step := func(*rapid.T) {
				w.s.mu.Lock()
				out := applied
				if applied = nil; late != nil {
					w.slow.Proposer.Propose(late)
					late = nil
				} else if out == nil && w.slow.inFlight != nil {
					applied, _ = w.slow.Proposer.Propose(w.slow.take(t))
				}
				if w.s.mu.Unlock(); out != nil {
					w.s.Applied(out)
					synctest.Wait()
					w.s.Next()
				}
				synctest.Wait()
			}
			check := func(t *rapid.T) {
				synctest.Wait()
				if err := w.s.check(); err != nil {
					t.Fatal(err)
				}
				for _, m := range w.messages {
					if m.Outcome == Granted {
						tasks[m.Owner-1].token = m.Token
					}
					if m.Outcome == TimedOut {
						k := tasks[m.Owner-1]
						w.slow.Read(func(table *lock.Machine) {
							for g := range table.Holders(k.Key) {
								if g.Owner == k.Owner && g.Deadline > m.at && w.s.claims.attempts.get(g.Claim) != cancelledAttempt {
									t.Fatalf("%v, but its claim has %+v", m, g)
								}
							}
						})
					}
				}
				w.messages = nil
				if st := w.s.Stats(); w.slow.Len() > rules[0].MaxLocks || st.Waiters > rules[0].MaxWaiters {
					t.Fatalf("beyond the quota: %+v", st)
				}
				if applied == nil && w.slow.inFlight == nil {
					w.checkAtRest()
				}
			}
			t.Repeat(map[string]func(*rapid.T){
				"acquire": acquire, "acquire too": acquire, "acquire again": acquire,
				"apply or settle": step, "apply or settle too": step, "apply or settle again": step,
				"commit": func(t *rapid.T) { step(t); check(t); step(t) },
				"resend": some(func(k *task) { k.Ext.Attempt++; send(k) }),
				"succeed": some(func(k *task) {
					w.s.ReleaseWith(w.open().session, 0, k.Key, max(k.token, 1), &wire.Fields{Options: wire.Options{Outcome: wire.OutcomeSucceeded}})
				}),
				"renew":  some(func(k *task) { w.open().renew(k.Key, k.token, 2*time.Second) }),
				"cancel": some(func(k *task) { w.s.CancelClaim(w.open().session, 0, k.Key, k.Ext.Claim) }),
				"leave":  some(func(k *task) { k.leave() }),
				"lose": func(*rapid.T) {
					if late == nil && w.slow.inFlight != nil {
						late = w.slow.inFlight
						w.lose(false)
					}
				},
				"reload": func(*rapid.T) { w.s.SetNamespaces(rules) },
				"sleep":  func(t *rapid.T) { w.sleep(time.Duration(rapid.IntRange(1, 3).Draw(t, "seconds")) * time.Second) },
				"":       check,
			})
			for steps := 0; applied != nil || w.slow.inFlight != nil; steps++ {
				if steps > 100+10*len(tasks) {
					t.Fatal("the entries never end")
				}
				step(t)
				check(t)
			}
			w.slow.Read(func(m *lock.Machine) {
				var snapshot bytes.Buffer
				m.Snapshot().WriteTo(&snapshot)
				if read, err := lock.Read(&snapshot); err != nil || read.Hash() != m.Hash() {
					t.Fatalf("the snapshot differs: %v", err)
				}
			})
		})
	})
}

func TestAQuotaHoldsIfTheRulesChangeWhileTheTableIsAhead(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newSlowWorld(t, DefaultLimits(), nil)
		c := w.open()
		c.send(1, "a", slots(1, 0))
		w.commit()
		c.release("a", 1)
		c.send(2, "a", slots(1, time.Hour))
		w.commit(func(*lock.Outcome) {
			w.s.SetNamespaces([]Namespace{{MaxLocks: 1}})
			c.send(3, "b", slots(1, 0))
		})
		w.commitAll()
		c.wantBrief("A1 F3:over_quota R0 A2")
	})
}

func TestAQuotaHoldsIfALostGrantIsAppliedLate(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newSlowWorld(t, DefaultLimits(), nil)
		w.s.SetNamespaces([]Namespace{{MaxLocks: 1}})
		w.open().send(1, "k", slots(2, 0))
		c, lost := w.open(), w.slow.inFlight
		c.send(2, "k", slots(2, 0))
		w.lose(false)
		w.slow.Proposer.Propose(lost)
		w.commitAll()
		c.wantBrief("F2:over_quota")
	})
}
