package label

import (
	"slices"
	"strings"
)

// options are the known options of a program. Each field is a list with spaces.
type options struct {
	switches string // without a value
	valued   string // with a value
}

// commonSwitches take no value in any known program.
const commonSwitches = "--quiet --silent --verbose --no-interaction --no-ansi --yes"

func has(list, word string) bool { return slices.Contains(strings.Fields(list), word) }

// skip returns the arguments from the first one that is neither a known option nor its value. That may be an unknown option.
func (o options) skip(args []string) []string {
	for len(args) > 0 {
		n := o.length(args[0])
		if n == 0 {
			break
		}
		args = args[min(n, len(args)):]
	}
	return args
}

// length returns how many words an option takes, including itself. It is 0 for an unknown option and for other words.
func (o options) length(word string) int {
	isLong := strings.HasPrefix(word, "--")
	switch {
	case !isOption(word):
		return 0
	case has(o.valued, word):
		return 2
	case word == "--", has(o.switches, word), has(commonSwitches, word), isLong && strings.Contains(word, "="):
		return 1
	case isLong:
		return 0
	}
	for i := 1; i < len(word); i++ { // such as -it, -n19 or -nu USER
		letter := "-" + word[i:i+1]
		switch {
		case has(o.valued, letter) && i == len(word)-1:
			return 2
		case has(o.valued, letter):
			return 1
		case !has(o.switches, letter):
			return 0
		}
	}
	return 1
}

func isOption(word string) bool { return strings.HasPrefix(word, "-") }
