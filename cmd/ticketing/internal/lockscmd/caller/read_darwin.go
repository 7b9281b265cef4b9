package caller

import "golang.org/x/sys/unix"

// zombie is SZOMB of <sys/proc.h>.
const zombie = 5

func read(pid int) (*process, error) {
	found, err := unix.SysctlKinfoProcSlice("kern.proc.pid", pid)
	if err != nil {
		return nil, err
	}
	if len(found) == 0 || found[0].Proc.P_stat == zombie {
		return nil, errEnded
	}
	info := &found[0]
	arguments, _ := unix.SysctlRaw("kern.procargs2", pid) // fails for another user's process
	program := unix.ByteSliceToString(info.Proc.P_comm[:])
	return &process{
		ID:          ID{PID: pid, Started: uint64(info.Proc.P_starttime.Nano())},
		parent:      int(info.Eproc.Ppid),
		program:     program,
		commandLine: program + string(arguments),
	}, nil
}
