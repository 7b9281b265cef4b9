//go:build !unix

package background

import (
	"errors"
	"os/exec"
)

// Command fails on this system.
func Command(func(string) (string, bool), string) (*exec.Cmd, error) {
	return nil, errors.ErrUnsupported
}
