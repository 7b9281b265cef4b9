//go:build !linux && !darwin

package runreport

import (
	"errors"
	"io/fs"
	"os"
)

const openFlags = 0

// isMine accepts no directory, so these systems have no store. They run no job either.
func isMine(fs.FileInfo) bool { return false }

func checkWritable(string) error { return errors.ErrUnsupported }

func tryLock(*os.File) error { return errors.ErrUnsupported }
