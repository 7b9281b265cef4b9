package inspectcmd

import (
	"fmt"
	"strings"
	"unicode/utf8"

	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli"
)

const (
	// pageColumns is the width that history, profile and the list of problems aim for.
	// They exceed it rather than shorten a name.
	pageColumns = 100
	// widestColumn is the widest cell that other rows are aligned with.
	widestColumn = 40
	// continuation indents the last cell of a row if it needs its own line.
	continuation = "            "
)

// printParagraph escapes a text, and breaks it at spaces.
func printParagraph(b *strings.Builder, indent, text string) {
	line := indent
	for i, word := range strings.Split(cli.Printable(text), " ") {
		switch {
		case i == 0:
			line += word
		case utf8.RuneCountInString(line+" "+word) <= pageColumns:
			line += " " + word
		default:
			b.WriteString(line + "\n")
			line = indent + word
		}
	}
	b.WriteString(line + "\n")
}

// printColumns escapes and aligns rows, the first of which has the headings. A last column of prose may move to the next line.
func printColumns(b *strings.Builder, rows [][]string, endsInProse bool) {
	last := len(rows[0]) - 1
	widths := make([]int, last)
	for _, row := range rows {
		for i, cell := range row[:last] {
			if n := utf8.RuneCountInString(cli.Printable(cell)); n <= widestColumn {
				widths[i] = max(widths[i], n)
			}
		}
	}
	for _, row := range rows {
		start := ""
		for i, cell := range row[:last] {
			start += fmt.Sprintf("%-*s  ", widths[i], cli.Printable(cell))
		}
		line := start + cli.Printable(row[last])
		moves := endsInProse && row[last] != "" && utf8.RuneCountInString(line) > pageColumns
		if moves {
			b.WriteString(strings.TrimRight(start, " ") + "\n")
			printParagraph(b, continuation, row[last])
		} else {
			b.WriteString(strings.TrimRight(line, " ") + "\n")
		}
	}
}
