// Package installed reads and replaces the crontabs that cron actually uses. For a user's crontab, it calls the
// system's crontab program. For a crontab file, it accesses the file directly.
package installed

import (
	"bytes"
	"errors"
	"fmt"
)

// Crontab is a place that cron reads.
type Crontab interface {
	// Read returns the text, up to one byte more than crontab.MaxSize.
	Read() ([]byte, error)
	// write replaces the text old. It may create temporary files in the private directory.
	write(old, text []byte, private string) error
	// name returns a part of a file's name that tells its copies from those of other crontabs.
	name() string
}

// ErrChanged means that the crontab no longer has the text that was read.
var ErrChanged = errors.New("the crontab has changed since this command read it")

// Replace keeps a copy of the text old, and installs the new text if the crontab still has the old one.
// It returns the path of the copy, also with an error if the crontab may have changed.
//
// Neither cron nor editors lock a crontab. So the comparison comes last, and only a change in the instant after it
// is lost.
func Replace(c Crontab, old, text []byte, getenv func(string) string) (copyPath string, err error) {
	kept, err := keepCopy(c.name(), old, getenv)
	if err != nil {
		return "", fmt.Errorf("keep a copy of the crontab: %w", err)
	}

	current, err := c.Read()
	if err == nil && !bytes.Equal(current, old) {
		err = ErrChanged
	}
	if err != nil {
		kept.remove()
		return "", err
	}

	err = c.write(old, text, kept.directory())
	if err == nil {
		return string(kept), nil
	}
	current, readErr := c.Read()
	isUnchanged := readErr == nil && bytes.Equal(current, old)
	if isUnchanged {
		kept.remove()
		return "", err
	}
	return string(kept), err
}
