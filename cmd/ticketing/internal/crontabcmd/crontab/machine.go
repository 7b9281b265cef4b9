package crontab

import (
	"path"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/ticketing-io/ticketing/core/calendar/schedule"
)

const localtimeFile = "/etc/localtime"

// Machine is where cron reads a crontab. It remembers its answers, so it serves one command.
type Machine struct {
	Name      string
	Zone      string   // the name of its time zone
	User      string   // who runs this process
	Users     []string // others whose crontab may have been piped in
	Program   string   // the absolute path of this program
	Cron      Cron
	ShIsDash  bool
	Variables map[string]string // that all jobs get
	Now       time.Time
	ParseRun  RunParser
	ClientDir string // as in cli.Program

	accounts  map[string]*account // nil for a name that has none
	schedules map[[2]string]parsedSchedule
	tests     map[fileTest]bool

	otherServers map[string][]string // by home directory
}

type account struct {
	uid, gid uint32
	home     string
}

type parsedSchedule struct {
	*schedule.Schedule
	err error
}

// permission is an option of test(1).
type permission string

const (
	mayRead    permission = "-r"
	mayWrite   permission = "-w"
	mayExecute permission = "-x"
)

type fileTest struct {
	user string
	permission
	file string
}

// remembered returns the value of a key in a map, which it creates and fills as needed.
func remembered[K comparable, V any](known *map[K]V, key K, find func() V) V {
	value, ok := (*known)[key]
	if ok {
		return value
	}
	if *known == nil {
		*known = map[K]V{}
	}
	value = find()
	(*known)[key] = value
	return value
}

func (m *Machine) shortName() string {
	short, _, _ := strings.Cut(m.Name, ".")
	return short
}

func (m *Machine) account(name string) (a account, exists bool) {
	if !userName().MatchString(name) {
		return account{}, false
	}
	found := remembered(&m.accounts, name, func() *account { return lookupAccount(name) })
	if found == nil {
		return account{}, false
	}
	return *found, true
}

// ticks is schedule.Parse.
func (m *Machine) ticks(text, zone string) (*schedule.Schedule, error) {
	parsed := remembered(&m.schedules, [2]string{text, zone}, func() parsedSchedule {
		s, err := schedule.Parse(text, zone)
		return parsedSchedule{s, err}
	})
	return parsed.Schedule, parsed.err
}

// allows reports whether a user has a permission for a file. It also returns true if this process can't find out.
func (m *Machine) allows(user string, p permission, file string) bool {
	a, exists := m.account(user)
	if !exists {
		return true
	}
	return remembered(&m.tests, fileTest{user, p, file}, func() bool { return a.allows(user, p, file) })
}

// maxDirectories limits the search for a program in PATH.
const maxDirectories = 64

// usualDirectories have the programs that a crontab may start by name.
var usualDirectories = []string{"/usr/local/sbin", "/usr/local/bin", "/usr/sbin", "/usr/bin", "/sbin", "/bin"}

// isProgram reports whether a word after the times is likely to start a command. searchPath is the crontab's PATH, or "".
func (m *Machine) isProgram(word, searchPath string) bool {
	directories := slices.Concat(usualDirectories, filepath.SplitList(searchPath))
	directories = directories[:min(len(directories), maxDirectories)]
	isInstalled := func(directory string) bool { return path.IsAbs(directory) && !isMissing(path.Join(directory, word)) }
	return !userName().MatchString(word) || slices.Contains(shellWords, word) || slices.ContainsFunc(directories, isInstalled)
}
