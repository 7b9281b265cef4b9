package config

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
)

// Note is one fault or warning.
type Note struct {
	// Key is the name of a setting, such as "tls.cert". It is empty if the file can't be read.
	Key string
	// Source is where the value was set: "FILE:LINE", "environment NAME" or "flag --NAME". It is
	// empty for a default.
	Source string
	// Text says what is wrong and how to correct it. It never contains a secret.
	Text string
	// Unreadable is set if the process lacks the permission to read a file of the configuration.
	Unreadable bool

	line int
}

// String returns the note as one line.
func (n Note) String() string {
	parts := slices.DeleteFunc([]string{n.Source, n.Key, n.Text}, func(s string) bool { return s == "" })
	return strings.Join(parts, ": ")
}

// Faults is the error for an invalid configuration. It has up to 1,000 faults, ordered by line.
type Faults []Note

// Error returns one line for each fault.
func (f Faults) Error() string { return lines(f) }

// Warnings are possible problems of a valid configuration, ordered by line.
type Warnings []Note

// String returns one line for each warning.
func (w Warnings) String() string { return lines(w) }

// maxNotes limits the output for a file that is not a configuration at all.
const maxNotes = 100

// maxCollected limits the faults in memory, and the warnings. Further ones are dropped.
const maxCollected = 1000

func lines(notes []Note) string {
	var texts []string
	for _, n := range notes[:min(len(notes), maxNotes)] {
		texts = append(texts, n.String())
	}
	if more := len(notes) - maxNotes; len(notes) >= maxCollected {
		texts = append(texts, fmt.Sprintf("and at least %d more", more))
	} else if more > 0 {
		texts = append(texts, fmt.Sprintf("and %d more", more))
	}
	return strings.Join(texts, "\n")
}

func sortNotes(notes []Note) {
	slices.SortStableFunc(notes, func(a, b Note) int { return cmp.Compare(a.line, b.line) })
}
