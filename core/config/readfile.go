package config

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"runtime"

	"github.com/ticketing-io/ticketing/internal/base/input"
)

// maxFile is the largest file in bytes that a configuration can name: hundreds of
// certificates. A larger one is the wrong file.
const maxFile = 1 << 20

// readFile reads the file that a key names. If it can't, it reports a fault.
func (c *checker) readFile(key, name string) (data []byte, ok bool) {
	err := errors.New("not a regular file") // reading a pipe could block
	if text, merged := c.MergedContent(name); merged {
		data, err = input.Decode(text)
	} else if info, statErr := os.Stat(name); statErr != nil || info.Mode().IsRegular() {
		data, err = input.ReadText(name, maxFile)
	}
	if err != nil {
		if cause, ok := errors.AsType[*fs.PathError](err); ok {
			err = cause.Err
		}
		c.fileFault(key, fmt.Errorf("cannot read file %q: %w", name, err))
		return nil, false
	}
	return data, true
}

// fileFault reports an error that may come from reading a file.
func (c *checker) fileFault(key string, err error) {
	fault := c.note(key, "%v", err)
	fault.Unreadable = errors.Is(err, fs.ErrPermission)
	c.addFault(key, fault)
}

// readSecret is readFile for a file with secrets. It warns if all users can access it.
func (c *checker) readSecret(key, name string) (data []byte, ok bool) {
	data, ok = c.readFile(key, name)
	if ok {
		c.warnExposed(key, name)
	}
	return data, ok
}

func (c *checker) warnExposed(key, name string) {
	if runtime.GOOS == "windows" { // it has no file modes
		return
	}
	if info, err := os.Stat(name); err == nil && info.Mode()&0o006 != 0 {
		c.warn(key, "all users of this machine can access file %q; run chmod o-rw on it", name)
	}
}

// warnLiteralPaths warns about paths such as "~/locks" that the server would create as they are
// spelled. They keep that meaning, because data may already be there.
func (c *checker) warnLiteralPaths() {
	for _, k := range c.keys {
		if k.Value != "DIR" && k.Name != "admin.audit_file" {
			continue
		}
		if hint := input.PathHint(text(k.field)); hint != "" {
			c.warn(k.Name, "in %.80q, %s, and move any data that is already there", text(k.field), hint)
		}
	}
}
