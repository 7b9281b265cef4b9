package notify

import (
	"cmp"
	"fmt"
	"strings"
	"time"

	"github.com/ticketing-io/ticketing/internal/base/input"
)

// The kinds of events.
const (
	kindHealth     = "health"
	kindFailed     = "job_failed"
	kindMissed     = "job_missed"
	kindOverdue    = "job_overdue" // also for a late job, which needs the same attention
	kindConflict   = "job_conflict"
	kindImpossible = "job_impossible"
	kindRecovered  = "job_recovered" // closes the five kinds above, also if the job was paused or forgotten
	kindSlow       = "job_slow"
	kindSlowEnded  = "job_slow_ended"
	kindCutShort   = "job_cut_short"
	kindAbsent     = "job_machine_absent" // a machine has stopped asking for a job that it declares
	kindOverlap    = "lock_overlap"
	kindReminder   = "reminder"
	kindTest       = "test"
)

// Limits of an event's text in bytes.
const (
	maxJobText    = 1000
	maxHealthText = 8000
	maxHeadline   = 160
)

// topic is the type of a problem. Its value is the name of the alert in Alertmanager.
type topic string

const (
	topicJob      topic = "TicketingJobProblem"
	topicSlow     topic = "TicketingJobSlow"
	topicGroup    topic = "TicketingJobGroup" // only in chats, which also have the problems of its jobs
	topicHealth   topic = "TicketingDegraded"
	topicDeadlock topic = "TicketingDeadlock"
	topicOutage   topic = "TicketingNoLeader"
	topicReceiver topic = "TicketingReceiverFailing"
	topicReminder topic = "TicketingReminder"        // only in chats
	topicOverlap  topic = "TicketingPossibleOverlap" // only in chats
	topicTest     topic = "TicketingTest"
)

// subject identifies a problem. A job, for example, has one problem of topicJob at most, whose state can change.
type subject struct {
	Topic topic `json:"topic"`
	// Name is the label of a job, the ID of a group, an outage or a node, a receiver's name, a program, or the name of a notice.
	Name string `json:"name,omitempty"`
}

func (s subject) String() string { return string(s.Topic) + " " + s.Name }

func (s subject) isJob() bool {
	return s.Topic == topicJob || s.Topic == topicSlow || s.Topic == topicGroup
}

func (s subject) isNotice() bool {
	return s.Topic == topicHealth && !s.isStuck() || s.Topic == topicDeadlock
}

func (s subject) isCritical() bool { return s.Topic == topicOutage || s.Topic == topicDeadlock }

// phase says what an event does to its problem.
type phase string

const (
	opens  phase = "opens" // or updates
	closes phase = "closes"
	passed phase = "passed" // the problem was over when it was found, so no closing event follows
)

// event is something that a receiver must learn.
type event struct {
	Subject subject   `json:"subject"`
	Phase   phase     `json:"phase"`
	Kind    string    `json:"kind"`
	Time    time.Time `json:"time"`
	State   string    `json:"state"` // of the health or the job
	Text    string    `json:"text"`
	Page    string    `json:"page,omitempty"` // of the console, such as "job?key=a"

	Group   string `json:"group,omitempty"`   // the ID of the incident's group; "" in a ledger without groups
	Job     string `json:"job,omitempty"`     // the label of its job or of one in its group, if that is not the subject's name
	Members int    `json:"members,omitempty"` // the number of jobs, if it is about a group of several
	Digest  string `json:"digest,omitempty"`  // of these jobs and their states
	Bulk    bool   `json:"bulk,omitempty"`    // see laneBulk

	// MessageID is set in a note that is being sent, as batch.ID is for other events.
	MessageID string `json:"message_id,omitempty"`

	// These are the same in all events of a problem, because receivers recognize it by them.
	Since     time.Time `json:"since"`
	Cluster   string    `json:"cluster"`
	ClusterID string    `json:"cluster_id,omitempty"`
	Prefix    string    `json:"prefix,omitempty"`
	Machine   string    `json:"machine,omitempty"`
	Line      string    `json:"line,omitempty"`

	greeting bool // the first report of health; not stored
}

// key returns the label of the event's job, or "" if it is not about a single job.
func (e *event) key() string {
	if e.Subject.isJob() && e.Members == 0 {
		return e.job()
	}
	return ""
}

// job returns the label of the event's job, or of one in its group.
func (e *event) job() string { return cmp.Or(e.Job, e.Subject.Name) }

// groupID returns the ID of the event's group. In a ledger without groups, each job is a group of its own.
func (e *event) groupID() string { return cmp.Or(e.Group, e.Subject.Name) }

// headline describes the event in one short line. For the health, that includes its first problem.
func (e *event) headline() string {
	line, rest, _ := strings.Cut(e.Text, "\n")
	isOnlyState := e.Subject == subject{Topic: topicHealth} && rest != ""
	if isOnlyState {
		problem, _, _ := strings.Cut(rest, "\n")
		line += ": " + problem
	}
	return shorten(line, maxHeadline)
}

// link returns the address of the event's page in the console.
func (e *event) link(o Origin) string { return o.Console + "/#/" + e.Page }

// shorten returns at most limit bytes of a text. It marks a cut, and counts the lines after it.
func shorten(text string, limit int) string {
	const markBytes = len("… (more lines: 99999)")
	if len(text) <= limit {
		return text
	}
	kept := input.Truncate(text, max(0, limit-markBytes))
	lines := strings.Count(text, "\n") - strings.Count(kept, "\n")
	if lines == 0 {
		return kept + "…"
	}
	return fmt.Sprintf("%s… (more lines: %d)", kept, lines)
}
