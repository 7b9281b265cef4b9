package crontab

import (
	"fmt"
	"io/fs"
	"os"
	"path"
	"regexp"
	"strings"
	"sync"
)

var (
	debianName     = sync.OnceValue(func() *regexp.Regexp { return regexp.MustCompile(`^[\w-]+$`) })
	unfitForDebian = sync.OnceValue(func() *regexp.Regexp { return regexp.MustCompile(`[^\w-]+`) })
	unfitForCronie = sync.OnceValue(func() *regexp.Regexp {
		return regexp.MustCompile(`^[.#]|(~|\.rpmsave|\.rpmorig|\.rpmnew)$`)
	})
)

// ignoredFile returns the reasons for which cron ignores the file, besides the lines that it rejects.
func (f *File) ignoredFile() (findings []Finding) {
	add := func(line int, problem, cure string) {
		findings = append(findings, Finding{Line: line, Problem: problem + ", so cron ignores the whole file", Cure: cure})
	}

	name := path.Base(f.Source.Path)
	isIgnored := f.machine.Cron != Cronie && !debianName().MatchString(name) || unfitForCronie().MatchString(name)
	if f.Source.inCronD() && isIgnored && len(f.jobs()) > 0 { // Debian has a .placeholder there
		better := strings.Trim(unfitForDebian().ReplaceAllString(name, "-"), "-")
		add(0, "the file's name has characters other than letters, digits, _ and -", fmt.Sprintf("Rename it, for example to %s.", better))
	}
	problem, cure := f.permissionProblem()
	if problem != "" {
		add(0, problem, cure)
	}

	for _, l := range f.jobs() {
		_, exists := f.machine.account(l.job.user)
		if f.Source.System && !exists && l.rejected == nil {
			add(l.number, fmt.Sprintf("unknown user %q", l.job.user), "Create the user, or write another one between the times and the command.")
		}
	}
	if len(f.lines) > 0 {
		last := f.lines[len(f.lines)-1]
		if !strings.HasSuffix(last.text, "\n") && !isComment(contentOf(last.text)) {
			add(last.number, "the last line has no newline at its end", "Add one.")
		}
	}
	return findings
}

// permissionProblem returns why cron doesn't trust the file. It looks only at the places that cron reads, because a
// copy elsewhere, such as in a repository, has another owner.
func (f *File) permissionProblem() (problem, cure string) {
	s := f.Source
	isSystem := s.Path == "/etc/crontab" || path.Dir(s.Path) == "/etc/cron.d"
	isSpool := s.inSpool() && strings.HasPrefix(s.Path, "/var/")
	info, err := os.Stat(s.Path)
	link, linkErr := os.Lstat(s.Path)
	if err != nil || linkErr != nil || !isSystem && !isSpool {
		return "", ""
	}

	owner, links := ownerAndLinks(info)
	linkOwner, _ := ownerAndLinks(link)
	user, userExists := f.machine.account(s.User)
	file := written(s.Path)
	switch {
	case isSystem && owner != 0:
		return "the file doesn't belong to root", "Run: chown root " + file
	case isSystem && linkOwner != 0:
		return "the link doesn't belong to root", "Run: chown -h root " + file
	case isSystem && info.Mode()&0o022 != 0:
		return "users other than root can write the file", "Run: chmod go-w " + file
	case links > 1:
		return "the file has another hard link", "Replace it with a copy."
	case isSystem:
		return "", ""
	case !userExists:
		return fmt.Sprintf("unknown user %q", s.User), "Create the user, or remove the file."
	case owner != 0 && owner != user.uid, link.Mode() != fs.FileMode(0o600):
		return "the file has the wrong owner or mode", fmt.Sprintf("Install it again: crontab -u %s %s", s.User, file)
	}
	return "", ""
}
