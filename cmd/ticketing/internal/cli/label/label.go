// Package label derives a readable name for a job from its command line, such as "artisan schedule:run" or "invoices.py".
//
// A label is sent to the server and appears in notifications, but any word of a command could be a secret. So a label includes a
// word only if its position proves that it is a program or script, a subcommand of a known tool, or the host of a URL. The label
// ends at the first unknown option that makes those positions uncertain. The package doesn't read files or environment variables.
package label

import (
	"cmp"
	"path"
	"regexp"
	"slices"
	"strings"
	"sync"

	"github.com/ticketing-io/ticketing/core/wire"
	"github.com/ticketing-io/ticketing/internal/base/input"
)

const (
	// maxParts is how many commands of a script a label names.
	maxParts = 3
	// maxDepth is how many launchers and shells a label looks through.
	maxDepth = 12
)

var (
	// madeKey matches the keys of "crontab wrap".
	madeKey    = sync.OnceValue(func() *regexp.Regexp { return regexp.MustCompile(`-[0-9a-f]{8}(@[\w.-]+)?$`) })
	assignment = sync.OnceValue(func() *regexp.Regexp { return regexp.MustCompile(`^[A-Za-z_]\w*\+?=`) })
	fileName   = sync.OnceValue(func() *regexp.Regexp { return regexp.MustCompile(`^\w[\w.+-]{0,47}$`) })
	plainPath  = sync.OnceValue(func() *regexp.Regexp { return regexp.MustCompile(`^[\w./][\w./+-]*$`) })
	scriptName = sync.OnceValue(func() *regexp.Regexp {
		return regexp.MustCompile(`\.(sh|bash|py|php|phar|rb|pl|js|mjs|cjs|ts|jar|R|lua)$`)
	})
	// interpreterName matches such a name with a version, or as a variable: python3.12, $PHP or ${PHP_BIN}.
	interpreterName = sync.OnceValue(func() *regexp.Regexp {
		return regexp.MustCompile(`(?i)^(?:\$\{?)?(php|python|ruby|perl|node)(?:js|-cli|_bin)?[\d.]*\}?$`)
	})
)

// ForRun returns the label of "ticketing run KEY --note NOTE -- COMMAND", or "". A key that a person has chosen needs none.
func ForRun(key, note string, command []string) string {
	label := strings.Join(strings.Fields(note), " ")
	if label == "" && madeKey().MatchString(key) {
		label = Of(command)
	}
	if len(label) > wire.MaxLabel {
		return input.Truncate(label, wire.MaxLabel-len("…")) + "…"
	}
	return input.Truncate(label, wire.MaxLabel)
}

// Of returns the label of a program with its arguments, or "".
func Of(command []string) string { return ofCommand(command, 0) }

// Program returns the file name in the first word of a command, or "" unless that word is a plain path. A mistyped
// command can have its arguments or a variable there.
func Program(word string) string {
	if !plainPath().MatchString(word) || nameOf(word) == "" {
		return ""
	}
	return path.Base(word)
}

// Script returns the first script or program that a command runs through an interpreter, a shell or a launcher such as
// env. It returns "" if the command does the work itself, or if that isn't certain.
func Script(command []string) string {
	first, _, _ := strings.Cut(Of(command), " ")
	first = strings.TrimSuffix(first, ",")
	if first == nameOf(command[0]) {
		return ""
	}
	return first
}

// ofScript names the commands of a shell's script that do its work.
func ofScript(text string, depth int) string {
	var parts []string
	for _, c := range split(text) {
		words := withoutPrefix(c.words)
		if len(words) == 0 || isPreparation(words) {
			continue
		}
		// A password with an unquoted ; or & continues in the place of a program.
		isUncertain := (len(parts) > 0 || c.isGlued) && !isRecognized(words[0])
		isAside := len(parts) > 0 && (c.after == "||" || slices.Contains(asides, nameOf(words[0])))
		if isUncertain || isAside {
			continue
		}
		part := ofCommand(words, depth)
		if part != "" && !slices.Contains(parts, part) {
			parts = append(parts, part)
		}
	}
	return strings.Join(parts[:min(len(parts), maxParts)], ", ")
}

// ofCommand returns the label of the program that the words start in the end.
func ofCommand(words []string, depth int) string {
	words = withoutPrefix(words)
	if len(words) == 0 || depth > maxDepth {
		return ""
	}
	name, args := nameOf(words[0]), words[1:]
	if name == "" {
		return ""
	}
	l := launched(name, args)
	inner := cmp.Or(ofScript(l.script, depth+1), ofCommand(l.command, depth+1))
	if inner != "" {
		return inner
	}
	parts := append([]string{name}, subcommands(name, args)...)
	return strings.Join(append(parts, target(args)...), " ")
}

// withoutPrefix removes the variables and keywords in front of a program.
func withoutPrefix(words []string) []string {
	for len(words) > 0 && (assignment().MatchString(words[0]) || slices.Contains(keywords, words[0])) {
		words = words[1:]
	}
	return words
}

// nameOf returns the name of a program without its directory, or "" if it isn't a plain name.
func nameOf(word string) string {
	name := path.Base(word)
	interpreter := interpreterName().FindStringSubmatch(name)
	switch {
	case word == "$SHELL" || strings.HasPrefix(word, "${SHELL"):
		return "sh"
	case interpreter != nil:
		return strings.ToLower(interpreter[1])
	case !fileName().MatchString(name) || strings.Contains(word, "://") || strings.Contains(word, "="): // such as db.password=a/b
		return ""
	}
	return strings.TrimSuffix(name, ".phar")
}

// isRecognized reports whether a word looks like a program also where it could be something else.
func isRecognized(word string) bool {
	name := nameOf(word)
	_, isLauncher := launchers[name]
	_, isTool := tools[name]
	isPath := strings.HasPrefix(word, "./") || strings.HasSuffix(path.Dir(word), "bin")
	return isLauncher || isTool || isPath || scriptName().MatchString(name) || slices.Contains(plainTools, name)
}

// isPreparation reports whether a command only prepares the work, or decides about it.
func isPreparation(words []string) bool {
	name := nameOf(words[0])
	onlyLooks := name == "command" && len(words) > 1 && strings.HasPrefix(words[1], "-")
	sleeps := name == "perl" && len(words) > 2 && words[1] == "-e" && strings.HasPrefix(words[2], "sleep")
	return onlyLooks || sleeps || slices.Contains(preparations, path.Base(words[0]))
}
