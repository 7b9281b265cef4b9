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

// Some lists the first names, and counts the others.
func Some(names []string, most int) string {
	if len(names) <= most {
		return strings.Join(names, ", ")
	}
	return fmt.Sprintf("%s and %d more", strings.Join(names[:most], ", "), len(names)-most)
}

// List is Some for a sentence.
func List(names []string) string {
	if last := len(names) - 1; 0 < last && last < maxNamed {
		return strings.Join(names[:last], ", ") + " and " + names[last]
	}
	return Some(names, maxNamed)
}

// FirstOf is Some for a column.
func FirstOf(names []string) string { return Some(names, 1) }

// NodeName names a node within a sentence. A single server has no ID.
func NodeName(id string) string {
	if id == "" {
		return "the server"
	}
	return "node " + id
}

// Spoken formats a duration for a sentence: "4 min 10 s".
func Spoken(d time.Duration) string {
	return display.Spoken(d)
}
