package history

import (
	"fmt"
	"testing"
	"testing/synctest"
	"time"

	"github.com/ticketing-io/ticketing/core/lock"
	"github.com/ticketing-io/ticketing/telemetry/events"
)

func watchedEnd(key string, token uint64, ending lock.Ending, age time.Duration) events.Event {
	return events.Event{
		At: time.Now().Add(-age), Kind: events.Watched, Key: key, Token: token, Holder: client("cron"), Held: time.Minute,
		Details: events.ReportDetails(lock.Report{Ending: ending}), Unusual: !ending.Success() && ending != lock.Finished,
	}
}

func (l *locks) watch(key string, token uint64, ending lock.Ending, age time.Duration) {
	l.Add([]events.Event{watchedEnd(key, token, ending, age)}, 0)
}

// copyTo copies the changes after a cursor, and returns the next one.
func (l *locks) copyTo(other *Store, from Cursor) Cursor {
	for more := true; more; {
		p := l.Part(from)
		other.Merge(&p)
		from, more = p.Next, p.More
	}
	return from
}

func outcomes(list []Event) (text string) {
	for _, e := range list {
		text += fmt.Sprintf("%d %s; ", e.Token, e.Details.For(e.Kind).Outcome)
	}
	return text
}

func watchedCounts(list []Minute) (succeeded, failed uint32) {
	for _, m := range list {
		succeeded += m.WatchedSucceeded
		failed += m.WatchedFailed
	}
	return succeeded, failed
}

func TestALateResultReplacesALossInEachCopy(t *testing.T) {
	for _, result := range []lock.Ending{lock.Succeeded, lock.Failed} {
		synctest.Test(t, func(t *testing.T) {
			leader, follower, stale := startWith(t, nil), startWith(t, nil), locks{Store: New(mib)}
			leader.watch("k", 7, lock.Lost, 0)
			leader.copyTo(stale.Store, Cursor{})
			time.Sleep(3 * time.Hour)
			leader.run("other", "web")
			cursor := leader.copyTo(follower.Store, Cursor{})
			follower.content()

			leader.watch("k", 7, result, 2*time.Hour)
			leader.copyTo(follower.Store, cursor)
			stale.copyTo(leader.Store, Cursor{})
			for i, s := range []*saved{leader, follower, startWith(t, leader.content()), startWith(t, follower.content())} {
				got := s.Timeline(Query{Key: "k", Limit: 10})
				if outcomes(got.Events) != fmt.Sprintf("7 %v; ", result) || minuteOf(got.Events[0].At) != minuteOf(ago(2*time.Hour)) {
					t.Errorf("store %d: got %+v", i, got.Events)
				}
				whole := s.Timeline(Query{Limit: 10})
				for _, counts := range [][]Minute{got.Minutes, whole.Minutes} {
					succeeded, failed := watchedCounts(counts)
					if succeeded+failed != 1 || (failed == 1) != (result == lock.Failed) {
						t.Errorf("store %d: %d succeeded and %d failed", i, succeeded, failed)
					}
				}
				if (len(whole.Events) == 1) != (result == lock.Failed) {
					t.Errorf("store %d: the whole server lists %s", i, outcomes(whole.Events))
				}
			}
		})
	}
}

func TestAJobListsItsRecordedRunsAndEarlierFailuresOnce(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		l, record := locks{Store: New(mib)}, &lock.Job{}
		for i, ending := range []lock.Ending{lock.Failed, lock.Succeeded, lock.Failed, lock.Succeeded} {
			token, age := uint64(i+1), time.Duration(10-i)*time.Minute
			l.watch("a-b", token, ending, age)
			end := ago(age).Duration()
			record.Runs = append(record.Runs, lock.Run{Report: lock.Report{Ending: ending}, Token: token, Watch: 9, Start: end - time.Minute, End: end})
		}
		record.Runs, record.LastSuccess = record.Runs[2:], record.Runs[3]
		jobOf := func(key string) *lock.Job { return map[string]*lock.Job{"a-b": record}[key] }

		listed := l.Timeline(Query{Key: "a-b", Limit: 10, Job: jobOf}).Events
		if outcomes(listed) != "4 succeeded; 3 failed; 1 failed; " {
			t.Errorf("got %s", outcomes(listed))
		}
		for _, e := range listed {
			found := l.Activity(ActivityQuery{To: ago(0), Limit: 10, Job: jobOf, View: View{ID: e.ID()}}).Events
			if len(found) != 1 || found[0].Token != e.Token {
				t.Errorf("%s opens %+v", e.ID(), found)
			}
		}
		failures := l.Activity(ActivityQuery{To: ago(0), Key: "a-b", Limit: 10, Job: jobOf}).Counts
		if len(failures) != 1 || failures[TopicFailure] != 2 {
			t.Errorf("got %v", failures)
		}
	})
}

