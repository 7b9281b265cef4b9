package notify

import (
	"bytes"
	"encoding/json"
	"fmt"
	"net/url"
	"sort"
	"strings"

	"github.com/ticketing-io/ticketing/core/config"
	"github.com/ticketing-io/ticketing/telemetry/jobs"
)

// format describes a type of receiver.
type format struct {
	// pages means that it tracks each problem until the closing event, and may wake somebody. It gets no problem that
	// is already over. The other type is a chat.
	pages bool
	// forgets means that it needs the open problems again and again.
	forgets bool
	// mails means that it is a chat that people read less gladly, so it gets no greeting, and small news in a digest.
	mails bool
	// batchSize is the number of events in a batch at most.
	batchSize int
	// path is for a URL that has none.
	path string
	// encode returns a message, and whether it is within the receiver's limits. One with a single event always is.
	encode func(batch, config.Target, Origin) (body []byte, fits bool)
}

const chatBatchSize = 2*maxChatJobEvents + maxChatHealthEvents

var formats = map[string]format{
	config.FormatSlack:        {batchSize: chatBatchSize, encode: encodeSlack},
	config.FormatTeams:        {batchSize: chatBatchSize, encode: encodeTeams},
	config.FormatEmail:        {mails: true, batchSize: chatBatchSize, encode: encodeMail},
	config.FormatPagerDuty:    {pages: true, batchSize: 1, encode: encodePagerDuty},
	config.FormatAlertmanager: {pages: true, forgets: true, batchSize: maxAlerts, path: alertsPath, encode: encodeAlertmanager},
}

// message is the body of one request.
type message struct {
	body    []byte
	events  int // how many of its batch's first events it has
	unnamed int // how many of these it only counts
}

// next returns the next message of a batch.
func (f format) next(b batch, t config.Target, o Origin) message {
	m := message{events: len(b.Events)}
	var fits bool
	m.body, fits = f.encode(b, t, o)
	if fits {
		return m
	}

	isTooMany := func(n int) bool {
		_, fits := f.encode(b.first(n+1), t, o)
		return !fits
	}
	m.events = max(1, sort.Search(len(b.Events), isTooMany))
	shown := b.first(m.events)
	if !b.mayDescribe(m.events) {
		shown, m.events, m.unnamed = b.list()
	}
	m.body, _ = f.encode(shown, t, o)
	return m
}

func (f format) url(t config.Target) string {
	u, err := url.Parse(t.URL)
	if err != nil || f.path == "" || strings.Trim(u.Path, "/") != "" {
		return t.URL
	}
	u.Path = f.path
	return u.String()
}

// footer returns the lines that follow the events in a chat.
func (b *batch) footer() (lines []string) {
	if b.Omitted > 0 {
		lines = append(lines, fmt.Sprintf("more events that aren't shown: %d", b.Omitted))
	}
	if b.Undelivered > 0 {
		lines = append(lines, fmt.Sprintf("earlier events that could not be delivered: %d; see: ticketing status", b.Undelivered))
	}
	var bad []string
	for _, s := range jobs.States {
		if s.Bad() && b.Jobs[s] > 0 {
			bad = append(bad, fmt.Sprintf("%d %s", b.Jobs[s], s))
		}
	}
	if bad != nil {
		lines = append(lines, "jobs now: "+strings.Join(bad, ", ")+"; see: ticketing jobs")
	}
	return lines
}

// severity returns a word that both PagerDuty and the alert rules use.
func (e *event) severity() string {
	switch {
	case e.Subject.isCritical():
		return "critical"
	case e.Subject.Topic == topicTest:
		return "info"
	}
	return "warning"
}

// pagerDutySeverity is higher for a job, because a service that takes its urgency from the severity escalates no warning.
func (e *event) pagerDutySeverity() string {
	if e.Subject.isJob() {
		return "error"
	}
	return e.severity()
}

// summary returns the first line of the text, in at most limit bytes.
func (e *event) summary(limit int) string {
	first, _, _ := strings.Cut(e.Text, "\n")
	return shorten(inert(first), limit)
}

// encode returns JSON. All types of this package can be encoded.
func encode(value any) []byte {
	var b bytes.Buffer
	encoder := json.NewEncoder(&b)
	encoder.SetEscapeHTML(false)
	if err := encoder.Encode(value); err != nil {
		return []byte("null") // a time beyond the year 9999
	}
	return b.Bytes()
}
