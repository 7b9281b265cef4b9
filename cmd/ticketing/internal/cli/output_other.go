//go:build !linux

package cli

import "io"

// IsClosed detects closed streams only on Linux.
func IsClosed(io.Writer) bool { return false }
