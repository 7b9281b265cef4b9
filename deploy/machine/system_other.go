//go:build !linux

package machine

import (
	"errors"
	"os"
)

func readSingleKeys(*os.File) error { return errors.ErrUnsupported }

func diskSpace(string) (free, size uint64, err error) { return 0, 0, errors.ErrUnsupported }

func isClockSynchronized() (bool, error) { return false, errors.ErrUnsupported }
