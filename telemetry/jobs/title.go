package jobs

import (
	"fmt"
	"strings"

	"github.com/ticketing-io/ticketing/core/lock"
)

// A key such as php-8e4d4cb4@web1 tells people nothing, so texts add the label that a client has sent. Unlike the
// result of Label, it identifies nothing: no metric, incident or receiver's key may depend on it.

// Title returns the quoted key of a job for a sentence. A label follows it with its file, as in
// "php-8e4d4cb4@web1" (artisan schedule:run, in /etc/cron.d/shop).
func Title(j *lock.Job) string { return titled(j.Key, j) }

// LineTitle is Title for the line of a job.
func (s *Status) LineTitle() string { return titled(s.Line, s.Job) }

func titled(name string, j *lock.Job) string {
	label := labelOf(j)
	switch {
	case label == "":
		return fmt.Sprintf("%q", name)
	case fileOf(j) == "":
		return fmt.Sprintf("%q (%s)", name, label)
	}
	return fmt.Sprintf("%q (%s, in %s)", name, label, fileOf(j))
}

// ShortName returns what to call a job in a list of those of one machine.
func (s *Status) ShortName() string {
	label := labelOf(s.Job)
	switch {
	case label != "":
		return label
	case s.Line != "":
		return s.Line
	}
	return s.Key
}

// Mentions reports whether a search for a text finds a job by its label or by a file that declares it. Case doesn't matter.
func Mentions(j *lock.Job, text string) bool {
	text = strings.ToLower(text)
	for _, d := range j.Declarations {
		if strings.Contains(strings.ToLower(d.File), text) {
			return true
		}
	}
	return strings.Contains(strings.ToLower(labelOf(j)), text)
}

func labelOf(j *lock.Job) string { return inOneLine(j.Description.Label) }

// fileOf returns a file that declares a job, or "". Unlike the latest one, it stays the same while machines declare it in turns.
func fileOf(j *lock.Job) (file string) {
	for _, d := range j.Declarations {
		if file == "" || d.File < file {
			file = d.File
		}
	}
	return inOneLine(file)
}

func inOneLine(text string) string {
	if !strings.ContainsAny(text, "\t\n\r") {
		return text
	}
	return strings.Join(strings.Fields(text), " ")
}
