package help

import (
	"path"
	"regexp"
	"slices"
	"strings"
	"sync"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"
)

// SharedFlags are flags that COMMANDS.md doesn't describe again for each command that has them.
type SharedFlags struct {
	Flags *pflag.FlagSet
	// Word stands for all of them in a usage line of COMMANDS.md. If it is empty, the line names each flag.
	Word string
	// Topic is the help topic of connection flags. The short help names it, with the first flag, instead of the flags.
	Topic string
}

// flagsIn returns the visible flags of a set, in the order of their definition.
func flagsIn(set *pflag.FlagSet) (flags []*pflag.Flag) {
	set.SortFlags = false
	set.VisitAll(func(f *pflag.Flag) {
		if !f.Hidden && f.Name != "help" {
			flags = append(flags, f)
		}
	})
	return flags
}

// sharing returns the shared flags that f is one of, or else the zero value.
func (b *Book) sharing(f *pflag.Flag) SharedFlags {
	for _, shared := range b.shared {
		namesake := shared.Flags.Lookup(f.Name)
		if namesake != nil && namesake.Usage == f.Usage {
			return shared
		}
	}
	return SharedFlags{}
}

// split separates the flags for which matches is true from the others.
func split(flags []*pflag.Flag, matches func(*pflag.Flag) bool) (matching, others []*pflag.Flag) {
	for _, f := range flags {
		if matches(f) {
			matching = append(matching, f)
		} else {
			others = append(others, f)
		}
	}
	return matching, others
}

// connectionFlags separates the flags that choose a server from a command's other flags.
func (b *Book) connectionFlags(cmd *cobra.Command) (connection, others []*pflag.Flag) {
	return split(flagsIn(cmd.Flags()), func(f *pflag.Flag) bool { return b.sharing(f).Topic != "" })
}

// flagGroup has flags that belong together.
type flagGroup struct {
	title string
	flags []*pflag.Flag
}

// groupFlags puts flags into the groups of an entry. The last group has those that the entry doesn't name.
func groupFlags(e entry, flags []*pflag.Flag) (groups []flagGroup) {
	for _, item := range listItems(e.flags) {
		title, patterns, _ := strings.Cut(item.text, ": ")
		group := flagGroup{title: title}
		for pattern := range strings.FieldsSeq(patterns) {
			var matching []*pflag.Flag
			matching, flags = split(flags, func(f *pflag.Flag) bool {
				matches, _ := path.Match(pattern, f.Name) // an invalid pattern matches nothing
				return matches
			})
			group.flags = append(group.flags, matching...)
		}
		groups = append(groups, group)
	}

	title := "Flags"
	if len(groups) > 0 {
		title = "Other flags"
	}
	groups = append(groups, flagGroup{title, flags})
	return slices.DeleteFunc(groups, func(g flagGroup) bool { return len(g.flags) == 0 })
}

// firstLine is what the short help and the shells' completion show of a flag's usage.
func firstLine(usage string) string {
	first, _, _ := strings.Cut(usage, "\n")
	return first
}

// allLines is a flag's whole usage, as one sentence.
func allLines(usage string) string { return strings.ReplaceAll(usage, "\n", "; ") }

// FlagList returns a Markdown list of the flags in a set.
func FlagList(set *pflag.FlagSet) string { return flagList(flagsIn(set), allLines) }

var longFlag = sync.OnceValue(func() *regexp.Regexp { return regexp.MustCompile(`--[a-z][a-z-]*`) })

// flagList returns a Markdown list of flags. shown selects the text from each flag's usage.
func flagList(flags []*pflag.Flag, shown func(usage string) string) string {
	placeholders := strings.NewReplacer(" duration", " DURATION", " int", " N", "[=true|false]", "")

	var lines []string
	for _, f := range flags {
		// pflag knows the placeholder and the default, but only tells them as the lines of a set.
		shortened := *f
		shortened.Usage = shown(f.Usage)
		alone := pflag.NewFlagSet("", pflag.ContinueOnError)
		alone.AddFlag(&shortened)
		syntax, text, _ := strings.Cut(strings.TrimSpace(alone.FlagUsages()), "  ")

		text = longFlag().ReplaceAllString(strings.TrimSpace(text), "`$0`")
		lines = append(lines, Definition(placeholders.Replace(syntax), text))
	}
	return strings.Join(lines, "\n")
}

// flagSections returns a section for each group of flags.
func flagSections(e entry, flags []*pflag.Flag, shown func(usage string) string) string {
	var sections []string
	for _, group := range groupFlags(e, flags) {
		sections = append(sections, section(group.title, flagList(group.flags, shown)))
	}
	return paragraphs(sections...)
}
