package cli

import (
	"errors"
	"net/url"
	"regexp"
	"slices"
	"strings"
	"sync"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/ticketing-io/ticketing/internal/base/display"
)

// FlagFamily is a set of connection flags that mean the same to each command that has them.
type FlagFamily string

// The families of connection flags. They share names such as --ca, but not their values.
const (
	ClientFlags FlagFamily = "client"
	AdminFlags  FlagFamily = "admin"
	ApplyFlags  FlagFamily = "apply"
)

// familyMark is the annotation of a flag that has a FlagFamily.
const familyMark = "family"

// KeepInHints makes hints repeat these flags if the user has given them. Never name a flag whose value is a secret.
func KeepInHints(fs *pflag.FlagSet, family FlagFamily, names ...string) {
	mark := map[string][]string{familyMark: {string(family)}}
	for _, name := range names {
		fs.Lookup(name).Annotations = mark
	}
}

// Hints adds the user's connection flags to the commands that a text suggests, so that a copied command reaches the same server.
// The zero value changes nothing.
type Hints struct {
	given []*pflag.Flag
	root  func() *cobra.Command
}

// hintsFor returns the Hints for a command whose flags are parsed. root returns all commands, and may be nil.
func hintsFor(cmd *cobra.Command, root func() *cobra.Command) (h Hints) {
	if root == nil {
		return h
	}
	h.root = root
	cmd.Flags().Visit(func(f *pflag.Flag) {
		if f.Annotations[familyMark] != nil && len(flagWords(f)) > 0 {
			h.given = append(h.given, f)
		}
	})
	return h
}

// programName begins each command in a hint.
const programName = "ticketing"

var (
	// untilNameOrQuote matches a text up to and including the program's name, or an argument in the quotes of display.ShellWord.
	// Such an argument, like the label of a job that saves snapshots, can contain a command, and must not change.
	untilNameOrQuote = sync.OnceValue(func() *regexp.Regexp {
		return regexp.MustCompile(`(?s)^.*?(?:` + programName + `|[ =]'[^'\n]*'(?:\\''[^'\n]*')*)`)
	})
	// nextWord matches a word that can be a subcommand, and what ends it. A key such as "pause/db" or "reset.sh" is no such word.
	nextWord = sync.OnceValue(func() *regexp.Regexp {
		return regexp.MustCompile(`^ ([a-z-]+)(?:$|[\s"),;]|\.$|\.\s)`)
	})
	// notForThisServer matches what follows a command that only prints help, or that must be run on another machine.
	notForThisServer = sync.OnceValue(func() *regexp.Regexp { return regexp.MustCompile(`^(?: --help|" on )`) })
)

// Complete returns the text with the flags after each "ticketing COMMAND" that takes them. Pass only advice: users' text, such as
// the label of a job or the reason for a pause, can name a command too.
func (h Hints) Complete(text string) string {
	if len(h.given) == 0 {
		return text
	}
	var b strings.Builder
	for {
		match := untilNameOrQuote().FindStringSubmatch(text)
		if match == nil {
			return b.String() + text
		}
		passed := match[0]
		b.WriteString(passed)
		text = text[len(passed):]
		if !strings.HasSuffix(passed, programName) {
			continue
		}
		cmd, length := h.commandAt(text)
		b.WriteString(text[:length])
		text = text[length:]
		if h.belongAfter(cmd, text) {
			b.WriteString(h.flagsText())
		}
	}
}

// commandAt returns the command that the first words of a text name, and their length.
func (h Hints) commandAt(text string) (cmd *cobra.Command, length int) {
	cmd = h.root()
	for {
		word := nextWord().FindStringSubmatch(text[length:])
		if word == nil {
			return cmd, length
		}
		below := cmd.Commands()
		i := slices.IndexFunc(below, func(c *cobra.Command) bool { return c.Name() == word[1] })
		if i < 0 {
			return cmd, length
		}
		cmd, length = below[i], length+len(" ")+len(word[1])
	}
}

// belongAfter reports whether the flags belong between a command and the rest of the text.
func (h Hints) belongAfter(cmd *cobra.Command, rest string) bool {
	// Messages name run in their sentences, but never suggest a whole line of it.
	if cmd.Name() == "run" || notForThisServer().MatchString(rest) {
		return false
	}
	line, _, _ := strings.Cut(rest, "\n")
	line, _, _ = strings.Cut(line, " "+programName+" ")
	line, _, _ = strings.Cut(line, `"`)
	for _, f := range h.given {
		theirs := cmd.Flags().Lookup(f.Name)
		takesIt := theirs != nil && slices.Equal(theirs.Annotations[familyMark], f.Annotations[familyMark])
		hasIt := slices.Contains(strings.Fields(line), "--"+f.Name)
		if !takesIt || hasIt {
			return false
		}
	}
	return true
}

func (h Hints) flagsText() string {
	var b strings.Builder
	for _, f := range h.given {
		for _, word := range flagWords(f) {
			b.WriteString(" " + display.ShellWord(word))
		}
	}
	return Printable(b.String())
}

// flagWords returns the arguments that set a flag to its value. It returns none for a value without an effect.
func flagWords(f *pflag.Flag) (words []string) {
	name, values := "--"+f.Name, []string{f.Value.String()}
	if list, ok := f.Value.(ListFlag); ok {
		values = *list.To
	}
	for _, value := range values {
		switch kind := f.Value.Type(); {
		case value == "", kind == "bool" && value == "false":
		case kind == "bool":
			words = append(words, name)
		case kind == "URL":
			words = append(words, name, withoutSecrets(value))
		default:
			words = append(words, name, value)
		}
	}
	return words
}

// withoutSecrets returns only the scheme and the host of a URL. The rest can have a password, or the secret of a sign-in link.
func withoutSecrets(text string) string {
	u, err := url.Parse(strings.TrimSpace(text))
	if err != nil || u.Host == "" {
		return "URL"
	}
	return u.Scheme + "://" + u.Host
}

// inFault returns a copy of f with complete hints.
func (h Hints) inFault(f *Fault) *Fault {
	return NewFault(f.Exit, errors.New(h.Complete(f.Error())), h.Complete(f.Means), h.Complete(f.Todo))
}
