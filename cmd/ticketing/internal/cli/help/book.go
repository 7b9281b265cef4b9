// Package help generates the command-line help, the man pages and docs/reference/COMMANDS.md, so that they always agree. Its input is the
// commands with their flags, and a Markdown text about each command. cmd/ticketing/DESIGN.md describes the format of those texts.
package help

import (
	"cmp"
	"regexp"
	"slices"
	"strings"
	"sync"

	"github.com/spf13/cobra"
)

const (
	// sourceToDocs begins each link of the texts. It leads from their directory to the manual.
	sourceToDocs = "../../../docs/"
	// referenceFolder is the folder of the manual that has COMMANDS.md.
	referenceFolder = "reference/"
	// manualPlaces says where the pages are. Both places work without the internet, unlike an address on the web.
	manualPlaces = "(/manual/ in the console, or docs/ in the source)"
)

// Chapter has the texts about a group of commands. The chapter without a title has the program and the topics.
type Chapter struct {
	Title string
	Text  string
	// Brief means that the program's short help has only the names of these commands.
	Brief bool
}

// entry is the text about one command or topic. Its parts are Markdown, with links that are relative to the manual.
type entry struct {
	chapter  *Chapter // nil if the command has no text
	intro    string
	examples string
	flags    string // a list of groups, each as "Title: name name prefix-*"
	rules    string
	details  string
}

// Book has the texts of all commands.
type Book struct {
	root     *cobra.Command
	chapters []Chapter
	shared   []SharedFlags
	entries  map[string]entry // by the name of the command
	order    []string         // the names, as the chapters have them
}

// New reads the chapters about the commands below root.
func New(root *cobra.Command, chapters []Chapter, shared []SharedFlags) *Book {
	root.InitDefaultHelpCmd()
	root.InitDefaultCompletionCmd()

	b := &Book{root: root, chapters: chapters, shared: shared, entries: map[string]entry{}}
	for i := range chapters {
		text := strings.ReplaceAll(chapters[i].Text, "]("+sourceToDocs, "](")
		for _, part := range strings.Split("\n"+text, "\n# ")[1:] {
			name, body, _ := strings.Cut(part, "\n")
			b.entries[name] = readEntry(&chapters[i], body)
			b.order = append(b.order, name)
		}
	}
	return b
}

func readEntry(chapter *Chapter, text string) entry {
	parts := strings.Split(text, "\n## ")
	sections := map[string]string{}
	for _, part := range parts[1:] {
		title, body, _ := strings.Cut(part, "\n")
		sections[title] = strings.Trim(body, "\n")
	}
	return entry{
		chapter:  chapter,
		intro:    strings.Trim(parts[0], "\n"),
		examples: sections["Examples"],
		flags:    sections["Flags"],
		rules:    sections["Rules"],
		details:  sections["Details"],
	}
}

// nameOf returns the heading of a command's entry: its path without the program's name.
func nameOf(cmd *cobra.Command) string {
	return strings.TrimPrefix(cmd.CommandPath(), cmd.Root().Name()+" ")
}

// entryOf returns the text about a command. Hidden commands and cobra's scripts for completion bring their own.
func (b *Book) entryOf(cmd *cobra.Command) entry {
	e, exists := b.entries[nameOf(cmd)]
	if exists {
		return e
	}
	text := strings.TrimSpace(cmp.Or(cmd.Long, cmd.Short))
	return entry{intro: strings.ReplaceAll(text, "\n\t", "\n"+codeIndent)}
}

func isTopic(cmd *cobra.Command) bool { return !cmd.Runnable() && !cmd.HasSubCommands() }

// below returns the visible commands and topics directly below a command, in the order of their entries.
func (b *Book) below(parent *cobra.Command) []*cobra.Command {
	commands := slices.DeleteFunc(slices.Clone(parent.Commands()), func(cmd *cobra.Command) bool { return cmd.Hidden })
	slices.SortStableFunc(commands, func(x, y *cobra.Command) int {
		return slices.Index(b.order, nameOf(x)) - slices.Index(b.order, nameOf(y))
	})
	return commands
}

// inChapter returns the top-level commands of a chapter.
func (b *Book) inChapter(chapter *Chapter) []*cobra.Command {
	return slices.DeleteFunc(b.below(b.root), func(cmd *cobra.Command) bool { return b.entryOf(cmd).chapter != chapter })
}

// documented returns a command and all below it that have an entry, each before its subcommands.
func (b *Book) documented(cmd *cobra.Command) []*cobra.Command {
	if b.entryOf(cmd).chapter == nil {
		return nil
	}
	commands := []*cobra.Command{cmd}
	for _, sub := range b.below(cmd) {
		commands = append(commands, b.documented(sub)...)
	}
	return commands
}

// link matches a Markdown link. Its groups are the text and the target.
var link = sync.OnceValue(func() *regexp.Regexp { return regexp.MustCompile(`\[([^\]]+)\]\(([^)\s]+)\)`) })

// linksIn returns the pages that a text links to, each as a path below docs with an optional anchor.
func linksIn(text string) (pages []string) {
	for _, match := range link().FindAllStringSubmatch(text, -1) {
		page := match[2]
		if !slices.Contains(pages, page) {
			pages = append(pages, page)
		}
	}
	return pages
}

// pageOf returns a command's page in the manual. That is the first link of its introduction, or else
// its section of COMMANDS.md.
func (b *Book) pageOf(cmd *cobra.Command) string {
	e := b.entryOf(cmd)
	if e.chapter == nil {
		return b.pageOf(cmd.Parent())
	}
	return append(linksIn(e.intro), referenceFolder+"COMMANDS.md#"+anchorOf(cmd))[0]
}

// paragraphs joins the texts that are not empty.
func paragraphs(texts ...string) string {
	return strings.Join(slices.DeleteFunc(slices.Clone(texts), func(text string) bool { return text == "" }), "\n\n")
}

// section returns a text with its heading, or nothing if the text is empty.
func section(title, text string) string {
	if text == "" {
		return ""
	}
	return "# " + title + "\n\n" + text
}

// Definition returns a line of a Markdown list that explains a term. A terminal shows such a list in two columns.
func Definition(term, text string) string { return "- `" + term + "`: " + text }
