package usage

import (
	"net"

	"github.com/ticketing-io/ticketing/core/lock"
	"github.com/ticketing-io/ticketing/telemetry/events"
)

// ClientOf returns the name under which a holder is counted: all runs of a program have the same.
func ClientOf(h lock.Holder) string {
	if h.Name == "" && h.Addr != "" {
		host, _, _ := net.SplitHostPort(h.Addr)
		return host
	}
	return events.Program(h.Name)
}
