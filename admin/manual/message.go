package manual

import (
	"math"
	"strings"
)

// The scores of inline code that matches a query.
const (
	forMessage   = 3.0 // the query is inline code of the section, or is a message that contains it
	forExplained = 1.0 // the section explains that inline code
	forCure      = 1.0 // and it is on the page of cures
)

// curesPage is the page that explains error messages.
const curesPage = "troubleshooting"

// commandsPage has a section for each command.
const commandsPage = "COMMANDS"

// namedCommand returns the section about the first command that starts an error, as in "ticketing jobs pause: ", or nil.
// A paste may have the command line before that.
func (x *index) namedCommand(text string) *indexed {
	for _, rest := range strings.Split(text, "ticketing ")[1:] {
		name, _, startsError := strings.Cut(rest, ":")
		s := x.byHref["./"+commandsPage+"#"+strings.ReplaceAll(name, " ", "-")]
		if startsError && s != nil {
			return s
		}
	}
	return nil
}

// message is inline code.
type message struct {
	quote // in lower case; "…" stands for anything
	// telling means that it can't be a part of a longer query by chance.
	telling bool
}

func messageOf(q quote) message {
	const shortestTelling = 9 // bytes, as in "no_leader"
	q.text = strings.ToLower(q.text)
	isCommand := strings.HasPrefix(q.text, "ticketing ") || strings.HasPrefix(q.text, "-")
	return message{q, len(q.text) >= shortestTelling && strings.ContainsAny(q.text, " _") && !isCommand}
}

// within reports whether a text contains the message, as a pasted line with names and times does.
func (m message) within(text string) bool {
	if !m.telling {
		return false
	}
	for part := range strings.SplitSeq(m.text, "…") {
		if !strings.Contains(text, strings.TrimSpace(part)) {
			return false
		}
	}
	return true
}

// quoting scores the section's inline code that matches a query best, and returns the text that they have in common.
func (s *indexed) quoting(query string) (common string, score float64) {
	isPlainWord := !strings.ContainsAny(query, " _-.")
	if isPlainWord {
		return "", 0
	}
	for _, m := range s.messages {
		text, points := m.match(query)
		isCure := s.Page.Address == curesPage && m.explained && points > 0
		if isCure {
			points += forCure
		}
		if points > score {
			common, score = text, points
		}
	}
	return common, score
}

// match scores a message that begins with a query or stands within it, and returns the text that they have in common.
func (m message) match(query string) (common string, score float64) {
	rest, begins := strings.CutPrefix(m.text, query)
	switch {
	case begins && (rest == "" || rest[0] == ' '):
		common = query
	case m.within(query):
		common = m.text
	default:
		return "", 0
	}

	share := float64(len(common)) / float64(len(query))
	if m.explained {
		return common, forMessage + forExplained + share
	}
	return common, forMessage * math.Pow(share, 3) // a question may contain a mere mention by chance, such as "docker compose"
}
