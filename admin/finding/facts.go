package finding

import (
	"fmt"
	"strings"
	"time"

	"github.com/ticketing-io/ticketing/admin/apitypes"
	"github.com/ticketing-io/ticketing/internal/base/duration"
	"github.com/ticketing-io/ticketing/telemetry/problems"
)

// Facts has the values for a kind's words. Besides the types below, time.Duration and time.Time have a plain form,
// and the elements of a []any follow each other.
type Facts map[string]any

type (
	// Name is a text that begins with a user's name for something, so it keeps its first letter.
	Name string
	// Original is an error as it was reported, or "". A message has it after a colon, and a summary leaves it out.
	Original string
	// Reason is a few words of ours, which a colon and an Original may follow.
	Reason string
	// Age is a time that grows while people read it.
	Age time.Duration
	// Clock is a time that a message has as "2006-01-02 15:04:05 UTC".
	Clock time.Time
	// Private is a fact that names keys, with its replacement for a reader who must not see them.
	Private struct{ Fact, Public any }
)

// Hidden replaces a key or a prefix in Private.Public.
const Hidden = "(removed)"

const plainTime = "15:04 MST on 2 January 2006"

// writer fills in facts. It never reads a fact's text, so that users' text stays text.
type writer struct {
	facts     Facts
	isPlain   bool // it writes for the console
	hidesKeys bool

	originals  []string // those that it has left out
	wasPrivate bool
}

func (w *writer) fill(words string) string {
	var b strings.Builder
	for words != "" {
		text, rest, hasFact := strings.Cut(words, "{")
		b.WriteString(text)
		name, rest, _ := strings.Cut(rest, "}")
		if hasFact {
			b.WriteString(w.text(w.facts[name]))
		}
		words = rest
	}
	return b.String()
}

func (w *writer) text(fact any) string {
	switch v := fact.(type) {
	case []any:
		var text string
		for _, part := range v {
			text += w.text(part)
		}
		return text
	case Private:
		w.wasPrivate = true
		if w.hidesKeys {
			return w.text(v.Public)
		}
		return w.text(v.Fact)
	case Reason:
		words, original, _ := strings.Cut(string(v), ": ")
		return words + w.text(Original(original))
	case Original:
		if v != "" && !w.isPlain {
			return ": " + string(v)
		}
		if v != "" {
			w.originals = append(w.originals, string(v))
		}
		return ""
	case Age:
		age := max(time.Second, time.Duration(v).Truncate(time.Second))
		return w.choose(problems.Spoken(age), duration.Measured(age))
	case time.Duration:
		return w.choose(problems.Spoken(v.Round(time.Second)), v.Round(time.Second).String())
	case time.Time:
		return v.UTC().Format(w.choose(plainTime, time.RFC3339))
	case Clock:
		return time.Time(v).UTC().Format(w.choose(plainTime, time.DateTime+" MST"))
	}
	return fmt.Sprint(fact)
}

func (w *writer) choose(plain, exact string) string {
	if w.isPlain {
		return plain
	}
	return exact
}

// sentence fills in words, and adds the capital letter and the full stop.
func (w *writer) sentence(words string) string {
	text := strings.TrimSuffix(w.fill(words), ".") + "."
	first, _, _ := strings.Cut(strings.TrimPrefix(words, "{"), "}")
	fact := w.facts[first]
	if private, isPrivate := fact.(Private); isPrivate {
		fact = private.Fact
	}
	if _, isName := fact.(Name); isName {
		return text
	}
	return problems.Capitalized(text)
}

// steps fills in advice, and separates its commands.
func (w *writer) steps(advice string) (list []apitypes.Step) {
	advice = strings.ReplaceAll(advice, `"`, "`")
	for advice != "" {
		text, rest, _ := strings.Cut(advice, "`")
		command, rest, _ := strings.Cut(rest, "`")
		list, advice = append(list, apitypes.Step{Text: w.fill(text), Command: w.fill(command)}), rest
	}
	return list
}
