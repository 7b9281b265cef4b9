package crontab

import (
	"cmp"
	"errors"
	"fmt"
	"path"
	"regexp"
	"slices"
	"strings"
	"sync"

	"github.com/ticketing-io/ticketing/core/wire"
	"github.com/ticketing-io/ticketing/internal/base/input"
)

// Source says where a crontab is from, and which format it has. If neither System nor User is set, Parse decides.
type Source struct {
	Path   string // absolute; "" for a pipe
	System bool   // each line names its user
	User   string // whose crontab it is
}

// ErrFormat means that the lines don't show whether they name their users.
var ErrFormat = errors.New("cannot tell whether the entries have a user field")

func (s Source) inCronD() bool { return path.Base(path.Dir(s.Path)) == "cron.d" }

func (s Source) isSystemFile() bool { return s.inCronD() || strings.HasSuffix(s.Path, "/etc/crontab") }

// spoolDirectory matches where the crons of Debian, Fedora, SUSE and Alpine keep the crontabs of users.
var spoolDirectory = sync.OnceValue(func() *regexp.Regexp {
	return regexp.MustCompile(`/(spool/cron(/crontabs|/tabs)?|etc/crontabs)$`)
})

func (s Source) inSpool() bool { return spoolDirectory().MatchString(path.Dir(s.Path)) }

// Name returns what to call the crontab in a message.
func (s Source) Name() string { return cmp.Or(s.Path, s.Label(), "stdin") }

// Label returns the name under which the crontab is declared. It is "" for a system's crontab from a pipe, which has none.
func (s Source) Label() string {
	label := s.Path
	isInstalled := s.Path == "" || s.inSpool()
	if isInstalled && !s.System {
		label = "crontab of " + s.User
	}
	valid := strings.ReplaceAll(input.Truncate(label, wire.MaxFile), "\n", "?")
	if valid == label {
		return label
	}
	return input.Truncate(valid, wire.MaxFile-hashLength-1) + "~" + shortHash(label)
}

// setSource decides the format: by the caller's word, or else by the path, or else by the lines.
func (f *File) setSource(s Source, text string) (err error) {
	switch {
	case s.isSystemFile() && s.User != "":
		return fmt.Errorf("each entry in %s has a user field: remove --user", s.Path)
	case s.inSpool() && (s.System || s.User != "" && s.User != path.Base(s.Path)):
		return fmt.Errorf("%s is the crontab of %s: remove --system or --user", s.Path, path.Base(s.Path))
	case s.isSystemFile():
		s.System = true
	case s.inSpool():
		s.User = path.Base(s.Path)
	case !s.System && s.User == "":
		s.System, err = f.machine.namesUsers(text)
		f.Guessed = true
	}
	if !s.System {
		s.User = cmp.Or(s.User, f.machine.User)
	}
	f.Source = s
	return err
}

// CheckUser returns an error if the crontab only counts as the caller's, and its keys were made for another user.
// New keys would differ from those of other machines, and a declaration would withdraw the caller's own jobs.
func (f *File) CheckUser() error {
	if !f.Guessed || f.Source.System {
		return nil
	}
	works := map[string]string{} // by the hashes in their keys
	for _, l := range f.jobs() {
		if l.job.call == nil {
			continue
		}
		made := madeKey().FindStringSubmatch(l.job.call.Key)
		if made != nil {
			works[made[1][len(made[1])-hashLength:]] = l.job.work()
		}
	}
	hasKeys := func(user string) bool {
		for hash, work := range works {
			if keyHash(user, work) == hash {
				return true
			}
		}
		return false
	}
	other := slices.IndexFunc(f.machine.Users, hasKeys)
	if other < 0 || hasKeys(f.Source.User) {
		return nil
	}
	return fmt.Errorf("the keys were made for the user %s, but the input counts as the crontab of %s", f.machine.Users[other], f.Source.User)
}

var userName = sync.OnceValue(func() *regexp.Regexp { return regexp.MustCompile(`^\w[\w.@\\-]*\$?$`) })

// namesUsers reports whether the lines have a column for the user. One line that can only be read one way decides,
// unless another one contradicts it. A word such as "backup" or "mail" can be both a user and a program.
func (m *Machine) namesUsers(text string) (bool, error) {
	var withUser, without, unclear, number int // the numbers of such lines
	searchPath := m.Variables["PATH"]
	for line := range strings.Lines(text) {
		number++
		assigned := parseVariable(contentOf(line))
		if assigned != nil && assigned.name == "PATH" {
			searchPath = assigned.value
		}
		times, rest := cutTimes(contentOf(line))
		if checkTimes(times, m.Cron == Cronie) != nil {
			continue
		}
		word, rest := cutField(rest)
		rest = m.Cron.withoutOption(rest)
		startsRun := programName().MatchString(word) && strings.HasPrefix(rest, "run ") // the package also has a user of that name
		canBeUser := !startsRun && userName().MatchString(word) && rest != "" && !strings.ContainsAny(rest[:1], "-|&;>#%")
		_, isUser := m.account(word)
		isProgram := m.isProgram(word, searchPath)
		switch {
		case !canBeUser, isProgram && !isUser:
			without = cmp.Or(without, number)
		case isUser && !isProgram:
			withUser = cmp.Or(withUser, number)
		default:
			unclear = cmp.Or(unclear, number)
		}
	}
	switch {
	case withUser != 0 && without != 0:
		return false, fmt.Errorf("%w: line %d seems to, and line %d doesn't", ErrFormat, withUser, without)
	case withUser == 0 && without == 0 && unclear != 0:
		return false, fmt.Errorf("%w: in line %d, the word after the times can be a user or a program", ErrFormat, unclear)
	}
	return withUser != 0, nil
}

// SpoolUser returns the user whose installed crontab the path is, or "".
func (s Source) SpoolUser() string {
	if !s.inSpool() {
		return ""
	}
	return path.Base(s.Path)
}
