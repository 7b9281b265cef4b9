// Package jsonbody reads the JSON body of an HTTP request, which a person may have written by hand. If the body is invalid, the
// error explains what is wrong with it.
package jsonbody

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"regexp"
	"sync"
	"unicode"
	"unicode/utf8"

	"github.com/ticketing-io/ticketing/internal/base/input"
)

// Decode returns a body in UTF-8 without a byte order mark. The first bytes show whether it is in UTF-16, so
// a charset parameter doesn't matter. A usual body is returned as it is, and so is broken UTF-16.
func Decode(body []byte) []byte {
	isUsual := len(body) >= 2 && body[0] == '{' && body[1] != 0
	if isUsual {
		return body
	}
	text, err := input.Decode(body)
	if err != nil {
		return body
	}
	return text
}

// Check returns nil if a decoded body is one JSON object in UTF-8. Otherwise its error has the position and the
// likely cause. It never quotes the body, which can contain secrets.
func Check(text []byte) error {
	if !utf8.Valid(text) {
		return errorAt(text, invalidUTF8(text), "this is neither UTF-8 nor valid UTF-16; encode the body as UTF-8, not in a Windows code page")
	}
	if !json.Valid(text) {
		at := syntaxError(text)
		return errorAt(text, at, cause(text, at))
	}
	switch start := len(text) - len(bytes.TrimLeft(text, space)); text[start] {
	case '{':
		return nil
	case '"':
		return errorAt(text, start, "this is a string; the object may have been encoded twice")
	case '[':
		return errorAt(text, start, "this is a list; send each object in its own request")
	default:
		return errorAt(text, start, "an object starts with {")
	}
}

// space is the white space of JSON.
const space = " \t\r\n"

func errorAt(text []byte, at int, cause string) error {
	before := text[:at]
	line := 1 + bytes.Count(before, []byte("\n"))
	column := 1 + utf8.RuneCount(before[bytes.LastIndexByte(before, '\n')+1:])
	return fmt.Errorf("line %d, column %d: %s", line, column, cause)
}

// invalidUTF8 returns the offset of the first byte that is not UTF-8.
func invalidUTF8(text []byte) (at int) {
	for at < len(text) {
		r, size := utf8.DecodeRune(text[at:])
		if r == utf8.RuneError && size == 1 {
			break
		}
		at += size
	}
	return at
}

// syntaxError returns the offset of the first byte that breaks invalid JSON, or its length if it ends early.
func syntaxError(text []byte) int {
	// No JSON contains the added byte, so an early end is an error at that byte.
	err := json.Unmarshal(append(bytes.Clone(text), 0), new(json.RawMessage))
	if syntax, ok := errors.AsType[*json.SyntaxError](err); ok {
		return int(syntax.Offset) - 1
	}
	return 0
}

// wholeBodies are mistakes that the start of a body shows.
var wholeBodies = []struct {
	start func() *regexp.Regexp
	cause string
}{
	{sync.OnceValue(func() *regexp.Regexp { return regexp.MustCompile(`^\s*$`) }), "the body is empty"},
	{sync.OnceValue(func() *regexp.Regexp {
		return regexp.MustCompile(`^.?\x00`)
	}), "this is neither UTF-8 nor valid UTF-16; encode the body as UTF-8"},
	{sync.OnceValue(func() *regexp.Regexp {
		return regexp.MustCompile(`^([\w.%+-]+=|%7[Bb])`)
	}), "this is form encoding; send the fields as JSON, with curl in --json"},
	{sync.OnceValue(func() *regexp.Regexp {
		return regexp.MustCompile(`^'\s*\{`)
	}), "the shell has passed its single quotes on, as cmd.exe does; " + useFile},
	{sync.OnceValue(func() *regexp.Regexp {
		return regexp.MustCompile(`^(@\{|System\.Collections\.)`)
	}), "this is a table of PowerShell; convert it with ConvertTo-Json"},
	{sync.OnceValue(func() *regexp.Regexp {
		return regexp.MustCompile("^\\s*```")
	}), "remove the lines with backticks, which belong to Markdown"},
	{sync.OnceValue(func() *regexp.Regexp {
		return regexp.MustCompile(`^\[object `)
	}), "this is an object of JavaScript; convert it with JSON.stringify"},
	{sync.OnceValue(func() *regexp.Regexp {
		return regexp.MustCompile(`^\s*\{\s*\w[^"']*$`)
	}), "the double quotes are missing, and a Windows shell may have removed them; " + useFile},
}

const useFile = "put the body in a file, and send it with curl --json @FILE"

// cause returns the likely reason why invalid JSON breaks at an offset.
func cause(text []byte, at int) string {
	for _, mistake := range wholeBodies {
		if mistake.start().Match(text) {
			return mistake.cause
		}
	}
	before := bytes.TrimRight(text[:at], space)
	found, _ := utf8.DecodeRune(text[at:])
	switch {
	case json.Valid(before):
		return "more text follows the end of the JSON"
	case endsInString(text[:at]):
		return causeInString(text, at)
	case at == len(text):
		return "the body ends too early; a closing } may be missing, or the shell has split it at a space"
	case found == '\'':
		return "JSON needs double quotes, not single ones"
	case isTypographicQuote(found), bytes.ContainsFunc(before, isTypographicQuote) && bytes.Count(text, []byte(`"`))%2 == 1:
		return typographicQuotes
	case found == '\\':
		return "a backslash is outside of a string, so the shell has not removed it from \\\"; " + useFile
	case (found == '}' || found == ']') && bytes.HasSuffix(before, []byte(",")):
		return "remove the comma before the closing bracket"
	case (found == '}' || found == ',') && bytes.HasSuffix(before, []byte(":")):
		return "the value is missing; a variable may be empty"
	case found == '/' || found == '#':
		return "JSON has no comments"
	case unicode.IsSpace(found) && found >= utf8.RuneSelf, unicode.Is(unicode.Cf, found):
		return "this is an invisible character, such as a no-break space from a web page; type the text again"
	case found == '"' || found == '=':
		return "a comma between two fields, or the colon after a name, is missing"
	case unicode.IsLetter(found):
		return "names and texts need double quotes, also durations; true and false are in lower case"
	}
	return "JSON doesn't allow this character here"
}

const typographicQuotes = `replace the typographic quotes with "; a word processor or a chat may have changed them`

func isTypographicQuote(r rune) bool {
	return r >= utf8.RuneSelf && unicode.Is(unicode.Quotation_Mark, r)
}

func causeInString(text []byte, at int) string {
	switch {
	case at < len(text) && text[at] >= ' ':
		return `a backslash starts an invalid escape; write \\ for a backslash`
	case bytes.ContainsFunc(text[:at], isTypographicQuote):
		return typographicQuotes
	case at == len(text):
		return "the body ends inside a string; a closing quote may be missing, or the shell has split it at a space"
	}
	return `a string contains a line break or a control character; close the string, or write \n or \t`
}

// endsInString reports whether the valid start of a document ends inside a string.
func endsInString(start []byte) (quoted bool) {
	for i := 0; i < len(start); i++ {
		switch start[i] {
		case '\\':
			i++
		case '"':
			quoted = !quoted
		}
	}
	return quoted
}
