package installed

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"strings"
	"syscall"

	"golang.org/x/sys/unix"
)

// maxAttribute is the kernel's limit for the value of an extended attribute, and for the list of their names.
const maxAttribute = 64 << 10

func statusOf(info fs.FileInfo) status {
	stat := info.Sys().(*syscall.Stat_t)
	return status{stat.Uid, stat.Gid, uint64(stat.Nlink)}
}

// copyAttributes copies the extended attributes, which have the access list and SELinux's label. Cronie ignores a file with a wrong label.
func copyAttributes(from, to *os.File) error {
	buffer := make([]byte, maxAttribute)
	size, err := unix.Flistxattr(int(from.Fd()), buffer)
	if errors.Is(err, unix.ENOTSUP) {
		return nil
	}
	if err != nil {
		return fmt.Errorf("list the attributes of %s: %w", from.Name(), err)
	}

	for name := range strings.FieldsFuncSeq(string(buffer[:size]), func(r rune) bool { return r == 0 }) {
		size, err = unix.Fgetxattr(int(from.Fd()), name, buffer)
		if err == nil {
			err = unix.Fsetxattr(int(to.Fd()), name, buffer[:size], 0)
		}
		if err != nil && !errors.Is(err, unix.ENOTSUP) {
			return fmt.Errorf("copy the attribute %s of %s: %w", name, from.Name(), err)
		}
	}
	return nil
}
