package runreport

import (
	"os"
	"strings"
	"sync"
	"time"

	"github.com/ticketing-io/ticketing/internal/base/bootclock"
)

// moment is a time that another process can compare with its own, also after a reboot.
type moment struct {
	Wall    time.Time     `json:"wall"`
	Uptime  time.Duration `json:"uptime_ns"`         // by the boot clock, which counts a suspension and ignores steps of Wall
	Boot    string        `json:"boot,omitempty"`    // equal for all moments whose Uptime has the same zero
	Machine string        `json:"machine,omitempty"` // equal for all boots of one machine
}

// since returns the time from an earlier moment to m. It is not negative.
func (m moment) since(earlier moment) time.Duration {
	byWall := max(m.Wall.Sub(earlier.Wall), 0)
	switch {
	case m.Boot != "" && m.Boot == earlier.Boot:
		return max(m.Uptime-earlier.Uptime, 0)
	case m.Machine != "" && m.Machine == earlier.Machine: // it has rebooted, and its clock may not be set yet
		return max(byWall, m.Uptime)
	}
	return byWall
}

// clock returns the present moment. Nil is the machine's clock.
type clock func() moment

func (c clock) now() moment {
	if c != nil {
		return c()
	}
	boot, machine := identifiers()
	return moment{Wall: time.Now().Round(0), Uptime: bootclock.Now(), Boot: boot, Machine: machine}
}

// identifiers returns moment.Boot and moment.Machine. Each is "" if the system doesn't tell.
var identifiers = sync.OnceValues(func() (boot, machine string) {
	bootID, _ := os.ReadFile("/proc/sys/kernel/random/boot_id")
	offsets, _ := os.ReadFile("/proc/self/timens_offsets") // a time namespace moves the zero
	if len(bootID) > 0 {
		boot = shortHash(string(bootID) + string(offsets))
	}
	machineID, _ := os.ReadFile("/etc/machine-id")
	if strings.TrimSpace(string(machineID)) != "" {
		machine = shortHash(string(machineID) + hostName())
	}
	return boot, machine
})

func hostName() string {
	name, _ := os.Hostname() // "" will do
	return name
}
