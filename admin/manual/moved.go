package manual

import (
	_ "embed" // for the list of moves
	"slices"
	"strings"
)

//go:embed moved.txt
var movedText string

// move has the old and the new name of a page or section. Each is a path in the project, and a section's has an anchor.
type move struct{ from, to string }

// signpost stands in for a section that has moved. A browser doesn't send the anchor to the server, so the server
// can't redirect it. Instead, the page has a hidden link with the old anchor, which the page's script follows.
// Without scripts, the link becomes visible when the address has that anchor.
type signpost struct {
	Anchor string // the old one
	Href   string // of the section's new place
}

// readMoves reads the format that moved.txt describes.
func readMoves(text string) (moves []move) {
	for line := range strings.Lines(text) {
		line = strings.TrimSpace(line)
		if line == "" || strings.HasPrefix(line, "#") {
			continue
		}
		from, to, _ := strings.Cut(line, " ")
		moves = append(moves, move{from, to})
	}
	return moves
}

// addMoves makes old links lead to today's pages and sections. A browser keeps the anchor when it is redirected,
// so the signposts of a removed page stand on the page that replaces it.
func (b *book) addMoves(moves []move) {
	for _, m := range moves {
		isWholePage := !strings.Contains(m.from, "#")
		if isWholePage {
			file, _, _ := strings.Cut(m.to, "#")
			b.movedPages[addressOf(m.from)] = addressOf(file)
		}
	}
	for _, m := range moves {
		file, anchor, isSection := strings.Cut(m.from, "#")
		address, hasMoved := b.movedPages[addressOf(file)]
		if !hasMoved {
			address = addressOf(file)
		}
		p := b.pages[address]
		needsSignpost := isSection && p != nil && !p.hasSection(anchor)
		if needsSignpost {
			p.Signposts = append(p.Signposts, signpost{anchor, b.hrefOf(m.to)})
		}
	}
}

// hasSection reports whether one of the page's headings has this anchor.
func (p *page) hasSection(anchor string) bool {
	return slices.ContainsFunc(p.sections, func(s *section) bool { return s.Anchor == anchor })
}
