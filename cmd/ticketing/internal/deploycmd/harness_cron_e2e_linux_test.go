//go:build e2e

package deploycmd

import (
	"fmt"
	"os"
	"path/filepath"
	"time"

	"github.com/ticketing-io/ticketing/internal/test/need"
)

// hostCron is Debian's cron on a simulated host. Its clock stands still until the test sets it, so a daily job
// needs no day. The jobs that it starts have the real clock.
type hostCron struct {
	h    *hosts
	host string
}

// startCron starts cron on a host, in UTC, with its clock in the given minute. It returns when cron has read that
// clock and its crontabs.
func (h *hosts) startCron(host string, minute time.Time) *hostCron {
	h.t.Helper()
	program := need.Tool(h.t, "/usr/sbin/cron")
	libraries, _ := filepath.Glob("/usr/lib/*/faketime/libfaketime.so.1")
	if len(libraries) == 0 {
		need.Missing(h.t, "libfaketime")
	}

	c := &hostCron{h, host}
	c.setClock(minute)
	h.write(host, "/etc/cron.d/started", "@reboot root touch /run/cron-started\n")
	h.run(fmt.Sprintf("ssh root@%s 'TZ=UTC LD_PRELOAD=%s FAKETIME_TIMESTAMP_FILE=/run/clock FAKETIME_FMT=%%s FAKETIME_NO_CACHE=1 "+
		"setsid --fork %s -f -L 0 </dev/null >/var/log/cron 2>&1'", host, libraries[0], program))
	h.await("ssh root@"+host+" ls /run", "cron-started")
	return c
}

// setClock moves cron's clock to a minute, whose jobs it then starts.
func (c *hostCron) setClock(minute time.Time) {
	c.h.t.Helper()
	lastSecond := minute.Add(59 * time.Second) // cron sleeps until the next minute before it looks again
	c.h.write(c.host, "/run/clock.new", fmt.Sprintln(lastSecond.Unix()))
	if err := os.Rename(c.h.path(c.host, "/run/clock.new"), c.h.path(c.host, "/run/clock")); err != nil {
		c.h.t.Fatal(err)
	}
}
