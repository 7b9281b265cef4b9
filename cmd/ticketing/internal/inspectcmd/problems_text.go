package inspectcmd

import (
	"cmp"
	"fmt"
	"io"
	"slices"
	"strings"
	"time"
	"unicode/utf8"

	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli/view"
	"github.com/ticketing-io/ticketing/internal/base/units"
	"github.com/ticketing-io/ticketing/telemetry/problems"
	"github.com/ticketing-io/ticketing/telemetry/recent"
)

const (
	// shownChanges is how many harmless changes a list has.
	shownChanges = 5
	// clockIsEnough is the age up to which a time needs no date, because --since reads it as the same time.
	clockIsEnough = 24 * time.Hour
)

// listStyle says how a command prints a problemList.
type listStyle struct {
	zone *time.Location
	// namesRange means that the user has chosen the range, so the text names it even if it had no problems.
	namesRange bool
	// hasHealth means that the server's health and incidents follow, with their advice.
	hasHealth bool
	// onlyLocks means that the problems of jobs and servers were left out.
	onlyLocks bool
	// most is the number of problems to print, or 0 for all.
	most int
}

// listPrinter prints the parts of one list, each text beside its time.
type listPrinter struct {
	listStyle
	w        io.Writer
	now      units.Millis
	hasDates bool // some of the times need their date, so all get it
	width    int  // of the column of times
}

// print prints the rows of the console's list.
func (l *problemList) print(w io.Writer, style listStyle) {
	if l.Error != "" {
		fmt.Fprintf(w, "\nThe problems are unknown: %s\n", cli.Printable(l.Error))
		return
	}
	p := &listPrinter{listStyle: style, w: w, now: l.Now}
	earliest := l.From
	for _, g := range l.Gaps {
		earliest = min(earliest, g.From)
	}
	p.hasDates = p.needsDate(earliest)
	p.width = len(p.clock(earliest))

	inZone := l.To.Time().In(p.zone).Format(" (MST)")
	what, when := "PROBLEMS", "IN THE LAST HOUR"
	if p.onlyLocks {
		what = "LOCK PROBLEMS"
	}
	if p.namesRange {
		when = "FROM " + p.clock(l.From) + " TO " + p.clock(l.To)
	}
	problems := slices.DeleteFunc(slices.Clone(l.Rows), func(r problemRow) bool { return r.Neutral })
	changes := slices.DeleteFunc(slices.Clone(l.Rows), func(r problemRow) bool { return !r.Neutral })

	switch {
	case len(problems) > 0:
		p.rows(what+" "+when+inZone, problems, p.most)
	case p.namesRange && !l.isUnknown():
		fmt.Fprintf(w, "\nNO %s FOUND %s%s\n", what, when, inZone)
	}
	p.rows("OTHER CHANGES"+inZone, changes, shownChanges)
	if slices.ContainsFunc(l.Rows, func(r problemRow) bool { return strings.HasPrefix(r.Link, "#") }) {
		fmt.Fprint(w, "\nTo open a problem's page, append its link to the address of the console.\n")
	}
	p.gaps("NOT KNOWN"+inZone, l.Gaps)
}

// isUnknown reports whether one gap covers the whole range.
func (l *problemList) isUnknown() bool {
	covers := func(g recent.Gap) bool { return g.From <= l.From && g.To >= l.To }
	return l.From >= l.To || slices.ContainsFunc(l.Gaps, covers)
}

func (p *listPrinter) needsDate(ms units.Millis) bool {
	return (p.now - ms).Duration() >= clockIsEnough
}

// clock returns a time in Unix milliseconds as text.
func (p *listPrinter) clock(ms units.Millis) string {
	layout := time.TimeOnly
	if p.hasDates || p.needsDate(ms) {
		layout = time.DateTime
	}
	return ms.Time().In(p.zone).Format(layout)
}

