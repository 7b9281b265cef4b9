package installed

import (
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"syscall"

	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/crontabcmd/crontab"
	"github.com/ticketing-io/ticketing/internal/base/durable"
)

// File is the path of a crontab, such as one in /etc/cron.d. It may be a symbolic link.
type File string

// status is what fs.FileInfo lacks.
type status struct {
	uid, gid uint32
	links    uint64
}

// Read implements Crontab.
func (f File) Read() ([]byte, error) {
	info, err := os.Stat(string(f))
	if err != nil {
		return nil, err
	}
	if !info.Mode().IsRegular() {
		return nil, fmt.Errorf("%s is not a regular file", string(f))
	}
	file, err := os.Open(string(f))
	if err != nil {
		return nil, err
	}
	defer file.Close()
	return io.ReadAll(io.LimitReader(file, crontab.MaxSize+1))
}

func (f File) name() string { return filepath.Base(string(f)) }

// write renames a new file over the old one, so that cron never reads half of it. No cron reads that new file before,
// because its name starts with a dot.
//
// It overwrites the file where a new one can't stand in: with a hard link, as a mount point, or without the permission
// to create one with the same owner.
func (f File) write(old, text []byte, _ string) error {
	target, err := filepath.EvalSymlinks(string(f))
	if err != nil {
		return err
	}
	file, err := os.OpenFile(target, os.O_WRONLY, 0)
	if err != nil {
		return err
	}
	defer file.Close()
	info, err := file.Stat()
	if err != nil {
		return err
	}
	was := statusOf(info)
	if was.links > 1 {
		return overwrite(file, old, text)
	}

	err = durable.Replace(target, func(temp *os.File) error {
		_, err := temp.Write(text)
		return errors.Join(err, temp.Chown(int(was.uid), int(was.gid)), copyAttributes(file, temp), temp.Chmod(info.Mode()))
	})
	cannotStandIn := errors.Is(err, fs.ErrPermission) || errors.Is(err, syscall.EBUSY) || errors.Is(err, syscall.EROFS)
	if cannotStandIn {
		return overwrite(file, old, text)
	}
	return err
}

// overwrite replaces the text of a file, which is never empty meanwhile. If that fails, as on a full disk, it puts the old text back.
func overwrite(file *os.File, old, text []byte) error {
	put := func(text []byte) error {
		_, err := file.WriteAt(text, 0)
		if err != nil {
			return err
		}
		return errors.Join(file.Truncate(int64(len(text))), file.Sync())
	}
	err := put(text)
	if err != nil {
		return errors.Join(err, put(old))
	}
	return nil
}
