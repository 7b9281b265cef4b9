package notify

import (
	"slices"
	"strings"
	"time"

	"github.com/ticketing-io/ticketing/core/config"
	"github.com/ticketing-io/ticketing/internal/base/display"
	"github.com/ticketing-io/ticketing/telemetry/jobs"
)

const (
	// maxSlackText is Discord's limit in characters, which is below Slack's. It is applied to bytes.
	maxSlackText = 2000
	// maxTeamsBody stays well below the 28 KB that Teams accepts. Teams counts the card with what it adds itself, and
	// drops one that is too large after it has reported success.
	maxTeamsBody = 18_000
	// maxTeamsText lets one event fit even if JSON doubles each of its bytes.
	maxTeamsText = 6000
	// maxSource is the length of the sender's name in a chat in bytes.
	maxSource = 150
)

// markup has what could end a code block, or form a link, a mention, an entity or a function of Adaptive Cards.
var markup = strings.NewReplacer(
	"`", `\x60`, "<", `\x3c`, "](", `]\x28`, "{{", `\x7b\x7b`, "&lt;", `\x26lt;`, "&gt;", `\x26gt;`, "&amp;", `\x26amp;`,
	"@everyone", `\x40everyone`, "@here", `\x40here`, "@channel", `\x40channel`,
)

// inert makes a text with keys and the names of clients safe to show. Pagers need that too: they pass it on to chats.
func inert(text string) string { return markup.Replace(display.Text(text)) }

func heading(o Origin) string { return "Ticketing on " + shorten(inert(o.Source), maxSource) }

// slackMessage has the text for Slack, and the same events for programs.
type slackMessage struct {
	ID          string       `json:"id"`
	Source      string       `json:"source"`
	Text        string       `json:"text"`
	Events      []slackEvent `json:"events"`
	Omitted     int          `json:"omitted"`
	Undelivered int          `json:"undelivered"`
	Jobs        jobs.Counts  `json:"jobs,omitempty"`
	Attachments []object     `json:"attachments,omitempty"`
}

type slackEvent struct {
	Kind      string    `json:"kind"`
	Time      time.Time `json:"time"`
	Key       string    `json:"key,omitempty"`
	Machine   string    `json:"machine,omitempty"`
	Line      string    `json:"line,omitempty"`
	Group     string    `json:"group,omitempty"`
	State     string    `json:"state"`
	Text      string    `json:"text"`
	URL       string    `json:"url"`
	ManualURL string    `json:"manual_url,omitempty"`
}

// slackEvents returns a message's events for programs, which get single jobs instead of groups.
func slackEvents(b *batch, o Origin) []slackEvent {
	all := slices.Concat(b.Singles, b.Events)
	if len(b.Singles) > 0 {
		slices.SortStableFunc(all, func(a, b event) int { return a.Time.Compare(b.Time) })
	}
	list := []slackEvent{}
	for _, e := range all {
		if e.Members == 0 {
			list = append(list, slackEvent{e.Kind, e.Time, e.key(), e.Machine, e.Line, e.Group, e.State, e.Text, e.link(o), e.manual(o)})
		}
	}
	return list
}

func encodeSlack(b batch, _ config.Target, o Origin) ([]byte, bool) {
	m := slackMessage{ID: b.ID, Source: o.Source, Omitted: b.Omitted + b.OmittedSingles, Undelivered: b.Undelivered, Jobs: b.Jobs}
	m.Events = slackEvents(&b, o)
	lines, footer := []string{heading(o)}, strings.Join(b.footer(), "\n")
	block := func(text, link string) string { return "```\n" + text + "\n```\n<" + link + ">" }
	for _, e := range b.Events {
		link := e.link(o)
		room := maxSlackText - len(heading(o)+"\n"+block("", link)+"\n"+footer)
		lines = append(lines, block(shorten(inert(e.Text), room), link))
	}
	if footer != "" {
		lines = append(lines, footer)
	}
	m.Text = strings.Join(lines, "\n")
	m.Attachments = slackManual(b.Events, o)
	return encode(m), len(m.Text) <= maxSlackText
}

// object is a JSON object.
type object = map[string]any

// encodeTeams returns an Adaptive Card. Its texts are TextRuns, because those have no Markdown.
func encodeTeams(b batch, _ config.Target, o Origin) ([]byte, bool) {
	paragraph := func(text, color string) object {
		return object{"type": "RichTextBlock", "inlines": []object{{"type": "TextRun", "text": text, "color": color}}}
	}
	body := []object{paragraph(heading(o), "Accent")}
	for _, e := range b.Events {
		color := map[phase]string{opens: "Attention", closes: "Good", passed: "Warning"}[e.Phase]
		first, rest, hasMore := strings.Cut(shorten(inert(e.Text), maxTeamsText), "\n")
		items := []object{paragraph(first, color)}
		if hasMore {
			items = append(items, paragraph(rest, "Default"))
		}
		actions := []object{{"type": "Action.OpenUrl", "title": "Open in the console", "url": e.link(o)}}
		if manual := e.manual(o); manual != "" {
			actions = append(actions, object{"type": "Action.OpenUrl", "title": "Read the manual", "url": manual})
		}
		items = append(items, object{"type": "ActionSet", "actions": actions})
		body = append(body, object{"type": "Container", "separator": true, "items": items})
	}
	for _, line := range b.footer() {
		body = append(body, paragraph(line, "Default"))
	}
	card := object{"type": "AdaptiveCard", "version": "1.2", "msteams": object{"width": "Full"}, "body": body}
	attachment := object{"contentType": "application/vnd.microsoft.card.adaptive", "content": card}
	message := encode(object{"type": "message", "attachments": []object{attachment}})
	return message, len(message) <= maxTeamsBody
}