func (p *listPrinter) gaps(heading string, gaps []recent.Gap) {
	if len(gaps) > 0 {
		fmt.Fprintf(p.w, "\n%s\n", heading)
	}
	for _, g := range gaps {
		p.beside(p.clock(g.From), "to "+p.clock(g.To)+": "+g.Text)
	}
}

// rows prints the first rows, or all if most is 0.
func (p *listPrinter) rows(heading string, rows []problemRow, most int) {
	if len(rows) > 0 {
		fmt.Fprintf(p.w, "\n%s\n", heading)
	}
	for i := range rows {
		if most > 0 && i == most {
			p.beside("", fmt.Sprintf("The console lists %d more.", len(rows)-most))
			return
		}
		p.row(&rows[i])
	}
}

func (p *listPrinter) row(r *problemRow) {
	last, start, headline := p.clock(r.To), ", from ", r.headline()
	if r.Current {
		last, start = "now", ", since "
	}
	if r.From > 0 && p.clock(r.From) != last {
		headline += start + p.clock(r.From)
	}
	p.beside(last, headline)
	if !p.hasHealth || !r.isPartOfHealth() {
		p.beside("", r.Summary+r.originals())
	}
	if r.Link != "" {
		p.beside("", r.Link)
	}
}

// originals returns the errors that the row's summary leaves out. Each has a space before it.
func (r *problemRow) originals() (text string) {
	if r.Concern == nil {
		return ""
	}
	for _, line := range r.Concern.Lines {
		if line.Detail != "" {
			text += " (" + line.Detail + ")"
		}
	}
	return text
}

// isPartOfHealth reports whether the status prints the row's text anyway, together with its advice. It doesn't if the
// row has a cause that the warning lacks, such as the client whose burst has led to rejections.
func (r *problemRow) isPartOfHealth() bool {
	if r.Concern == nil || len(r.Concern.Lines) == 0 {
		return false
	}
	first := r.Concern.Lines[0]
	isPrinted := first.Name != "" || r.Kind == "deadlock" || slices.Contains(kindsOfJobs, r.Kind)
	said := cmp.Or(first.Summary, first.Message)
	return isPrinted && strings.HasPrefix(strings.ToLower(r.Summary), strings.ToLower(said))
}

func (r *problemRow) headline() string {
	text := r.Title
	if r.Where != "" {
		text += ": " + r.Where
	}
	if r.Who != "" && r.Who != r.Where {
		text += " (" + r.Who + ")"
	}
	if r.Count == 0 || r.Unit == "" {
		return text
	}
	if r.AtLeast {
		return text + ", at least " + problems.Counted(int(r.Count), r.Unit)
	}
	return text + ", " + problems.Counted(int(r.Count), r.Unit)
}

// beside prints a text from the server beside a label. It breaks lines only at spaces, so keys and links stay whole.
func (p *listPrinter) beside(label, text string) {
	line := ""
	for word := range strings.FieldsSeq(cli.Printable(text)) {
		longer := strings.TrimPrefix(line+" "+word, " ")
		if line == "" || p.width+utf8.RuneCountInString("  "+longer) <= pageColumns {
			line = longer
			continue
		}
		fmt.Fprintf(p.w, "%-*s  %s\n", p.width, label, line)
		label, line = "", word
	}
	fmt.Fprintf(p.w, "%-*s  %s\n", p.width, label, line)
}

// printRequests prints the figures above Overview's charts, as rows of a table.
func (l *problemList) printRequests(w io.Writer) {
	if l.Requests == nil || l.Requests.Counted == 0 {
		return
	}
	total := &l.Requests.Total
	fmt.Fprintf(w, "requests\t%d in %s, of which %d timed out or were rejected\n",
		total.Requests, view.Measured(l.Requests.Counted), total.Timeouts+total.Rejected)
	if total.Wait.Max > 0 {
		fmt.Fprintf(w, "wait time\tp99 %s, longest %s\n", view.Measured(total.Wait.P99), view.Measured(total.Wait.Max))
	}
}
