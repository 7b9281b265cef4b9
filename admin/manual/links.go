package manual

import (
	"encoding/binary"
	"path"
	"strconv"
	"strings"

	"github.com/yuin/goldmark/v2/ast"
	"github.com/yuin/goldmark/v2/text"
)

// link is a link to a page.
type link struct {
	text    string
	address string
	href    string // with the anchor
}

// target returns the path in the project to which a destination leads. It is "" for another website.
func (d *draft) target(destination string) (file, anchor string) {
	name, anchor, _ := strings.Cut(destination, "#")
	switch {
	case strings.Contains(name, ":") || strings.HasPrefix(name, "//"):
		return "", ""
	case name == "":
		return d.file, anchor
	}
	return path.Join(path.Dir(d.file), name), anchor
}

// link makes a link of a section work in the console.
func (d *draft) link(n *ast.Link, s *section) {
	file, anchor := d.target(n.Destination.Value(d.source))
	address, isServed := d.book.addresses[file]
	switch {
	case file == "":
		set(n, "class", "external")
	case !isServed:
		d.nameSourceFile(n, file)
	default:
		href := strings.TrimSuffix("./"+address+"#"+anchor, "#")
		n.Destination = literal(href)
		s.links = append(s.links, link{text: d.plain(n), address: address, href: href})
	}

	// The first page shows "- [Name](page.md): what it has" as a card, with the name on a line of its own.
	rest, isText := n.NextSibling().(*ast.Text)
	if d.file == contentsFile && n.PreviousSibling() == nil && isText {
		rest.Value = literal(strings.TrimPrefix(rest.Value.Value(d.source), ":"))
	}
}

// nameSourceFile replaces a link to a file that the program doesn't contain with its text and the file's path.
// A link to the web would be dead without the internet, and would show another version.
func (d *draft) nameSourceFile(n *ast.Link, file string) {
	where := " (" + file + " in the source code)"
	if d.plain(n) == file {
		where = " (in the source code)"
	}
	note := ast.NewEmphasis()
	set(note, "class", "source")
	note.AppendChild(ast.NewText(literal(where)))

	parent := n.Parent()
	for n.HasChildren() {
		parent.InsertBefore(n, n.FirstChild())
	}
	parent.ReplaceChild(n, note)
}

// picture makes a picture a link to itself, so that a phone can enlarge it. One from elsewhere becomes its description.
func (d *draft) picture(n *ast.Image) {
	file, _ := d.target(n.Destination.Value(d.source))
	address, isServed := d.book.addresses[file]
	parent := n.Parent()
	if !isServed {
		parent.ReplaceChild(n, ast.NewText(literal(d.plain(n))))
		return
	}

	n.Destination = literal("./" + address)
	if width, height, isPNG := d.book.sizeOf(file); isPNG { // so that a linked heading stays put while it loads
		set(n, "width", strconv.Itoa(width))
		set(n, "height", strconv.Itoa(height))
	}
	if parent.Kind() != ast.KindLink {
		enlarge := ast.NewLink(n.Destination)
		parent.ReplaceChild(n, enlarge)
		enlarge.AppendChild(n)
	}
}

// sizeOf returns the pixels of a PNG file. It reads the header itself, so that the program needs no decoder.
func (b *book) sizeOf(file string) (width, height int, isPNG bool) {
	const widthAt, heightAt, end = 16, 20, 24
	data, err := b.sources.read(file)
	if err != nil || path.Ext(file) != ".png" || len(data) < end {
		return 0, 0, false
	}
	return int(binary.BigEndian.Uint32(data[widthAt:])), int(binary.BigEndian.Uint32(data[heightAt:])), true
}

func literal(s string) text.SingleLineValue {
	return text.NewSingleLineValueFromString(s, text.IdentityDecoder)
}
