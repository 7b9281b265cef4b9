// Package view formats data from the admin API for the terminal, in the cases where commands in several packages print the same
// data.
package view

import (
	"cmp"
	"fmt"
	"strconv"
	"strings"
	"text/tabwriter"
	"time"

	"github.com/ticketing-io/ticketing/admin/table"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli"
	"github.com/ticketing-io/ticketing/core/lock"
	"github.com/ticketing-io/ticketing/internal/base/display"
	"github.com/ticketing-io/ticketing/internal/base/duration"
	"github.com/ticketing-io/ticketing/telemetry/events"
)

// MaxClient is the width in characters of a column with client names.
const MaxClient = 36

// PrintKeys prints a table of keys. title is the heading of the first column.
func PrintKeys(b *strings.Builder, title string, keys []table.Form) {
	t := tabwriter.NewWriter(b, 0, 0, 2, ' ', 0)
	defer t.Flush()
	fmt.Fprintf(t, "%s\tWAITERS\tHOLDER\tADDRESS\tHELD FOR\tRENEWALS\tEXPIRES IN\tTOKEN\n", title)
	for _, k := range keys {
		if k.Cooldown > 0 {
			fmt.Fprintf(t, "%s\t%d\t(cooling down, %s left)\t-\t-\t-\t-\t-\n", cli.Printable(k.Key), k.Waiters, Measured(k.Cooldown))
			continue
		}
		if !k.Held && k.Paused {
			fmt.Fprintf(t, "%s\t%d\t(paused)\t-\t-\t-\t-\t-\n", cli.Printable(k.Key), k.Waiters)
			continue
		}
		if !k.Held {
			fmt.Fprintf(t, "%s\t%d\t-\t-\t-\t-\t-\t-\n", cli.Printable(k.Key), k.Waiters)
			continue
		}
		holder := Shortened(cli.Printable(cmp.Or(k.Client, "-")), MaxClient)
		if k.Holders > 1 {
			holder += fmt.Sprintf(" and %d more", k.Holders-1)
		}
		if k.Holders > 0 {
			holder += " (" + LockMode(k.Slots) + ")"
		}
		renewals, note := strconv.FormatUint(k.Renewals, 10), ""
		if k.Reserved {
			renewals = "reserved"
		}
		if k.Reserved && k.Note != "" { // its holder's name is that of a process that has ended
			note = "  note " + cli.Printable(strconv.Quote(k.Note))
		}
		fmt.Fprintf(t, "%s\t%d\t%s\t%s\t%s\t%s\t%s\t%s\n", cli.Printable(k.Key), k.Waiters, holder,
			cli.Printable(cmp.Or(k.Address, "-")), Measured(k.HeldFor), renewals, Measured(k.Expires), k.Token+note)
	}
}

// Shortened returns a text with at most this many characters. It cuts out the middle, because a client's
// name begins with the host and ends with the process.
func Shortened(text string, most int) string {
	letters := []rune(text)
	if len(letters) <= most {
		return text
	}
	const end = 12
	return string(letters[:most-end-1]) + "…" + string(letters[len(letters)-end:])
}

// CoolingText returns what follows a number of held locks if keys are cooling down.
func CoolingText(keys int) string {
	if keys == 0 {
		return ""
	}
	return fmt.Sprintf(", %d cooling down", keys)
}

// Measured formats a duration of the admin API, which counts in milliseconds.
func Measured[T ~int64 | float64](ms T) string {
	return duration.Measured(time.Duration(ms * T(time.Millisecond)))
}

// GrantFacts describes the details of a grant or an acquire. The texts are not escaped.
func GrantFacts(d *events.Details) (list []string) {
	switch {
	case d.ExitCode != 0:
		list = append(list, fmt.Sprintf("failed with exit code %d", d.ExitCode))
	case d.Signal != 0 && d.Outcome == lock.Interrupted.String():
		list = append(list, fmt.Sprintf("interrupted by signal %d", d.Signal))
	case d.Signal != 0:
		list = append(list, fmt.Sprintf("ended by signal %d", d.Signal))
	case d.Outcome == lock.CutShort.String():
		list = append(list, "cut short (warning: its child processes had to be stopped)")
	case d.Outcome == lock.Lost.String(): // every expiry has this outcome, even if its holder had crashed
	case d.Outcome != "":
		list = append(list, strings.ReplaceAll(d.Outcome, "_", " "))
	}
	if d.StillRunning && !d.GaveUp {
		list = append(list, "its work may have continued elsewhere")
	}
	if by := d.ReleasedBy; by != (events.Client{}) {
		list = append(list, "released by "+cmp.Or(by.Client, "another client")+" @ "+by.Address)
	}
	if d.Slots > 1 {
		list = append(list, LockMode(d.Slots))
	}
	if d.Note != "" {
		list = append(list, fmt.Sprintf("note %q", d.Note))
	}
	return list
}

// LockMode describes the slots of a grant or an acquire.
func LockMode(slots uint32) string {
	switch slots {
	case 0, 1:
		return "exclusive"
	case lock.Unlimited:
		return "shared"
	}
	return fmt.Sprintf("%d slots", slots)
}

// CommandFor returns a command line with a key, which an operator can copy.
func CommandFor(command, key string) string {
	if strings.HasPrefix(key, "-") {
		command += " --"
	}
	return cli.Printable("ticketing " + command + " " + display.ShellWord(key))
}
