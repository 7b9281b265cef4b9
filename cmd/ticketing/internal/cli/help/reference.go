package help

import (
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"
)

const referenceHead = `# Commands

This page describes each of Ticketing's commands and its flags. For examples and more detail, run ` + "`ticketing help COMMAND`" + `,
which shows the same text as the command's man page.`

const fullReferenceHead = `# Commands

This page describes each of Ticketing's commands and its flags. For examples, run ` + "`ticketing help COMMAND`."

// Reference returns docs/reference/COMMANDS.md. It has each entry without its details.
func (b *Book) Reference() string { return b.reference(referenceHead, b.referenceSection) }

// FullReference returns the page that the console's manual shows for docs/reference/COMMANDS.md. It has the details too.
func (b *Book) FullReference() string { return b.reference(fullReferenceHead, b.fullSection) }

// reference returns a page with a section for each entry. The topics come last.
func (b *Book) reference(head string, sectionOf func(*cobra.Command) string) string {
	var index, commands, topics []string
	for i := range b.chapters {
		chapter := &b.chapters[i]

		var links, sections []string
		for _, top := range b.inChapter(chapter) {
			links = append(links, fmt.Sprintf("[%s](#%s)", headingOf(top), anchorOf(top)))
			for _, cmd := range b.documented(top) {
				sections = append(sections, sectionOf(cmd))
			}
		}

		if chapter.Title == "" {
			topics = sections
			index = append(index, "- **Topics:** "+strings.Join(links, ", "))
		} else {
			commands = append(commands, sections...)
			index = append(index, "- **"+chapter.Title+":** "+strings.Join(links, ", "))
		}
	}
	start := paragraphs(head, strings.Join(index, "\n"), b.entryOf(b.root).rules)
	return linkFromReference(paragraphs(start, paragraphs(commands...), paragraphs(topics...))) + "\n"
}

// linkFromReference makes a text's links to other pages relative to referenceFolder.
func linkFromReference(text string) string {
	return strings.NewReplacer("](#", "](#", "]("+referenceFolder, "](", "](", "](../").Replace(text)
}

func headingOf(cmd *cobra.Command) string {
	if isTopic(cmd) {
		return cmd.Short
	}
	return nameOf(cmd)
}

func anchorOf(cmd *cobra.Command) string {
	return strings.ReplaceAll(strings.ToLower(headingOf(cmd)), " ", "-")
}

func (b *Book) referenceSection(cmd *cobra.Command) string {
	e := b.entryOf(cmd)
	level := "###"
	if cmd.Parent() == b.root {
		level = "##"
	}

	shared, own := split(flagsIn(cmd.Flags()), func(f *pflag.Flag) bool { return b.sharing(f).Flags != nil })
	var lists []string
	for _, group := range groupFlags(e, own) {
		if e.flags != "" {
			lists = append(lists, group.title+":")
		}
		lists = append(lists, flagList(group.flags, allLines))
	}
	if len(lists) == 2 { // a single group needs no title
		lists = lists[1:]
	}

	// The sections of the subcommands follow, so they need no line of usage.
	line, _, _ := strings.Cut(usage(cmd, b.flagWords(own, shared)), codeIndent+cmd.CommandPath()+" COMMAND")
	line = strings.TrimSuffix(line, "\n")
	return paragraphs(level+" "+headingOf(cmd), line, e.intro, paragraphs(lists...), e.rules)
}

// fullSection returns a command's section with its details. Their headings get the command's name, because several commands
// have the same ones, and a link to a topic such as "Exit codes" must keep its target.
func (b *Book) fullSection(cmd *cobra.Command) string {
	details := strings.ReplaceAll("\n"+b.entryOf(cmd).details, "\n### ", "\n### "+headingOf(cmd)+": ")
	return paragraphs(b.referenceSection(cmd), strings.TrimPrefix(details, "\n"))
}

// flagWords returns what stands for the flags in a usage line, such as "[flags] [--json] [ADMIN-FLAGS]".
func (b *Book) flagWords(own, shared []*pflag.Flag) string {
	var single, sets []string
	if len(own) > 0 {
		single = append(single, "[flags]")
	}
	for _, f := range shared {
		word := b.sharing(f).Word
		if word == "" {
			single = append(single, "[--"+f.Name+"]")
		} else {
			sets = append(sets, "["+word+"]")
		}
	}
	return strings.Join(append(single, slices.Compact(sets)...), " ")
}
