package crontab

import (
	"iter"
	"slices"
	"strings"
)

// White space is part of a key's hash, so two hosts can have different keys for one command. The server knows only the
// keys. This file finds the command behind such a key, by hashing other ways to space the local one.

// maxSpacings limits the ways that are tried for one command. It also keeps the chance below 1 in 200,000 that
// one of them has the hash of an unrelated job.
const maxSpacings = 20_000

// gapFillers are what people put between two words, the most likely first.
var gapFillers = []string{" ", "  ", "", "\t", "   ", "    ", " \t", "\t\t"}

const operatorBytes = ";&|<>()"

// LockedEntry is an entry that uses a lock, and whose key Wrap has made.
type LockedEntry struct {
	Line int
	Key  string
	job  *job
}

// LockedEntries returns the first such entry for each key.
func (f *File) LockedEntries() (entries []LockedEntry) {
	for _, l := range f.lines {
		if !l.declares() || l.job.call.Watched || !madeKey().MatchString(l.job.call.Key) {
			continue
		}
		key := l.job.call.Key
		isListed := slices.ContainsFunc(entries, func(e LockedEntry) bool { return e.Key == key })
		if !isListed {
			entries = append(entries, LockedEntry{Line: l.number, Key: key, job: l.job})
		}
	}
	return entries
}

// SameCommandAmong returns the one of the keys whose command differs from the entry's only in white space, or "".
func (e LockedEntry) SameCommandAmong(keys []string) string {
	if len(keys) == 0 {
		return ""
	}
	code := strings.TrimSuffix(e.job.work(), e.job.input)
	stem := e.Key[:len(e.Key)-hashLength]
	tried := 0
	for spaced := range spacings(code) {
		key := stem + keyHash(e.job.user, spaced+e.job.input)
		if slices.Contains(keys, key) && meansTheSame(lex(code, e.job.env), lex(spaced, e.job.env)) {
			return key
		}
		tried++
		if tried == maxSpacings {
			break
		}
	}
	return ""
}

// spacings yields a command with other white space between its parts, those with the fewest changes first. It begins
// with the command as it is, and with the command in two usual styles: a space around each operator, and a space only
// where there was white space.
func spacings(code string) iter.Seq[string] {
	parts, written := splitAtGaps(code)
	single := make([]string, len(written))
	for i, gap := range written {
		if gap != "" {
			single[i] = " "
		}
	}
	styles := [][]string{written}
	for _, gaps := range [][]string{single, slices.Repeat([]string{" "}, len(written))} {
		isKnown := slices.ContainsFunc(styles, func(other []string) bool { return slices.Equal(other, gaps) })
		if !isKnown {
			styles = append(styles, gaps)
		}
	}

	return func(yield func(string) bool) {
		for changes := range len(written) + 1 {
			for _, gaps := range styles {
				goesOn := changeGaps(gaps, 0, changes, func() bool { return yield(joinWithGaps(parts, gaps)) })
				if !goesOn {
					return
				}
			}
		}
	}
}

// changeGaps calls visit for each way to change so many of the gaps from the index first on, until it returns false.
// It restores the gaps afterward.
func changeGaps(gaps []string, first, changes int, visit func() bool) (goesOn bool) {
	if changes == 0 {
		return visit()
	}
	for i := first; i < len(gaps); i++ {
		original := gaps[i]
		for _, filler := range gapFillers {
			if filler == original {
				continue
			}
			gaps[i] = filler
			goesOn = changeGaps(gaps, i+1, changes-1, visit)
			gaps[i] = original
			if !goesOn {
				return false
			}
		}
	}
	return true
}

// splitAtGaps returns the parts of a command, and the white space between them, which may be empty.
// A part is a run of the shell's operators, or the text up to the next operator or blank.
func splitAtGaps(code string) (parts, gaps []string) {
	for code != "" {
		length := len(code) - len(strings.TrimLeft(code, operatorBytes))
		if length == 0 {
			length = strings.IndexAny(code+" ", operatorBytes+blanks)
		}
		rest := strings.TrimLeft(code[length:], blanks)
		parts = append(parts, code[:length])
		if rest != "" {
			gaps = append(gaps, code[length:len(code)-len(rest)])
		}
		code = rest
	}
	return parts, gaps
}

func joinWithGaps(parts, gaps []string) string {
	var b strings.Builder
	for i, part := range parts {
		if i > 0 {
			b.WriteString(gaps[i-1])
		}
		b.WriteString(part)
	}
	return b.String()
}

// meansTheSame reports whether the shell reads the same words and operators in two scripts. White space does matter
// inside quotes, for example.
func meansTheSame(a, b script) bool {
	sameWord := func(x, y word) bool { return x.raw == y.raw }
	return slices.EqualFunc(a.commands, b.commands, func(x, y command) bool {
		sameWords := slices.EqualFunc(x.words, y.words, sameWord)
		return sameWords && x.then == y.then && slices.Equal(x.redirections, y.redirections)
	})
}
