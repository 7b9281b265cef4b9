package httpapi

import (
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"math/bits"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/ticketing-io/ticketing/core/wire"
	"github.com/ticketing-io/ticketing/internal/base/input"
)

const (
	// maxWord is the longest period or zone in bytes.
	maxWord = 64
	// minClaimDigits is how many different digits a claim must have. That rejects padded counters and
	// placeholders, and less than one random claim in 10^11.
	minClaimDigits = 6
)

// outcomes are in the order of their numbers, from wire.OutcomeSucceeded.
var outcomes = []string{"succeeded", "failed", "signalled", "timed_out", "cut_short", "interrupted"}

// value is the valid JSON of one field. The errors of its methods say what to send instead.
type value string

// fields iterates over an object, repeated names included, or over a list, whose items have the name "".
// A json.Decoder would slow each request.
func (v value) fields(yield func(string, value) bool) {
	depth, start, name, quoted := 0, 0, "", false
	for i := 0; i < len(v); i++ {
		switch c := v[i]; {
		case c == '\\':
			i++
		case c == '"':
			quoted = !quoted
		case quoted:
		case depth == 1 && c == ':':
			name, start = v[start:i].trimmed().string(), i+1
		case depth == 1 && (c == ',' || c == '}' || c == ']'):
			item := v[start:i].trimmed()
			if item == "" || !yield(name, item) {
				return
			}
			start = i + 1
		case c == '{' || c == '[':
			if depth++; depth == 1 {
				start = i + 1
			}
		case c == '}' || c == ']':
			depth--
		}
	}
}

// has reports whether an object has a field.
func (v value) has(field string) bool {
	mayHave := strings.Contains(string(v), field) || strings.Contains(string(v), `\u`) // much quicker than the loop
	if !mayHave {
		return false
	}
	for name := range v.fields {
		if name == field {
			return true
		}
	}
	return false
}

// list returns the items of a list. It returns false for other types, and if there are more than most items.
func (v value) list(most int) (items []value, ok bool) {
	if v[0] != '[' {
		return nil, false
	}
	for _, item := range v.fields {
		if len(items) == most {
			return nil, false
		}
		items = append(items, item)
	}
	return items, true
}

func (v value) trimmed() value { return value(strings.TrimSpace(string(v))) }

// string returns "" for other types. The result may share the memory of the whole body.
func (v value) string() string {
	if v[0] == '"' && strings.IndexByte(string(v), '\\') < 0 {
		return string(v[1 : len(v)-1])
	}
	var s string
	_ = json.Unmarshal([]byte(v), &s)
	return s
}

func (v value) text(shortest, longest int, forbidden string) (string, error) {
	s := v.string()
	if v[0] != '"' || len(s) < shortest || len(s) > longest {
		return "", fmt.Errorf("use a string of %d to %d bytes", shortest, longest)
	}
	if i := strings.IndexAny(s, forbidden); i >= 0 {
		return "", fmt.Errorf("it must not contain %q", s[i])
	}
	// Package json replaces half of a surrogate pair, which would turn different keys into the same.
	if n := strings.Count(s, "\ufffd"); n > 0 {
		raw := strings.ToLower(strings.ReplaceAll(string(v), `\\`, ""))
		if n > strings.Count(raw, "\ufffd")+strings.Count(raw, `\ufffd`) {
			return "", errors.New("it contains half of a surrogate pair")
		}
	}
	return strings.Clone(s), nil // a lock keeps its key and its holder's name
}

func (v value) decimal(least uint64) (uint64, error) {
	n, err := strconv.ParseUint(v.string(), 10, 64)
	if err != nil || n < least {
		return 0, errors.New("use the string of digits that the server sent, in quotes")
	}
	return n, nil
}

func (v value) number(least, most uint64) (uint64, error) {
	n, err := strconv.ParseUint(string(v), 10, 32)
	if err != nil || n < least || n > most {
		return 0, fmt.Errorf("use a whole number from %d to %d", least, most)
	}
	return n, nil
}

func (v value) boolean() (bool, error) {
	if v[0] != 't' && v[0] != 'f' {
		return false, errors.New("use true or false")
	}
	return v[0] == 't', nil
}

func (v value) duration(shortest, longest time.Duration) (time.Duration, error) {
	d, err := input.Duration(v.string())
	if err != nil {
		return 0, errors.New(`use a string with a unit, such as "500ms", "30s" or "2h"`)
	}
	rounded := (d + time.Millisecond - 1).Truncate(time.Millisecond)
	if d < 0 || d > longest || rounded < shortest {
		return 0, fmt.Errorf("use %v to %v", shortest, longest)
	}
	return rounded, nil
}

func (v value) time() (time.Time, error) {
	t, err := time.Parse(time.RFC3339, v.string())
	if err != nil || t.Year() < 2000 || t.Year() > 2100 {
		return t, errors.New(`use a time of this century with an offset, such as "2026-03-01T02:00:00+01:00"`)
	}
	return t, nil
}

func (v value) claim() (c wire.Claim, _ error) {
	s := v.string()
	if len(s) == 36 && s[8] == '-' && s[13] == '-' && s[18] == '-' && s[23] == '-' {
		s = strings.ReplaceAll(s, "-", "")
	}
	b, err := hex.DecodeString(s)
	var digits uint16
	for _, pair := range b {
		digits |= 1<<(pair>>4) | 1<<(pair&15)
	}
	if err != nil || len(b) != len(c) || bits.OnesCount16(digits) < minClaimDigits {
		return c, errors.New("use a new random UUID or 32 random hexadecimal digits, because two callers with the same claim would both hold the lock")
	}
	return wire.Claim(b), nil
}

func (v value) stamp() (s wire.Stamp, _ error) {
	b, err := hex.DecodeString(v.string())
	if err != nil || len(b) != len(s) {
		return s, errors.New("use the stamp that the server sent")
	}
	return wire.Stamp(b), nil
}

func (v value) outcome() (uint64, error) {
	i := slices.Index(outcomes, v.string())
	if i < 0 {
		return 0, errors.New("use one of " + strings.Join(outcomes, ", "))
	}
	return wire.OutcomeSucceeded + uint64(i), nil
}

func (v value) tokens() (tokens wire.Tokens, _ error) {
	list, ok := v.list(wire.MaxHolding)
	if !ok {
		return "", fmt.Errorf("use a list of up to %d tokens", wire.MaxHolding)
	}
	for _, item := range list {
		token, err := item.decimal(1)
		if err != nil {
			return "", err
		}
		tokens = tokens.With(token)
	}
	return tokens, nil
}
