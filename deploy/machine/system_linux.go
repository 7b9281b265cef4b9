package machine

import (
	"errors"
	"os"

	"golang.org/x/sys/unix"
)

// readSingleKeys makes a terminal deliver each key at once, without an echo. No key sends a signal or stops the output.
func readSingleKeys(device *os.File) error {
	raw, err := device.SyscallConn()
	if err != nil {
		return err
	}
	controlErr := raw.Control(func(fd uintptr) {
		var mode *unix.Termios
		mode, err = unix.IoctlGetTermios(int(fd), unix.TCGETS)
		if err != nil {
			return
		}
		mode.Lflag &^= unix.ICANON | unix.ECHO | unix.ISIG
		mode.Iflag &^= unix.IXON
		mode.Cc[unix.VMIN], mode.Cc[unix.VTIME] = 1, 0
		err = unix.IoctlSetTermios(int(fd), unix.TCSETS, mode)
	})
	return errors.Join(controlErr, err)
}

// diskSpace returns how many bytes the server can still write in a directory, and the size of its file system.
func diskSpace(dir string) (free, size uint64, err error) {
	var s unix.Statfs_t
	err = unix.Statfs(dir, &s)
	return s.Bavail * uint64(s.Bsize), s.Blocks * uint64(s.Bsize), err
}

// isClockSynchronized reports whether a time server keeps the clock right. The kernel stops saying so about nine hours after
// the last answer. The server's unit allows this system call only on the appliance.
func isClockSynchronized() (bool, error) {
	var t unix.Timex // without a mode, nothing is changed
	_, err := unix.Adjtimex(&t)
	return t.Status&unix.STA_UNSYNC == 0, err
}
