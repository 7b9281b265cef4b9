package manual

import (
	"errors"
	"fmt"
	"html/template"
	"io"
	"strconv"
	"strings"
	"unicode"

	"github.com/yuin/goldmark/v2/ast"
	"github.com/yuin/goldmark/v2/extension"
	tables "github.com/yuin/goldmark/v2/extension/ast"
	"github.com/yuin/goldmark/v2/parser"
	"github.com/yuin/goldmark/v2/renderer"
	"github.com/yuin/goldmark/v2/renderer/html"
	"github.com/yuin/goldmark/v2/text"
)

const (
	// longCell is the length in bytes from which a table's cell is prose. A phone shows such a table as a list.
	longCell = 40
	// longWord is the length in bytes up to which inline code stays on one line. A flag would break after its dashes.
	longWord = 24
)

// page is a rendered Markdown file.
type page struct {
	Address        string // below /manual/
	Body           template.HTML
	Part           *part // nil if the table of contents doesn't list the page
	Previous, Next *entry
	name           string     // in the table of contents
	sections       []*section // the first begins with the title
}

// Title returns the page's first heading.
func (p *page) Title() string { return p.sections[0].Heading }

// Href returns a link to the page from another one.
func (p *page) Href() string { return "./" + p.Address }

// Outline returns the sections below the title.
func (p *page) Outline() []*section { return p.sections[1:] }

// section is a heading with all that follows it until the next heading.
type section struct {
	Page    *page
	Level   int
	Heading string
	Anchor  string
	// passages are its paragraphs, items of lists, rows of tables and blocks of code, each without markup and on one line.
	passages []string
	quotes   []quote
	links    []link // to the manual
}

// quote is inline code, such as a flag or an error message.
type quote struct {
	text string
	// explained means that it is bold, or begins a list's item or a table's row. Otherwise it is only mentioned.
	explained bool
}

// Href returns a link to the section from any page.
func (s *section) Href() string {
	if s.Level == 1 {
		return s.Page.Href()
	}
	return s.Page.Href() + "#" + s.Anchor
}

// draft is a page while it is rendered.
type draft struct {
	*page
	book    *book
	file    string // its path in the project
	source  []byte
	anchors map[string]int // how many headings have had each anchor
}

// render reads a Markdown file. The renderer leaves out raw HTML, and links that run scripts.
func (b *book) render(file string) (*page, error) {
	source, err := b.sources.read(file)
	if err != nil {
		return nil, err
	}
	document := parser.New(parser.WithExtensions(extension.NewTableParser())).Parse(source)
	d := draft{page: &page{Address: b.addresses[file]}, book: b, file: file, source: source, anchors: map[string]int{}}
	for block := range document.Children() {
		d.add(block)
	}
	if len(d.sections) == 0 {
		return nil, errors.New("it has no heading")
	}

	var body strings.Builder
	// The content security policy forbids the attribute style, with which cells are aligned by default.
	alignment := extension.WithTableCellAlignMethod(extension.TableCellAlignAttribute)
	r := html.New(
		html.WithExtensions(extension.NewTableHTMLRenderer(alignment)),
		html.WithNodeRenderer(ast.KindHeading, html.NodeRendererFunc(heading)),
	)
	if err := r.Render(&body, source, document); err != nil {
		return nil, err
	}
	// What scrolls sideways must take the focus, for the keyboard. Text can't match, because it is escaped.
	scrolling := strings.NewReplacer(
		"<table", `<div class="table" tabindex="0"><table`, "</table>", "</table></div>", "<pre>", `<pre tabindex="0">`)
	d.Body = template.HTML(scrolling.Replace(body.String()))
	return d.page, nil
}

// add adds a block to the current section, or begins the next one.
func (d *draft) add(block ast.Node) {
	if h, isHeading := block.(*ast.Heading); isHeading {
		s := &section{Page: d.page, Level: h.Level, Heading: d.plain(h)}
		s.Anchor = d.anchor(s.Heading)
		set(h, "id", s.Anchor)
		d.sections = append(d.sections, s)
	} else if len(d.sections) > 0 {
		s := d.sections[len(d.sections)-1]
		s.passages = append(s.passages, d.passagesOf(block)...)
	} else {
		return
	}

	s := d.sections[len(d.sections)-1]
	for _, node := range descendants(block) {
		switch n := node.(type) {
		case *ast.CodeSpan:
			d.quote(n, s)
		case *ast.Link:
			d.link(n, s)
		case *ast.Image:
			d.picture(n)
		case *tables.Table:
			d.labelCells(n)
		}
	}
	if block.Kind() == ast.KindHeading {
		d.quoteHeading(s)
	}
}

