package notify

import (
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/ticketing-io/ticketing/core/config"
	"github.com/ticketing-io/ticketing/core/lock"
)

// endRuns ends a run of each of count jobs, and returns their keys.
func (w *world) endRuns(prefix string, count int, e lock.Ending) (keys []string) {
	for i := range count {
		keys = append(keys, fmt.Sprintf("%s-%04d", prefix, i))
		w.run(keys[i], e)
	}
	return keys
}

var moreJobs = regexp.MustCompile(`and (\d+) more, which the console lists`)

// wantNamedOrCounted checks the requests to a chat, and returns how many of the keys they only count.
func (w *world) wantNamedOrCounted(keys []string) (counted int) {
	w.t.Helper()
	var all string
	for _, r := range w.requests {
		all += strings.Join(texts(decodedBody(w, r), "text"), "\n")
		if r.receiver == "teams" && len(r.body) > maxTeamsBody {
			w.t.Errorf("a card has %d bytes", len(r.body))
		}
	}
	if match := moreJobs.FindStringSubmatch(all); match != nil {
		counted, _ = strconv.Atoi(match[1])
		if last := w.requests[len(w.requests)-1].body; !strings.Contains(string(last), "https://console.example/#/jobs") {
			w.t.Errorf("the count has no link: %s", last)
		}
	}
	unnamed := slices.DeleteFunc(slices.Clone(keys), func(key string) bool { return strings.Contains(all, key) })
	if len(w.requests) > maxJobMessages || len(unnamed) != counted {
		w.t.Errorf("%d messages count %d jobs, and lack %q", len(w.requests), counted, unnamed)
	}
	return counted
}

// decodedBody returns what people see of a request.
func decodedBody(w *world, r request) map[string]any {
	requests := w.requests
	w.requests = []request{r}
	body := decoded[map[string]any](w, r.receiver)[0]
	w.requests = requests
	delete(body, "events")
	return body
}

func TestAChatGetsManyJobsByNameOrInACount(t *testing.T) {
	for _, format := range []string{config.FormatSlack, config.FormatTeams} {
		for _, c := range []struct {
			prefix       string
			jobs         int
			namesAllJobs bool
		}{
			{"nightly", 8, true}, {"nightly", 66, true}, {"nightly", maxChatJobEvents, true},
			{"nightly", 1000, false}, {strings.Repeat("k", 120), 150, false},
		} {
			t.Run(fmt.Sprint(format, len(c.prefix), "x", c.jobs), func(t *testing.T) {
				inWorld(t, []config.Target{receiver(format, format)}, func(w *world) {
					for _, ending := range []lock.Ending{lock.Failed, lock.Succeeded} {
						keys := w.endRuns(c.prefix, c.jobs, ending)
						w.during(chatInterval - time.Second)
						if ending == lock.Succeeded && c.jobs > maxChatJobEvents {
							break // the ends of named problems may wait for the next batch
						}
						if counted := w.wantNamedOrCounted(keys); (counted == 0) != c.namesAllJobs {
							t.Errorf("%v: %d jobs are only counted", ending, counted)
						}
						w.during(time.Minute)
						w.wantNamedOrCounted(nil)
					}
				})
			})
		}
	}
}

func TestAFewFailuresAreAllDescribed(t *testing.T) {
	withChat(t, func(w *world) {
		keys := w.endRuns("nightly", 20, lock.Failed)
		w.during(time.Minute)
		described, _ := w.tally(kindFailed)
		if !slices.Equal(described, keys) {
			t.Errorf("only %q are described", described)
		}
	})
}

func TestAProgramGetsTheEndOfEachProblemThatItKnows(t *testing.T) {
	withChat(t, func(w *world) {
		tally := func(kind string) (keys []string, omitted int) {
			w.during(5 * time.Minute)
			for _, m := range decoded[slackMessage](w, "chat") {
				omitted += m.Omitted
				for _, e := range m.Events {
					if e.Kind == kind {
						keys = append(keys, e.Key)
					}
				}
			}
			return keys, omitted
		}
		const count = maxChatJobEvents + 80
		prefix := strings.Repeat("k", 120)
		w.endRuns(prefix, count, lock.Failed)
		opened, omitted := tally(kindFailed)
		if len(opened) != maxChatJobEvents || omitted != 80 {
			t.Fatalf("%d events, and %d omitted", len(opened), omitted)
		}

		w.endRuns(prefix, count, lock.Succeeded)
		closed, omitted := tally(kindRecovered)
		for _, key := range opened {
			if !slices.Contains(closed, key) {
				t.Errorf("no closing event for %s", key)
			}
		}
		total := w.nodes["a"].Receivers()[0]
		if len(closed)+omitted != count || total.Delivered+total.Omitted != 1+2*count {
			t.Errorf("%d closed, %d omitted, in total %+v", len(closed), omitted, total)
		}
	})
}

func TestANewLeaderKeepsToTheLimitOfMessages(t *testing.T) {
	withChat(t, func(w *world) {
		keys := w.endRuns("nightly", 150, lock.Failed)
		w.during(3500 * time.Millisecond)
		before := w.requests
		w.kill("a")
		w.start("a")
		w.during(time.Minute)
		if len(before) == 0 || len(w.requests) == 0 {
			t.Fatalf("%d messages before the restart, and %d after it", len(before), len(w.requests))
		}
		w.requests = slices.Concat(before, w.requests)
		w.wantNamedOrCounted(keys)
	})
}

func TestAListSaysWhatHappenedToEachJobInOrder(t *testing.T) {
	job := func(key, kind, state string, p phase) event {
		return event{Subject: subject{topicJob, key}, Kind: kind, State: state, Phase: p, Text: "about " + key + "\nmore"}
	}
	group := event{Subject: subject{topicGroup, "g"}, Kind: kindOverdue, Members: 3, Text: "host web-7 is silent\nmore"}
	text, named := nameJobs([]event{
		job("a", kindFailed, "failing", opens), job("b", kindFailed, "failing", opens), job("a", kindRecovered, "ok", closes),
		job("c", kindFailed, "ok", passed), job("d", kindOverdue, "late", opens), job("e", kindOverdue, "overdue", opens),
		group, job("f", kindCutShort, "ok", passed),
	})
	const want = "more jobs\nfailed: a, b\nresolved: a\nfailed, but no action is needed: c\nlate: d\noverdue: e\n" +
		"host web-7 is silent\nabout f"
	if text != want || named != 8 {
		t.Errorf("got %d names:\n%s", named, text)
	}
}

func TestAnOutageOvertakesAllOtherEvents(t *testing.T) {
	var box outbox
	for _, s := range []subject{{topicJob, "a"}, {topicHealth, ""}, {topicOutage, "1"}, {topicOutage, "2"}, {topicDeadlock, "d"}} {
		box.add(event{Subject: s})
	}
	var got []string
	for _, e := range box.Waiting {
		got = append(got, e.Subject.Name)
	}
	if want := []string{"1", "2", "", "d", "a"}; !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}
