package notify

import (
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/ticketing-io/ticketing/telemetry/jobs"
)

// When many jobs have news at once, a chat gets as many events in full as maxJobMessages allow. The later messages
// only list the jobs by name, and the last one counts those that are left. Programs still get every event.

const (
	// maxJobMessages is how many messages about jobs one batch can have.
	maxJobMessages = 5
	// maxNamesText is the size of a list of names in bytes. It leaves room for the rest of a message to Slack.
	maxNamesText = 1300
)

// jobMessages returns how many messages about jobs the batch has had. Its ID has that count, after a dot, so that a
// new leader continues with the same messages.
func (b *batch) jobMessages() int {
	_, suffix, _ := strings.Cut(b.ID, ".")
	count, _ := strconv.Atoi(suffix) // 0 without a suffix
	return count
}

// mayDescribe reports whether the next message may have the batch's first n events in full. The first message always
// may, and a later one if the remaining messages can name all other jobs.
func (b *batch) mayDescribe(n int) bool {
	sent, rest := b.jobMessages(), b.Events[n:]
	if sent == 0 {
		return true
	}
	for range maxJobMessages - sent - 1 {
		_, named := nameJobs(rest)
		rest = rest[named:]
	}
	return len(rest) == 0
}

// list returns a message that only names jobs. It stands for the batch's first n events, of which it doesn't name the
// last few if it is the last message.
func (b batch) list() (message batch, n, unnamed int) {
	text, named := nameJobs(b.Events)
	n = named
	if b.jobMessages() >= maxJobMessages-1 {
		n = len(b.Events)
	}
	message = b.first(n)
	if more := n - named + message.Omitted; more > 0 {
		text += fmt.Sprintf("\nand %d more, which the console lists", more)
	}

	first := &b.Events[0]
	names := event{Subject: subject{Topic: topicGroup}, Members: n, Text: text, Page: "jobs"}
	names.Phase, names.Kind, names.State = first.Phase, first.Kind, first.State
	message.singles = singles{slices.Concat(message.Singles, message.Events), message.OmittedSingles + message.Omitted}
	message.Events, message.Omitted = []event{names}, 0
	return message, n, n - named
}

// nameJobs names the jobs of as many events as fit into maxNamesText, but at least one. Jobs that follow each other
// with the same news share a line.
func nameJobs(events []event) (text string, named int) {
	const title = "more jobs"
	text = title
	size, lastNews := len(title), ""
	for i := range events {
		e := &events[i]
		news := e.briefNews()
		var part string
		switch news {
		case "":
			part = "\n" + e.headline()
		case lastNews:
			part = ", " + e.key()
		default:
			part = "\n" + news + ": " + e.key()
		}
		size += len(inert(part))
		if size > maxNamesText && i > 0 {
			return text, i
		}
		text, lastNews = text+part, news
	}
	return text, len(events)
}

// briefNews says in a few words what an event tells about its job. It returns "" if that takes a sentence.
func (e *event) briefNews() string {
	news := briefKinds[e.Kind]
	if e.Kind == kindOverdue && e.State != string(jobs.Overdue) {
		news = "late"
	}
	switch {
	case news == "" || e.key() == "":
		return ""
	case e.Phase == passed:
		return news + ", but no action is needed"
	}
	return news
}

var briefKinds = map[string]string{
	kindFailed: "failed", kindMissed: "missed", kindOverdue: "overdue", kindConflict: "in conflict", kindSlow: "slow",
	kindRecovered: "resolved", kindSlowEnded: "no longer slow",
}
