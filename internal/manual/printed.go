package manual

import (
	_ "embed" // for the printed texts
	"slices"
	"strings"
	"unicode"
	"unicode/utf8"

	"github.com/ticketing-io/ticketing/internal/lazy"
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

// commandPattern matches the start of an error, as in "ticketing jobs pause: ".
var commandPattern = lazy.MustCompile(`\bticketing ([a-z][a-z -]*):`)

// printer returns the section about the command that has printed a pasted text, or nil.
// If the text doesn't name the command, it also returns the message by which it has found it.
func (x *index) printer(q *query) (s *indexed, message string) {
	named := commandPattern.FindStringSubmatch(q.text)
	if named != nil {
		s = x.byHref["./"+commandsPage+"#"+strings.ReplaceAll(named[1], " ", "-")]
	}
	if s != nil {
		return s, ""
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

// printerOfPart is printer for a few words that were cut out of a message, unless the manual has them too.
func (x *index) printerOfPart(q *query) (s *indexed, message string) {
	const fewestWords = 3
	isLongEnough := len(q.phrase.stems()) >= fewestWords
	says := func(s *indexed) bool { return s.says(q.phrase) }
	if !isLongEnough || slices.ContainsFunc(x.sections, says) {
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
// The message must not begin or end amid other words. That tells it from a question that has its words by chance.
func (p printed) within(text string) (length int) {
	for i, part := range p.parts {
		before, after, found := strings.Cut(text, part)
		beginsAmid := i == 0 && part != "" && endsWithWord(before)
		endsAmid := i == len(p.parts)-1 && part != "" && beginsWithWord(after) && !strings.HasSuffix(part, ".")
		if !found || beginsAmid || endsAmid {
			return 0
		}
		text, length = after, length+len(part)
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
