package help

import (
	"regexp"
	"strings"
	"sync"
	"unicode/utf8"
)

// This file lays out the part of Markdown that the texts use: headings, paragraphs, flat lists and indented code.

const (
	// Width is the number of columns of the terminal that the help is written for.
	Width = 80
	// maxTerm is the widest first column of a list of definitions. A longer term gets a line of its own.
	maxTerm = 32

	indent     = "  "
	codeIndent = "    "
)

// item is an item of a list.
type item struct {
	marker string // "-", or a number with its dot
	text   string
}

var itemStart = sync.OnceValue(func() *regexp.Regexp { return regexp.MustCompile(`^(-|\d+\.) (.*)`) })

// listItems returns the items of a block, or nothing if it is not a list.
func listItems(block string) (items []item) {
	for line := range strings.Lines(block) {
		match := itemStart().FindStringSubmatch(line)
		switch {
		case match != nil:
			items = append(items, item{match[1], match[2]})
		case items == nil:
			return nil
		default:
			items[len(items)-1].text += " " + strings.TrimSpace(line)
		}
	}
	return items
}

// definition returns the parts of an item that Definition has made.
func (i item) definition() (term, text string, ok bool) {
	rest, beginsWithCode := strings.CutPrefix(i.text, "`")
	term, rest, _ = strings.Cut(rest, "`")
	text, hasColon := strings.CutPrefix(rest, ": ")
	return term, text, beginsWithCode && hasColon
}

// termWidth returns the width of the first column for all definitions in a text.
func termWidth(blocks []string) (width int) {
	for _, block := range blocks {
		for _, item := range listItems(block) {
			term, _, isDefinition := item.definition()
			if isDefinition && len(term) <= maxTerm {
				width = max(width, len(term))
			}
		}
	}
	return width
}

// forTerminal lays out Markdown as plain text. All its lists of definitions get the same columns.
func forTerminal(markdown string) string {
	blocks := strings.Split(markdown, "\n\n")
	width := termWidth(blocks)

	var out strings.Builder
	for _, block := range blocks {
		items := listItems(block)
		switch {
		case strings.HasPrefix(block, "#"):
			out.WriteString(plain(strings.Trim(block, "#: ")) + ":\n")
		case strings.HasPrefix(block, codeIndent):
			for line := range strings.SplitSeq(block, "\n") {
				out.WriteString(indent + strings.TrimPrefix(line, codeIndent) + "\n")
			}
			out.WriteString("\n")
		case items != nil:
			for _, item := range items {
				out.WriteString(item.forTerminal(width))
			}
			out.WriteString("\n")
		default:
			out.WriteString(wrap("", block) + "\n")
		}
	}
	return strings.TrimRight(out.String(), "\n")
}

func (i item) forTerminal(termWidth int) string {
	term, text, isDefinition := i.definition()
	if !isDefinition {
		return wrap(indent+i.marker+" ", i.text)
	}

	column := len(indent) + termWidth + len(indent)
	if len(term) > termWidth {
		return indent + term + "\n" + wrap(strings.Repeat(" ", column), text)
	}
	return wrap(indent+term+strings.Repeat(" ", column-len(indent+term)), text)
}

// wrap breaks Markdown into plain lines. The first begins with lead, and the others are indented as far.
func wrap(lead, markdown string) string {
	var out strings.Builder
	line := lead
	for i, word := range strings.Fields(plain(markdown)) {
		fits := utf8.RuneCountInString(line+" "+word) <= Width
		switch {
		case i == 0:
			line += word
		case fits:
			line += " " + word
		default:
			out.WriteString(line + "\n")
			line = strings.Repeat(" ", len(lead)) + word
		}
	}
	return out.String() + line + "\n"
}

// plain removes the markup within a line. Code of several words gets quotes, which show where it ends.
func plain(markdown string) string {
	parts := strings.Split(withoutLinks(markdown), "`")
	for i, part := range parts {
		isCode := i%2 == 1
		needsQuotes := strings.ContainsAny(part, " \n") && !strings.Contains(part, `"`)
		switch {
		case !isCode:
			parts[i] = strings.ReplaceAll(part, "**", "")
		case needsQuotes:
			parts[i] = `"` + part + `"`
		}
	}
	return strings.Join(parts, "")
}

// withoutLinks replaces each link by its text.
func withoutLinks(markdown string) string { return link().ReplaceAllString(markdown, "$1") }
