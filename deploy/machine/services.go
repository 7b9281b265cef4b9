package machine

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"strings"

	"github.com/ticketing-io/ticketing/admin/apitypes"
	"github.com/ticketing-io/ticketing/deploy/bundle/volume"
)

// These files are in memory, and are derived from configDir on each start.
const (
	timeFile   = "/run/systemd/timesyncd.conf.d/bundle.conf"
	syslogFile = "/run/appliance-syslog.conf"
)

// syslogConfig makes rsyslog send the journal. It has no queue: while the server is unreachable, the messages
// wait in the journal. That needs TCP, and even then those in transit can be lost or repeated. The format is that of RFC 5424.
const syslogConfig = `global(workDirectory="/var/lib/appliance-syslog")
main_queue(queue.type="Direct")
module(load="imjournal" StateFile="cursor" Ratelimit.Interval="0")
action(type="omfwd" protocol="%s" target="%s" port="%d" template="RSYSLOG_SyslogProtocol23Format" action.resumeRetryCount="-1" action.resumeInterval="5" action.resumeIntervalMax="60")
`

// ApplyServices makes the operating system use the node's time servers and syslog server.
func ApplyServices(ctx context.Context) error {
	data, err := os.ReadFile(filepath.Join(path(configDir), volume.ServicesFile))
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	timeServers, syslog, err := volume.ParseServices(data)
	if err != nil {
		return err
	}
	var timeText, syslogText string
	if len(timeServers) > 0 {
		timeText = "[Time]\nNTP=" + strings.Join(timeServers, " ") + "\n"
	}
	if syslog.Host != "" {
		syslogText = fmt.Sprintf(syslogConfig, syslog.Protocol, syslog.Host, syslog.Port)
	}
	ctx, cancel := context.WithTimeout(ctx, apitypes.ConfigureTime)
	defer cancel()
	return errors.Join(configureUnit(ctx, "systemd-timesyncd", path(timeFile), timeText), configureUnit(ctx, "appliance-syslog", path(syslogFile), syslogText))
}

// configureUnit writes the configuration of a unit and restarts it, unless nothing has changed.
func configureUnit(ctx context.Context, unit, file, text string) error {
	old, _ := os.ReadFile(file) // a missing file is like an empty one
	if string(old) == text {
		return nil
	}
	if err := errors.Join(os.MkdirAll(filepath.Dir(file), 0o755), os.WriteFile(file, []byte(text), 0o644)); err != nil {
		return err
	}
	if out, err := exec.CommandContext(ctx, "systemctl", "--no-block", "restart", unit).CombinedOutput(); err != nil {
		// With the old text, the next attempt restarts it again.
		return errors.Join(fmt.Errorf("restart %s: %w: %s", unit, err, out), os.WriteFile(file, old, 0o644))
	}
	return nil
}
