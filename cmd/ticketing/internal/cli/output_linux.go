package cli

import (
	"io"
	"os"

	"golang.org/x/sys/unix"
)

// IsClosed reports whether w is a standard stream that was closed when the program started. In that
// case, the Go runtime has opened /dev/null for reading and writing. A shell's >/dev/null opens it only
// for writing.
func IsClosed(w io.Writer) bool {
	f, ok := w.(*os.File)
	if !ok {
		return false
	}
	flags, err := unix.FcntlInt(f.Fd(), unix.F_GETFL, 0)
	if err != nil {
		return true
	}
	info, err := f.Stat()
	if err != nil {
		return true
	}
	null, err := os.Stat(os.DevNull)
	return err == nil && os.SameFile(info, null) && flags&unix.O_ACCMODE == unix.O_RDWR
}
