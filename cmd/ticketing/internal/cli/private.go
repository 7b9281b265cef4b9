package cli

import (
	"fmt"
	"io/fs"
	"os"
	"runtime"
)

// otherUsers are the permissions of users who neither own a file nor belong to its group.
const otherUsers fs.FileMode = 0o007

// KeepStdoutPrivate removes the access of other users if stdout is a regular file, because a shell usually creates
// one that everybody can read. The group keeps its access. A command calls it before it prints a secret, a backup or
// a support archive.
//
// If the mode can't be changed, it only warns, so that backups to a share without permissions keep working.
func (p *Program) KeepStdoutPrivate() {
	file, isFile := p.Stdout.(*os.File)
	hasModes := runtime.GOOS != "windows"
	if !isFile || !hasModes {
		return
	}
	info, err := file.Stat()
	if err != nil || !info.Mode().IsRegular() || info.Mode()&otherUsers == 0 {
		return
	}

	_ = file.Chmod(info.Mode() &^ otherUsers) // checked below, because some file systems only pretend to succeed
	info, err = file.Stat()
	if err != nil || info.Mode()&otherUsers != 0 {
		fmt.Fprintln(p.Stderr, "ticketing: the output is confidential, but other users have access to its file, "+
			"and this command can't change that: have the file's owner run chmod o= on it, or use another file")
	}
}
