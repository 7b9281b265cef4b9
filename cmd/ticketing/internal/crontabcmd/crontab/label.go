package crontab

import (
	"slices"
	"strings"

	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli/label"
)

// label returns the label that run will send for the call, as far as the line shows it. It uses no variable's value.
func (c *call) label() string {
	command := make([]string, len(c.command))
	for i, w := range c.command {
		command[i] = w.text
		if w.expands {
			command[i] = label.Unquoted(w.raw)
		}
	}
	note := c.Note
	isOpenNote := func(w word) bool { return w.isUnknown && strings.HasSuffix(w.text, note) }
	if slices.ContainsFunc(c.flags, isOpenNote) {
		note = "" // only the shell knows it, and the next run brings it
	}
	return label.ForRun(c.Key, note, command)
}
