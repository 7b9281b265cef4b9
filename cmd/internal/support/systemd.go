package support

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"strings"

	"github.com/ticketing-io/ticketing/deploy/machine"
)

// unit is the name of the systemd unit in packages and bundles.
const unit = "ticketing.service"

// properties are those of the unit that are interesting after a failure. Others contain the values of
// environment variables.
const properties = "LoadState,ActiveState,SubState,Result,ActiveEnterTimestamp,InactiveEnterTimestamp,NRestarts,ExecMainPID,ExecMainCode," +
	"ExecMainStatus,MemoryCurrent,MemoryPeak,MemoryMax,TasksCurrent,CPUUsageNSec,LimitNOFILE,FragmentPath,DropInPaths,NeedDaemonReload"

// Service writes the state of the server's systemd unit.
func Service(ctx context.Context, to io.Writer) error {
	return output(ctx, to, "systemctl", "show", unit, "--property="+properties)
}

// Log writes the newest messages of the server's systemd unit, and those of systemd about it. On an appliance,
// it adds the other services, because nobody can log in to read their messages.
func Log(ctx context.Context, to io.Writer) error {
	args := []string{"--unit=" + unit, "--lines=20000"}
	if machine.Here() {
		args = append(args, "--unit=appliance-*", "--unit=ticketing-backup",
			"--unit=systemd-timesyncd", "--unit=systemd-networkd", "--unit=systemd-resolved")
	}
	return journal(ctx, to, args...)
}

// KernelLog writes the newest errors of the kernel, such as a failed disk or too little memory. On an
// appliance, it writes the other messages too.
func KernelLog(ctx context.Context, to io.Writer) error {
	if machine.Here() {
		return journal(ctx, to, "_TRANSPORT=kernel", "--lines=3000")
	}
	return journal(ctx, to, "--dmesg", "--boot=all", "--priority=err", "--lines=500")
}

func journal(ctx context.Context, to io.Writer, args ...string) error {
	counted := counter{to, 0}
	err := output(ctx, &counted, "journalctl", append(args, "--quiet", "--no-pager", "--utc", "--output=short-iso-precise")...)
	if err != nil || counted.n > 0 {
		return err
	}
	if os.Geteuid() != 0 {
		return errors.New("no messages: only root and the group systemd-journal can read them")
	}
	_, err = io.WriteString(to, "no messages\n")
	return err
}

// output writes the output of a program. Text on stderr counts as an error.
func output(ctx context.Context, to io.Writer, name string, args ...string) error {
	var problem bytes.Buffer
	cmd := exec.CommandContext(ctx, name, args...)
	cmd.Stdout, cmd.Stderr = to, &problem
	err := cmd.Run()
	text := strings.TrimSpace(problem.String())
	switch {
	case ctx.Err() != nil:
		return ctx.Err()
	case errors.Is(err, exec.ErrNotFound):
		return fmt.Errorf("%s is not installed", name)
	case text != "":
		return fmt.Errorf("%s: %s", name, text)
	case err != nil:
		return fmt.Errorf("%s: %w", name, err)
	}
	return nil
}

// counter counts the bytes that it passes on.
type counter struct {
	to io.Writer
	n  int
}

// Write passes data on.
func (c *counter) Write(p []byte) (int, error) {
	n, err := c.to.Write(p)
	c.n += n
	return n, err
}
