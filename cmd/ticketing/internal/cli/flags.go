package cli

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/ticketing-io/ticketing/internal/base/input"
)

// SplitList splits a comma-separated list. It trims spaces and drops empty elements.
func SplitList(s string) []string {
	var list []string
	for part := range strings.SplitSeq(s, ",") {
		part = strings.TrimSpace(part)
		if part != "" {
			list = append(list, part)
		}
	}
	return list
}

// textFlag is a string flag. The help shows kind as a placeholder for the value: "--ca FILE".
type textFlag struct {
	to   *string
	kind string
}

// String returns the value.
func (t textFlag) String() string { return *t.to }

// Set sets the value.
func (t textFlag) Set(s string) error {
	if t.kind == "FILE" || t.kind == "DIR" {
		s = input.Path(s)
	}
	*t.to = s
	return nil
}

// Type returns the placeholder for the help.
func (t textFlag) Type() string { return t.kind }

// TextVar adds a textFlag. Its default is the current value of *to.
func TextVar(fs *pflag.FlagSet, to *string, name, kind, usage string) {
	fs.Var(textFlag{to, kind}, name, usage)
}

// durationFlag is a flag for a duration such as 30s, "1 min" or 1d.
type durationFlag struct{ to *time.Duration }

// String returns the value. The help shows no default for "0".
func (f durationFlag) String() string {
	if *f.to == 0 {
		return "0"
	}
	return f.to.String()
}

// Set parses the value.
func (f durationFlag) Set(s string) (err error) {
	*f.to, err = input.Duration(s)
	return err
}

// Type returns the placeholder for the help.
func (durationFlag) Type() string { return "duration" }

// DurationVar adds a durationFlag with a default value.
func DurationVar(fs *pflag.FlagSet, to *time.Duration, name string, value time.Duration, usage string) {
	*to = value
	fs.Var(durationFlag{to}, name, usage)
}

// ListFlag is a string flag that can be repeated.
type ListFlag struct {
	To   *[]string
	Kind string
}

// String returns "", so that the help shows no default. The usage text of the flag describes it.
func (t ListFlag) String() string { return "" }

// Set adds a value.
func (t ListFlag) Set(s string) error { *t.To = append(slices.Clip(*t.To), s); return nil }

// Type returns the placeholder for the help.
func (t ListFlag) Type() string { return t.Kind }

// NotBoth makes a command fail if both flags are set.
func NotBoth(cmd *cobra.Command, a, b string) {
	before := cmd.PreRunE
	cmd.PreRunE = func(cmd *cobra.Command, args []string) error {
		if cmd.Flags().Changed(a) && cmd.Flags().Changed(b) {
			return UsageFault(cmd, fmt.Errorf("--%s and --%s cannot be used together", a, b))
		}
		if before == nil {
			return nil
		}
		return before(cmd, args)
	}
}

// ExplainFlagError improves an error from parsing a set of flags. It suggests the flag that a mistyped one probably stands for.
// err may be nil.
func ExplainFlagError(fs *pflag.FlagSet, err error) error {
	unknown, ok := errors.AsType[*pflag.NotExistError](err)
	if !ok {
		return explainRange(err)
	}
	typed := cmp.Or(unknown.GetSpecifiedShortnames(), unknown.GetSpecifiedName()) // the former for a long flag with one dash
	typed, _, _ = strings.Cut(strings.ToLower(typed), "=")
	followsCommand := fs.Name() == "run" && fs.NArg() > 1 // the key is the first argument
	if followsCommand {
		return fmt.Errorf(`%w; if it belongs to your command, put "--" before that command`, err)
	}
	// After a subcommand, -v usually asks for verbose output.
	resemblesVersion := typed == "v" || input.Misspelled(typed, []string{"version"}) != ""
	if typed == "version" || fs.Name() == programName && resemblesVersion {
		return fmt.Errorf(`%w; to print the version, run "ticketing --version"`, err)
	}
	meant := meantFlag(fs, typed)
	if meant == "" {
		return err
	}
	return fmt.Errorf("%w; did you mean --%s?", err, meant)
}

// minAbbreviation is the length from which the start of a flag's name counts as an attempt to abbreviate it.
const minAbbreviation = 3

// meantFlag returns the flag that a name abbreviates, extends or misspells, or "".
func meantFlag(fs *pflag.FlagSet, typed string) string {
	var known, related []string
	fs.VisitAll(func(f *pflag.Flag) {
		if f.Hidden {
			return
		}
		known = append(known, f.Name)
		abbreviates := len(typed) >= minAbbreviation && strings.HasPrefix(f.Name, typed)
		if abbreviates || strings.HasPrefix(typed, f.Name) {
			related = append(related, f.Name)
		}
	})
	misspelled := input.Misspelled(typed, known)
	if misspelled != "" || len(related) == 0 {
		return misspelled
	}
	return slices.MinFunc(related, func(a, b string) int { return input.EditDistance(typed, a) - input.EditDistance(typed, b) })
}

// explainRange corrects the error for a number that is too large, of which pflag says that it isn't an integer.
func explainRange(err error) error {
	invalid, ok := errors.AsType[*pflag.InvalidValueError](err)
	if !ok || !strings.HasSuffix(err.Error(), " integer") {
		return err
	}
	_, parseErr := strconv.ParseInt(invalid.GetValue(), 0, 64)
	if !errors.Is(parseErr, strconv.ErrRange) {
		return err
	}
	return errors.New(strings.TrimSuffix(err.Error(), invalid.Unwrap().Error()) + "the number is out of range")
}

// ManagesFlag adds --manages.
func ManagesFlag(cmd *cobra.Command, to *[]string) {
	cmd.Flags().Var(ListFlag{to, "PREFIX"}, "manages", "let the user stop and pause jobs and release locks in the namespace with this key prefix; can be repeated")
}

// GivenFlags returns the flags that are set on the command line, with their values.
func GivenFlags(fs *pflag.FlagSet) map[string]string {
	given := map[string]string{}
	fs.Visit(func(f *pflag.Flag) { given[f.Name] = f.Value.String() })
	return given
}