func TestFailuresThatArriveTogetherAreKeptUnlessTheyLooped(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		l := locks{Store: New(mib)}
		for i := range uint64(100) {
			l.watch("late", 1+i, lock.Failed, time.Duration(i)*time.Hour)
			l.watch("loop", 101+i, lock.Failed, 0)
		}
		late, loop := l.Timeline(Query{Key: "late", Limit: 200}), l.Timeline(Query{Key: "loop", Limit: 200})
		if len(late.Events) != 100 || len(loop.Events) != keyMinuteMax || loop.OmittedFailures != 100-keyMinuteMax {
			t.Errorf("got %d late failures, and %d of the loop with %d omitted", len(late.Events), len(loop.Events), loop.OmittedFailures)
		}
	})
}

// fleet returns the ends of the runs of many jobs.
func fleet(jobs int, firstToken uint64, ending lock.Ending) (list []events.Event) {
	for i := range jobs {
		list = append(list, watchedEnd(fmt.Sprint("backup.sh-4752f8d0@web", i), firstToken+uint64(i), ending, 0))
	}
	return list
}

func TestAFleetLosesNoFailureAndPushesOutNoLock(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		l := locks{Store: New(64 * mib)}
		l.end(events.Expired, "lock", "web", l.grant("lock", "web", 0), time.Minute)
		l.Add(fleet(5000, 100, lock.Failed), 0)
		l.Add(fleet(20_000, 10_000, lock.Succeeded), 0)
		got := l.Activity(ActivityQuery{To: ago(-time.Second), Limit: 1})
		if got.Counts[TopicFailure] != 5000 || got.Counts[TopicLost] != 1 || got.Omitted != 0 {
			t.Errorf("got %v, and %d omitted", got.Counts, got.Omitted)
		}

		l.Add(fleet(12_000, 30_000, lock.Failed), 0)
		kept := len(l.log.byRun)
		if kept < 16_000 {
			t.Errorf("the default memory holds only %d failures", kept)
		}

		small := locks{Store: New(mib)}
		small.end(events.Expired, "lock", "web", small.grant("lock", "web", 0), time.Minute)
		time.Sleep(time.Minute)
		small.Add(fleet(5000, 100, lock.Failed), 0)
		ofLock := small.Timeline(Query{Key: "lock", Limit: 10})
		want(t, ofLock, "expired web", "granted web")
		if ofLock.FailuresSince != ago(0) || small.inKeys+small.log.size() > mib {
			t.Errorf("failures are complete since %d, in %d bytes", ofLock.FailuresSince, small.inKeys+small.log.size())
		}
	})
}

func TestARepeatedReleaseIsNoStaleToken(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		l := locks{Store: New(mib)}
		for key, end := range map[string]events.Kind{"released": events.Released, "expired": events.Expired} {
			token := l.grant(key, "web", 0)
			l.end(end, key, "web", token, 0)
			time.Sleep(time.Second)
			l.add(events.Event{Kind: events.NotCurrent, Key: key, Token: token, Holder: client("web"), Text: "release", Unusual: true})
		}
		want(t, l.Timeline(Query{Key: "released", Limit: 10}), "released web", "granted web")
		want(t, l.Timeline(Query{Key: "expired", Limit: 10}), "not_current web, release", "expired web", "granted web")
	})
}

// BenchmarkFleet stores 5,000 failures of different jobs.
func BenchmarkFleet(b *testing.B) {
	list := fleet(5000, 1, lock.Failed)
	for b.Loop() {
		New(64*mib).Add(list, 0)
	}
}
