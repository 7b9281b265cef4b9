package manual

import (
	_ "embed" // for the printed texts
	"slices"
	"strings"
	"unicode"
	"unicode/utf8"
)

// Most messages say what to do, so the manual doesn't repeat them. The search leads from such a message to its command.

// printedText is generated from the source code: see sourceMessages.
//
//go:embed printed.txt
var printedText string

// commandsPage has a section for each command.
const commandsPage = "COMMANDS"

// printed is a text that the program prints, with the section about the command that prints it.
type printed struct {
	text    string   // "…" stands for anything
	parts   []string // between the "…", in lower case
	section *indexed
}

// readPrinted reads lines of text. One that begins with "# " names the section for those below it.
func (x *index) readPrinted(text string) {
	var current *indexed
	for line := range strings.Lines(text) {
		line = strings.TrimSpace(line)
		href, isHeading := strings.CutPrefix(line, "# ")
		if isHeading {
			current = x.byHref["./"+href]
		} else if current != nil {
			x.printed = append(x.printed, printed{line, strings.Split(strings.ToLower(line), "…"), current})
		}
	}
}

// printer returns the section about the command that has printed a pasted text, or nil.
// If the text doesn't name the command, it also returns the message by which it has found it.
func (x *index) printer(q *query) (s *indexed, message string) {
	s = x.namedCommand(q.text)
	if s != nil {
		return s, ""
	}
	isInManual := slices.ContainsFunc(x.sections, func(s *indexed) bool { return s.says(q.phrase) })
	if isInManual { // such as "start the server", which is also a message's advice
		return nil, ""
	}

	longest := 0
	for _, p := range x.printed {
		length := p.within(q.text)
		if length > longest {
			s, message, longest = p.section, p.text, length
		}
	}
	if s == nil {
		return x.printerOfPart(q)
	}
	return s, message
}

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

// printerOfPart is printer for a few words that were cut out of a message.
func (x *index) printerOfPart(q *query) (s *indexed, message string) {
	const fewestWords = 3 // without fillers, because some message has "how to get" by chance
	telling := slices.DeleteFunc(q.phrase.stems(), isFiller)
	if len(telling) < fewestWords {
		return nil, ""
	}
	for _, p := range x.printed {
		if slices.ContainsFunc(p.parts, func(part string) bool { return strings.Contains(part, q.text) }) {
			return p.section, p.text
		}
	}
	return nil, ""
}

// within returns the length of the message's constant parts if a text contains them in order, and otherwise 0.
//
// A short message must not begin or end amid other words. That tells it from a question that has its words by chance.
// A long one may, because the search field joins the lines of a paste.
func (p printed) within(text string) (length int) {
	const longestByChance = 30 // bytes
	isAmid := false
	for i, part := range p.parts {
		before, after, found := strings.Cut(text, part)
		if !found {
			return 0
		}
		beginsAmid := i == 0 && part != "" && endsWithWord(before)
		endsAmid := i == len(p.parts)-1 && part != "" && beginsWithWord(after) && !strings.HasSuffix(part, ".")
		isAmid = isAmid || beginsAmid || endsAmid
		text, length = after, length+len(part)
	}
	if isAmid && length <= longestByChance {
		return 0
	}
	return length
}

func endsWithWord(text string) bool {
	last, _ := utf8.DecodeLastRuneInString(strings.TrimSuffix(text, " "))
	return unicode.IsLetter(last)
}

func beginsWithWord(text string) bool {
	first, _ := utf8.DecodeRuneInString(strings.TrimPrefix(text, " "))
	return unicode.IsLetter(first)
}
