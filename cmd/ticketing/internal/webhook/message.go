package webhook

import (
	"crypto/rand"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/ticketing-io/ticketing/core/display"
	"github.com/ticketing-io/ticketing/internal/jobs"
)

// Limits of a message.
const (
	maxJobEvents    = 20
	maxHealthEvents = 5
	maxText         = 3500 // bytes of the events in its text
)

// The kinds of events.
const (
	kindHealth     = "health"
	kindFailed     = "job_failed"
	kindMissed     = "job_missed"
	kindOverdue    = "job_overdue" // also for a late job, which needs the same attention
	kindConflict   = "job_conflict"
	kindImpossible = "job_impossible"
	kindRecovered  = "job_recovered"
)

type event struct {
	Kind  string    `json:"kind"`
	Time  time.Time `json:"time"`
	Key   string    `json:"key,omitempty"`
	State string    `json:"state"` // of the health or the job
	Text  string    `json:"text"`
}

// message is the body of a post.
type message struct {
	ID          string      `json:"id"` // the same in all attempts
	Source      string      `json:"source"`
	Text        string      `json:"text"`   // for chat tools
	Events      []event     `json:"events"` // those about health first
	Omitted     int         `json:"omitted"`
	Undelivered int         `json:"undelivered"` // events of earlier messages
	Jobs        jobs.Counts `json:"jobs,omitempty"`

	healthEvents int
}

// addHealth keeps the newest events, because the last one is the current health.
func (m *message) addHealth(e event) {
	if m.Events = slices.Insert(m.Events, m.healthEvents, e); m.healthEvents < maxHealthEvents {
		m.healthEvents++
		return
	}
	m.Events = slices.Delete(m.Events, 0, 1)
	m.Omitted++
}

// addJob calls describe only if the event has room.
func (m *message) addJob(describe func() event) {
	if len(m.Events)-m.healthEvents == maxJobEvents {
		m.Omitted++
		return
	}
	m.Events = append(m.Events, describe())
}

// badJobs returns a text such as "1 late, 2 failing".
func badJobs(counts jobs.Counts) string {
	var parts []string
	for _, s := range jobs.States {
		if s.Bad() && counts[s] > 0 {
			parts = append(parts, fmt.Sprintf("%d %s", counts[s], s))
		}
	}
	return strings.Join(parts, ", ")
}

// inert keeps keys and client names from ending a code block, and from forming a link or a mention.
var inert = strings.NewReplacer("`", `\x60`, "<", `\x3c`)

// seal completes a message.
func (m *message) seal(source string) {
	var b strings.Builder
	for _, e := range m.Events {
		b.WriteString(inert.Replace(display.Text(e.Text)) + "\n")
	}
	text := b.String()
	if len(text) > maxText {
		text = strings.ToValidUTF8(text[:maxText], "") + "…\n"
	}
	if m.Omitted > 0 {
		text += fmt.Sprintf("further events: %d\n", m.Omitted)
	}
	if m.Undelivered > 0 {
		text += fmt.Sprintf("earlier events that could not be delivered: %d; see: ticketing status\n", m.Undelivered)
	}
	if m.Jobs.Bad() > 0 {
		text += "jobs now: " + badJobs(m.Jobs) + "; see: ticketing jobs\n"
	}
	m.ID, m.Source, m.Text = rand.Text(), source, "Ticketing on "+source+"\n```\n"+text+"```"
}
