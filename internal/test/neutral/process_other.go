//go:build !unix

package neutral

// resetProcess does nothing, because only Unix has a umask and inherits ignored signals.
func resetProcess() {}
