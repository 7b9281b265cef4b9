package config

import (
	"errors"
	"fmt"
	"log/slog"
	"reflect"
	"strconv"
	"strings"
	"time"

	"github.com/ticketing-io/ticketing/internal/base/input"
)

// parse sets a field of Config. The value is text from a flag or the environment, or any
// value of the file. An invalid one changes nothing.
func parse(field, value any) error {
	switch f := field.(type) {
	case *[]string:
		return parseList(f, value)
	case *[]Token:
		return parseList(f, value)
	case *[]Member:
		return parseList(f, value)
	case *Member:
		return f.parse(value)
	case *bool, *int, *float64, *time.Duration: // the file may have them without quotes
		value = fmt.Sprint(value)
	}
	s, ok := value.(string)
	if !ok {
		return errors.New("invalid type: use a string in quotes")
	}
	switch f := field.(type) {
	case *string:
		*f = s
	case *Token:
		*f = NewToken("", []byte(s))
	case *bool:
		return parseText(f, s, strconv.ParseBool, "invalid boolean %.80q: use true or false")
	case *int:
		return parseText(f, s, strconv.Atoi, "invalid integer %.80q")
	case *float64:
		return parseText(f, s, parseFloat, "invalid number %.80q")
	case *time.Duration:
		d, err := input.Duration(s)
		if err != nil {
			return fmt.Errorf("invalid duration %.80q: %w", s, err)
		}
		*f = d
	case *slog.Level:
		return parseText(f, s, parseLevel, "invalid log level %.80q: use debug, info, warn or error")
	}
	return nil
}

// maxList limits the entries of every list, because some checks compare them with each other. It is far
// above MaxTokens, so that a namespace can still name clients that were removed.
const maxList = 1024

// parseList sets a list from a list of the file, or from text with commas. Its error has
// all invalid entries.
func parseList[T any](field *[]T, value any) error {
	var items []any
	switch value := value.(type) {
	case []any:
		items = value
	case string:
		for item := range strings.SplitSeq(value, ",") {
			if len(items) > maxList {
				break
			}
			if item = strings.TrimSpace(item); item != "" {
				items = append(items, item)
			}
		}
	default:
		return errors.New("invalid type: use a list")
	}
	if len(items) > maxList {
		return fmt.Errorf("too many entries: no list can have more than %d", maxList)
	}
	list := make([]T, len(items))
	var invalid []string
	for i, item := range items {
		if err := parse(&list[i], item); err != nil {
			invalid = append(invalid, fmt.Sprintf("entry %d: %v", i+1, err))
		}
	}
	if invalid != nil {
		return errors.New(strings.Join(invalid, "; "))
	}
	*field = list
	return nil
}

func parseText[T any](field *T, s string, parser func(string) (T, error), errFormat string) error {
	v, err := parser(s)
	if err != nil {
		return fmt.Errorf(errFormat, s)
	}
	*field = v
	return nil
}

func parseFloat(s string) (float64, error) { return strconv.ParseFloat(s, 64) }

func parseLevel(s string) (level slog.Level, err error) {
	err = level.UnmarshalText([]byte(s))
	return level, err
}

// text returns the value of a field in the form that parse takes, or nothing for a secret.
func text(field any) string {
	switch f := field.(type) {
	case *[]Token:
		return ""
	case *[]string:
		return strings.Join(*f, ",")
	case *[]Member:
		var members []string
		for _, m := range *f {
			members = append(members, m.String())
		}
		return strings.Join(members, ",")
	case *slog.Level:
		return strings.ToLower(f.String())
	}
	return fmt.Sprint(reflect.ValueOf(field).Elem())
}
