package machine

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"time"

	"github.com/ticketing-io/ticketing/admin/apitypes"
)

// State returns the build, the disk space and the clock's state. It leaves out what it can't read.
func (*Machine) State() apitypes.ApplianceState {
	s := apitypes.ApplianceState{Update: LastUpdate(), Restart: restartState()}
	s.Build, s.Built = Build()
	free, size, err := diskSpace(path(updateDir)) // on the data partition, like the locks
	if err == nil {
		s.FreeBytes, s.DiskBytes = &free, size
	}
	isSynchronized, err := isClockSynchronized()
	switch {
	case err != nil:
	case isSynchronized:
		s.Clock = "synchronized"
	default:
		s.Clock = "unsynchronized"
	}
	return s
}

// outputTime is how long the output of "ticketing support" may stay open after the command has ended.
const outputTime = 5 * time.Second

// SupportArchive returns the archive of "ticketing support", which limits its size. The command runs as the server's user and in
// its sandbox, where it can read the journal and the node's certificate. Only one runs at a time.
func (m *Machine) SupportArchive(ctx context.Context) ([]byte, error) {
	if m.ConfigFile == "" { // the command would look for another server
		return nil, errors.New("the server has no configuration file")
	}
	if !m.collecting.TryLock() {
		return nil, errors.New("another one is being created")
	}
	defer m.collecting.Unlock()
	program, err := os.Executable()
	if err != nil {
		return nil, err
	}
	cmd := exec.CommandContext(ctx, program, "support", "--config", m.ConfigFile, "--output", "-")
	cmd.WaitDelay = outputTime
	archive, err := cmd.Output()
	if exit, ok := errors.AsType[*exec.ExitError](err); ok {
		return nil, fmt.Errorf("%w: %s", err, bytes.TrimSpace(exit.Stderr))
	}
	return archive, err
}
