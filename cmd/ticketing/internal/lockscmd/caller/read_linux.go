package caller

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"strconv"
	"strings"
	"syscall"
)

// The indexes of fields in /proc/PID/stat, counted from the one after the program's name.
const (
	stateField   = 0
	parentField  = 1
	startedField = 19
)

func read(pid int) (*process, error) {
	if pid == 0 {
		return nil, errors.New("it is outside this container")
	}
	dir := "/proc/" + strconv.Itoa(pid)
	stat, err := os.ReadFile(dir + "/stat")
	if errors.Is(err, fs.ErrNotExist) || errors.Is(err, syscall.ESRCH) {
		return nil, errEnded
	}
	if err != nil {
		return nil, err
	}
	afterName := stat[strings.LastIndexByte(string(stat), ')')+1:]
	fields := strings.Fields(string(afterName))
	if len(fields) <= startedField {
		return nil, fmt.Errorf("%s/stat is incomplete", dir)
	}
	if fields[stateField] == "Z" {
		return nil, errEnded
	}

	p := &process{ID: ID{PID: pid}}
	p.parent, _ = strconv.Atoi(fields[parentField]) // the kernel writes numbers
	p.Started, _ = strconv.ParseUint(fields[startedField], 10, 64)
	arguments, err := os.ReadFile(dir + "/cmdline")
	if err != nil {
		return nil, err
	}
	p.commandLine = string(arguments)
	p.program, _, _ = strings.Cut(p.commandLine, "\x00")
	p.output, _ = os.Readlink(dir + "/fd/1") // fails for another user's process
	return p, nil
}
