package input

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"unicode"
)

// quotes include those that word processors insert.
const quotes = "\"'`“”‘’"

func invisible(r rune) bool { return unicode.IsSpace(r) || r == '\ufeff' || r == '\u200b' }

// Trim removes white space, zero-width spaces and byte order marks around a value.
func Trim(value string) string { return strings.TrimFunc(value, invisible) }

// Path trims a path, unless a file has exactly this name. It never returns "" for another path,
// because that turns a setting off.
func Path(name string) string {
	if trimmed := Trim(name); trimmed != name && trimmed != "" {
		if _, err := os.Lstat(name); errors.Is(err, fs.ErrNotExist) {
			return trimmed
		}
	}
	return name
}

// PathHint names what a shell would have replaced in a path, or returns "".
func PathHint(name string) string {
	if Trim(name) != name {
		return "the white space around it counts as part of the path: remove it"
	}
	name = "/" + filepath.ToSlash(name)
	switch {
	case strings.TrimRight(name, quotes) != name:
		return "the quotes count as part of the path: remove them"
	case strings.Contains(name, "/~"):
		return "~ is not expanded to a home directory: use the full path"
	case strings.Contains(name, "/$"):
		return "variables are not expanded: use the full path"
	}
	return ""
}

// TokenHint names what looks like a mistake in a secret, or returns "". It repeats no part of the
// secret. Quotes and equals signs are valid in a token, so they can't be removed.
func TokenHint(token string) string {
	name, value, _ := strings.Cut(token, "=")
	switch {
	case strings.Contains(Trim(token), "\n"):
		return "it has several lines: use only the token"
	case strings.TrimLeft(token, quotes) != token && strings.TrimRight(token, quotes) != token:
		return "the quotes around it count as part of the token: remove them"
	case name != "" && strings.Trim(Trim(value), "=") != "": // not the padding of base64
		return "it looks like name=TOKEN, and all of that counts as the token: remove the name and the equals sign"
	case strings.ContainsFunc(token, invisible):
		return "it contains white space: use only the token, without a name or a comment"
	case strings.ContainsFunc(token, unicode.IsControl):
		return "it contains control characters: save it as plain text in UTF-8"
	}
	return ""
}

// LineHint returns a suffix for a syntax error in a line, counted from 1. It names a space or quote
// from a web page or word processor, which looks right in an editor. Without one, it is empty.
func LineHint(text []byte, number int) string {
	for line := range strings.Lines(string(text)) {
		if number--; number != 0 {
			continue
		}
		for _, r := range line {
			if r > unicode.MaxASCII && (invisible(r) || strings.ContainsRune(quotes, r)) {
				return fmt.Sprintf("; the line has a typographic space or quote (%U): type a plain one", r)
			}
		}
	}
	return ""
}

// Truncate returns valid UTF-8 of at most limit bytes. Invalid bytes become "?".
func Truncate(text string, limit int) string {
	if text = strings.ToValidUTF8(text, "?"); len(text) <= limit {
		return text
	}
	return strings.ToValidUTF8(text[:limit], "")
}
