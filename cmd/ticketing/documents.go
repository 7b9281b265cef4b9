//go:build documents

package main

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"time"

	"github.com/cpuguy83/go-md2man/v2/md2man"
)

// With the tag "documents", the program writes its own man pages and shell completions. Packages contain
// them, and the released program doesn't contain the code for them.
func main() {
	if err := writeDocuments(os.Args[1], os.Args[2]); err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(1)
	}
}

// manStyle turns off hyphenation and justification, which would split the names of flags and variables.
const manStyle = ".nr HY 0\n.nh\n.ds AD l\n.ad l"

// writeDocuments writes man pages to dir/man1 and completions to dir. The date is that of the release.
func writeDocuments(dir, date string) error {
	day, err := time.Parse(time.DateOnly, date)
	if err != nil {
		return err
	}
	man := filepath.Join(dir, "man1")
	if err := os.MkdirAll(man, 0o755); err != nil {
		return err
	}
	p := newProgram()
	root := newRoot(p)
	for _, page := range newBook(root).ManPages() {
		title := fmt.Sprintf("%% %q \"1\" %q %q \"Ticketing\"\n",
			strings.ToUpper(page.Name), day.Format("Jan 2006"), "Ticketing "+p.Version)
		roff := string(md2man.Render([]byte(title + page.Markdown)))
		roff = strings.Replace(roff, "\n.SH ", manStyle+"\n.SH ", 1)
		if err := os.WriteFile(filepath.Join(man, page.Name+".1"), []byte(roff), 0o644); err != nil {
			return err
		}
	}
	return errors.Join(
		root.GenBashCompletionFileV2(filepath.Join(dir, "bash"), true),
		root.GenZshCompletionFile(filepath.Join(dir, "zsh")),
		root.GenFishCompletionFile(filepath.Join(dir, "fish"), true),
	)
}
