package problems

import (
	"fmt"
	"strings"
	"time"

	"github.com/ticketing-io/ticketing/internal/base/display"
)

const (
	// maxNamed is how many clients, keys or nodes a sentence names.
	maxNamed = 3
	// LastTime comes before a sentence that describes only the last of several occurrences.
	LastTime = "Last time: "
	// AnAdmin stands for the names of admins, which not every user may see.
	AnAdmin = "An admin"
)

// Counted returns a number with its noun, such as "2 locks".
func Counted(n int, noun string) string {
	if n == 1 {
		return "1 " + noun
	}
	return fmt.Sprintf("%d %ss", n, noun)
}

// Repeatedly returns a text such as " 3 times", or "" for once.
func Repeatedly(n int) string {
	if n == 1 {
		return ""
	}
	return " " + Counted(n, "time")
}

// List joins the first names for a sentence, and counts the others.
func List(names []string) string {
	switch n := len(names); {
	case n > maxNamed:
		return fmt.Sprintf("%s and %d more", strings.Join(names[:maxNamed], ", "), n-maxNamed)
	case n > 1:
		return strings.Join(names[:n-1], ", ") + " and " + names[n-1]
	}
	return strings.Join(names, "")
}

// FirstOf returns the first name, and counts the others.
func FirstOf(names []string) string {
	if len(names) <= 1 {
		return strings.Join(names, "")
	}
	return fmt.Sprintf("%s and %d more", names[0], len(names)-1)
}

// Spoken formats a duration for a sentence: "4 min 10 s".
func Spoken(d time.Duration) string {
	return display.Spoken(d)
}