// quoteHeading notes the errors that a heading names without backquotes, as in "No leader: no_leader".
func (d *draft) quoteHeading(s *section) {
	for _, word := range words(s.Heading) {
		if strings.Contains(word, "_") {
			s.quotes = append(s.quotes, quote{word, true})
		}
	}
	if d.Address == curesPage && strings.Contains(s.Heading, ":") {
		problem, _, _ := strings.Cut(s.Heading, ":")
		s.quotes = append(s.quotes, quote{problem, true})
	}
}

// passagesOf returns the texts of a list's items, of a table's rows, or of any other block as a whole.
func (d *draft) passagesOf(block ast.Node) (passages []string) {
	switch block.Kind() {
	case ast.KindList, tables.KindTable, tables.KindTableBody:
		for child := range block.Children() {
			passages = append(passages, d.passagesOf(child)...)
		}
		return passages
	}
	return []string{d.plain(block)}
}

// quote notes inline code for the search.
func (d *draft) quote(n *ast.CodeSpan, s *section) {
	text := d.plain(n)
	if len(text) <= longWord {
		set(n, "class", "word")
	}
	isBold := n.Parent().Kind() == ast.KindStrong
	_, beginsBlock := n.Parent().(ast.BlockNode)
	beginsBlock = beginsBlock && n.PreviousSibling() == nil && n.Parent().PreviousSibling() == nil
	s.quotes = append(s.quotes, quote{text, isBold || beginsBlock})
}

// anchor returns the anchor that GitHub gives to the page's next heading.
func (d *draft) anchor(heading string) string {
	anchor := strings.Map(func(r rune) rune {
		switch {
		case r == ' ':
			return '-'
		case r == '-' || isWordRune(r):
			return unicode.ToLower(r)
		}
		return -1
	}, heading)

	earlier := d.anchors[anchor]
	d.anchors[anchor]++
	if earlier > 0 {
		return anchor + "-" + strconv.Itoa(earlier)
	}
	return anchor
}

// labelCells gives each cell of a table with prose the name of its column, which a phone shows above it.
func (d *draft) labelCells(table *tables.Table) {
	var columns []string
	for cell := range table.FirstChild().Children() {
		columns = append(columns, d.plain(cell))
	}
	for _, row := range descendants(table) {
		if row.Kind() != tables.KindTableRow {
			continue
		}
		column := 0
		for cell := range row.Children() {
			set(cell, "data-label", columns[column])
			column++
			if len(d.plain(cell)) >= longCell {
				set(table, "class", "prose")
			}
		}
	}
}

// plain returns the text of a node on one line.
func (d *draft) plain(root ast.Node) string {
	var b strings.Builder
	for _, node := range descendants(root) {
		switch n := node.(type) {
		case *ast.Text:
			b.WriteString(n.Value.Value(d.source))
			if n.SoftLineBreak() || n.HardLineBreak() {
				b.WriteString(" ")
			}
		case *ast.CodeSpan:
			b.WriteString(n.Value.Value(d.source))
		case *ast.AutoLink:
			b.WriteString(n.Label.Value(d.source))
		case *ast.CodeBlock:
			b.WriteString(" " + n.Value.Str(d.source))
		case *tables.TableCell:
			if node != root && n.HasChildren() {
				b.WriteString(" · ")
			}
		case ast.BlockNode:
			b.WriteString(" ")
		}
	}
	return strings.Join(strings.Fields(b.String()), " ")
}

// descendants returns a node and all below it, in the order of the text. The caller may change the tree.
func descendants(root ast.Node) []ast.Node {
	nodes := []ast.Node{root}
	for child := range root.Children() {
		nodes = append(nodes, descendants(child)...)
	}
	return nodes
}

func set(n ast.Node, attribute, value string) {
	n.SetAttribute(attribute, text.NewMultiLineValueFromString(value, text.IdentityDecoder))
}

// heading renders a heading with a link to itself.
func heading(w io.Writer, source []byte, node ast.Node, entering bool, _ renderer.Context) (ast.WalkStatus, error) {
	level := node.(*ast.Heading).Level
	id, hasAnchor := node.Attribute("id")
	var err error
	switch {
	case entering && hasAnchor:
		_, err = fmt.Fprintf(w, `<h%d id="%s">`, level, id.Value(source))
	case entering:
		_, err = fmt.Fprintf(w, "<h%d>", level)
	case hasAnchor && level > 1:
		const self = `<a class="anchor" href="#%s" aria-label="Link to this section"></a>`
		_, err = fmt.Fprintf(w, self+"</h%d>\n", id.Value(source), level)
	default:
		_, err = fmt.Fprintf(w, "</h%d>\n", level)
	}
	return ast.WalkContinue, err
}
