//go:build !unix

package settings

import "io/fs"

// CopyOwner does nothing, because files inherit the permissions of their directory.
func CopyOwner(string, fs.FileInfo) error { return nil }
