package supervisor

import (
	"bytes"
	"errors"
	"fmt"
	"os"
	"syscall"
)

// maxFirstLine is how much of a script's first line the kernel reads.
const maxFirstLine = 256

// missingInterpreter is the error for a script whose first line names no program.
type missingInterpreter struct{ error }

// Is reports a match with the kernel's error.
func (missingInterpreter) Is(target error) bool { return target == os.ErrNotExist }

// start starts the command as execvp(3) would, and returns its PID.
func start(argv []string, attr *syscall.ProcAttr) (int, error) {
	path, err := LookPath(argv[0])
	if err != nil {
		return 0, err
	}
	pid, err := syscall.ForkExec(path, argv, attr)
	if err == nil {
		return pid, nil
	}
	line := firstLine(path)
	switch {
	case errors.Is(err, syscall.ENOEXEC) && !bytes.ContainsAny(line, "\x00\x7f"): // a script without #!
		return syscall.ForkExec("/bin/sh", append([]string{"/bin/sh", path}, argv[1:]...), attr)
	case errors.Is(err, syscall.ENOENT) && bytes.HasPrefix(line, []byte("#!")):
		if bytes.HasSuffix(line, []byte("\r")) {
			return 0, missingInterpreter{fmt.Errorf("%s: the script has Windows line endings (CRLF)", path)}
		}
		return 0, missingInterpreter{fmt.Errorf("%s: interpreter not found: %s", path, bytes.TrimSpace(line[2:]))}
	}
	return 0, fmt.Errorf("%s: %w", path, err)
}

// firstLine returns the first line of a file, or nothing if it can't be read.
func firstLine(path string) []byte {
	f, err := os.OpenFile(path, os.O_RDONLY|syscall.O_NONBLOCK, 0)
	if err != nil {
		return nil
	}
	defer f.Close()
	head := make([]byte, maxFirstLine)
	n, _ := f.ReadAt(head, 0)
	line, _, _ := bytes.Cut(head[:n], []byte("\n"))
	return line
}
