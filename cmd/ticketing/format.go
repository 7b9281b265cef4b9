package main

import (
	"cmp"
	"fmt"
	"strings"
	"text/tabwriter"
	"time"

	"github.com/ticketing-io/ticketing/admin/table"
	"github.com/ticketing-io/ticketing/internal/duration"
)

// maxClient is the width in characters of a column with client names.
const maxClient = 36

// printKeys prints a table of keys. title is the heading of the first column.
func printKeys(b *strings.Builder, title string, keys []table.Form) {
	t := tabwriter.NewWriter(b, 0, 0, 2, ' ', 0)
	defer t.Flush()
	fmt.Fprintf(t, "%s\tWAITERS\tHOLDER\tADDRESS\tHELD FOR\tRENEWALS\tEXPIRES IN\tTOKEN\n", title)
	for _, k := range keys {
		if k.Cooldown > 0 {
			fmt.Fprintf(t, "%s\t%d\t(cooling down, %s left)\t-\t-\t-\t-\t-\n", printable(k.Key), k.Waiters, measured(k.Cooldown))
			continue
		}
		if !k.Held && k.Paused {
			fmt.Fprintf(t, "%s\t%d\t(paused)\t-\t-\t-\t-\t-\n", printable(k.Key), k.Waiters)
			continue
		}
		if !k.Held {
			fmt.Fprintf(t, "%s\t%d\t-\t-\t-\t-\t-\t-\n", printable(k.Key), k.Waiters)
			continue
		}
		holder := shortened(printable(cmp.Or(k.Client, "-")), maxClient)
		if k.Holders > 1 {
			holder += fmt.Sprintf(" and %d more", k.Holders-1)
		}
		if k.Holders > 0 {
			holder += " (" + lockMode(k.Slots) + ")"
		}
		fmt.Fprintf(t, "%s\t%d\t%s\t%s\t%s\t%d\t%s\t%s\n", printable(k.Key), k.Waiters,
			holder, printable(cmp.Or(k.Address, "-")), measured(k.HeldFor), k.Renewals, measured(k.Expires), k.Token)
	}
}

// shortened returns a text with at most this many characters. It cuts out the middle, because a client's
// name begins with the host and ends with the process.
func shortened(text string, most int) string {
	letters := []rune(text)
	if len(letters) <= most {
		return text
	}
	const end = 12
	return string(letters[:most-end-1]) + "…" + string(letters[len(letters)-end:])
}

// coolingText returns what follows a number of held locks if keys are cooling down.
func coolingText(keys int) string {
	if keys == 0 {
		return ""
	}
	return fmt.Sprintf(", %d cooling down", keys)
}

func millis(ms int64) time.Duration { return time.Duration(ms) * time.Millisecond }

// measured formats a duration of the admin API, which counts in milliseconds.
func measured[T int64 | float64](ms T) string {
	return duration.Measured(time.Duration(ms * T(time.Millisecond)))
}
