package notify

import (
	"bytes"
	"cmp"
	"fmt"
	"os"
	"slices"
	"strings"
	"time"

	"github.com/wneessen/go-mail"

	"github.com/ticketing-io/ticketing/core/config"
	"github.com/ticketing-io/ticketing/internal/base/display"
)

const (
	// digestTime is how long events that need nobody wait for another mail, and digestSize how many of them do.
	digestTime = time.Hour
	digestSize = 10
	// maxReferences limits the header that puts an email into the threads of its problems.
	maxReferences = 50
)

// encodeMail returns a mail in plain text, with its headers. Its ID is the same in all attempts, so that mailboxes can drop a repeat.
func encodeMail(b batch, t config.Target, o Origin) ([]byte, bool) {
	m := mail.NewMsg(mail.WithNoDefaultUserAgent())
	_ = m.FromFormat("Ticketing", senderOf(t)) // the configuration has checked the addresses, and senderOf the host's name
	_ = m.To(t.To...)
	m.Subject(mailSubject(b.Events, o))
	id, references := mailIDs(b, t)
	m.SetGenHeader(mail.HeaderMessageID, id)
	if references != nil {
		m.SetGenHeader(mail.HeaderReferences, strings.Join(references, " "))
		m.SetGenHeader(mail.HeaderInReplyTo, references[len(references)-1])
	}
	m.SetGenHeader("Auto-Submitted", "auto-generated") // no out-of-office replies
	footer := b.footer()
	if b.Omitted > 0 {
		footer = append(footer, "All jobs: "+o.Console+"/#/jobs")
	}
	m.SetBodyString(mail.TypeTextPlain, mailText(b.Events, footer, t, o))

	var text bytes.Buffer
	_, _ = m.WriteTo(&text) // a buffer has no errors
	return text.Bytes(), true
}

// mailIDs returns the Message-ID and the References of an email. Each problem has an ID that any leader can compute. An email
// that only announces one problem takes that ID, and all others refer to it. A new problem must not hide in the thread of an old one.
func mailIDs(b batch, t config.Target) (id string, references []string) {
	from := senderOf(t)
	domain := from[strings.LastIndex(from, "@"):]
	isNew := func(e event) bool { return e.Phase == opens && e.Time.Equal(e.Since) }
	hasNew := slices.ContainsFunc(b.Events, isNew)
	for _, e := range b.Events {
		problem := fmt.Sprintf("<%d.%s%s>", e.Since.UnixMilli(), shortHash(e.ClusterID+t.Name+e.Subject.String()), domain)
		belongs := e.Phase != passed && isNew(e) == hasNew
		if belongs && len(references) < maxReferences && !slices.Contains(references, problem) {
			references = append(references, problem)
		}
	}
	if hasNew && len(b.Events) == 1 {
		return references[0], nil
	}
	return "<" + b.ID + domain + ">", references
}

// mailSubject names the most urgent event, and counts the others.
func mailSubject(events []event, o Origin) string {
	urgency := func(e event) int {
		if e.Phase == opens && e.Subject.isCritical() {
			return 0
		}
		return 1 + slices.Index([]phase{opens, passed, closes}, e.Phase)
	}
	e := slices.MinFunc(events, func(a, b event) int { return cmp.Compare(urgency(a), urgency(b)) })

	text := "[Ticketing " + o.Cluster + "] " + e.headline()
	if len(events) > 1 {
		text += fmt.Sprintf(" (and %d more)", len(events)-1)
	}

	// A mail program would decode a key that looks like an encoded word.
	return strings.NewReplacer("=?", `=\x3f`, "\n", " ").Replace(display.Text(text))
}

func mailText(events []event, footer []string, t config.Target, o Origin) string {
	var paragraphs []string
	for _, e := range events {
		text := display.Text(e.Text) + "\nConsole: " + e.link(o)
		manual := e.manual(o)
		if manual != "" {
			text += "\nManual: " + manual
		}
		paragraphs = append(paragraphs, text)
	}
	if footer != nil {
		paragraphs = append(paragraphs, strings.Join(footer, "\n"))
	}
	signature := "Ticketing on " + display.Text(o.Source) + " sent this email to its receiver " + t.Name + ".\n"
	return strings.Join(append(paragraphs, signature), "\n\n")
}

func senderOf(t config.Target) string { return cmp.Or(t.From, "ticketing@"+mailHost()) }

// mailHost returns this machine's name, if that is valid in an address.
func mailHost() string {
	host, _ := os.Hostname() // "" after an error
	for label := range strings.SplitSeq(strings.ToLower(host), ".") {
		isValid := label != "" && strings.Trim(label, "abcdefghijklmnopqrstuvwxyz0123456789-") == ""
		if !isValid {
			return "localhost"
		}
	}
	return host
}

// deservesMail reports whether the waiting events are worth a mail now. A job's problem that was over when it was found is not.
func (o *outbox) deservesMail(now time.Time) bool {
	isPressing := func(e event) bool {
		needsNobody := e.Phase == passed && e.Subject.isJob()
		return !needsNobody || now.Sub(e.Time) >= digestTime
	}
	return len(o.Waiting) >= digestSize || slices.ContainsFunc(o.Waiting, isPressing)
}
