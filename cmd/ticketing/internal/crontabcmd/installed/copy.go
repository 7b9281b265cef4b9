package installed

import (
	"errors"
	"os"
	"path/filepath"
	"time"

	"github.com/ticketing-io/ticketing/internal/base/durable"
)

// maxCopyName is how many bytes of a crontab's name are in that of its copy.
const maxCopyName = 100

// keptCopy is the path of a copy.
type keptCopy string

func (k keptCopy) directory() string { return filepath.Dir(string(k)) }

func (k keptCopy) remove() { os.Remove(string(k)) } // a copy too many does no harm

// keepCopy writes a text to a new file that only this user can read.
func keepCopy(name string, text []byte, getenv func(string) string) (keptCopy, error) {
	directory, err := directoryOfCopies(getenv)
	if err != nil {
		return "", err
	}
	pattern := name[:min(len(name), maxCopyName)] + time.Now().UTC().Format(".20060102T150405Z.*")
	file, err := os.CreateTemp(directory, pattern)
	if err != nil {
		return "", err
	}

	kept := keptCopy(file.Name())
	_, err = file.Write(text)
	err = errors.Join(err, file.Sync(), file.Close(), durable.SyncDir(directory))
	if err != nil {
		kept.remove()
		return "", err
	}
	return kept, nil
}

// directoryOfCopies creates the directory in the user's own state directory, or else in /var/tmp.
// After sudo, the variables may name the directories of another user, who must not get root's files.
func directoryOfCopies(getenv func(string) string) (string, error) {
	for _, state := range []string{getenv("XDG_STATE_HOME"), filepath.Join(getenv("HOME"), ".local/state")} {
		directory := filepath.Join(state, "ticketing/crontabs")
		if !filepath.IsAbs(directory) || !wouldBeOwn(directory) {
			continue
		}
		err := os.MkdirAll(directory, 0o700)
		if err == nil {
			return directory, nil
		}
	}
	return os.MkdirTemp("/var/tmp", "ticketing-crontab-")
}

// wouldBeOwn reports whether the directory belongs to this user, or else the nearest one above it that exists.
func wouldBeOwn(directory string) bool {
	info, err := os.Stat(directory)
	if err == nil {
		return int(statusOf(info).uid) == os.Geteuid()
	}
	parent := filepath.Dir(directory)
	return parent != directory && wouldBeOwn(parent)
}
