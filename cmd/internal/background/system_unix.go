//go:build unix && !linux

package background

import "os"

func executable() (string, error) { return os.Executable() }

func closeInheritedOnExec() error { return closeListedOnExec("/dev/fd") }
